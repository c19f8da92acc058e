package importer

import (
	"maps"
	"math"
	"slices"
)

// diagonals are a matrix as what a vector is multiplied with after it was turned: each number of by
// has the weights for a turn by so many slots. If the vector repeats itself after more slots than
// the result, parts of each sum are that far apart, and are added up at the end.
//
// With m the smaller of both periods, the element at slot b follows from that at slot s by the
// diagonal (s - b) mod m.
type diagonals struct {
	from layout
	by   map[int][]slotWeight
}

// slotWeight is a weight at a slot, and wherever the vector repeats itself.
type slotWeight struct {
	slot   int
	weight float64
}

func diagonalsOf(p matrix, from, to layout) diagonals {
	d := diagonals{from: from, by: make(map[int][]slotWeight)}
	m := min(from.period, to.period)
	p.each(func(row, col int, w *float64) {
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

// folds is how many parts of each sum there are.
func (d diagonals) folds(to layout) int { return max(1, d.from.period/to.period) }

// steps are how a vector is turned by many distances: a turn is one of a few small ones, first + b,
// and a large one after the products were added up. Large ones have two sizes, as a picture has
// rows and channels.
type steps struct {
	first, baby, giant int
	// rotations is how many rotations that takes, and how many distances they have.
	rotations int
}

const (
	// babyMax bounds the search for the size of the small steps; with more than fewTurns only
	// powers of two are tried.
	babyMax      = 1 << 11
	fewRotations = 1 << 9
)

// steps returns those that need the fewest rotations and keys.
func (d diagonals) steps() steps {
	rotations := slices.Sorted(maps.Keys(d.by))
	if len(rotations) == 0 {
		return steps{baby: 1, giant: 1}
	}
	m := d.from.period
	first, gap := rotations[0], rotations[0]+m-rotations[len(rotations)-1]
	for i := 1; i < len(rotations); i++ {
		if rotations[i]-rotations[i-1] > gap { // they begin after the widest gap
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
			if s.count(rotations, seen, generation); s.rotations < best.rotations {
				best = s
			}
		}
	}
	return best
}

// count counts the rotations and their distances. Turns are those after the first, ascending; seen
// has what was seen, marked with the number of the look.
func (s *steps) count(rotations, seen []int, generation int) {
	last := 0
	for _, t := range rotations {
		baby := t % s.giant % s.baby
		if seen[baby] != generation {
			seen[baby] = generation
			s.rotations += 2 * btoi(s.first+baby != 0)
		}
		if by := t - baby - last; by != 0 { // one after the other, so that many have the same distance
			last = t - baby
			s.rotations++
			if at := len(seen)/2 + by; seen[at] != generation {
				seen[at] = generation
				s.rotations++
			}
		}
	}
}

// split returns the two parts of a turn.
func (s steps) split(rotation, m int) (baby, giant int) {
	rest := (rotation - s.first) & (m - 1)
	baby = rest % s.giant % s.baby
	return (s.first + baby) & (m - 1), rest - baby
}
