package lower

import (
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/series"
)

// cellSteps is the number of steps at which a Map is sampled within each cell of a bound.
const cellSteps = 2

// A chain says that a node is a function of one earlier node and of single constants, the same for
// every element. However long the chain is, one series can compute it.
type chain struct {
	// base is that earlier node, or the node itself if there is none.
	base *formula.Node
	// curved reports that the function is not a polynomial, and bent that it is not even a line.
	curved, bent bool
}

// A curve is a function of one number, as the operations that lead from its base to its result.
type curve struct {
	base  *formula.Node
	links []*formula.Node
	// trends has the constants, and the latest results of the other nodes, by their IDs.
	trends []formula.Trend
}

func findChains(f *formula.Formula) []chain {
	chains := make([]chain, len(f.Nodes))
	for _, n := range f.Nodes {
		chains[n.ID] = extendChain(n, chains)
	}
	return chains
}

func extendChain(n *formula.Node, chains []chain) chain {
	if n.Place != formula.Encrypted || !n.Op.Elementwise() {
		return chain{base: n}
	}

	extended := chain{curved: !isPolynomial(n), bent: !isLinear(n)}
	for _, operand := range n.Operands {
		if operand.IsScalarConstant() {
			continue
		}

		earlier := chains[operand.ID]
		if operand.Place != formula.Encrypted || extended.base != nil && extended.base != earlier.base {
			return chain{base: n}
		}
		extended.base = earlier.base
		extended.curved = extended.curved || earlier.curved
		extended.bent = extended.bent || earlier.bent
	}
	return extended
}

func isPolynomial(n *formula.Node) bool {
	if n.Op == formula.Div {
		return n.Operands[1].Place != formula.Encrypted
	}
	return n.Op == formula.Add || n.Op == formula.Sub || n.Op == formula.Mul || n.Op == formula.Square
}

func isLinear(n *formula.Node) bool {
	byConstant := slices.ContainsFunc(n.Operands, (*formula.Node).IsScalarConstant)
	return n.Op == formula.Add || n.Op == formula.Sub || isPolynomial(n) && byConstant
}

// isCurve reports whether a node is computed by a series, or by a surface. A multiple of a curve,
// or its sum with a line, is left out, so that values which differ only so share their series.
func (l *lowering) isCurve(n *formula.Node) bool {
	if l.surfaces[n] != nil {
		return true
	}

	straight := func(operand *formula.Node) bool { return !l.chains[operand.ID].bent }
	return l.chains[n.ID].curved && (!isLinear(n) || !slices.ContainsFunc(n.Operands, straight))
}

// curve returns a node as a function of its chain's base.
func (l *lowering) curve(n *formula.Node) curve {
	base := l.chains[n.ID].base
	isLeaf := func(m *formula.Node) bool { return m == base || m.IsScalarConstant() }
	return l.curveOf([]*formula.Node{n}, base, isLeaf)
}

// curveOf returns the curve that leads from a base and other leaves to the last of some roots.
func (l *lowering) curveOf(
	roots []*formula.Node, base *formula.Node, isLeaf func(*formula.Node) bool,
) curve {
	nodes := base.Formula.Reach(roots, isLeaf)

	c := curve{base: base, trends: make([]formula.Trend, nodes[len(nodes)-1].ID+1)}
	for _, m := range nodes {
		if isLeaf(m) {
			c.trends[m.ID].Value = l.ranges.At(m, 0)
		} else {
			c.links = append(c.links, m)
		}
	}
	return c
}

// absolute returns the curve of the absolute value.
func absolute() curve {
	base := new(formula.Node)
	link := &formula.Node{ID: 1, Op: formula.Abs, Operands: []*formula.Node{base}}
	return curve{base, []*formula.Node{link}, make([]formula.Trend, 2)}
}

// enclose encloses the curve's values on an interval.
func (c curve) enclose(argument interval.Interval) interval.Interval {
	c.trends[c.base.ID].Value = argument
	for _, m := range c.links {
		left, right := c.operands(m)
		c.trends[m.ID].Value = m.Apply(left.Value, right.Value, cellSteps)
	}
	return c.trends[len(c.trends)-1].Value
}

// hasCorner reports whether the slope of a link jumps, or is unbounded, within a domain.
func (c curve) hasCorner(domain interval.Interval) bool {
	c.enclose(domain)

	return slices.ContainsFunc(c.links, func(m *formula.Node) bool {
		left, right := c.operands(m)
		switch m.Op {
		case formula.Abs:
			return left.Value.Low < 0 && left.Value.High > 0
		case formula.Max, formula.Min:
			return left.Value.Low < right.Value.High && right.Value.Low < left.Value.High
		case formula.Map:
			return false
		default:
			varying := formula.Trend{Value: left.Value, Slope: interval.Point(1)}
			return !m.Slope(varying, formula.Trend{Value: right.Value}, cellSteps).Slope.Finite()
		}
	})
}

// trend returns the curve's trend for that of its argument.
func (c curve) trend(argument formula.Trend) formula.Trend {
	c.trends[c.base.ID] = argument
	for _, m := range c.links {
		left, right := c.operands(m)
		c.trends[m.ID] = m.Slope(*left, *right, cellSteps)
	}
	return c.trends[len(c.trends)-1]
}

