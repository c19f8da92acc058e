package main

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/plugins/block/layer"
	"github.com/cerberus-host/cerberus/proofs/prooftest"
	"github.com/cerberus-host/cerberus/proofs/prover"
	"github.com/cerberus-host/cerberus/proofs/verifier"
	"github.com/cerberus-host/cerberus/sdk-wasm/braintest"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// prove runs a Brain with the weights of a shape, and proves and verifies the run.
func prove(t *testing.T, b brain.Brain, s layer.Shape, params string, openingSize int) {
	t.Helper()
	dir := t.TempDir()
	makeBrain(t, dir, s, params)
	bench := braintest.New(t, b, filepath.Join(dir, "manifest.json"))
	compiled, err := squeeze.CompileWith(bench.Program(nil), bench.Model(), encode.New(),
		squeeze.Options{Outputs: bench.Manifest().OutputsFor(nil)})
	if err != nil {
		t.Fatal(err)
	}
	setup := prooftest.Clear(t, openingSize)
	r := prooftest.Execute(t, compiled, setup, prooftest.Options{Seed: 1, WitnessBytesMax: 1 << 30})
	wires, committed := r.System.Committed()
	t.Logf("%d steps, %d wires, %d committed bits", len(compiled.Plan.Steps), wires, committed)
	p, err := prover.New(prover.Config{Setup: setup, Now: time.Now})
	if err != nil {
		t.Fatal(err)
	}
	proof, stats, err := p.Prove(t.Context(), prover.Request{
		System: r.System, Statement: r.Statement, Public: r.Public, Witness: r.Witness,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%+v", *stats)
	if _, err := verifier.Verify(t.Context(), verifier.Request{
		System: r.System, Statement: r.Statement, Public: r.Public, Setup: setup.Verifier(),
	}, proof); err != nil {
		t.Error(err)
	}
}

// TestBlockIsProven proves a run of a small block, which is as deep as the large one.
func TestBlockIsProven(t *testing.T) {
	slowtest.Only(t)
	s := layer.Shape{Features: 8, Heads: 2, Tokens: 2, Hidden: 16}
	prove(t, layer.Block{Shape: s}, s, "insecure-10-18", 1024)
}
