package formula

import (
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

// A Rule says how a label follows from a vector.
type Rule uint8

// The rules.
const (
	// Bands takes the label after the last limit that a number reaches.
	Bands Rule = iota
	// Smallest takes the label of the smallest element, and of several the first.
	Smallest
	// Largest is the same for the largest element.
	Largest
)

// A Label is the label of the answer.
type Label struct {
	Rule Rule
	Node *Node
	// Names has a label for each band or element. They need not differ.
	Names []string
	// Limits separates the bands, in rising order.
	Limits []float64
	Site   Site
}

// Choose returns the first label that numbers within these intervals can have, and reports whether
// it is the only one.
func (l *Label) Choose(values []interval.Interval) (label string, settled bool) {
	var possible []string
	if l.Rule == Bands {
		possible = l.Names[l.band(values[0].Low) : l.band(values[0].High)+1]
	} else {
		possible = l.contenders(values)
	}

	for _, name := range possible {
		if name != possible[0] {
			return possible[0], false
		}
	}
	return possible[0], true
}

func (l *Label) band(v float64) int {
	band := 0
	for band < len(l.Limits) && v >= l.Limits[band] {
		band++
	}
	return band
}

// contenders returns the labels of the elements that no other one is sure to beat. Of equal
// elements, the first wins.
func (l *Label) contenders(values []interval.Interval) []string {
	best := values[0]
	for _, v := range values {
		if l.Rule == Smallest {
			best = best.Min(v)
		} else {
			best = best.Max(v)
		}
	}

	var names []string
	for i, v := range values {
		if v.Low <= best.High && v.High >= best.Low {
			names = append(names, l.Names[i])
		}

		unbeaten := l.Rule == Smallest && v.High == best.Low || l.Rule == Largest && v.Low == best.High
		if unbeaten {
			break
		}
	}
	return names
}
