package formula

import (
	"math"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

const (
	// probabilityMin is the least argument of NormalQuantile. The search for the quantile of a much
	// smaller one would meet floats that lack digits.
	probabilityMin = 1e-300
	// newtonSteps is more than any quantile needs, and after a step below newtonDone the next one
	// would change no bit.
	newtonSteps = 10
	newtonDone  = 0x1p-28

	sqrtTwoPi = math.Sqrt2 * math.SqrtPi
)

// within returns the interval from -size to size.
func within(size float64) interval.Interval { return interval.Interval{Low: -size, High: size} }

// otherLeg returns the root of 1 - v*v. Near 1 that form cancels, which costs [math.Asin] and
// [math.Acos] up to half of their digits.
func otherLeg(v float64) float64 { return math.Sqrt((1 - v) * (1 + v)) }

func asin(v float64) float64 { return math.Atan2(v, otherLeg(v)) }

func acos(v float64) float64 { return math.Atan2(otherLeg(v), v) }

func normalDensity(v float64) float64 { return math.Exp(-v*v/2) / sqrtTwoPi }

func normalCDF(v float64) float64 { return math.Erfc(-v/math.Sqrt2) / 2 }

// normalQuantile is the inverse of [normalCDF], and NaN outside its domain.
func normalQuantile(p float64) float64 {
	switch {
	case !(p >= probabilityMin && p < 1):
		return math.NaN()
	case p > 0.5:
		return -normalQuantile(1 - p)
	}

	z := math.Sqrt2 * math.Erfinv(2*p-1)
	if p >= 0.25 {
		return z
	}

	// Here 2*p - 1 has lost digits of p, or all of them. Newton's method restores them, and converges
	// from any start because the logarithm of the distribution is concave.
	z = max(z, -math.Sqrt(-2*math.Log(p)))
	for range newtonSteps {
		reached := normalCDF(z)
		change := math.Log(reached/p) * reached / normalDensity(z)

		z -= change
		if math.Abs(change) < newtonDone {
			break
		}
	}
	return z
}
