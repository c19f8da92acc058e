package onnx

import (
	"math"
	"slices"
)

// The evaluator computes in float64, so that callers can recover matrices precisely. A value that
// selects a branch, however, must be the one that the file's own types give: 0.1 in a table has to
// meet a threshold of 0.1 as it did in training. So the nodes that lead to such an operator are
// evaluated for it separately, and each of their results is rounded to its type. For the basic
// arithmetic operations that equals computing in that type.

// round returns the nearest number that an element can hold.
func (e element) round(x float64) float64 {
	switch {
	case e.Type != Number || e.wide:
		return x
	case e.digits == 0:
		return float64(float32(x))
	default:
		fraction, exponent := math.Frexp(x)
		return math.Ldexp(math.RoundToEven(math.Ldexp(fraction, e.digits)), exponent-e.digits)
	}
}

// single reports whether elements are floating-point numbers of at most 32 bits.
func (e element) single() bool { return e.Type == Number && !e.wide }

// rounded returns t with its numbers rounded to a type. It returns t itself if none changes.
func (r *runner) rounded(t *Tensor, to element) (*Tensor, error) {
	changes := func(x float64) bool { return to.round(x) != x && !math.IsNaN(x) }
	if t == nil || !to.single() || !slices.ContainsFunc(t.Values, changes) {
		return t, nil
	}
	return r.each(t, to.round)
}

// decides reports whether a node's result jumps where its inputs pass a threshold.
func (n *Node) decides() bool {
	switch n.Op {
	case "TreeEnsemble", "Less", "LessOrEqual", "Greater", "GreaterOrEqual", "Equal", "LabelEncoder",
		"OneHotEncoder", "Cast", "Floor", "Ceil", "Round", "Sign", "Mod", "IsInf", "ThresholdedRelu",
		"Shrink":
		return true
	default:
		return false
	}
}

// ranks reports whether a node orders the elements of its input. Rounding that input is enough to
// find ties, and spares a second evaluation of the whole model.
func (n *Node) ranks() bool { return n.Op == "ArgMax" || n.Op == "ArgMin" || n.Op == "Hardmax" }
