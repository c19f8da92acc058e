package squeeze

import (
	"fmt"
	"math/big"
	"math/bits"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// scaledFracMin is the fewest fractional bits that a constant of a scaled series may have. Its
// rounding is then within the room that the guarantee leaves for the encoder's.
const scaledFracMin = 48

// A perLane has one number for each series that shares a ciphertext.
type perLane []*big.Float

// with combines two values lane by lane.
func (x perLane) with(op func(x, y *big.Float) *big.Float, y perLane) perLane {
	out := make(perLane, len(x))
	for i := range x {
		out[i] = op(x[i], y[i])
	}

	return out
}

func (x perLane) zero() bool {
	return !slices.ContainsFunc(x, func(v *big.Float) bool { return v.Sign() != 0 })
}

// all returns an integer in as many lanes as x has.
func (x perLane) all(v int64) perLane { return slices.Repeat(perLane{number(v, 0)}, len(x)) }

// A scaledEvaluator evaluates one series or a pair in the basis D_k of scaled_choice.go. It divides
// as [evaluator] does.
type scaledEvaluator struct {
	g *graph
	// length and period are those of one lane, in slots.
	length, period int
	// powers[k] is r^k.
	powers []perLane
	split  int
	shared bool
	basis  map[int]valueID
	// leading, if not nil, is the coefficient that basis[3] is multiplied by.
	leading perLane
}

// scaledSeries lowers a series for which a ratio was chosen, and with it the other one of its pair.
func (l *lowerer) scaledSeries(id fhe.NodeID) ([]valueID, error) {
	ids := l.scaled[id].pair
	if ids == nil {
		ids = []fhe.NodeID{id}
	}

	var all []*series
	var x partial
	degree, level := 0, 0
	for _, id := range ids {
		s, err := l.series(id)
		if err != nil {
			return nil, err
		}
		all, degree, level = append(all, s), max(degree, s.degree()), max(level, l.ahead[id])
		x.add(l.graph, l.vectors[l.prog.Nodes[id].A][0])
	}

	e := scaledEvaluator{
		g: l.graph, length: l.prog.Nodes[id].Type.Length * l.places, period: l.period(id),
		powers: make([]perLane, degree+1), shared: l.scaled[id].shared,
	}

	var shift perLane
	coeffs := make([]perLane, degree+1)
	for i, s := range all {
		sizes := basisSizes(l.scaled[ids[i]].ratio, degree)
		shift = append(shift, times(sizes[1], number(s.shift.mantissa, s.shift.frac)))
		for k, size := range sizes {
			e.powers[k] = append(e.powers[k], over(size, sizes[0]))
			if k == 0 {
				size = number(1, 0) // The constant term is not one of D_0.
			}
			coeffs[k] = append(coeffs[k], over(s.coefficient(k), size))
		}
	}

	separated := len(ids) > 1 && !l.scaled[id].multiplied
	if separated {
		level++
	}

	e.split = l.scaledSplit(e, coeffs, level)
	y := e.evaluate(e.plus(x.v, shift), coeffs)
	for i, id := range ids {
		l.vectors[id] = []valueID{y}
		if separated {
			l.separate(id, pairHalf{y, l.graph.rotated(y, e.period), i, e.period})
		}
	}

	return l.vectors[id], nil
}

// scaledSplit returns the logarithm of the number of baby steps that is cheapest for a series whose
// result has that level.
func (l *lowerer) scaledSplit(e scaledEvaluator, coeffs []perLane, level int) int {
	if e.shared {
		return 2
	}

	best, bestCost := 1, int64(-1)
	for e.split = 1; e.split <= min(3, bits.Len(uint(len(coeffs)-1))); e.split++ {
		e.g, e.length, e.period = newGraph(l.prog.Params), 1, 1
		result := e.evaluate(e.g.add(value{op: opInput, packing: abi.PackSlots}), coeffs)

		g, kept := l.passes.rewrite(e.g, []valueID{result}, level)
		if g.err != nil {
			continue
		}
		if cost := g.work(needLevels(g, kept), level); bestCost < 0 || cost < bestCost {
			best, bestCost = e.split, cost
		}
	}

	return best
}

// evaluate returns c[0] plus the sum of c[k] D_k, where x is D_1.
func (e *scaledEvaluator) evaluate(x valueID, c []perLane) valueID {
	e.basis = make(map[int]valueID)
	e.setBasis(1, x)

	return e.known(e.eval(c, ceilLog2(len(c))), c)
}

// eval evaluates a series of degree 1 or more within that many levels.
func (e *scaledEvaluator) eval(c []perLane, budget int) valueID {
	d := len(c) - 1
	if d == 1 || d < 1<<e.split && ceilLog2(d)+1 <= budget {
		return e.leaf(c)
	}
	if d > 3 || !e.shared {
		return e.divided(c, budget)
	}

	// Only the innermost quotient is a cubic that has no level left for its constants.
	zero := c[3].all(0)
	e.basis[3], e.leading = e.divided([]perLane{zero, zero, zero, c[3]}, budget), c[3]

	return e.g.sum(e.basis[3], e.leaf(c[:3]))
}

// divided evaluates a series as q D_m + r, for the largest power of two m up to its degree.
func (e *scaledEvaluator) divided(c []perLane, budget int) valueID {
	// D_(m+j) = D_m D_j - r^2j D_(m-j)
	m := 1 << (bits.Len(uint(len(c)-1)) - 1)
	q, r := c[m:], slices.Clone(c[:m])
	for j := 1; j < len(q); j++ {
		r[m-j] = r[m-j].with(minus, q[j].with(times, e.powers[2*j]))
	}

	var v valueID
	if len(q) == 1 {
		v = e.g.scaled(e.power(m), e.constant(q[0]))
	} else {
		v = e.g.product(e.known(e.eval(q, budget-1), q), e.power(m))
	}

	return e.g.sum(v, e.eval(r, budget))
}

// leaf sums the terms one by one, highest first.
func (e *scaledEvaluator) leaf(c []perLane) valueID {
	if e.leading != nil && len(c) > 3 {
		c = append(c[:3:3], c[3].with(over, e.leading))
	}

	var total partial
	for k := len(c) - 1; k >= 1; k-- {
		if !c[k].zero() || k == 1 && !total.some {
			total.add(e.g, e.g.scaled(e.power(k), e.constant(c[k])))
		}
	}

	return e.plus(total.v, c[0])
}

// power returns D_k at the smallest depth.
func (e *scaledEvaluator) power(k int) valueID {
	if v, ok := e.basis[k]; ok {
		return v
	}

	// D_(a+b) = D_a D_b - r^2b D_(a-b), and D_0 = 2.
	a := 1 << (ceilLog2(k) - 1)
	b := k - a
	weight := e.powers[2*b].with(times, e.powers[0].all(-1))

	v := e.g.product(e.power(a), e.power(b))
	if a == b {
		v = e.plus(v, weight.with(plus, weight))
	} else {
		v = e.g.sum(v, e.g.scaled(e.power(a-b), e.constant(weight)))
	}
	e.setBasis(k, v)

	return v
}

// setBasis keeps D_k, and tells the noise bound its range, which is that of r^k C_1.
func (e *scaledEvaluator) setBasis(k int, v valueID) {
	e.basis[k] = v
	e.g.curves[v] = e.constants(e.powers[k].all(0), e.powers[k])
}

// known tells the noise bound that v is the series c, if a [fhe.Curve] can have that degree. It
// would otherwise add up the ranges of the terms.
func (e *scaledEvaluator) known(v valueID, c []perLane) valueID {
	const curveRowsMax = 9
	if len(c) > curveRowsMax {
		return v
	}

	rows := make([]perLane, len(c))
	for k := range c {
		rows[k] = c[k].with(times, e.powers[k])
	}
	e.g.curves[v] = e.constants(rows...)

	return v
}

func (e *scaledEvaluator) plus(v valueID, c perLane) valueID {
	if c.zero() {
		return v
	}

	return e.g.plusConstant(v, e.constant(c))
}

func (e *scaledEvaluator) constant(c perLane) int { return e.constants(c)[0] }

// constants interns constants with a common number of fractional bits. Each has its numbers
// throughout the lengths of their lanes.
func (e *scaledEvaluator) constants(rows ...perLane) []int {
	const mantissaBits = 61

	frac := abi.FracBitsMax
	for _, x := range slices.Concat(rows...) {
		frac = min(frac, mantissaBits-x.MantExp(nil))
	}
	if frac < scaledFracMin {
		e.g.fail(fmt.Errorf("%w: a coefficient of the scaled series is too large", fhe.ErrRange))
	}

	out := make([]int, len(rows))
	for i, row := range rows {
		var values []int64
		for _, x := range row {
			mantissa, _ := new(big.Float).SetMantExp(x, frac).Int64()
			values = append(values, padded(slices.Repeat([]int64{mantissa}, e.length), e.period)...)
		}
		out[i] = e.g.constant(fhe.ArrangeSlots, len(values), values, frac)
	}

	return out
}
