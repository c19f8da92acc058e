package main

import (
	"encoding/json"
	"errors"
	"io"
	"math"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/lattigo/yardstick"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/internal/benchfile"
)

func TestErrorBits(t *testing.T) {
	want := []float64{1, -1}
	if bits, err := errorBits([]float64{1, -1 + 0x1p-20}, want); bits != 20 || err != nil {
		t.Errorf("%v bits, error %v", bits, err)
	}
	for _, got := range [][]float64{nil, {1}, {1, -1.001}, {math.NaN(), -1}} {
		if _, err := errorBits(got, want); !errors.Is(err, errResult) {
			t.Errorf("%v: error %v", got, err)
		}
	}
}

// TestMeasureOperations decrypts the results of the engine and of Lattigo on a small ring.
func TestMeasureOperations(t *testing.T) {
	if kernel.AVX2.Check() != nil {
		t.Skip("the CPU has no AVX2")
	}
	f := benchfile.NewPeers("peers", time.Now())
	o := options{Params: []string{"insecure-10-4"}, MemoryBytes: 1 << 16}
	if err := errors.Join(measureOperations(t.Context(), o, f), f.Check()); err != nil {
		t.Fatal(err)
	}
	paths := len(kernel.Paths()) - 1
	if want := paths + len(yardstick.Operations())*(paths+1); len(f.Rows) != want {
		t.Errorf("%d rows, want %d", len(f.Rows), want)
	}
	for _, row := range f.Rows {
		if row.Op != "NTT" && row.ErrorBits < errorBitsMin {
			t.Errorf("%v was not checked", row)
		}
	}
}

// TestTimedOperationsShareNoTransforms compares the engine's count with the textbook's. If repeated
// operations shared work, the difference between two Plans would flatter the engine.
func TestTimedOperationsShareNoTransforms(t *testing.T) {
	for _, name := range []string{"ckks-13", "ckks-14", "ckks-15"} {
		p, err := fhe.ParamsByName(name)
		if err != nil {
			t.Fatal(err)
		}
		// Each digit takes one transform per prime, and so does each half of the division by P.
		keySwitch := (p.Digits(p.MaxLevel()) + 2) * (p.QCount() + p.PCount())
		want := map[string]int{"MulRelin": keySwitch, "Rotate": keySwitch, "Rescale": 2 * p.QCount()}
		for _, op := range yardstick.Operations() {
			w, err := operationWork(op, p)
			if got := int(w.transforms) / p.N(); err != nil || got != want[op.Name] {
				t.Errorf("%s, %s: %d transforms, want %d; error %v", name, op.Name, got,
					want[op.Name], err)
			}
		}
	}
}

// fakeWorker serves the workers' protocol. Its calls are named after their results, and the wrong
// one is the fastest.
func fakeWorker(t *testing.T, p problem, settings ...workerSetting) *workerLibrary {
	t.Helper()
	requests, send := io.Pipe()
	receive, replies := io.Pipe()
	t.Cleanup(func() { send.Close() })
	results := map[string]workerReply{
		"":      {Settings: settings},
		"wrong": {NS: 1, Values: p.x},
		"fast":  {NS: 2, Values: rotateLeft(p.x)},
		"slow":  {NS: 3, Values: rotateLeft(p.x)},
	}
	go func() {
		var request workerRequest
		for decoder := json.NewDecoder(requests); decoder.Decode(&request) == nil; {
			if err := json.NewEncoder(replies).Encode(results[request.Call]); err != nil {
				return
			}
		}
	}()
	return &workerLibrary{library: "fake", requests: send, replies: json.NewDecoder(receive)}
}

func TestWorkerEntersItsFastestCorrectCall(t *testing.T) {
	params, err := fhe.ParamsByName("insecure-10-4")
	if err != nil {
		t.Fatal(err)
	}
	p := newProblem(params)
	setting := func(name string, limbs int, calls ...string) workerSetting {
		return workerSetting{Name: name, Limbs: limbs, Calls: map[string][]string{"Rotate": calls}}
	}
	rotate, limbs := yardstick.Operations()[1], params.QCount()
	enter := func(settings ...workerSetting) ([]entrant, error) {
		w := fakeWorker(t, p, settings...)
		if err := w.open(t.Context(), p); err != nil {
			return nil, err
		}
		return w.enter(t.Context(), rotate)
	}

	entrants, err := enter(setting("a", limbs, "wrong"), setting("b", limbs, "slow", "wrong", "fast"))
	f := benchfile.NewPeers("peers", time.Now())
	if err := errors.Join(err, runTurns(t.Context(), entrants, 0, f)); err != nil {
		t.Fatal(err)
	}
	if row := f.Rows[0]; len(f.Rows) != 1 || row.Call != "fast" || len(row.Tried) != 4 {
		t.Errorf("rows %#v", f.Rows)
	}
	for _, s := range []workerSetting{
		setting("wrong result", limbs, "wrong"), setting("fewer limbs", limbs-1, "fast"),
	} {
		if _, err := enter(s); !errors.Is(err, errResult) {
			t.Errorf("%s: error %v", s.Name, err)
		}
	}
}
