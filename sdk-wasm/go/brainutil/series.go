package brainutil

import (
	"math"

	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// A Series is a Chebyshev series on the interval from Low to High.
type Series struct {
	Coefficients []float64
	Low, High    float64
	// Error is the largest difference from the fitted function at 4,097 evenly spaced points.
	Error float64
}

// seriesFrac is the number of fractional bits of a Series' numbers.
const seriesFrac = 30

// Approximate fits a series to f on an interval. The degree is from 1 to [brain.PolyDegreeMax].
func Approximate(f func(float64) float64, low, high float64, degree int) Series {
	const unit, nodes, checks = 1 << seriesFrac, 512, 4096
	c := make([]float64, max(0, degree)+1)
	s := Series{Coefficients: c, Low: math.Floor(low*unit) / unit, High: math.Ceil(high*unit) / unit}
	middle, half := (s.Low+s.High)/2, (s.High-s.Low)/2
	for j := range nodes {
		y := math.Cos(math.Pi * (float64(j) + 0.5) / nodes)
		value, t, next := f(middle+half*y), 1.0, y
		for k := range c {
			c[k] += value * t * 2 / nodes
			t, next = next, 2*y*next-t
		}
	}
	c[0] /= 2
	for k := range c {
		c[k] = math.Round(c[k]*unit) / unit
	}
	for j := range checks + 1 {
		x := min(low+(high-low)*float64(j)/checks, high)
		y := (x - middle) / half
		rest, t, next := f(x), 1.0, y
		for k := range c {
			rest -= c[k] * t
			t, next = next, 2*y*next-t
		}
		s.Error = max(s.Error, math.Abs(rest))
	}
	return s
}

// Evaluate applies a series to every element of the slot vector a. The series is public.
func Evaluate(g *brain.Graph, a brain.Vector, s Series) brain.Vector {
	const unit = 1 << seriesFrac
	g.Fixed(seriesFrac, s.Low, s.High) // It refuses ends that are too large.
	c := g.Fixed(seriesFrac, s.Coefficients...)
	return g.Chebyshev(a, c, int64(s.Low*unit), int64(s.High*unit), seriesFrac)
}
