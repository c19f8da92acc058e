package formula

import (
	"math"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

// normalize divides a vector by its Euclidean norm. That of zeros is undefined. Of a vector that
// varies, only the signs are kept.
func normalize(vector []interval.Interval) []interval.Interval {
	varies := slices.ContainsFunc(vector, func(v interval.Interval) bool { return v.Low < v.High })
	largest, root := splitNorm(vector)

	unit := make([]interval.Interval, len(vector))
	for i, element := range vector {
		if varies {
			unit[i] = element.Rising(sign).Hull(interval.Point(0))
		} else {
			unit[i] = interval.Point(element.Low / largest / root)
		}
	}
	return unit
}

func sign(v float64) float64 {
	if v == 0 {
		return 0
	}
	return math.Copysign(1, v)
}

// splitNorm returns the largest norm of a vector as two factors, so that no square overflows or
// vanishes.
func splitNorm(vector []interval.Interval) (largest, root float64) {
	largest = Hull(vector).Magnitude()
	if largest == 0 {
		return 0, 0
	}

	var sum float64
	for _, element := range vector {
		part := element.Magnitude() / largest
		sum += part * part
	}
	return largest, math.Sqrt(sum)
}

// norms bounds the Euclidean norms of a formula's vectors, and narrows their inner products by
// them. The ranges of elements alone would let two unit vectors of 512 have a product of 512.
type norms struct {
	results Results
	// bounds has those that were needed so far, by the ID of their nodes, and else 0. It is nil
	// as long as no norm says more than the ranges.
	bounds []float64
}

// narrow applies the inequality of Cauchy and Schwarz to a node whose ranges were just computed. It
// fails if the node normalizes numbers of the build that are all 0.
func (s *norms) narrow(n *Node) {
	switch {
	case n.Op == Normalize:
		s.admit(n)
	case n.Op == Require:
		s.require(n)
	case n.Uncentred() != nil:
		s.begin()
	}

	if n.Op != Sum || s.bounds == nil {
		return
	}

	var bound float64
	switch terms := n.Operands[0]; terms.Op {
	case Mul, Square:
		left, right := terms.Operands[0], terms.Operands[len(terms.Operands)-1]
		bound = s.repeated(left, terms.Length) * s.repeated(right, terms.Length)
	default:
		bound = s.of(terms) * math.Sqrt(float64(terms.Length))
	}

	// A sum that overflows stays a mistake.
	sum, limits := &s.results[n.ID][0], within(withRounding(bound, n.Operands[0].Length))
	if sum.Finite() && limits.Finite() {
		*sum = sum.Clamp(limits)
	}
}

func (s *norms) begin() {
	if s.bounds == nil {
		s.bounds = make([]float64, len(s.results))
	}
}

func (s *norms) admit(n *Node) {
	s.begin()
	if n.Place <= Model && s.results.hasOnlyZeros(n.Operands[0]) {
		FailAt(n.Site, whyNoDirection(n.Operands[0]))
	}
}

// of bounds the norm of a node.
func (s *norms) of(n *Node) float64 {
	if s.bounds[n.ID] != 0 {
		return s.bounds[n.ID]
	}

	largest, root := splitNorm(s.results[n.ID])
	bound := largest * root
	if n.Length > 1 {
		// The derived bound is NaN for infinity times 0, which min would pass on.
		if derived := s.derived(n); derived < bound {
			bound = derived
		}
	}

	s.bounds[n.ID] = withRounding(bound, n.Length)
	return s.bounds[n.ID]
}

// derived bounds the norm of a node by those of its operands, or returns infinity.
//
// Decrypt passes on no bound. Each decrypted element has an error of its own, and an operation must
// be defined for such a vector too.
func (s *norms) derived(n *Node) float64 {
	norm := func(operand int) float64 { return s.repeated(n.Operands[operand], n.Length) }
	sizes := func(operand int) interval.Interval {
		return Hull(s.results[n.Operands[operand].ID]).Abs()
	}

	switch n.Op {
	case Normalize:
		return 1
	case Encrypt: // A client checks only the range of each element.
		if !restsOnSamples(n) {
			return norm(0)
		}
	case Slice, Abs:
		return s.of(n.Operands[0])
	case Require: // A decrypted operand is clamped, which can lengthen it.
		if n.Place != Decrypted {
			return norm(0)
		}
	case Join:
		var joined float64
		for _, operand := range n.Operands {
			joined = withRounding(math.Hypot(joined, s.of(operand)), 1)
		}
		return joined
	case Add, Sub:
		if x := n.Uncentred(); x != nil {
			return min(s.centred(x), norm(0)+norm(1))
		}
		return norm(0) + norm(1)
	case Mul:
		return min(norm(0)*sizes(1).High, norm(1)*sizes(0).High)
	case Square:
		return norm(0) * sizes(0).High
	case Div:
		return norm(0) / math.Abs(sizes(1).Low)
	default:
	}
	return math.Inf(1)
}

// restsOnSamples reports whether a Map whose samples have missed a peak can lengthen a node.
func restsOnSamples(n *Node) bool {
	isNormalize := func(n *Node) bool { return n.Op == Normalize }
	isMap := func(n *Node) bool { return n.Op == Map && n.Place != Constant }
	return slices.ContainsFunc(n.Formula.Reach([]*Node{n}, isNormalize), isMap)
}

// repeated bounds the norm of an operand that is repeated to a length.
func (s *norms) repeated(operand *Node, length int) float64 {
	return s.of(operand) * math.Sqrt(float64(length/operand.Length))
}

// withRounding widens a bound by the rounding of a sum of that many terms, in the value and in the
// bound itself.
func withRounding(bound float64, terms int) float64 {
	return bound*(1+float64(terms+8)*0x1p-52) + underflowError
}

func (r Results) hasOnlyZeros(n *Node) bool { return Hull(r[n.ID]) == interval.Point(0) }

// whyNoDirection describes a vector of zeros that the build is to normalize.
func whyNoDirection(vector *Node) string {
	if t := vector.Table; t != nil {
		name := t.Content.Names[vector.Start/len(t.Content.Columns)]
		return "row " + strconv.Quote(name) + " of " + t.File + " has only zeros, and so no direction " +
			"for Normalize; remove the row"
	}
	return "this vector has only zeros, and so no direction for Normalize; correct its numbers"
}
