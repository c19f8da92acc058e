package prover

import (
	"path/filepath"
	"testing"

	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/proofs/prooftest"
)

// TestBrainsAreProven proves a run of every Plan that ships, so that no change of the compiler
// takes a Brain's proof away unnoticed. The ring is small and has as many primes as the Brains'.
func TestBrainsAreProven(t *testing.T) { proveBrains(t, "insecure-11-4", 2048) }

// proveBrains compiles the Brains with all passes for a parameter set, theirs if params is empty,
// and runs, proves and verifies each Plan.
func proveBrains(t *testing.T, params string, openingSize int) {
	t.Helper()
	setup := prooftest.Clear(t, openingSize)
	p := newProver(t, Config{Setup: setup})
	for _, name := range []string{"sentiment", "sentiment-large", "medical", "digits"} {
		for _, brain := range prooftest.Brains(t, filepath.Join("../../plugins", name), params) {
			t.Run(brain.Name, func(t *testing.T) {
				compiled, err := squeeze.CompileWith(brain.Program, brain.Model, encode.New(),
					squeeze.Options{Outputs: brain.Outputs})
				if err != nil {
					t.Fatal(err)
				}
				r := executeWith(t, compiled, setup, prooftest.Options{Seed: 1})
				proof, stats, err := p.Prove(t.Context(), r)
				if err != nil {
					t.Fatal(err)
				}
				t.Logf("%+v", *stats)
				if err := verify(r, setup, proof); err != nil {
					t.Error(err)
				}
			})
		}
	}
}
