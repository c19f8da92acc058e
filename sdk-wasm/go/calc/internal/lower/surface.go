package lower

import (
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/series"
)

const (
	// A surface is worth its products if the ranges of related values overstate that of their sum or
	// product by pessimismMin. That is judged from pessimismSteps steps along each base.
	pessimismMin   = 2
	pessimismSteps = 8
	// A surface must come within surfacePart of its function's range, times the pessimism up to
	// pessimismMax. Series in a row cannot do better, since they keep six digits of the wider range.
	surfacePart  = 0x1p-20
	pessimismMax = 64
	// finePart is the part of the range that is left for the bound, and for dropped terms.
	finePart = 0x1p-22
	// surfaceNodes is one more than the highest degree. The coefficients beyond settledDegree stand
	// for those that no degree reaches.
	surfaceNodes  = 64
	settledDegree = 55
	// patchesMax limits the planner's work for all surfaces. Each tensor counts as tensorPatches.
	patchesMax    = 768
	tensorPatches = 48
)

// A surface computes a [pair] by series in each base, side by side, and by products of these.
//
// Series in a row have the errors and the ranges of values that are taken to be unrelated. In
// r/(1 - (1+r)^-n), the reciprocal is steepest where r is smallest, but its error counts with the
// largest r. As a function of r and n, the whole is nearly flat.
type surface struct {
	*pair

	domain series.Box
	// The tensor and the atlas are of the function minus offset.
	offset float64
	tensor series.Tensor
	atlas  series.Atlas
}

// findSurface returns the surface that computes a node, or nil, and notes it for the lowering. The
// choice does not depend on the degrees, since the number of series must not.
func (l *lowering) findSurface(n *formula.Node) *surface {
	p := l.pairOf(n)
	if p == nil || l.patches >= patchesMax {
		return nil
	}

	s := &surface{pair: p}
	for axis, base := range p.bases {
		s.domain[axis] = formula.Hull(l.ranges[base.ID])
	}

	pessimism, values := l.pessimism(s)
	span := 2 * values.Radius()
	if !(pessimism >= pessimismMin && span > 0) {
		return nil
	}

	l.patches += tensorPatches
	s.offset = scaleFor(values, 1, false).Offset
	s.tensor = series.Interpolate(s.at, series.Square(), surfaceNodes)
	tolerance := surfacePart * min(pessimism, pessimismMax) * span
	settled := [2]int{settledDegree, settledDegree}
	beyond := s.tensor.Beyond(settled)
	_, rest := s.tensor.Separate(settled, tolerance/2)
	if !(beyond[0]+beyond[1]+rest <= tolerance) {
		return nil
	}

	relief := series.Relief{At: s.at, Roughness: s.roughness, Order: formula.TaylorOrder}
	s.atlas = series.Survey(relief, finePart*span, patchesMax-l.patches)
	if s.atlas == nil {
		l.patches = patchesMax
		return nil
	}

	l.patches += len(s.atlas)
	l.surfaces[n] = s
	return s
}

// pessimism estimates by how much the range of a link after a series is overstated at most, even if
// those of its operands are exact. It also estimates the function's range.
func (l *lowering) pessimism(s *surface) (pessimism float64, values interval.Interval) {
	c := s.function
	nodes := slices.Concat(s.bases[:], c.links)

	hulls := make(map[*formula.Node]interval.Interval)
	for i := range (pessimismSteps + 1) * (pessimismSteps + 1) {
		x, y := i/(pessimismSteps+1), i%(pessimismSteps+1)
		s.at(2*float64(x)/pessimismSteps-1, 2*float64(y)/pessimismSteps-1)

		for _, m := range nodes {
			if i == 0 {
				hulls[m] = c.trends[m.ID].Value
			}
			hulls[m] = hulls[m].Hull(c.trends[m.ID].Value)
		}
	}

	for _, m := range c.links {
		added := m.Formula == nil
		if added || l.chains[m.ID].base == m && l.depths[m.ID] > 0 {
			unrelated := m.Apply(hulls[m.Operands[0]], hulls[m.Operands[1]], 0)
			pessimism = max(pessimism, unrelated.Radius()/hulls[m].Radius())
		}
	}
	return pessimism, hulls[c.links[len(c.links)-1]]
}

// scale returns that of an argument which goes from -1 to 1 across the domain.
func (s *surface) scale(axis int) Scale {
	return Scale{s.domain[axis].Middle(), s.domain[axis].Radius()}
}

func (s *surface) at(x, y float64) float64 {
	s.function.trends[s.bases[1].ID].Value = s.scale(1).Value(interval.Point(y))
	return s.function.enclose(s.scale(0).Value(interval.Point(x))).Middle() - s.offset
}

