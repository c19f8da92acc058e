package prover

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/cores"
	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/opening"
	"github.com/cerberus-host/cerberus/proofs/prooftest"
)

// batched are the options of Systems whose proofs share an opening.
func batched() identity.Options {
	return identity.Options{Version: identity.Summed, CommittedKeys: true}
}

// tasks are runs of one Plan on other inputs.
func tasks(t testing.TB, setup opening.Prover, count int) []Request {
	t.Helper()
	c := productPlan(t, prooftest.Params(t, 4, 4, 1))
	out := make([]Request, count)
	for i := range out {
		out[i] = execute(t, c, setup, uint64(i), batched())
		out[i].Statement = abi.SumDigest([]byte{byte(i)})
	}
	return out
}

func newBatch(t testing.TB, p *Prover, requests []Request) *Batch {
	t.Helper()
	b := p.NewBatch(t.Context())
	for i, r := range requests {
		if place, err := b.Add(r); place != i || err != nil {
			t.Fatalf("task %d is at place %d, error %v", i, place, err)
		}
	}
	return b
}

// spared asserts that one task ended with an error, and that all others have proofs of their own.
func spared(t *testing.T, what string, setup opening.Prover, requests []Request, results []Result,
	failed int, want error,
) {
	t.Helper()
	for i, got := range results {
		if i == failed {
			if !errors.Is(got.Err, want) || got.Proof != nil {
				t.Errorf("%s: %d bytes, error %v", what, len(got.Proof), got.Err)
			}
			continue
		}
		if got.Err != nil {
			t.Errorf("%s: task %d: %v", what, i, got.Err)
			continue
		}
		if err := verify(requests[i], setup, got.Proof); err != nil {
			t.Errorf("%s: the proof of task %d: %v", what, i, err)
		}
		if got.Stats.Bytes != len(got.Proof) {
			t.Errorf("%s: task %d: %+v", what, i, got.Stats)
		}
	}
}

// TestBatchDrop: a task that is dropped in any phase, or before, ends alone.
func TestBatchDrop(t *testing.T) {
	setup := prooftest.Clear(t, 16)
	requests := tasks(t, setup, 3)
	for _, phase := range []string{
		"", PhaseCommit, PhaseDivide, PhaseProject, PhaseCombine, PhaseOpen,
	} {
		var b *Batch
		p := newProver(t, Config{Setup: setup, OnProgress: func(g Progress) {
			if g.Phase == phase {
				b.Drop(1)
			}
		}})
		b = newBatch(t, p, requests)
		if phase == "" {
			b.Drop(1)
		}
		spared(t, "dropped in phase "+phase, setup, requests, b.Prove(), 1, context.Canceled)
	}
}

// TestBatchFalse: a task that cannot be proved ends alone: because of an output, of a wire, or of
// its commitments, which only the opening shows.
func TestBatchFalse(t *testing.T) {
	setup := prooftest.Clear(t, 16)
	pool := cores.New(2)
	defer pool.Close()
	p := newProver(t, Config{Setup: setup, Cores: pool})
	for failed := range 2 {
		for what, c := range map[string]struct {
			spoil func(r *Request)
			want  error
		}{
			"an output": {func(r *Request) {
				r.Public.Outputs[0].C[0].Limbs[0][3] ^= 1
			}, identity.ErrWitness},
			"a wire": {func(r *Request) {
				r.Witness.Coeffs(r.System.Wires)[0] = 1 << 58
			}, identity.ErrWitness},
			"commitments to keys": {func(r *Request) {
				r.Keys[0][0].Double(&r.Keys[0][0])
			}, ErrRequest},
		} {
			requests := tasks(t, setup, 2)
			c.spoil(&requests[failed])
			what := fmt.Sprintf("%s of task %d", what, failed)
			spared(t, what, setup, requests, newBatch(t, p, requests).Prove(), failed, c.want)
		}
	}
}

// TestBatchFalseClaim: a claim that does not hold never enters the tree. Here an output changes so
// late that only the claim is wrong.
func TestBatchFalseClaim(t *testing.T) {
	setup := prooftest.Clear(t, 16)
	requests := tasks(t, setup, 2)
	var change sync.Once
	p := newProver(t, Config{Setup: setup, OnProgress: func(g Progress) {
		if g.Phase == PhaseOpen {
			change.Do(func() { requests[1].Public.Outputs[0].C[0].Limbs[0][3] ^= 1 })
		}
	}})
	results := newBatch(t, p, requests).Prove()
	spared(t, "a false claim", setup, requests, results, 1, identity.ErrWitness)
}

// miscomputing is a setup whose openings are off, as after a wrong sum.
type miscomputing struct{ opening.Prover }

