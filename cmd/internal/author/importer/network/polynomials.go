package network

import (
	"context"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
)

// polynomials replace the activation of a layer. A unit is an element, or a channel of a
// convolution.
type polynomials struct {
	// each is the number of consecutive elements of a unit.
	each      int
	intervals []interval
	// series has a row for each unit: the Chebyshev series on its interval.
	series num.Grid
	// factors has the factor of each unit's normal equations, if the polynomials are per unit.
	factors []triangle
	// Otherwise, each row of series is shared times the unit's element of sizes.
	shared, sizes []float64
}

// interval is the domain of a polynomial.
type interval struct{ middle, half float64 }

// position maps z from the interval to [-1, 1], and clamps it.
func (v interval) position(z float64) float64 {
	x := (z - v.middle) / v.half
	if math.Abs(x) > 1 {
		return math.Copysign(1, x)
	}
	return x
}

// margin is the ratio of an interval to the range of the examples.
const margin = 1.25

// around returns an interval that contains low and high with the margin. Its numbers are coarse, so
// that the intervals of many units do not add up to a description of one extreme row.
func around(low, high float64) interval {
	half := coarse(max((high-low)/2*margin, 0x1p-20))
	return interval{middle: math.Round((low+high)/half*8) / 16 * half, half: half}
}

// coarse rounds a positive number up to three significant bits.
func coarse(v float64) float64 {
	fraction, exponent := math.Frexp(v)
	return math.Ldexp(math.Ceil(fraction*8), exponent-3)
}

// unitCount returns the number of units among the map's elements.
func unitCount(a num.Affine) int {
	if len(a.Shape) > 1 && a.Shape[0] > 0 {
		return a.Shape[0]
	}
	return len(a.Offset)
}

// ranges returns the smallest and the largest value of each of so many units. A unit that hardly
// varies gets a wider range, because other requests may move it more than the examples do.
func ranges(values []num.Grid, units int) (low, high []float64) {
	low = slices.Repeat([]float64{math.Inf(1)}, units)
	high = slices.Repeat([]float64{math.Inf(-1)}, units)
	for _, g := range values {
		each := g.Cols / units
		for at := range g.Rows * units {
			u := at % units
			own := g.Values[at*each:][:each]
			low[u], high[u] = min(low[u], slices.Min(own)), max(high[u], slices.Max(own))
		}
	}

	mean := 0.0
	for u := range units {
		mean += (high[u] - low[u]) / float64(units)
	}

	for u := range units {
		more := max(0, mean/8-(high[u]-low[u])) / 2
		low[u], high[u] = low[u]-more, high[u]+more
	}

	return low, high
}

// fitPolynomials fits polynomials to the layer's activation by weighted least squares. z has the
// layer's arguments for each batch of e. The intervals contain the spans or, if those are nil, z.
func fitPolynomials(
	ctx context.Context, l *layer, e *examples, z []num.Grid, degree int, spans []span,
) (*polynomials, error) {
	units := unitCount(l.arguments[0])
	p := &polynomials{each: z[0].Cols / units, series: num.NewGrid(units, degree+1)}
	low, high := ranges(z, units)
	cover := around
	if spans != nil {
		low, high = unitRanges(spans, units)
		cover = covering
	}

	least := slices.Min(low)
	largest := slices.Max(high)
	for u := range units {
		switch {
		case perUnit(degree):
		case l.activation.power != 0: // One polynomial serves all intervals that are centred on 0.
			high[u] = max(high[u], -low[u])
			low[u] = -high[u]
		default:
			low[u] = least
			high[u] = largest
		}
		p.intervals = append(p.intervals, cover(low[u], high[u]))
	}

	counts, err := p.histograms(ctx, e, z)
	if err != nil {
		return nil, err
	}
	if !perUnit(degree) {
		return p, p.fitShared(l.activation, counts, e.importance(l))
	}

	for u, v := range p.intervals {
		if err := ctx.Err(); err != nil {
			return nil, err
		}

		s, err := l.activation.sample(v, counts.Row(u), unitPrior)
		if err != nil {
			return nil, err
		}

		c, factor := s.fit(degree)
		copy(p.series.Row(u), c)
		p.factors = append(p.factors, factor)
	}

	return p, nil
}

