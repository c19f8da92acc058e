package network

import (
	"math"
	"math/bits"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
)

// layout says where the elements of a tensor lie in a vector.
type layout struct {
	// length is the vector's, a power of two; it repeats itself after period slots.
	length, period int
	// slots has the slot of each element, below period.
	slots []int
}

// place returns the vector that has the values in their slots. The zero layout changes nothing.
func (l layout) place(values []float64) []float64 {
	if l.slots == nil {
		return values
	}

	out := make([]float64, l.length)
	for i, v := range values {
		for at := l.slots[i]; at < l.length; at += l.period {
			out[at] = v
		}
	}

	return out
}

// arranger looks for the layout of an affine tensor in which its matrices have few diagonals.
//
// If a window slides over the inputs, as in a convolution, each output takes the slot at which its
// window begins, so all outputs of a channel need the same few diagonals. The channels are placed
// in turn where they add the fewest diagonals. Windows are found in the matrix, not in the
// operators.
type arranger struct {
	a      num.Affine
	from   map[string]layout
	length int
	// within has the offset of each element's window from the start of its channel, and channels has
	// the elements of each channel.
	within   []int
	channels [][]int
}

// rotationCost is the cost of a rotation, in products with a plaintext.
const rotationCost = 10

// arrange returns the cheapest layout that it finds, and reports whether the vector has room.
func arrange(a num.Affine, from map[string]layout, length int) (best layout, ok bool) {
	r := &arranger{a: a, from: from, length: length}
	r.findWindows()
	cheapest := math.MaxInt
	for period := num.Period(len(a.Offset)); period <= length; period *= 2 {
		l := layout{length: length, period: period}
		l.slots = r.place(period)
		if l.slots == nil {
			continue
		}

		cost := 0
		for _, p := range a.Parts {
			d := diagonalsOf(p, from[p.Atom], l)
			cost += len(d.by) + rotationCost*(d.steps().rotations+bits.Len(uint(d.folds(l)-1)))
		}

		if cost < cheapest {
			best = l
			ok = true
			cheapest = cost
		}
	}

	return best, ok
}

// findWindows finds along which axes of the tensor the window moves.
func (r *arranger) findWindows() {
	rows := len(r.a.Offset)
	shape := r.a.Shape
	if num.Width(shape) != rows {
		shape = []int{rows}
	}

	low, count := r.begins()
	r.within = make([]int, rows)
	channel := make([]int, rows)
	channels := 1
	stride := rows
	for _, n := range shape {
		stride /= n
		move := commonMove(low, count, stride, n)
		for i := range rows {
			if at := i / stride % n; move > 0 {
				r.within[i] += at * move
			} else {
				channel[i] = channel[i]*n + at
			}
		}

		if move <= 0 {
			channels *= n
		}
	}

	r.channels = make([][]int, channels)
	for i, c := range channel {
		r.channels[c] = append(r.channels[c], i)
	}
}

// begins returns, for each element, the first slot that it depends on and the number of such slots.
func (r *arranger) begins() (low, count []int) {
	low, count = make([]int, len(r.a.Offset)), make([]int, len(r.a.Offset))
	p := r.a.Parts[0]
	from := r.from[p.Atom]
	p.Each(func(row, col int, w *float64) {
		if *w == 0 {
			return
		}
		if s := from.slots[col]; count[row] == 0 || s < low[row] {
			low[row] = s
		}
		count[row]++
	})

	return low, count
}

// commonMove returns how far a window usually moves from one element of an axis to the next.
// Windows that were cut off at an edge have fewer elements, and do not count.
func commonMove(low, count []int, stride, n int) int {
	votes := make(map[int]int)
	for i := range len(low) - stride {
		if i/stride%n < n-1 && count[i] == count[i+stride] {
			votes[low[i+stride]-low[i]]++
		}
	}

	move := 0
	most := 0
	for by, v := range votes {
		if v > most || v == most && by < move {
			move = by
			most = v
		}
	}

	return move
}

// place returns the slots of all elements in a vector that repeats itself after period slots, or
// nil if there is no room.
func (r *arranger) place(period int) []int {
	slots := make([]int, len(r.within))
	taken := make([]bool, period)
	var used [][]bool // the diagonals of each part
	for _, p := range r.a.Parts {
		used = append(used, make([]bool, min(period, r.from[p.Atom].period)))
	}

	for c, elements := range r.channels {
		if len(elements) == 1 && len(r.channels) == len(slots) {
			slots[elements[0]] = c // they need nearly all diagonals wherever they are
			continue
		}

		needs := r.needs(elements, used)
		place := r.cheapest(elements, needs, taken, used)
		if place < 0 {
			return nil
		}

		for _, e := range elements {
			slots[e] = place + r.within[e]
			if taken[slots[e]] {
				return nil // two windows begin at the same slot
			}
			taken[slots[e]] = true
		}

		for p, list := range needs {
			for _, d := range list {
				used[p][(d-place)&(len(used[p])-1)] = true
			}
		}
	}

	return slots
}

// needs returns the diagonals of each part that a channel needs if it begins at slot 0.
func (r *arranger) needs(elements []int, used [][]bool) [][]int {
	out := make([][]int, len(used))
	for i, p := range r.a.Parts {
		seen := make([]bool, len(used[i]))
		from := r.from[p.Atom].slots
		for _, e := range elements {
			columns, weights := p.Row(e)
			for at, w := range weights {
				if columns != nil {
					at = int(columns[at])
				}
				if d := (from[at] - r.within[e]) & (len(seen) - 1); w != 0 && !seen[d] {
					seen[d] = true
					out[i] = append(out[i], d)
				}
			}
		}
	}
	return out
}

// cheapest returns where a channel needs the fewest diagonals that are not used yet, or -1.
func (r *arranger) cheapest(elements []int, needs [][]int, taken []bool, used [][]bool) int {
	extent := 0
	for _, e := range elements {
		extent = max(extent, r.within[e])
	}

	best := -1
	fewest := math.MaxInt
next:
	for place := range len(taken) - extent {
		for _, e := range elements {
			if taken[place+r.within[e]] {
				continue next
			}
		}

		more := 0
		for p, list := range needs {
			for _, d := range list {
				if !used[p][(d-place)&(len(used[p])-1)] {
					more++
					if more >= fewest {
						continue next
					}
				}
			}
		}

		best = place
		fewest = more
		if more == 0 {
			break
		}
	}

	return best
}
