package worker

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/prover"
)

// ErrNextBatch is returned for a task that finds no place in a [Batch]: its memory is full, or the
// proof would be of another System than the others.
var ErrNextBatch = errors.New("the task has to wait for the next batch")

// Batch proves the results of several tasks of one Plan with one opening. Each gets the outcome
// that [Worker.Prove] would give it, even if others fail. It is used once, by one goroutine.
type Batch struct {
	ctx     context.Context //nolint:containedctx // lives as long as the batch
	worker  *Worker
	with    Proving
	members []*member
	// free is how many bytes other tasks may hold.
	free int64
}

// member is a task of a [Batch]: with a draft once it has run again, or with an error.
type member struct {
	*draft

	ctx     context.Context //nolint:containedctx // the task's own, lives as long as the batch
	task    Proven
	subject subject
	err     error
}

// Outcome is the outcome of one task of a [Batch]. An error is an [*Error].
type Outcome struct {
	Proof Proof
	Err   error
}

// NewBatch returns an empty batch. The total memory of its tasks is bounded by
// Proving.WitnessBytesMax; only the first may take more, in a file.
func (w *Worker) NewBatch(ctx context.Context, with Proving) *Batch {
	with.shared = new(sharedPublics)
	b := &Batch{ctx: ctx, worker: w, with: with, free: math.MaxInt64}
	if with.WitnessBytesMax > 0 {
		b.free = with.WitnessBytesMax
	}
	return b
}

// Add gives a task a place; it is dropped when ctx ends. An error is a [*Error] or [ErrNextBatch].
func (b *Batch) Add(ctx context.Context, t Proven) error {
	err := b.add(ctx, t)
	if err != nil && !errors.Is(err, ErrNextBatch) {
		return classify(ctx, err)
	}
	return err
}

func (b *Batch) add(ctx context.Context, t Proven) error {
	s, err := b.worker.subject(ctx, t.Task, b.with)
	if err != nil {
		return err
	}
	need := heldBytes(s.system)
	if !s.variant.Compiled.Plan.KeyNeed().IsEmpty() {
		keys, size, err := b.worker.cfg.Blobs.Open(t.KeySet)
		if err != nil {
			return fmt.Errorf("read key set: %w", err)
		}
		need += size
		_ = keys.Close() // nothing was read
	}
	if len(b.members) > 0 {
		first := b.members[0].subject.system
		if len(b.members) == prover.BatchMax || need > b.free ||
			(first != s.system && first.Digest() != s.system.Digest()) {
			return ErrNextBatch
		}
	}
	b.members = append(b.members, &member{ctx: ctx, task: t, subject: s})
	b.free -= need
	return nil
}

// heldBytes is what a task holds while others are proved, its key set apart. Constants are the
// Plan's.
func heldBytes(s *identity.System) int64 {
	own := s.Quotients - s.Wires
	for _, p := range s.Polys[:s.Wires] {
		if p.Kind != identity.KindConstant {
			own++
		}
	}
	const coefficient = 8
	return prover.HeldBytes(s) + coefficient*int64(own)*int64(s.Plan.Params.N())
}

// Prove runs the tasks again, makes their proofs and returns the outcome of each, in the order in
// which they were added.
func (b *Batch) Prove() []Outcome {
	started := b.worker.cfg.Now()
	b.with.Cores.Each(len(b.members), func(i int) { b.record(b.members[i]) })
	failed := func(m *member) bool { return m.err != nil }
	recorded := slices.DeleteFunc(slices.Clone(b.members), failed)
	for _, m := range recorded {
		m.proof.Record = b.worker.cfg.Now().Sub(started) / time.Duration(len(recorded))
	}
	// A place in the trees is to tell nothing of who came when, or of how many clients there are.
	slices.SortFunc(recorded, func(x, y *member) int {
		return bytes.Compare(x.proof.Statement[:], y.proof.Statement[:])
	})
	b.prove(recorded)
	out := make([]Outcome, len(b.members))
	for i, m := range b.members {
		if m.err != nil {
			out[i].Err = classify(m.ctx, m.err)
		} else {
			out[i].Proof = m.proof
		}
	}
	return out
}

// record runs a task again. A panic ends this task alone: the engine is foreign code.
func (b *Batch) record(m *member) {
	defer func() {
		if cause := recover(); cause != nil {
			m.err = &Error{Cause: CauseInternal, Err: errors.New("internal error in the node")}
		}
	}()
	m.draft, m.err = b.worker.draft(m.ctx, m.task, m.subject, b.with)
}

// prove makes and signs the proofs of recorded runs.
func (b *Batch) prove(recorded []*member) {
	batch := b.with.Prover.NewBatch(b.ctx)
	var proving []*member
	for _, m := range recorded {
		defer func() { m.err = errors.Join(m.err, m.close()) }()
		if _, err := batch.Add(m.request); err != nil {
			m.err = engineFailure(m.ctx, "prove", err)
		} else {
			proving = append(proving, m)
		}
	}
	for place, m := range proving {
		defer context.AfterFunc(m.ctx, func() { batch.Drop(place) })()
	}
	started := b.worker.cfg.Now()
	results := batch.Prove()
	took := b.worker.cfg.Now().Sub(started)

	// A task that was dropped early took no time. Counting it would make the others look cheap.
	made := 0
	for _, r := range results {
		if r.Err == nil {
			made++
		}
	}

	for place, r := range results {
		m := proving[place]
		if r.Err != nil {
			m.err = engineFailure(m.ctx, "prove", r.Err)
			continue
		}
		m.proof.Prove, m.proof.Stats = took/time.Duration(made), part(*r.Stats, made)
		m.proof.Opening, m.proof.Together = batch.Opening(), made
		m.proof, m.err = m.sign(r.Proof, b.with)
	}
}

// part returns the figures of one of so many proofs that were made together.
func part(s prover.Stats, proofs int) *prover.Stats {
	for _, d := range []*time.Duration{
		&s.Commit, &s.Divide, &s.Project, &s.Combine, &s.Reduce, &s.Total,
	} {
		*d /= time.Duration(proofs)
	}
	return &s
}
