// Command lattice lists every instance of learning with errors (LWE) on which the product relies,
// as JSON for estimate.py. It reads them from the sources, and runs in the repository's root.
//
//	go run ./tools/lattice | python tools/lattice/estimate.py PATH/TO/lattice-estimator
package main

import (
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"os"
	"strings"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

// gaussian is the deviation of all Gaussian errors. The binomial errors of some CKKS inputs are
// slightly larger.
const gaussian = 3.2

// An instance has a ternary secret, and as many samples as an attacker wants.
type instance struct {
	Name      string   `json:"name"`
	Dimension int      `json:"dimension"`
	Modulus   *big.Int `json:"modulus"`
	// Weight is the number of nonzero coefficients of a sparse secret, and 0 for a uniform one.
	Weight    int     `json:"weight"`
	Deviation float64 `json:"deviation"`
	// Claim is the security in bits on which docs/security relies.
	Claim int `json:"claim"`
}

func main() {
	instances, err := list(".")
	if err == nil {
		err = json.NewEncoder(os.Stdout).Encode(instances)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "lattice:", err)
		os.Exit(1)
	}
}

// list returns the instances of the repository at root.
func list(root string) ([]instance, error) {
	s := &sources{root: root}
	blindingDeviation := binomial(2 * s.constant("internal/seal/blind", "errorCoins"))

	var instances []instance
	for _, set := range s.primeSets() {
		// Nodes and clients refuse these sets outside of tests.
		if !strings.HasPrefix(set.Name, "insecure-") {
			instances = append(instances, instancesOf(set, blindingDeviation)...)
		}
	}

	const search, masks = "fhe/scan", "internal/language/mask"
	instances = append(instances,
		instance{
			Name: "private search", Dimension: int(s.constant(search, "secretSize")),
			Modulus: product(s.constant(search, "prime")), Deviation: gaussian, Claim: 128,
		},
		instance{
			Name: "masked products", Dimension: int(s.constant(masks, "degree")),
			Modulus: product(s.constant(masks, "q")), Claim: 128,
			Deviation: binomial(s.constant(masks, "noiseCoins")),
		})
	return instances, s.err
}

// instancesOf returns each use of a CKKS parameter set.
func instancesOf(set rns.PrimeSet, blindingDeviation float64) []instance {
	keys := instance{
		Name: set.Name, Dimension: 1 << set.LogN, Modulus: product(set.QP()...),
		Deviation: gaussian, Claim: 128,
	}

	// A piece of a long block releases more bits than other answers do.
	blinding := instance{
		Name: set.Name + ", blinding", Dimension: keys.Dimension, Modulus: product(set.Q[0]),
		Deviation: blindingDeviation, Claim: 512,
	}
	if set.Invariant {
		blinding.Claim = 1024
	}
	instances := []instance{keys, blinding}

	if set.Bootstrap {
		sparse := keys
		sparse.Name += ", sparse secret"
		sparse.Modulus = product(set.Q[:rns.SparsePrimes]...)
		sparse.Weight = rns.SparseWeight
		instances = append(instances, sparse)
	}

	// The decisions or rounded scores that a renewed key opens can give away a quarter of its
	// coefficients. Keys for bootstrapping are not renewed.
	if !set.Bootstrap {
		revealed := keys
		revealed.Name += ", renewed key"
		revealed.Dimension -= keys.Dimension / 4
		revealed.Claim = 95
		instances = append(instances, revealed)
	}
	return instances
}

// binomial returns the deviation of the number of heads among some coins.
func binomial(coins uint64) float64 { return math.Sqrt(float64(coins)) / 2 }

func product(primes ...uint64) *big.Int {
	result := big.NewInt(1)
	for _, p := range primes {
		result.Mul(result, new(big.Int).SetUint64(p))
	}
	return result
}
