package study

import "math"

// The functions in this file return the same bits on every machine, which math.Exp and math.Log do
// not. They use only operations that IEEE 754 rounds exactly, and pass each product that is later
// added through times, which the compiler may not fuse with the addition.

const (
	// confidence is the level of all intervals, and normalQuantile its half-width in standard errors.
	confidence     = 0.95
	normalQuantile = 1.959963984540054
	// exponentMax keeps an exponential finite.
	exponentMax = 700
)

func times(a, b float64) float64 { return float64(a * b) }

// exp returns e to the power of x, or of exponentMax if that is less.
func exp(x float64) float64 {
	if x < -2*exponentMax {
		return 0
	}
	const ln2High, ln2Low = 6.93147180369123816490e-01, 1.90821492927058770002e-10
	x = min(x, exponentMax)
	k := math.Round(x / math.Ln2)
	r, sum := x-times(k, ln2High)-times(k, ln2Low), 1.0
	for n := 16.0; n > 0; n-- {
		sum = 1 + times(sum, r)/n
	}
	return math.Ldexp(sum, int(k))
}

// log1p returns the natural logarithm of 1 + x, for a finite x >= 0.
func log1p(x float64) float64 {
	k := 0
	if x > 1 {
		x, k = math.Frexp(1 + x)
		x--
	}
	s, sum := x/(2+x), 0.0
	for n := 41.0; n > 0; n -= 2 {
		sum = 1/n + times(sum, s*s)
	}
	return times(2*s, sum) + times(float64(k), math.Ln2)
}

// normalTail returns the probability that a standard normal variable exceeds z in magnitude.
func normalTail(z float64) float64 {
	z = min(math.Abs(z), 100)
	density := exp(times(-0.5*z, z)) / (math.Sqrt2 * math.SqrtPi)
	if z < 2 {
		sum := 1.0
		for n := 81.0; n > 1; n -= 2 {
			sum = 1 + times(sum, z*z)/n
		}
		return 1 - times(2*density*z, sum)
	}
	fraction := z
	for n := 200.0; n > 0; n-- {
		fraction = z + n/fraction
	}
	return 2 * density / fraction
}

// studentTail returns the probability that Student's t with df degrees of freedom exceeds t in
// magnitude. It is the regularised incomplete beta function of df/2 and 1/2 at df/(df + t²).
func studentTail(t float64, df int64) float64 {
	t = min(math.Abs(t), 1e100)
	a, u := times(float64(df), 0.5), t*t/float64(df)
	x, y := 1/(1+u), u/(1+u)
	front := exp(times(-a, log1p(u))) * math.Sqrt(y) * gammaRatio(a) / math.SqrtPi
	if x < (a+1)/(a+2.5) {
		return front / a * betaFraction(a, 0.5, x)
	}
	return 1 - times(2*front, betaFraction(0.5, a, y))
}

// gammaRatio returns Γ(a + 1/2)/Γ(a), by recurrence and Stirling's series.
func gammaRatio(a float64) float64 {
	factor := 1.0
	for ; a < 100; a++ {
		factor *= a / (a + 0.5)
	}
	return factor * math.Sqrt(a) * exp(-1/(8*a)+1/(192*a*a*a)-1/(640*a*a*a*a*a))
}

// betaFraction evaluates the continued fraction of the incomplete beta function (DLMF 8.17.22) from
// a fixed depth. That depth suffices if a or b is 1/2 and x < (a + 1)/(a + b + 2).
func betaFraction(a, b, x float64) float64 {
	f := 1.0
	for m := 200.0; m > 0; m-- {
		k := a + m + m
		f = 1 - (a+m)*(a+b+m)*x/(k*(k+1))/f
		f = 1 + m*(b-m)*x/((k-1)*k)/f
	}
	return 1 / (1 - (a+b)*x/(a+1)/f)
}

// studentQuantile returns the half-width of a confidence interval in standard errors, by bisection.
func studentQuantile(df int64) float64 {
	low, high := normalQuantile, 13.0
	for range 52 {
		if middle := times(low+high, 0.5); studentTail(middle, df) > 1-confidence {
			low = middle
		} else {
			high = middle
		}
	}
	return low
}

// around returns the estimate whose interval extends quantile standard errors to each side.
func around(value, se, quantile float64) Estimate {
	reach := times(quantile, se)
	return Estimate{Value: value, SE: se, Interval: &Interval{value - reach, value + reach}}
}
