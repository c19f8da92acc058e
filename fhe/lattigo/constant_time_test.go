package lattigo_test

import (
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/internal/keystream"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/internal/valgrindtest"
)

// TestConstantTime covers this project's samplers, and decryption to coefficients. Lattigo's
// Gaussian sampler and its decoder of slots do not run in constant time.
func TestConstantTime(t *testing.T) {
	valgrindtest.Run(t, func(c *valgrindtest.Checker) {
		checkErrorSamplers(t, c)
		checkSparseSecret(t, c)
		checkDecryption(t, c, "insecure-10r31d")
		checkDecryption(t, c, "insecure-10-4")
	})
}

func checkErrorSamplers(t *testing.T, c *valgrindtest.Checker) {
	seed := make([]byte, 32)
	valgrindtest.Secret(seed)

	for name, sample := range map[string]func([]uint64, [32]byte, int){
		"Gaussian": keystream.Gaussian, "Binomial": keystream.Binomial,
	} {
		samples := make([]uint64, 300)
		c.Check(name, func() { sample(samples, [32]byte(seed), 0) })
		if !valgrindtest.IsSecret(samples) {
			t.Errorf("the marks did not reach the errors of %s", name)
		}
	}
}

// markedKey returns a key whose coefficients are marked as secret.
func markedKey(t *testing.T, params string) *lattigo.SecretKey {
	key := sure(lattigo.GenerateSecret(named(t, params), stream(1)))
	valgrindtest.Secret(lattigo.Coeffs(key))
	return key
}

func checkSparseSecret(t *testing.T, c *valgrindtest.Checker) {
	key := markedKey(t, "insecure-10-4")

	var sparse *lattigo.SecretKey
	c.Check("the sparse secret", func() { sparse = sure(lattigo.SparseSecret(key, [32]byte{})) })
	if !valgrindtest.IsSecret(lattigo.Coeffs(sparse)) {
		t.Error("the marks did not reach the sparse secret")
	}
}

func checkDecryption(t *testing.T, c *valgrindtest.Checker, params string) {
	key := markedKey(t, params)
	p := key.Params()
	ciphertext := fhe.Ciphertext{C: [2]fhe.Poly{uniformPoly(t, p, 0, 0), uniformPoly(t, p, 0, 1)}}

	var values []float64
	c.Check("decryption in "+params, func() { values = decryptAs(key, ciphertext, abi.PackCoeffs) })
	if !valgrindtest.IsSecret(values) {
		t.Errorf("the marks did not reach the values of %s", params)
	}

	var marked bool
	c.Check("the product with the key in "+params, func() {
		_ = lattigo.MultiplyBySecret(key, ciphertext.C[1].Limbs, func(_ int, product []uint64) {
			marked = valgrindtest.IsSecret(product)
		})
	})
	if !marked {
		t.Errorf("the marks did not reach the product of %s", params)
	}
}
