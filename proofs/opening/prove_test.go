package opening

import (
	"bytes"
	"testing"
	"testing/cryptotest"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/backend"
	groth16 "github.com/consensys/gnark/backend/groth16/bn254"
	"github.com/consensys/gnark/constraint/solver"
)

func withoutMask(tb testing.TB) backend.ProverOption {
	tb.Helper()
	mask, err := maskHint()
	if err != nil {
		tb.Fatal(err)
	}
	return backend.WithSolverOptions(solver.OverrideHint(mask, zeroHint))
}

// openWithGnark is [Setup.Open] with gnark's prover.
func openWithGnark(tb testing.TB, s *Setup, w, y fr.Vector) []byte {
	tb.Helper()
	full, err := newWitness(w, y, y.InnerProduct(w))
	if err != nil {
		tb.Fatal(err)
	}

	proof, err := groth16.Prove(s.system, &s.key, full, withoutMask(tb))
	if err != nil {
		tb.Fatal(err)
	}
	return encodeOpening(proof)
}

func mustOpen(tb testing.TB, s *Setup, w, y fr.Vector) []byte {
	tb.Helper()
	proof, err := s.Open(tb.Context(), w, y, y.InnerProduct(w))
	if err != nil {
		tb.Fatal(err)
	}
	return proof
}

func randomVector(size int) fr.Vector {
	v := make(fr.Vector, size)
	v.MustSetRandom()
	return v
}

// Equal bytes show that the proof is right, and that it is blinded as gnark's is.
func TestOpeningEqualsGnarks(t *testing.T) {
	for _, size := range []int{SizeMin, 128} {
		cryptotest.SetGlobalRandom(t, uint64(size))
		s, err := NewDevelopment(t.Context(), size, nil)
		if err != nil {
			t.Fatal(err)
		}

		zeros, sparse, equal := make(fr.Vector, size), make(fr.Vector, size), make(fr.Vector, size)
		sparse[size-1].SetInt64(-1)
		for i := range equal {
			equal[i].SetInt64(-7)
		}

		for name, c := range map[string]struct{ w, y fr.Vector }{
			"random": {randomVector(size), randomVector(size)}, "zeros": {zeros, zeros},
			"sparse": {sparse, randomVector(size)}, "equal": {equal, equal},
		} {
			cryptotest.SetGlobalRandom(t, 1)
			want := openWithGnark(t, s, c.w, c.y)

			for _, path := range []string{"ifma", "avx2", "portable"} {
				t.Setenv("CERBERUS_CPU", path)
				if s.prover, err = newGroth16Prover(s.system, &s.key); err != nil {
					t.Fatal(err)
				}

				cryptotest.SetGlobalRandom(t, 1)
				if !bytes.Equal(mustOpen(t, s, c.w, c.y), want) {
					t.Errorf("%s vectors of %d elements, at most with %s", name, size, path)
				}
			}
		}
	}
}

func BenchmarkOpen(b *testing.B) {
	const size = 8192
	s, err := NewDevelopment(b.Context(), size, nil)
	if err != nil {
		b.Fatal(err)
	}
	w, y := randomVector(size), randomVector(size)

	b.Run("gnark", func(b *testing.B) {
		for b.Loop() {
			openWithGnark(b, s, w, y)
		}
	})
	b.Run("own", func(b *testing.B) {
		for b.Loop() {
			mustOpen(b, s, w, y)
		}
	})
}