// histograms returns, for each unit, the total weight of the examples in each bin of its interval.
func (p *polynomials) histograms(ctx context.Context, e *examples, z []num.Grid) (num.Grid, error) {
	const cells = 8 * bins
	binOf := make([]int, cells+1)
	for cell, bin := 0, 0; cell <= cells; cell++ {
		for bin < bins-1 && binEdge(float64(bin+1)) <= float64(2*cell+1-cells)/cells {
			bin++
		}
		binOf[cell] = bin
	}

	counts := num.NewGrid(len(p.intervals), bins)
	for b, g := range z {
		for i, weight := range e.batches[b].weights {
			for j, v := range g.Row(i) {
				u := j / p.each
				if x := p.intervals[u].position(v); num.Finite(x) {
					counts.Row(u)[binOf[int((x+1)*cells/2)]] += weight
				}
			}
		}
		if err := ctx.Err(); err != nil {
			return num.Grid{}, err
		}
	}

	return counts, nil
}

// unitPrior and sharedPrior are the weights of the whole interval in a fit, relative to the
// examples. Without them a polynomial would grow wildly where examples are rare.
const (
	unitPrior   = 0.015
	sharedPrior = 0.005
)

// sample returns the function on an interval, weighted by a histogram and a uniform prior.
func (b activation) sample(v interval, counts []float64, prior float64) (s sampled, err error) {
	points := make([]float64, bins)
	for i := range points {
		s.x = append(s.x, binEdge(float64(i)+0.5))
		points[i] = v.middle + float64(s.x[i]*v.half)
	}

	s.y, err = b.at(points)
	if err != nil {
		return s, err
	}

	total := 0x1p-100
	seen := 0x1p-100
	for i, n := range counts {
		if n > 0 && num.Finite(s.y[i]) {
			total, seen = total+n, max(seen, math.Abs(s.y[i]))
		}
	}

	for i, y := range s.y {
		weight := counts[i]/total + prior/bins
		switch {
		case !num.Finite(y): // outside the function's domain
			s.y[i] = 0
			weight *= 0x1p-20
		case b.power == 0 && math.Abs(y) > seen:
			// An exponential would otherwise be fitted where it is largest, beyond all examples.
			weight *= max(seen/y*seen/y*seen/y*seen/y, 0x1p-20)
		}
		s.weight = append(s.weight, weight)
	}

	return s, nil
}

// fitShared fits one polynomial for all units. importance has the weight of each element.
func (p *polynomials) fitShared(b activation, counts num.Grid, importance []float64) error {
	domain := p.intervals[0]
	if b.power != 0 {
		domain = interval{half: 1}
	}

	all := make([]float64, bins)
	for u, v := range p.intervals {
		size := 1.0
		weight := 0.0
		for range b.power {
			size *= v.half
		}

		for _, w := range importance[u*p.each:][:p.each] {
			weight += w
		}

		num.AddScaled(all, weight*size*size, counts.Row(u))
		p.sizes = append(p.sizes, size)
	}

	s, err := b.sample(domain, all, sharedPrior)
	if err != nil {
		return err
	}

	p.shared, _ = s.fit(p.series.Cols - 1)
	gain := max(num.MaxAbs(p.shared), 0x1p-20)
	for k := range p.shared {
		p.shared[k] /= gain
	}

	for u := range p.sizes {
		p.sizes[u] *= gain
		num.AddScaled(p.series.Row(u), p.sizes[u], p.shared)
	}

	return nil
}

// of returns the polynomials' values for the arguments z.
func (p *polynomials) of(z num.Grid) num.Grid {
	y := num.NewGrid(z.Rows, z.Cols)
	for u, v := range p.intervals {
		c := p.series.Row(u)
		for i := range z.Rows {
			for at := i*z.Cols + u*p.each; at < i*z.Cols+(u+1)*p.each; at++ {
				y.Values[at] = series(c, v.position(z.Values[at]))
			}
		}
	}
	return y
}

// leadingRatio bounds the ratio of a unit's largest coefficient to its leading one, by which the
// node's table is divided.
const leadingRatio = 64

// raiseLeading enlarges leading coefficients that are too small, and changes the others so that the
// error grows least.
func (p *polynomials) raiseLeading() {
	degree := p.series.Cols - 1
	for u, factor := range p.factors {
		c := p.series.Row(u)
		least := num.MaxAbs(c[1:degree]) / leadingRatio
		if math.Abs(c[degree]) >= least {
			continue
		}
		direction := make([]float64, degree+1)
		direction[degree] = 1
		factor.solve(direction)
		num.AddScaled(c, (math.Copysign(least, c[degree])-c[degree])/direction[degree], direction)
	}
}
