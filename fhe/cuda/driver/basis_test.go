//go:build linux

package driver_test

import (
	"errors"
	"math/big"
	"math/rand/v2"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fp"

	"github.com/cerberus-host/cerberus/fhe"
)

// tableOf returns the words of a basis.
func tableOf(points []bn254.G1Affine) (words []uint64) {
	for _, p := range points {
		var sum bn254.G1Affine
		for range 8 {
			sum.Add(&sum, &p)
			words = append(append(words, sum.X[:]...), sum.Y[:]...)
		}
	}
	return words
}

// TestCommit compares with gnark-crypto, also where sums meet: bases of one point, and of a point
// and its negative, have all the cases of an addition.
func TestCommit(t *testing.T) {
	e := open(t, "")
	r := rand.New(rand.NewPCG(1, 2))
	g, err := bn254.HashToG1([]byte("some point"), []byte("test"))
	if err != nil {
		t.Fatal(err)
	}
	const size = 1100
	bases := map[string]func(i int) *big.Int{
		"distinct points": func(i int) *big.Int { return big.NewInt(int64(i)*1_000_003 + 1) },
		"one point":       func(int) *big.Int { return big.NewInt(1) },
		"opposite points": func(i int) *big.Int { return big.NewInt(int64(i%2)*2 - 1) },
	}
	for name, factor := range bases {
		t.Run(name, func(t *testing.T) {
			points := make([]bn254.G1Affine, size)
			for i := range points {
				points[i].ScalarMultiplication(&g, factor(i))
			}
			basis, err := e.LoadBasis(t.Context(), tableOf(points))
			if err != nil {
				t.Fatal(err)
			}
			for _, kind := range []func(i int) int64{
				func(int) int64 { return 0 },
				func(int) int64 { return 1 },
				func(int) int64 { return -1 << 61 },
				func(i int) int64 { return int64(i%17) - 8 },
				func(int) int64 { return r.Int64N(1<<61) - 1<<60 },
			} {
				w, want := make([]int64, size-r.IntN(600)), new(big.Int)
				for i := range w {
					w[i] = kind(i)
					want.Add(want, new(big.Int).Mul(big.NewInt(w[i]), factor(i)))
				}
				sum, err := basis.Commit(t.Context(), w)
				if err != nil {
					t.Fatal(err)
				}
				var got, expected bn254.G1Affine
				got.FromJacobian(&bn254.G1Jac{
					X: fp.Element(sum[:4]), Y: fp.Element(sum[4:8]), Z: fp.Element(sum[8:]),
				})
				if expected.ScalarMultiplication(&g, want); !got.Equal(&expected) {
					t.Errorf("%d integers such as %d: the sum differs from gnark-crypto's", len(w), w[1])
				}
			}
			if _, err := basis.Commit(t.Context(), make([]int64, size+1)); !errors.Is(err,
				fhe.ErrOperand) {
				t.Errorf("too many integers: %v", err)
			}
		})
	}
}
