// Package privacy has the noise and the accounting of differentially private studies.
//
// A person adds 1 to one cell in each of T tables, so the vector of all cells has a squared L2
// sensitivity of T. Independent discrete Gaussian noise with the parameter σ² in every cell then
// gives ρ-zero-concentrated differential privacy, with ρ = T/2σ². The ρ of several releases add up.
// The sampler, this bound and its conversion to (ε, δ) are from Canonne, Kamath and Steinke, "The
// Discrete Gaussian for Differential Privacy" (2020).
//
// # Caveats
//
// The sampler's running time depends on the noise that it draws.
package privacy

import (
	"math"
	"sort"
)

const (
	// Delta is the δ of every ε in this package.
	Delta = 1e-6
	// EpsilonMin is the least ε of one release.
	EpsilonMin = 0.1
	// EpsilonMax is the largest ε of one release.
	EpsilonMax = 10
)

// A Mechanism is the noise of one release.
type Mechanism struct {
	// Tables is the number of tables, and Variance the parameter σ².
	Tables   int `json:"tables"`
	Variance int `json:"variance"`
}

// Calibrate returns the mechanism with the least whole σ² that meets an epsilon of at least
// [EpsilonMin], for 1 to 65,536 tables.
func Calibrate(epsilon float64, tables int) Mechanism {
	const varianceMax = 1 << 30
	below := sort.Search(varianceMax, func(n int) bool {
		return Epsilon(Mechanism{tables, n + 1}.Rho()) <= epsilon
	})
	return Mechanism{tables, below + 1}
}

// Rho returns the release's cost in zero-concentrated privacy.
func (m Mechanism) Rho() float64 { return float64(m.Tables) / (2 * float64(m.Variance)) }

// Epsilon converts a total ρ to an ε.
//
// Every Rényi order α > 1 gives the valid bound αρ + ln(1 - 1/α) - ln(αδ)/(α - 1), so an inexact
// search can only overstate ε. The bound's derivative is ρ + ln(αδ)/(α - 1)², which changes its
// sign once between 1 and 1/δ. A bisection finds that point.
func Epsilon(rho float64) float64 {
	if rho <= 0 {
		return 0
	}

	low, high := 1.0, 1/Delta
	for range 80 {
		alpha := (low + high) / 2
		if rho*(alpha-1)*(alpha-1)+math.Log(alpha*Delta) < 0 {
			low = alpha
		} else {
			high = alpha
		}
	}
	return high*rho + math.Log1p(-1/high) - math.Log(high*Delta)/(high-1)
}
