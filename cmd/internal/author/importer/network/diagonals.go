package network

import (
	"maps"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
)

// diagonals is a matrix in diagonal form: by maps each rotation of the input to the weights that
// multiply it. If the input has a longer period than the result, each sum is split into parts that
// lie one period of the result apart, and are added up at the end.
//
// With m the smaller period, slot s contributes to slot b through the diagonal (s - b) mod m.
type diagonals struct {
	from layout
	by   map[int][]slotWeight
}

// slotWeight is a weight at a slot, repeated with the vector's period.
type slotWeight struct {
	slot   int
	weight float64
}

func diagonalsOf(p num.Matrix, from, to layout) diagonals {
	d := diagonals{from: from, by: make(map[int][]slotWeight)}
	m := min(from.period, to.period)
	p.Each(func(row, col int, w *float64) {
		if *w == 0 {
			return
		}
		rotation := (from.slots[col] - to.slots[row]) & (m - 1)
		slot := to.slots[row]
		if from.period > to.period {
			slot = (from.slots[col] - rotation) & (from.period - 1)
		}
		d.by[rotation] = append(d.by[rotation], slotWeight{slot, *w})
	})

	return d
}

// folds returns the number of parts of each sum.
func (d diagonals) folds(to layout) int { return max(1, d.from.period/to.period) }

// steps is a baby-step giant-step decomposition of rotations. A baby step, first + b with b < baby,
// rotates the input, and a giant step rotates a sum of products. Giant steps combine multiples of
// baby and of giant, as an image has rows and channels.
type steps struct {
	first, baby, giant int
	// rotations is the cost: the number of rotations plus that of their distinct distances.
	rotations int
}

const (
	// babyMax bounds the number of baby steps. For more than fewRotations diagonals, only powers of
	// two are tried.
	babyMax      = 1 << 11
	fewRotations = 1 << 9
)

// steps returns the decomposition that needs the fewest rotations and keys.
func (d diagonals) steps() steps {
	rotations := slices.Sorted(maps.Keys(d.by))
	if len(rotations) == 0 {
		return steps{baby: 1, giant: 1}
	}

	m := d.from.period
	first, gap := rotations[0], rotations[0]+m-rotations[len(rotations)-1]
	for i := 1; i < len(rotations); i++ {
		if rotations[i]-rotations[i-1] > gap { // Begin after the widest gap.
			first, gap = rotations[i], rotations[i]-rotations[i-1]
		}
	}

	for i, t := range rotations {
		rotations[i] = (t - first) & (m - 1)
	}

	slices.Sort(rotations)
	best := steps{rotations: math.MaxInt}
	seen := make([]int, 2*m)
	generation := 0
	for giant := m; giant >= 1; giant /= 2 {
		for baby := 1; baby <= min(giant, babyMax); baby++ {
			if len(rotations) > fewRotations && baby&(baby-1) != 0 {
				continue
			}
			generation++
			s := steps{first: first, baby: baby, giant: giant}
			s.count(rotations, seen, generation)
			if s.rotations < best.rotations {
				best = s
			}
		}
	}

	return best
}

// count computes the cost for ascending rotations that are relative to s.first. seen is a set of
// distances whose members have the value generation.
func (s *steps) count(rotations, seen []int, generation int) {
	last := 0
	for _, t := range rotations {
		baby := t % s.giant % s.baby
		if seen[baby] != generation {
			seen[baby] = generation
			s.rotations += 2 * num.Bit(s.first+baby != 0)
		}
		if by := t - baby - last; by != 0 { // Horner's rule, so that many steps share a key
			last = t - baby
			s.rotations++
			if at := len(seen)/2 + by; seen[at] != generation {
				seen[at] = generation
				s.rotations++
			}
		}
	}
}

// split returns the baby step and the giant step of a rotation.
func (s steps) split(rotation, m int) (baby, giant int) {
	rest := (rotation - s.first) & (m - 1)
	baby = rest % s.giant % s.baby
	return (s.first + baby) & (m - 1), rest - baby
}
