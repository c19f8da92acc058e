package num

import (
	"math"
	"sort"
)

// ChanceAtLeast returns the probability of k or more successes in n trials that each succeed with
// probability p.
func ChanceAtLeast(k, n int, p float64) float64 {
	switch {
	case k <= 0 || p >= 1:
		return 1
	case p <= 0:
		return 0
	}

	logFactorial := func(n int) float64 {
		v, _ := math.Lgamma(float64(n + 1))
		return v
	}

	sum := 0.0
	for i := k; i <= n; i++ {
		sum += math.Exp(logFactorial(n) - logFactorial(i) - logFactorial(n-i) +
			float64(i)*math.Log(p) + float64(n-i)*math.Log1p(-p))
	}

	return sum
}

// UpperShare returns the Clopper-Pearson upper bound on the probability of an event that occurred
// in k of n trials, rounded up to a multiple of 0.1 %.
func UpperShare(k, n int, confidence float64) float64 {
	const steps = 1000
	return float64(sort.Search(steps, func(i int) bool {
		return ChanceAtLeast(k+1, n, float64(i)/steps) >= confidence
	})) / steps
}
