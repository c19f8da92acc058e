package lattigo_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/fhe/rns"
)

func TestMultiplyBySecretAgreesWithLattigo(t *testing.T) {
	for _, name := range []string{"ckks-13", "ckks-14s26", "insecure-10-4", "insecure-10r31d"} {
		for _, path := range kernel.Paths() {
			t.Setenv(kernel.PathVariable, string(path))

			// Keys share the tables of a Params, so each path needs its own.
			p := sure(fhe.NewParams(sure(rns.NamedPrimes(name))))
			key, q := sure(lattigo.GenerateSecret(p, stream(1))), int64(p.Q(0))
			polys := []fhe.Poly{uniformPoly(t, p, 0, 0), uniformPoly(t, p, 0, 1)}

			var products [][]uint64
			err := lattigo.MultiplyBySecret(key, slices.Concat(polys[0].Limbs, polys[1].Limbs),
				func(_ int, product []uint64) { products = append(products, slices.Clone(product)) })
			if err != nil || len(products) != len(polys) {
				t.Fatalf("%s on %s: %d products: %v", name, path, len(products), err)
			}

			for i, c1 := range polys {
				ciphertext := fhe.Ciphertext{C: [2]fhe.Poly{fhe.NewPoly(p.N(), 1), c1}}
				for j, want := range decryptAs(key, ciphertext, abi.PackCoeffs) {
					if products[i][j] != uint64((int64(want)+q)%q) {
						t.Fatalf("%s on %s: coefficient %d of product %d differs", name, path, j, i)
					}
				}
			}
		}
	}
}

func TestMultiplyBySecretWipesTheProduct(t *testing.T) {
	p := named(t, "insecure-10-4")
	key := sure(lattigo.GenerateSecret(p, stream(1)))

	for _, panics := range []bool{false, true} {
		var kept []uint64
		_ = lattigo.Guarded(func() {
			_ = lattigo.MultiplyBySecret(key, uniformPoly(t, p, 0).Limbs, func(_ int, product []uint64) {
				kept = product
				if panics {
					panic("the caller failed")
				}
			})
		})
		if len(kept) == 0 || slices.Max(kept) != 0 {
			t.Errorf("the product remains in memory (after a panic: %t)", panics)
		}
	}
}

func TestMultiplyBySecretRefusals(t *testing.T) {
	p := named(t, "insecure-10-4")
	key := sure(lattigo.GenerateSecret(p, stream(1)))
	good := uniformPoly(t, p, 0).Limbs[0]
	refuses := func(poly []uint64, want error) {
		t.Helper()
		err := lattigo.MultiplyBySecret(key, [][]uint64{good, poly}, func(int, []uint64) {
			t.Error("a product came before the error")
		})
		if !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}

	refuses(good[1:], fhe.ErrFormat)
	refuses(append([]uint64{p.Q(0)}, good[1:]...), fhe.ErrFormat)
	key.Wipe()
	refuses(good, lattigo.ErrSecret)
}
