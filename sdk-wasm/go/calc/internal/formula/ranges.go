package formula

import (
	"slices"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

// rangeSteps is the number of steps at which a Map is sampled for its range.
const rangeSteps = 4096

// Ranges encloses every value for all valid requests, and for all secret tables within their
// limits. It fails at the first operation that may be undefined.
func (f *Formula) Ranges() Results {
	ranges := f.Enclose(f.Nodes, rangeSteps, func(n *Node) []interval.Interval {
		if n.Op == Literal && n.Secret {
			return slices.Repeat([]interval.Interval{n.Limits}, n.Length)
		}
		return anyRequest(n)
	})

	for _, n := range f.Nodes {
		for i, r := range ranges[n.ID] {
			if ranges.isUndefined(n, i) {
				FailAt(n.Site, ranges.whyUndefined(n, i)+ranges.growthBefore(n))
			}
			if n.Op == Require {
				ranges.checkOverlap(n, i)
			}
			if n.Op == Condition && (r.Low < 0 || r.High > 1) {
				FailAt(n.Site, "the condition can be "+r.String()+", but must lie from 0 to 1; use a "+
					"comparison such as IsAbove, and Max for \"or\"")
			}
		}
	}
	return ranges
}

// TableRanges is like [Formula.Ranges] for the numbers that the secret tables really have. It fails
// if they can take a value out of the range that the author has stated, since no client can check
// that.
func (f *Formula) TableRanges() Results {
	ranges := f.Enclose(f.Nodes, rangeSteps, anyRequest)

	for _, n := range f.Nodes {
		if n.Op != Require || !n.Secret {
			continue
		}

		reach := Hull(ranges[n.Operands[0].ID])
		if !n.Limits.Contains(reach) {
			FailAt(n.Site, "with the secret table, this value can be "+reach.String()+
				"; widen the range in Require, or narrow those of the inputs")
		}
	}
	return ranges
}

// Hull returns the smallest interval that contains all elements.
func Hull(elements []interval.Interval) interval.Interval {
	hull := elements[0]
	for _, element := range elements {
		hull = hull.Hull(element)
	}
	return hull
}

func anyRequest(n *Node) []interval.Interval {
	switch n.Op {
	case Input:
		return slices.Repeat([]interval.Interval{n.Field.Limits}, n.Length)
	case Given:
		return []interval.Interval{{Low: 0, High: 1}}
	default:
		return nil
	}
}

func (r Results) checkOverlap(n *Node, i int) {
	reach := r.At(n.Operands[0], i)
	if reach.High < n.Limits.Low || reach.Low > n.Limits.High {
		FailAt(n.Site, "this value is "+reach.String()+", so it is never between "+
			interval.Text(n.Limits.Low)+" and "+interval.Text(n.Limits.High)+"; correct the range")
	}
}
