//go:build linux

package main

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/cores"
	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/opening"
	"github.com/cerberus-host/cerberus/proofs/prooftest"
	"github.com/cerberus-host/cerberus/proofs/prover"
	"github.com/cerberus-host/cerberus/proofs/verifier"
)

const (
	openingSize  = 8192
	proofVersion = 2
)

// work is one Plan with a recorded run of the reference engine on fixed inputs and keys.
type work struct {
	compiled *fhe.Compiled
	run      *prooftest.Run
	prover   *prover.Prover
	proof    []byte
	engines  map[int]*engine // by number of cores
}

type engine struct {
	plan fhe.LoadedPlan
	keys fhe.LoadedKeys
}

// fixtures lets a program call package prooftest.
type fixtures struct{ testing.TB }

func (fixtures) Helper()         {}
func (fixtures) Cleanup(func())  {}
func (fixtures) TempDir() string { return os.TempDir() }

func (fixtures) Fatal(args ...any) {
	fmt.Fprintln(os.Stderr, args...)
	os.Exit(1)
}

func load(ctx context.Context, dir, setupDir string) (*work, error) {
	compiled, err := compile(dir)
	if err != nil {
		return nil, err
	}
	setup := prooftest.Clear(fixtures{}, openingSize)
	if setupDir != "" {
		if setup, err = opening.LoadDevelopment(ctx, setupDir, openingSize, nil); err != nil {
			return nil, err
		}
	}
	w := &work{compiled: compiled, engines: make(map[int]*engine)}
	w.run = prooftest.Execute(fixtures{}, compiled, setup,
		prooftest.Options{Options: identity.Options{Version: proofVersion}})
	w.prover, err = prover.New(prover.Config{
		Setup: setup, Now: func() time.Time { return time.Time{}.Add(cpuTime()) },
	})
	return w, err
}

func compile(dir string) (*fhe.Compiled, error) {
	manifest, manifestErr := os.ReadFile(filepath.Join(dir, "manifest.json"))
	model, modelErr := os.ReadFile(filepath.Join(dir, "model"))
	text, textErr := os.ReadFile(filepath.Join(dir, "program"))
	if err := errors.Join(manifestErr, modelErr, textErr); err != nil {
		return nil, err
	}
	var m abi.Manifest
	if err := json.Unmarshal(manifest, &m); err != nil {
		return nil, err
	}
	program, err := fhe.ParseProgram(text)
	if err != nil {
		return nil, err
	}
	return squeeze.CompileWith(program, fhe.ReadModel(model), encode.New(),
		squeeze.OptionsFor(&m, m.Combinations()[0]))
}

// prove makes a proof. Its digest leaves out the opening, which Groth16 randomizes.
func (w *work) prove(ctx context.Context, s *sample) error {
	r := w.run
	return s.withPeak(func() (err error) {
		w.proof, s.Phases, err = w.prover.Prove(ctx, prover.Request{
			System: r.System, Statement: r.Statement, Public: r.Public, Witness: r.Witness,
		})
		if err != nil {
			return err
		}
		sum := sha256.Sum256(w.proof[:len(w.proof)-r.Setup.Verifier().OpeningBytes()])
		s.Digest = hex.EncodeToString(sum[:])
		return nil
	})
}

// verify checks the last proof.
func (w *work) verify(ctx context.Context, s *sample) error {
	r := w.run
	return s.repeat(func() error {
		_, err := verifier.Verify(ctx, verifier.Request{
			System: r.System, Statement: r.Statement, Public: r.Public, Setup: r.Setup.Verifier(),
		}, w.proof)
		return err
	})
}

// execute runs the Plan on the native engine, and compares the outputs with the reference engine's.
func (w *work) execute(ctx context.Context, s *sample, count int) error {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(count))
	e, err := w.engine(ctx, count)
	if err != nil {
		return err
	}
	var outputs []fhe.Ciphertext
	err = s.repeat(func() (err error) {
		outputs, err = fhe.Execute(ctx, e.plan, e.keys, w.run.Public.Inputs, fhe.RunOptions{})
		return err
	})
	if err != nil {
		return err
	}
	if s.Digest, err = w.digest(outputs); err != nil {
		return err
	}
	if want, err := w.digest(w.run.Public.Outputs); err != nil || want != s.Digest {
		return errors.Join(errors.New("the outputs differ from the reference engine's"), err)
	}
	return nil
}

func (w *work) digest(outputs []fhe.Ciphertext) (string, error) {
	h := sha256.New()
	for i := range outputs {
		data, err := fhe.EncodeCiphertexts(w.compiled.Plan.Params, outputs[i:i+1])
		if err != nil {
			return "", err
		}
		h.Write(data)
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}

// engine returns the Plan and the keys, loaded into an engine with count cores.
func (w *work) engine(ctx context.Context, count int) (*engine, error) {
	if e := w.engines[count]; e != nil {
		return e, nil
	}
	cpu, err := native.New(native.Options{Cores: cores.New(count)})
	if err != nil {
		return nil, err
	}
	e := &engine{}
	if e.plan, err = cpu.LoadPlan(ctx, w.compiled); err != nil {
		return nil, err
	}
	if keys := w.run.Public.Keys; keys != nil {
		if e.keys, err = cpu.LoadKeys(ctx, keys); err != nil {
			return nil, err
		}
	}
	w.engines[count] = e
	return e, nil
}
