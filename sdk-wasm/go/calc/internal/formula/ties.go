package formula

import (
	"math"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

// tieStepsMax is the most steps that a range of fractions may have for ties to be worth a warning.
const tieStepsMax = 1000

// A Tie is a place where a decrypted value may equal a limit, so any error leaves the result open.
type Tie struct {
	Warning string
	// Outputs has the calls of Decrypt, counted from 0, whose exact rounding settles the tie. It is
	// empty if a value with a fraction takes part.
	Outputs []int
}

// An approximation says which numbers an element can have, and where its error comes from.
type approximation struct {
	grid grid
	// outputs has a bit for each Decrypt, and fraction reports that an element of one is not whole.
	outputs  uint64
	fraction bool
}

func (a approximation) with(g grid, b approximation) approximation {
	return approximation{g, a.outputs | b.outputs, a.fraction || b.fraction}
}

// tiesAt reports whether a value with an error has so few numbers in its range that it often equals
// the limit.
func (a approximation) tiesAt(limit float64, reach interval.Interval) bool {
	coarse := a.grid.step >= 1 || a.grid.step*tieStepsMax >= reach.High-reach.Low
	crosses := reach.Low < limit && limit <= reach.High
	return a.outputs != 0 && crosses && coarse && a.grid.contains(limit)
}

func (a approximation) tie(site Site, event string) Tie {
	t := Tie{Warning: site.String() + ": " + event + ", and its error then leaves the result open; " +
		"make the value whole and Decrypt it with an error below 0.25, use Round, or keep limits " +
		"between the possible values"}

	for output := 0; a.outputs>>output != 0 && !a.fraction; output++ {
		if a.outputs>>output&1 != 0 {
			t.Outputs = append(t.Outputs, output)
		}
	}
	return t
}

// Ties returns the likely ties of the label, and of comparisons and Floor after Decrypt. ranges is
// the result of [Formula.Ranges].
func (f *Formula) Ties(ranges Results) []Tie {
	values := f.approximations(ranges)

	var ties []Tie
	for _, n := range f.Reach(f.Answers(), nil) {
		if n.Place == Decrypted && (n.Op == AtLeast || n.Op == Floor) {
			ties = append(ties, jumpTies(n, values, ranges)...)
		}
	}

	if f.Label != nil {
		id := f.Label.Node.ID
		ties = append(ties, f.Label.ties(values[id], ranges[id])...)
	}
	return ties
}

func (f *Formula) approximations(ranges Results) [][]approximation {
	whole := f.Whole(ranges)

	bits := make(map[*Node]uint64)
	for output, n := range f.Select(func(n *Node) bool { return n.Op == Decrypt }) {
		bits[n] = 1 << output
	}

	return property[approximation]{
		sum: func(a, b approximation) approximation { return a.with(a.grid.add(b.grid), b) },
		element: func(n *Node, i int, a, b approximation) approximation {
			g := ranges.gridOf(n, i, a.grid, b.grid)
			switch {
			case ranges.At(n, i).IsPoint(), n.Op == AtLeast, n.Op == Round, n.Op == Floor:
				return approximation{grid: g}
			case n.Op == Decrypt && whole[n.ID][i] && !(g.step >= 1):
				return approximation{wholeNumbers(), bits[n], false}
			case n.Op == Decrypt:
				return approximation{g, bits[n], !whole[n.ID][i]}
			default:
				return a.with(g, b)
			}
		},
	}.of(f)
}

// jumpTies returns the tie of a comparison or a Floor, if it has one.
func jumpTies(n *Node, values [][]approximation, ranges Results) []Tie {
	left, right := n.Operands[0], n.Operands[len(n.Operands)-1]
	event := "a compared value may equal the other"
	if n.Op == Floor {
		event = "the value in Floor or Ceil may be whole"
	}

	var tied approximation
	for i := range n.Length {
		value, reach := values[left.ID][i%left.Length], ranges.At(left, i)
		limit := math.Floor(reach.High)
		if n.Op == AtLeast {
			other := values[right.ID][i%right.Length]
			value = value.with(value.grid.add(other.grid.times(-1)), other)
			reach, limit = reach.Sub(ranges.At(right, i)), 0
		} else {
			value.grid = value.grid.add(wholeNumbers())
		}

		if value.tiesAt(limit, reach) {
			tied = tied.with(grid{}, value)
		}
	}

	if tied.outputs == 0 {
		return nil
	}
	return []Tie{tied.tie(n.Site, event)}
}

// ties returns those of a label whose elements have these values and ranges.
func (l *Label) ties(values []approximation, ranges []interval.Interval) []Tie {
	all, reach := values[0], Hull(ranges)
	for _, value := range values[1:] {
		all = all.with(all.grid.union(value.grid), value)
	}

	if l.Rule != Bands {
		all.grid.offset = 0
		if len(values) == 1 || !all.tiesAt(0, reach.Sub(reach)) {
			return nil
		}
		return []Tie{all.tie(l.Site, "an element may equal another")}
	}

	var ties []Tie
	for _, limit := range l.Limits {
		// A value that is clamped stays at the end of its range for many requests.
		clamped := all.outputs != 0 && limit == reach.High
		if clamped || all.tiesAt(limit, reach) {
			ties = append(ties, all.tie(l.Site, "the value may equal the limit "+interval.Text(limit)))
		}
	}
	return ties
}