func (c curve) operands(link *formula.Node) (left, right *formula.Trend) {
	return &c.trends[link.Operands[0].ID], &c.trends[link.Operands[len(link.Operands)-1].ID]
}

// target returns the curve on a domain, as a function of a register with that scale.
func (c curve) target(domain interval.Interval, scale Scale, drift float64) series.Target {
	// A steep function would magnify a last bit that is missing at an end.
	rounding := scale.rounding()
	argument := func(t interval.Interval) interval.Interval {
		return scale.Value(t).Widen(rounding).Clamp(domain)
	}

	target := series.Target{
		Domain:  scale.Register(domain),
		Drift:   drift,
		Enclose: func(t interval.Interval) interval.Interval { return c.enclose(argument(t)) },
	}
	if slices.ContainsFunc(c.links, func(m *formula.Node) bool { return m.Op == formula.Map }) {
		return target
	}

	target.Slope = func(t interval.Interval) (interval.Interval, float64) {
		line := formula.Trend{Value: argument(t), Slope: interval.Point(scale.Factor), Rounding: rounding}
		trend := c.trend(line)
		return trend.Slope, trend.Rounding
	}
	return target
}

// rounding bounds that of [Scale.Value], for numbers within [-1, 1].
func (s Scale) rounding() float64 { return 0x1p-50 * (math.Abs(s.Offset) + math.Abs(s.Factor)) }

// addSeries lists a further series, and returns its degree.
func (l *lowering) addSeries(domain interval.Interval, corner bool) int {
	index := len(l.Series)
	l.Series = append(l.Series, Series{l.node.Site, domain, corner})
	if index < len(l.choices.Degrees) {
		return l.choices.Degrees[index]
	}
	return DegreeMin
}

// series emits a series for a function of some forms.
func (l *lowering) series(forms []form, function curve) []form {
	domain := forms[0].exact
	for _, f := range forms {
		domain = domain.Hull(f.exact)
	}

	argument, scale, drift := l.argument(forms)
	target := function.target(domain, scale, drift.total())

	degree := l.addSeries(domain, function.hasCorner(domain))
	fitted, _ := series.Fit(target.At, degree)
	bound := fitted.Bound(target)
	if !bound.Range.Widen(bound.Error).Finite() {
		l.fail("all elements share one series, and the function is not finite in all of their common " +
			"range " + domain.String() + "; apply it to each element with At")
	}

	// What the fit does not explain is the fault of the series before it.
	errors := make(deviation, len(l.Series)+1)
	errors[len(l.Series)] = min(target.OwnError(degree), bound.Error)
	errors = errors.plus((bound.Error-errors.total())/drift.total(), drift)
	return l.emitSeries(argument, fitted, bound.Range, errors)
}

// argument returns a register within [-1, 1] that has the forms in one scale, and its deviation.
func (l *lowering) argument(forms []form) (*register, Scale, deviation) {
	reach := forms[0].reach()
	for _, f := range forms {
		reach = reach.Hull(f.reach())
	}

	if !fitsSeries(forms, reach) {
		scale := scaleFor(reach, 1, true).withRoomFor(1, forms...)
		forms = l.storePrecisely(forms, slices.Repeat([]Scale{scale}, len(forms)), 1)
	}

	scale := publicScales(forms)[0]
	return aligned(forms), scale, worstDeviation(forms, scale.Factor)
}

// fitsSeries reports whether an existing register can be the argument, which saves a level. It must
// fill [-1, 1], or the series would be fitted to numbers that never occur.
func fitsSeries(forms []form, reach interval.Interval) bool {
	r := aligned(forms)
	if r == nil || r.magnitude() > 1 {
		return false
	}

	scales := slices.Compact(publicScales(forms))
	return len(scales) == 1 && scales[0].Register(reach).Radius() > 0.999
}

func (l *lowering) emitSeries(
	argument *register, fitted series.Series, exact interval.Interval, errors deviation,
) []form {
	scale := scaleFor(exact.Widen(errors.total()), l.gain(), false)

	fitted[0] -= scale.Offset
	step := l.emitChebyshev(argument, fitted, scale.Factor)

	rounding := deviation{constantError * float64(len(fitted))}
	result := slot{scale.Register(exact), rounding.plus(1/scale.Factor, errors)}
	return uniformForms(step, len(argument.slots), result, scale)
}

// emitChebyshev emits a series in some unit, and returns its step.
func (l *lowering) emitChebyshev(argument *register, fitted series.Series, unit float64) int {
	coefficients := l.reserve(len(fitted))
	for k, coefficient := range fitted {
		coefficients[k] = l.quantise(public(coefficient / unit))
	}
	return l.emit(Step{Op: Chebyshev, A: argument.step}, coefficients)
}

// uniformForms returns the values of a step whose slots are all alike.
func uniformForms(step, length int, each slot, scale Scale) []form {
	r := &register{step: step, slots: slices.Repeat([]slot{each}, length)}

	forms := make([]form, length)
	for i := range forms {
		forms[i] = slotForm(r, i, scale)
	}
	return forms
}
