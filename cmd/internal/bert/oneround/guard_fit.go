package oneround

import (
	"math"

	"github.com/cerberus-host/cerberus/internal/seal/face"
)

// A fitter fits series. For a sealed Brain, each series is accurate for all arguments that its
// guards can let pass, and its own interval has those for which they stay quiet.
type fitter struct {
	// guards is their number in the circuit, and 0 for a public Brain.
	guards int
	// lanes, heads and slots are those of the layout.
	lanes, heads, slots int
}

// guardCount returns the number of guards: one for each series, and another for each inverse.
func guardCount(layers int) int { return 9*layers + 1 }

// reach returns the absolute value from which an argument of a guard raises the flag, whatever the
// other guards add. The argument must fill at least one in every distinct slots.
func (t fitter) reach(degree, distinct int) float64 {
	x := face.FlagAlarm / guardWeight(t.guards) * float64(distinct)
	for ; degree > 1; degree /= 2 {
		x = math.Sqrt((x + 1) / 2) // the inverse of T_2
	}
	return x
}

// fit is [interpolate] for a series that has the levels for a sharp guard.
func (t fitter) fit(name string, degree int, v interval, f, unit func(float64) float64) Series {
	if t.guards == 0 {
		return interpolate(name, degree, v, f, unit)
	}
	reach := t.reach(sharpDegree, t.slots)
	s := interpolate(name, degree, interval{v.at(-reach), v.at(reach), true}, f, unit).rebased(v)
	s.guardDegree = sharpDegree
	return s
}

// fitInverse fits f, which is about 1/x or, if root is set, 1/sqrt(x). It also returns the lowest
// argument that gets an answer.
//
// These series end just before a bootstrap, so their guard has few levels, and is too blunt for a
// lower end near zero. It covers the interval from zero, where the series is too small rather than
// too large. The vector that it normalises then passes the bootstrap intact but short, and a sharp
// guard afterwards compares its norm with [Series.normMin].
func (t fitter) fitInverse(
	name string, degree int, v interval, f func(float64) float64, root bool, distinct int,
) (s Series, lowest float64) {
	// slack exceeds the error of a bootstrap in the norm plus the margin of a sharp guard.
	const samples, slack = 1024, 0.001
	if t.guards == 0 {
		return interpolate(name, degree, v, f, math.Abs), v.low
	}
	// The extension to zero then magnifies the coefficients' rounding errors by only about e^10.
	v.low = min(v.low, v.high*25/float64(degree*degree))
	s, lowest = interpolate(name, degree, v, f, math.Abs), v.low
	norm := func(x, y float64) float64 {
		if root {
			x *= y
		}
		return float64(x * y)
	}
	s.normMin = norm(v.low, f(v.low)*(1-s.Error)) - slack
	for i := samples - 1; i >= 0 && norm(lowest, s.at(lowest)) >= s.normMin-slack; i-- {
		lowest = float64(v.low * float64(i) / samples)
		s.Error = max(s.Error, math.Abs(s.at(lowest)/f(lowest)-1))
	}
	s.guardDegree, s.lowest = min(degree+1, stageDegree), lowest
	return s.rebased(interval{0, 2 * v.high / (1 + t.reach(s.guardDegree, distinct)), true}), lowest
}

// at evaluates the series, also outside its interval.
func (s Series) at(x float64) float64 {
	return dot(s.coefficients, chebyshev(s.Degree, float64((x-s.Low)*s.gain())-1))
}

// rebased returns the same polynomial in the Chebyshev basis of another interval.
func (s Series) rebased(v interval) Series {
	s.coefficients = interpolate(s.Name, s.Degree, v, s.at, math.Abs).coefficients
	s.Low, s.High = v.low, v.high
	return s
}
