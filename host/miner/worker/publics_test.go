package worker_test

import (
	"io"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/host/miner/worker"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/identity"
)

// countedBlobs counts how often each blob is opened.
type countedBlobs struct {
	worker.Blobs

	opened map[abi.Digest]int
}

func (c countedBlobs) Open(d abi.Digest) (io.ReadCloser, int64, error) {
	c.opened[d]++
	return c.Blobs.Open(d)
}

// TestBatchSharesKeys proves two tasks for each of two key sets in one batch. Each set is read
// once, and each task is proved under its own.
func TestBatchSharesKeys(t *testing.T) {
	b := newBench(t)
	blobs := countedBlobs{b.store, make(map[abi.Digest]int)}
	b.cfg.Blobs = blobs
	w := worker.New(b.cfg)
	v, err := b.cfg.Variants.Variant(t.Context(), b.task.Module, b.task.Args, b.task.Plan)
	if err != nil {
		t.Fatal(err)
	}
	other, q := b.task, hosttest.Encrypt(t, v.Compiled.Plan, []float64{2})
	other.KeySet = b.put(q.KeySet)
	other.Inputs = []attest.NamedDigest{{Name: "x", Digest: b.put(q.Input)}}
	if other.KeySet == b.task.KeySet {
		t.Fatal("the key sets are equal")
	}
	with := proving(t)
	with.Version = identity.Batched
	batch := w.NewBatch(t.Context(), with)
	for i, task := range []worker.Task{b.task, other, b.task, other} {
		outputs, err := w.Rerun(t.Context(), task)
		if err != nil {
			t.Fatal(err)
		}
		err = batch.Add(t.Context(), worker.Proven{
			Task: task, ID: [32]byte{1, byte(i)}, Client: hosttest.Key(t).Address(), Outputs: outputs,
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	clear(blobs.opened)
	for i, out := range batch.Prove() {
		if out.Err != nil {
			t.Errorf("task %d: %v", i, out.Err)
		}
	}
	if blobs.opened[b.task.KeySet] != 1 || blobs.opened[other.KeySet] != 1 {
		t.Errorf("reads of the key sets: %v", blobs.opened)
	}
}
