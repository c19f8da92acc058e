package privacy

import (
	"crypto/rand"
	"io"
	"math/big"
)

// Noise returns n independent samples of the discrete Gaussian, which gives each integer x a
// probability proportional to exp(-x²/2σ²). Its source is package crypto/rand.
func (m Mechanism) Noise(n int) []int64 {
	s := sampler{rand.Reader}
	noise := make([]int64, n)
	for i := range noise {
		noise[i] = s.gaussian(int64(m.Variance))
	}
	return noise
}

// A sampler draws from exact distributions with integers alone. Floating-point samplers leave gaps
// in their range, which can reveal the value below the noise.
type sampler struct{ random io.Reader }

// gaussian draws from the discrete Gaussian by rejection from a discrete Laplace distribution with
// the scale t = ⌊σ⌋ + 1. It accepts y with the probability exp(-(|y| - σ²/t)² / 2σ²), which is the
// ratio of the two densities up to a constant.
func (s sampler) gaussian(variance int64) int64 {
	v := big.NewInt(variance)
	t := new(big.Int).Sqrt(v)
	t.Add(t, big.NewInt(1))

	denominator := new(big.Int).Mul(t, t)
	denominator.Mul(denominator, v).Lsh(denominator, 1)

	for {
		y := s.laplace(t)
		numerator := new(big.Int).Abs(y)
		numerator.Mul(numerator, t).Sub(numerator, v)
		numerator.Mul(numerator, numerator)
		if s.expCoin(numerator, denominator) {
			return y.Int64()
		}
	}
}

// laplace draws an integer x with a probability proportional to exp(-|x|/t). The remainder of |x|
// modulo t and its quotient are independent, and the quotient is geometric.
func (s sampler) laplace(t *big.Int) *big.Int {
	one := big.NewInt(1)
	for {
		x := s.below(t)
		if !s.expCoin(x, t) {
			continue
		}
		for s.expCoin(one, one) {
			x.Add(x, t)
		}

		negative := s.below(big.NewInt(2)).Sign() == 0
		switch {
		case !negative:
			return x
		case x.Sign() != 0: // Both signs of zero would make it twice as likely.
			return x.Neg(x)
		}
	}
}

// expCoin returns true with the probability exp(-n/d).
//
// For γ = n/d ≤ 1, it tosses coins with the probabilities γ/1, γ/2, γ/3 and so on, until one fails.
// The first k all succeed with the probability γ^k/k!, so the chance that the failure comes at an
// odd toss is the series of exp(-γ). A larger γ is split into factors of exp(-1).
func (s sampler) expCoin(n, d *big.Int) bool {
	n = new(big.Int).Set(n)
	for n.Cmp(d) > 0 {
		if !s.expCoin(big.NewInt(1), big.NewInt(1)) {
			return false
		}
		n.Sub(n, d)
	}

	odd := true
	for bound := new(big.Int).Set(d); s.below(bound).Cmp(n) < 0; bound.Add(bound, d) {
		odd = !odd
	}
	return odd
}

// below returns a uniform integer in [0, bound).
func (s sampler) below(bound *big.Int) *big.Int {
	n, err := rand.Int(s.random, bound)
	if err != nil {
		panic(err) //nolint:forbidigo // The reader of crypto/rand never returns an error.
	}
	return n
}
