package prover

import (
	"errors"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/prooftest"
)

// TestCountedBits compares the committed bits that the estimate counts with those of a real proof.
func TestCountedBits(t *testing.T) {
	params := prooftest.Params(t, 6, 3, 1)
	setup := prooftest.Clear(t, params.N())
	for _, v := range Versions() {
		r := execute(t, masked(t, params), setup, 1, identity.Options{Version: v})
		_, stats, err := newProver(t, Config{Setup: setup}).Prove(t.Context(), r)
		if err != nil {
			t.Fatal(err)
		}
		phases, err := countWork(r.System, params.N())
		if err != nil {
			t.Fatal(err)
		}
		var got int64
		for _, phase := range phases {
			got += phase[perBit]
		}
		if want := int64(stats.CommittedBits * params.N()); got != want {
			t.Errorf("%s: counted %d bits, the proof has %d", v, got, want)
		}
	}
}

// TestProofTime checks that the estimate follows the Plan, the version, the setup and the path.
func TestProofTime(t *testing.T) {
	params := prooftest.Params(t, 13, 4, 1)
	estimate := func(rotations int, v identity.Version, openingSize int) (time.Duration, error) {
		s, err := identity.Build(chain(params, 3, rotations).Plan, identity.Options{Version: v})
		if err != nil {
			t.Fatal(err)
		}
		return ProofTime(s, openingSize)
	}
	t.Setenv(kernel.PathVariable, string(kernel.Portable))
	base, err := estimate(8, 1, 8192)
	if err != nil {
		t.Fatal(err)
	}
	shorter := func(what string, rotations int, v identity.Version, openingSize int) {
		t.Helper()
		if d, err := estimate(rotations, v, openingSize); err != nil || d <= 0 || d >= base {
			t.Errorf("%s: %v, error %v; want less than %v", what, d, err, base)
		}
	}
	shorter("fewer rotations", 4, 1, 8192)
	shorter("version 2", 8, 2, 8192)
	shorter("version 3", 8, 3, 8192)
	shorter("a smaller setup", 8, 1, 2048)
	for _, path := range kernel.Paths() {
		if path != kernel.Portable {
			t.Setenv(kernel.PathVariable, string(path))
			shorter(string(path), 8, 1, 8192)
		}
	}
	t.Setenv(kernel.PathVariable, "abacus")
	if _, err := estimate(8, 1, 8192); !errors.Is(err, ErrConfig) {
		t.Errorf("an unknown path: error %v", err)
	}
}
