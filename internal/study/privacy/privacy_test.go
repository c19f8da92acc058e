package privacy

import (
	"math"
	"math/rand/v2"
	"testing"
)

// TestAccounting has the epsilons of OpenDP 0.16, from make_gaussian on integers and
// make_zCDP_to_approxDP.
func TestAccounting(t *testing.T) {
	for m, want := range map[Mechanism]float64{
		{1, 21}: 0.9879243587291511, {66, 1355}: 0.9999620361099995, {91, 147}: 3.9889371579125217,
		{1, 1}: 5.22153444453017, {7, 30}: 2.3296554532161005, {1365, 2400000}: 0.09375149377625412,
		{12 * 66, 1355}: 3.863339408028626, {13 * 66, 1355}: 4.039582856342442,
	} {
		if got := Epsilon(m.Rho()); math.Abs(got-want) > 1e-9 {
			t.Errorf("%+v: got the epsilon %v, want %v", m, got, want)
		}
	}

	for want, epsilon := range map[Mechanism]float64{
		{1, 21}: 1, {66, 1355}: 1, {91, 147}: 4, {1, 1}: 10,
	} {
		if got := Calibrate(epsilon, want.Tables); got != want {
			t.Errorf("epsilon %v: got %+v, want %+v", epsilon, got, want)
		}
	}
}

// TestGaussian is a chi-squared test, with one bin for each tail beyond three deviations.
func TestGaussian(t *testing.T) {
	const draws = 60_000
	s := sampler{rand.NewChaCha8([32]byte{1})}
	for _, variance := range []int64{1, 4, 21, 1355} {
		end := int64(3 * math.Sqrt(float64(variance)))
		bin := func(x int64) int64 { return min(max(x, -end), end) + end }

		expected, total := make([]float64, 2*end+1), 0.0
		for x := -10 * end; x <= 10*end; x++ {
			density := math.Exp(-float64(x*x) / float64(2*variance))
			expected[bin(x)] += density
			total += density
		}
		seen := make([]float64, len(expected))
		for range draws {
			seen[bin(s.gaussian(variance))]++
		}

		statistic := 0.0
		for i, density := range expected {
			want := draws * density / total
			statistic += (seen[i] - want) * (seen[i] - want) / want
		}
		if freedom := float64(len(expected) - 1); statistic > freedom+4*math.Sqrt(2*freedom) {
			t.Errorf("σ² = %d: χ² is %.1f for %.0f degrees of freedom", variance, statistic, freedom)
		}
	}
}
