package squeeze

import (
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// slotSeries has one polynomial for each element of a vector: element i is s[0][i] plus the sum of
// s[k][i] * C_k(x) over k >= 1, where C_k are the monic Chebyshev polynomials of
// [fhe.Builder.Curves].
type slotSeries [][]int64

// divide returns q and r with s = q * C_m + r, for m < degree <= 2m. It uses the identities
// C_(m+j) = C_m C_j - C_(m-j) and C_2m = C_m^2 - 2.
func (s slotSeries) divide(m int) (q, r slotSeries) {
	q, r = s[m:], slices.Clone(s[:m])
	for j := 1; j < len(q); j++ {
		times := int64(1)
		if j == m {
			times = 2
		}
		r[m-j] = slices.Clone(r[m-j])
		for i, c := range q[j] {
			r[m-j][i] -= times * c
		}
	}
	return q, r
}

// curveEvaluator adds one curves node to a graph.
type curveEvaluator struct {
	*lowerer

	// period is the period of the node's vector, and frac the coefficients' fractional bits.
	period, frac int
	// zero and one are rows with the coefficient 0 and 1 for every element.
	zero, one []int64
	// basis holds C_k of the argument for the powers of two k below the degree.
	basis map[int]valueID
}

// curveRows returns the coefficients of a curves node, a row for each degree below the leading one.
func (l *lowerer) curveRows(id fhe.NodeID, n fhe.Node) (rows slotSeries, frac int, err error) {
	table, frac, err := l.values(id, n.B)
	if err != nil {
		return nil, 0, err
	}
	if widest(table) > abi.FracBitsMax { // the divisions add up to four coefficients
		return nil, 0, fmt.Errorf("%w: a coefficient of curves has more than %d bits; use fewer "+
			"fractional bits", fhe.ErrRange, abi.FracBitsMax)
	}
	return append(slotSeries{make([]int64, n.Type.Length)}, chunks(table, n.Type.Length)...), frac, nil
}

// curves lowers curves with argument x. The polynomials are divided by C_(d/2), and the quotients
// and remainders in turn. Every quotient of the leading term is monic, so that no level is spent on
// a leading coefficient. Degrees 2, 4 and 8 take 1, 2 and 5 ciphertext products.
func (l *lowerer) curves(x valueID, rows slotSeries, frac, period int) valueID {
	length := len(rows[0])
	e := &curveEvaluator{
		lowerer: l, period: period, frac: frac, basis: map[int]valueID{1: x},
		zero: rows[0], one: slices.Repeat([]int64{1 << frac}, length),
	}
	minusTwo := slices.Repeat([]int64{-2 << frac}, length)
	for k := 1; k < len(rows); k *= 2 {
		if k > 1 {
			e.basis[k] = e.plus(l.graph.product(e.basis[k/2], e.basis[k/2]), minusTwo)
		}
		e.known(e.basis[k], append(slices.Repeat(slotSeries{e.zero}, k), e.one))
	}
	s := slices.Concat(rows, slotSeries{e.one})
	return e.known(e.eval(s), s)
}

// known records that v is the series s of the argument, for the noise bound, and returns v.
func (e *curveEvaluator) known(v valueID, s slotSeries) valueID {
	curve := make(knownCurve, len(s))
	for k, c := range s {
		curve[k] = e.slotsValues(c, e.period, e.frac)
	}
	e.graph.curves[v] = curve
	return v
}

// eval evaluates a series of degree 1 or more.
func (e *curveEvaluator) eval(s slotSeries) valueID {
	g, degree := e.graph, len(s)-1
	if degree == 1 {
		return e.plus(e.timesArgument(s[1]), s[0])
	}
	if square, ok := e.basis[2]; ok && degree == 2 { // a quotient, and so monic
		return e.plus(g.sum(square, e.timesArgument(s[1])), s[0])
	}
	m := 1 << (ceilLog2(degree) - 1)
	q, r := s.divide(m)
	product := g.product(e.known(e.eval(q), q), e.basis[m])
	if m == 1 {
		return e.plus(product, r[0])
	}
	return g.sum(product, e.eval(r))
}

func (e *curveEvaluator) timesArgument(c []int64) valueID {
	if slices.Equal(c, e.one) {
		return e.basis[1]
	}
	return e.graph.scaled(e.basis[1], e.slotsValues(c, e.period, e.frac))
}

func (e *curveEvaluator) plus(v valueID, c []int64) valueID {
	if allZero(c) {
		return v
	}
	return e.graph.plusConstant(v, e.slotsValues(c, e.period, e.frac))
}
