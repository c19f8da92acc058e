package bounds

import (
	"math"
	"math/bits"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/cosine"
)

// A polynomial is sampled at oversampling or more points for each degree. overshoot is then at
// least the factor of [series.enclose].
const oversampling, overshoot = 32, 1.0013

// A series is a polynomial in the basis B0 = 1, B1 = y, B(k+1) = alpha y Bk - beta B(k-1), which
// covers powers and Chebyshev polynomials.
type series struct {
	alpha, beta  float64
	coefficients []Range
	// points are the zeros of a Chebyshev polynomial.
	points []float64
}

// polynomials returns the result of a node that evaluates polynomials at the elements of a.
func polynomials(n fhe.Node, a, table []Range) []Range {
	s, middle, half := series{alpha: 1, coefficients: table}, 0.0, 1.0
	if d, limited := domain(n); limited {
		s.alpha, s.beta, middle, half = 2, 1, (d.Low+d.High)/2, (d.High-d.Low)/2
	}
	if n.Op == fhe.NodeCurves {
		s.coefficients = make([]Range, n.Degree+1)
		s.coefficients[n.Degree] = Range{Low: 2, High: 2}
	}
	const frac = 52
	count := oversampling << bits.Len(uint(len(s.coefficients)-1))
	cosines := cosine.Table(count, frac)
	for j := range count {
		s.points = append(s.points, math.Ldexp(float64(cosines[2*j+1]), -frac))
	}
	out := make([]Range, len(a))
	for i, x := range a {
		for k := 1; k < n.Degree; k++ {
			c := table[(k-1)*len(a)+i]
			s.coefficients[k] = c.add(c)
		}
		out[i] = s.enclose(Range{(x.Low - middle) / half, (x.High - middle) / half, x.Error / half})
	}
	return out
}

// enclose returns the range of the series on y.
//
// Interval arithmetic on its terms would grow exponentially with the degree. By a theorem of Ehlich
// and Zeller, however, a polynomial of degree n exceeds its largest magnitude at m Chebyshev points
// of an interval by a factor of at most 1/cos(nπ/2m). This is applied to the series less the middle
// of its samples, and to its derivative, which carries the error of y. The sum of the terms'
// magnitudes is a second bound, which is exact for simple series such as a square.
func (s series) enclose(y Range) Range {
	low, high, steepest := math.Inf(1), math.Inf(-1), 0.0
	middle, half := float64((y.Low+y.High)/2), float64((y.High-y.Low)/2)+y.Error
	for _, p := range s.points {
		value, slope := s.at(middle + float64(half*p))
		low, high, steepest = min(low, value), max(high, value), max(steepest, math.Abs(slope))
	}
	margin := float64((high - low) * ((overshoot - 1) / 2))

	// No basis polynomial is larger on y than at far.
	far, terms := max(y.Max()+y.Error, s.beta), s.coefficients[0]
	previous, basis := 1.0, far
	for _, c := range s.coefficients[1:] {
		terms = terms.add(c.mul(Range{Low: -basis, High: basis}))
		previous, basis = basis, s.next(float64(far*basis), previous)
	}
	carried := float64(overshoot * steepest * y.Error)
	return Range{low - margin, high + margin, terms.Error + carried}.clamp(terms)
}

// at returns the series and its derivative at y.
func (s series) at(y float64) (value, slope float64) {
	value = s.coefficients[0].Low
	b0, b1, d0, d1 := 1.0, y, 0.0, 1.0
	for _, c := range s.coefficients[1:] {
		value, slope = value+float64(c.Low*b1), slope+float64(c.Low*d1)
		b0, b1, d0, d1 = b1, s.next(float64(y*b1), b0), d1, s.next(b1+float64(y*d1), d0)
	}
	return value, slope
}

func (s series) next(product, previous float64) float64 {
	return float64(s.alpha*product) - float64(s.beta*previous)
}
