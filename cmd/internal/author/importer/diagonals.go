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
	by   map[int][]cellOf
}

// cellOf is a weight at a slot, and wherever the vector repeats itself.
type cellOf struct {
	slot   int
	weight float64
}

func diagonalsOf(p matrix, from, to layout) diagonals {
	d := diagonals{from: from, by: make(map[int][]cellOf)}
	m := min(from.period, to.period)
	p.each(func(row, col int, w *float64) {
		if *w == 0 {
			return
		}
		turn := (from.slots[col] - to.slots[row]) & (m - 1)
		slot := to.slots[row]
		if from.period > to.period {
			slot = (from.slots[col] - turn) & (from.period - 1)
		}
		d.by[turn] = append(d.by[turn], cellOf{slot, *w})
	})
	return d
}

// folds is how many parts of each sum there are.
func (d diagonals) folds(to layout) int { return max(1, d.from.period/to.period) }

// steps are how a vector is turned by many distances: a turn is one of a few small ones, first + b,
// and a large one after the products were added up. Large ones have two sizes, as a picture has
// rows and channels.
type steps struct {
	first, small, large int
	// turns is how many rotations that takes, and how many distances they have.
	turns int
}

const (
	// smallMax bounds the search for the size of the small steps; with more than fewTurns only
	// powers of two are tried.
	smallMax = 1 << 11
	fewTurns = 1 << 9
)

// steps returns those that need the fewest rotations and keys.
func (d diagonals) steps() steps {
	turns := slices.Sorted(maps.Keys(d.by))
	if len(turns) == 0 {
		return steps{small: 1, large: 1}
	}
	m := d.from.period
	first, gap := turns[0], turns[0]+m-turns[len(turns)-1]
	for i := 1; i < len(turns); i++ {
		if turns[i]-turns[i-1] > gap { // they begin after the widest gap
			first, gap = turns[i], turns[i]-turns[i-1]
		}
	}
	for i, t := range turns {
		turns[i] = (t - first) & (m - 1)
	}
	slices.Sort(turns)
	best := steps{turns: math.MaxInt}
	seen := make([]int, 2*m)
	looks := 0
	for large := m; large >= 1; large /= 2 {
		for small := 1; small <= min(large, smallMax); small++ {
			if len(turns) > fewTurns && small&(small-1) != 0 {
				continue
			}
			looks++
			s := steps{first: first, small: small, large: large}
			if s.count(turns, seen, looks); s.turns < best.turns {
				best = s
			}
		}
	}
	return best
}

// count counts the rotations and their distances. Turns are those after the first, ascending; seen
// has what was seen, marked with the number of the look.
func (s *steps) count(turns, seen []int, look int) {
	last := 0
	for _, t := range turns {
		small := t % s.large % s.small
		if seen[small] != look {
			seen[small] = look
			s.turns += 2 * btoi(s.first+small != 0)
		}
		if by := t - small - last; by != 0 { // one after the other, so that many have the same distance
			last = t - small
			s.turns++
			if at := len(seen)/2 + by; seen[at] != look {
				seen[at] = look
				s.turns++
			}
		}
	}
}

// split returns the two parts of a turn.
func (s steps) split(turn, m int) (small, large int) {
	rest := (turn - s.first) & (m - 1)
	small = rest % s.large % s.small
	return (s.first + small) & (m - 1), rest - small
}
