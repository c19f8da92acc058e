package prover

import (
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/prooftest"
)

// TestNewCollector checks that the kernels of every path derive the witness that package rns does,
// and that a ring too small for them falls back to it.
func TestNewCollector(t *testing.T) {
	setup, engine := prooftest.Clear(t, 16), lattigo.New()
	for _, logN := range []int{4, 10} {
		compiled := prooftest.Random(t, prooftest.Params(t, logN, 5, 2), 3)
		want := prooftest.Execute(t, compiled, setup, prooftest.Options{Seed: 1})
		s := want.System
		if !slices.ContainsFunc(s.Polys, func(p identity.Poly) bool {
			return p.Kind == identity.KindValue
		}) {
			t.Fatal("the Plan has no derived values")
		}
		plan, err := engine.LoadPlan(t.Context(), compiled)
		if err != nil {
			t.Fatal(err)
		}
		keys, err := engine.LoadKeys(t.Context(), want.Public.Keys)
		if err != nil {
			t.Fatal(err)
		}
		for _, path := range kernel.Paths() {
			collector := (&Prover{path: path}).NewCollector(s)
			_, err := fhe.Execute(t.Context(), plan, keys, want.Public.Inputs,
				fhe.RunOptions{Recorder: collector})
			if err != nil {
				t.Fatal(err)
			}
			got, err := collector.Witness(want.Public)
			if err != nil {
				t.Fatal(err)
			}
			for poly := s.Wires; poly < s.Quotients; poly++ {
				if !slices.Equal(got.Coeffs(poly), want.Witness.Coeffs(poly)) {
					t.Fatalf("%s, degree 2^%d: %s differs", path, logN, s.Polys[poly])
				}
			}
		}
	}
}
