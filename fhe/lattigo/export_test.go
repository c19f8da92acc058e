package lattigo

import (
	"context"
	"sync"

	"github.com/tuneinsight/lattigo/v5/ring"
)

// Guarded runs f as every exported entry of this package runs.
func Guarded(f func()) (err error) {
	defer guard(&err)
	f()
	return nil
}

// ForEach exports forEach to tests.
func ForEach(ctx context.Context, n int, f func(i int) error) error { return forEach(ctx, n, f) }

// Residue exports residue to tests.
func Residue(v int64, q uint64) uint64 { return residue(v, q) }

// SparseSecret returns the sparse secret of the key set with that seed.
func SparseSecret(s *SecretKey, seed [32]byte) (*SecretKey, error) {
	return (&keyMaker{secret: s, seed: seed}).sparseSecret()
}

// Coeffs returns the coefficients of a secret.
func Coeffs(s *SecretKey) []int8 { return s.coeffs }

// CopiesDuring calls f, and returns the limbs into which it copied the key or its sparse secret.
func CopiesDuring(s *SecretKey, f func()) [][]uint64 {
	var (
		mu    sync.Mutex
		limbs [][]uint64
	)
	s.onCopy = func(p ring.Poly) {
		mu.Lock()
		defer mu.Unlock()
		limbs = append(limbs, p.Coeffs...)
	}
	defer func() { s.onCopy = nil }()

	f()
	return limbs
}
