package opening

import (
	"bytes"
	"errors"
	"testing"
	"testing/cryptotest"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
	"github.com/consensys/gnark/backend"
	groth16 "github.com/consensys/gnark/backend/groth16/bn254"
	"github.com/consensys/gnark/constraint/solver"
)

func randomOpening(t *testing.T, size int) (s *Setup, w, y fr.Vector) {
	t.Helper()
	s, err := NewDevelopment(t.Context(), size, nil)
	if err != nil {
		t.Fatal(err)
	}

	w, y = make(fr.Vector, size), make(fr.Vector, size)
	w.MustSetRandom()
	y.MustSetRandom()
	return s, w, y
}

// TestShortKeyChangesNoByte compares with gnark's prover and the whole key. The circuits of the two
// sizes differ, because gnark gives a long sum a wire of its own.
func TestShortKeyChangesNoByte(t *testing.T) {
	for _, size := range []int{16, 512} {
		s, w, y := randomOpening(t, size)
		full, err := assignment(w, y, y.InnerProduct(w))
		if err != nil {
			t.Fatal(err)
		}

		var openings [2][]byte
		for seed := range openings {
			cryptotest.SetGlobalRandom(t, uint64(seed))
			want, err := groth16.Prove(s.system, &s.key, full,
				backend.WithSolverOptions(solver.OverrideHint(s.mask, noMask)))
			if err != nil {
				t.Fatal(err)
			}

			cryptotest.SetGlobalRandom(t, uint64(seed))
			openings[seed], err = s.Open(t.Context(), w, y, y.InnerProduct(w))
			if err != nil || !bytes.Equal(openings[seed], encodeOpening(want)) {
				t.Errorf("size %d, seed %d: the opening differs from gnark's: %v", size, seed, err)
			}
		}

		first, _ := decodeOpening(openings[0])
		second, _ := decodeOpening(openings[1])
		if first.Ar.Equal(&second.Ar) || first.Bs.Equal(&second.Bs) || first.Krs.Equal(&second.Krs) {
			t.Errorf("size %d: a point of the opening is not blinded", size)
		}
	}
}

// TestCheckNoticesAWrongSum computes each sum of the short key with other points.
func TestCheckNoticesAWrongSum(t *testing.T) {
	s, w, y := randomOpening(t, 16)
	c, err := s.CommitScalars(w)
	if err != nil {
		t.Fatal(err)
	}
	check := func() error {
		opening, err := s.Open(t.Context(), w, y, y.InnerProduct(w))
		if err != nil {
			t.Fatal(err)
		}
		return s.Check(c, y, y.InnerProduct(w), opening)
	}
	if err := check(); err != nil {
		t.Fatal(err)
	}

	for name, points := range map[string]*fixedPoints{
		"A": &s.short.y, "B": &s.short.w, "K": &s.short.products, "knowledge": &s.short.knowledge,
	} {
		right := *points
		*points = newFixedPoints(s.basis.points)
		if err := check(); !errors.Is(err, ErrOpening) {
			t.Errorf("a wrong sum for %s: %v", name, err)
		}
		*points = right
	}
}
