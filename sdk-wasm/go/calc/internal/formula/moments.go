package formula

import (
	"math"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

// Uncentred returns x if the node is x minus the mean of x, and otherwise nil.
func (n *Node) Uncentred() *Node {
	if n.Op != Sub || n.Operands[1].Op != Div {
		return nil
	}

	x, mean := n.Operands[0], n.Operands[1]
	sum, count := mean.Operands[0], mean.Operands[1]
	counts := count.Op == Literal && count.IsScalarConstant() && len(count.Values) == 1 &&
		count.Values[0] == float64(x.Length)
	if !counts || sum.Op != Sum || sum.Operands[0] != x {
		return nil
	}
	return x
}

// centred bounds the norm of a vector minus its mean. No other number is closer to all elements
// than the mean is, and so neither is the middle of their ranges.
func (s *norms) centred(x *Node) float64 {
	reach := Hull(s.results[x.ID])
	rounding := float64(x.Length+8) * 0x1p-52 * reach.Magnitude()

	radius := reach.Distance(interval.Point(reach.Middle()))
	return math.Sqrt(float64(x.Length)) * (radius + rounding)
}

// require bounds the norm of a vector by a Require on the sum or the mean of its squares. A limit
// on a variance thus limits every covariance that follows.
func (s *norms) require(n *Node) {
	sum, largest := n.Operands[0], n.Limits.High
	if sum.Op == Div && sum.Operands[1].IsScalarConstant() {
		// A negative divisor would turn the limit into a lower one.
		divisor := max(s.results.At(sum.Operands[1], 0).Low, 0)
		sum, largest = sum.Operands[0], largest*divisor
	}

	// A decrypted value is clamped instead of refused.
	if n.Place == Decrypted || sum.Op != Sum || sum.Operands[0].Op != Square || !(largest > 0) {
		return
	}

	s.begin()
	vector := sum.Operands[0].Operands[0]
	s.bounds[vector.ID] = min(s.of(vector), withRounding(math.Sqrt(largest), vector.Length))
}
