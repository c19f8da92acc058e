package rules

import (
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/additive"
	"github.com/cerberus-host/cerberus/cmd/internal/author/integral"
)

// allIntegers reports whether every sum, or every product, of the trees' leaves is an integer.
func allIntegers(trees []*node, multiplied bool) bool {
	if !multiplied {
		var sum integral.Sum
		for _, t := range trees {
			sum.Add(t.appendLeaves(nil, func(n *node) float64 { return n.low })...)
		}
		return sum.Integers()
	}

	var product integral.Product
	for _, t := range trees {
		factors := t.appendLeaves(nil, func(n *node) float64 { return n.factor })
		if slices.Contains(factors, 0) { // Trained trees contribute an exponential.
			return false
		}
		product.Multiply(factors...)
	}
	return product.Integers()
}

// appendLeaves appends a value for each leaf of the tree.
func (n *node) appendLeaves(list []float64, value func(*node) float64) []float64 {
	if n.set == nil {
		return append(list, value(n))
	}
	return n.yes.appendLeaves(n.no.appendLeaves(list, value), value)
}

// ChooseRounding sets m.Rounded if rounding recovers the exact result from every score that is off
// by at most scoreError. It returns a note on the result's precision.
func (m *Model) ChooseRounding(scoreError float64) string {
	worst := float64(m.Gain * scoreError)
	small := worst < integral.ErrorMax
	change := fmt.Sprintf("%.3g", worst)
	if m.Product {
		// The error is at most exp(high) * expm1(worst), and expm1(x) <= x * exp(x). Unlike math.Exp,
		// additive.Log gives every machine the same code.
		small = m.high+worst+additive.Log(worst) < additive.Log(integral.ErrorMax)
		change = fmt.Sprintf("%.3g%%", 100*math.Expm1(worst))
	}

	m.Rounded = m.integers && small
	if m.Rounded {
		return "all results of the rules are integers, so the generated code rounds away the error " +
			"of encryption, which is at most " + change
	}

	note := "encryption changes the rules' result by at most " + change
	if !m.integers {
		return note + "; it is not rounded, because not all results are integers"
	}

	fix := "narrow the range of the results"
	if m.AnswerBits < abi.AnswerBitsMax {
		fix = "raise answer_bits, or " + fix
	}
	return note + "; its integers are not rounded, because that needs an error below 0.5: " + fix
}
