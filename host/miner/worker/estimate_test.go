package worker_test

import (
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/host/miner/worker"
)

// TestProofTime checks that the estimate follows the size of the prover's setup, which is small in
// tests, and that it needs no prover.
func TestProofTime(t *testing.T) {
	b := newBench(t)
	w := worker.New(b.cfg)
	estimate := func(with worker.Proving) time.Duration {
		t.Helper()
		d, err := w.ProofTime(t.Context(), b.task, with)
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	small, usual := estimate(proving(t)), estimate(worker.Proving{})
	if small <= 0 || small >= usual {
		t.Errorf("%v with the tests' setup, %v without a prover", small, usual)
	}
}