// roughness is that of a [series.Relief].
func (s *surface) roughness(box series.Box) (coefficients [2]float64, rounding float64) {
	c := s.function

	var arguments [2]formula.Trend
	for axis := range arguments {
		scale := s.scale(axis)
		arguments[axis].Rounding = scale.rounding()
		arguments[axis].Value = scale.Value(box[axis]).Widen(scale.rounding())
	}
	c.trends[s.bases[1].ID] = arguments[1]
	rounding = c.trend(arguments[0]).Rounding

	for axis, base := range s.bases {
		step := interval.Point(s.scale(axis).Factor * box[axis].Radius())
		expanded := map[*formula.Node]formula.Taylor{base: {arguments[axis].Value, step}}
		of := func(m *formula.Node) formula.Taylor {
			if known, ok := expanded[m]; ok {
				return known
			}
			return formula.Taylor{c.trends[m.ID].Value}
		}

		var result formula.Taylor
		for _, m := range c.links {
			result = m.Expand(of(m.Operands[0]), of(m.Operands[len(m.Operands)-1]))
			expanded[m] = result
		}
		coefficients[axis] = result[formula.TaylorOrder].Magnitude()
	}
	return coefficients, rounding
}

// sources returns the nodes whose forms a pair needs.
func (p *pair) sources() []*formula.Node { return slices.Concat(p.bases[:], p.others) }

// surface lowers a node that has one.
func (l *lowering) surface(n *formula.Node) []form {
	s := l.surfaces[n]
	forms := l.separated(s)
	for i, f := range forms {
		forms[i] = f.add(constantForm(public(s.offset))).times(public(s.factor))
	}

	forms = slices.Repeat(forms, n.Length/len(forms))
	if len(s.others) == 0 {
		return forms
	}

	// The other factors come first, since they need not wait for the series.
	product := l.repeated(s.others[0], n.Length)
	for _, m := range s.others[1:] {
		product = l.times(product, l.repeated(m, n.Length))
	}
	return l.times(product, forms)
}

// times multiplies forms that are not those of a node.
func (l *lowering) times(left, right []form) []form {
	if isConstant(left) {
		left, right = right, left
	}
	if isConstant(right) {
		return zip(left, right, func(f, g form) form { return f.times(g.constant).withBulk(f, g) })
	}
	return l.product(l.factor(left), l.factor(right))
}

// separated emits the function of a surface. The series in one base share a degree, and count as
// one.
func (l *lowering) separated(s *surface) []form {
	var (
		arguments [2]*register
		degrees   [2]int
		drifts    [2]deviation
		// window has the points of the domain at which the arguments are -1 and 1.
		window series.Box
	)
	for axis, base := range s.bases {
		var scale Scale
		forms := l.repeated(base, max(s.bases[0].Length, s.bases[1].Length))
		arguments[axis], scale, drifts[axis] = l.argument(forms)
		degrees[axis] = l.addSeries(s.domain[axis], false)

		own := s.scale(axis)
		middle, radius := (scale.Offset-own.Offset)/own.Factor, scale.Factor/own.Factor
		window[axis] = interval.Interval{Low: middle - radius, High: middle + radius}
		drifts[axis] = drifts[axis].plus(own.rounding()/math.Abs(scale.Factor), deviation{1})
	}

	exact := s.atlas.Range()
	beyond := s.tensor.Beyond(degrees)
	fine := 2 * finePart * exact.Radius()
	fitted, _ := s.tensor.Separate(degrees, max(beyond[0], beyond[1])/2+fine)
	moved := fitted.Within(window)

	// Each degree gets the blame for the fit in proportion to the coefficients that it drops.
	errors := make(deviation, len(l.Series)+1)
	errors[0] = fitted.Rounding() + moved.Rounding()
	share := s.atlas.Distance(fitted) / (beyond[0] + beyond[1] + fine)
	errors[0] += share * fine
	errors[len(errors)-2] = share * beyond[0]
	errors[len(errors)-1] = share * beyond[1]

	for axis, drift := range drifts {
		errors = errors.plus(moved.Steepness(axis), drift)
	}
	return l.emitSurface(arguments, moved, exact, errors)
}

func (l *lowering) emitSurface(
	arguments [2]*register, fitted series.Surface, exact interval.Interval, errors deviation,
) []form {
	scale := Scale{0, exact.Widen(errors.total()).Magnitude() * room / l.gain()}
	errors = deviation{}.plus(1/scale.Factor, errors)

	sum := -1
	for _, term := range fitted {
		// Each factor's room in a proof grows with the size of the other, so both get the same.
		size := math.Sqrt(term[0].Size() * term[1].Size() / scale.Factor)

		var factors [2]int
		for axis, factor := range term {
			factors[axis] = l.emitChebyshev(arguments[axis], factor.Times(size/factor.Size()), 1)
		}

		rounding := constantError * float64(len(term[0])+len(term[1]))
		errors[0] += rounding * (size + rounding)

		product := l.emit(Step{Op: Mul, A: factors[0], B: factors[1]}, nil)
		if sum >= 0 {
			product = l.emit(Step{Op: Add, A: sum, B: product}, nil)
		}
		sum = product
	}
	return uniformForms(sum, len(arguments[0].slots), slot{scale.Register(exact), errors}, scale)
}