func (m miscomputing) Open(ctx context.Context, w, y []fr.Element, _ fr.Element) ([]byte, error) {
	wrong := fr.Vector(slices.Clone(w))
	wrong[0].Double(&wrong[0])
	return m.Prover.Open(ctx, wrong, y, wrong.InnerProduct(y))
}

// TestBatchWithholdsAnInvalidOpening: only a valid opening hides the witnesses of the other tasks.
func TestBatchWithholdsAnInvalidOpening(t *testing.T) {
	groth16, err := opening.NewDevelopment(t.Context(), 16, nil)
	if err != nil {
		t.Fatal(err)
	}
	p := newProver(t, Config{Setup: miscomputing{groth16}})
	for count := 1; count <= 2; count++ {
		for i, got := range newBatch(t, p, tasks(t, groth16, count)).Prove() {
			if !errors.Is(got.Err, ErrFault) || got.Proof != nil {
				t.Errorf("task %d of %d: %d bytes, error %v", i, count, len(got.Proof), got.Err)
			}
		}
	}
}

// TestBatchCancel: all end with the context, in every phase.
func TestBatchCancel(t *testing.T) {
	setup := prooftest.Clear(t, 16)
	requests := tasks(t, setup, 2)
	for _, phase := range []string{PhaseCommit, PhaseOpen} {
		ctx, cancel := context.WithCancel(t.Context())
		p := newProver(t, Config{Setup: setup, OnProgress: func(g Progress) {
			if g.Phase == phase {
				cancel()
			}
		}})
		b := p.NewBatch(ctx)
		for _, r := range requests {
			if _, err := b.Add(r); err != nil {
				t.Fatal(err)
			}
		}
		for i, got := range b.Prove() {
			if !errors.Is(got.Err, context.Canceled) || got.Proof != nil {
				t.Errorf("%s: task %d: error %v", phase, i, got.Err)
			}
		}
		cancel()
	}
}

// TestBatchRefuses: a batch takes so many tasks of one Plan, and of a version that has batches.
func TestBatchRefuses(t *testing.T) {
	setup := prooftest.Clear(t, 16)
	params := prooftest.Params(t, 4, 4, 1)
	p := newProver(t, Config{Setup: setup})
	b := newBatch(t, p, tasks(t, setup, 1))
	for what, r := range map[string]Request{
		"version 1":    execute(t, productPlan(t, params), setup, 1, identity.Options{}),
		"another Plan": execute(t, hoisted(t, params), setup, 1, batched()),
		"nothing":      {},
	} {
		if _, err := b.Add(r); !errors.Is(err, ErrRequest) {
			t.Errorf("%s: error %v", what, err)
		}
	}
	first := b.members[0].request
	for range BatchMax - 1 {
		if _, err := b.Add(first); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := b.Add(first); !errors.Is(err, ErrRequest) {
		t.Errorf("too many: error %v", err)
	}
	if got := p.NewBatch(t.Context()).Prove(); len(got) != 0 {
		t.Errorf("results of no task: %v", got)
	}
}

// TestBatchMemory: tasks that go on at the same time share the memory.
func TestBatchMemory(t *testing.T) {
	pool := cores.New(3)
	defer pool.Close()
	p := newProver(t, Config{Setup: prooftest.Clear(t, 16), Cores: pool, MemoryMax: 600})
	for count, want := range map[int]int64{1: 600, 2: 300, 5: 200} {
		j := &job{prover: p, member: &member{of: &Batch{members: make([]*member, count)}}}
		if got := j.memory(); got != want {
			t.Errorf("%d tasks: %d bytes each, not %d", count, got, want)
		}
	}
}

// TestHeldBytes: a task holds as much as it is said to, and not much less.
func TestHeldBytes(t *testing.T) {
	setup := prooftest.Clear(t, 32)
	params := prooftest.Params(t, 5, 4, 1)
	for _, plan := range namedPlans()[:3] {
		r := execute(t, plan.plan(t, params), setup, 1, identity.Options{})
		j, err := newProver(t, Config{Setup: setup}).newJob(t.Context(), r, nil)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(j.commit(), j.divide()); err != nil {
			t.Fatal(err)
		}
		vectors := 2 * 32 * int64(params.N()) << j.shape.Rounds
		divided := int64(0)
		for _, digits := range j.high {
			for _, w := range digits {
				divided += 8 * int64(len(w))
			}
		}
		held := max(divided, vectors) + 8*int64(len(j.quotients)*params.N())
		if most := HeldBytes(r.System); held > most || held < most/3 {
			t.Errorf("%s: %d bytes, said were %d", plan.name, held, most)
		}
	}
}
