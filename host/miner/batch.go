package miner

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/host/miner/worker"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// batchPatience is how long a batch waits for blobs that other nodes have.
const batchPatience = time.Second

// sharer is a task whose proof is under way, alone or with others that share its opening.
type sharer struct {
	*state.Task

	// place is the task's among those that were to be proved together.
	place int
	job   worker.Proven
	// started is when the work on the proof began.
	started time.Time
	// failure says why the job cannot be done.
	failure *worker.Error
	// ctx ends with the time for the proof, or when the node owes it no longer.
	ctx  context.Context //nolint:containedctx // the task's own, lives as long as its proof
	stop context.CancelFunc
}

// proveTogether makes proofs with one opening and records each, or that it could not be made. None
// holds up the others: who fails or is late is dropped, and who finds no place comes next time.
func (a *attester) proveTogether(
	ctx context.Context, tasks []*sharer, with worker.Proving, work *sync.WaitGroup,
) {
	batch := a.worker.NewBatch(ctx, with)
	var list []*sharer
	for _, s := range a.gather(ctx, tasks, work) {
		full := false
		failure := a.guard(ctx, s.Task, func() error {
			err := batch.Add(s.ctx, s.job)
			if full = errors.Is(err, worker.ErrNextBatch); full {
				return nil
			}
			return err
		})
		switch {
		case failure != nil:
			work.Go(func() { a.conclude(ctx, s, made{failure: failure}) })
		case full:
			a.dismiss(s)
		default:
			list = append(list, s)
		}
	}
	if len(list) == 0 {
		return
	}
	a.Log.DebugContext(ctx, "proofs share an opening", "tasks", len(list))
	var outcomes []worker.Outcome
	failure := a.guard(ctx, list[0].Task, func() error {
		outcomes = batch.Prove()
		return nil
	})
	for i, s := range list {
		if failure == nil && outcomes[i].Err == nil {
			a.pace.proved(s.Plan, &outcomes[i].Proof) // before the next batch is chosen
		}
		work.Go(func() {
			m := made{failure: failure}
			if failure == nil {
				m = a.stored(ctx, s, outcomes[i])
			}
			a.conclude(ctx, s, m)
		})
	}
}

// sharer returns a task with the time that its proof may take.
func (a *attester) sharer(ctx context.Context, t *state.Task, place int) *sharer {
	s := &sharer{Task: t, place: place, started: a.Now()}
	s.ctx, s.stop = context.WithTimeout(ctx, a.left(t))
	return s
}

// gather brings what the tasks need here. Who has to wait for other nodes comes next time.
func (a *attester) gather(
	ctx context.Context, tasks []*sharer, work *sync.WaitGroup,
) (here []*sharer) {
	arrived, closed := make(chan *sharer), make(chan struct{})
	defer close(closed)
	for _, s := range tasks {
		work.Go(func() {
			s.failure = a.guard(ctx, s.Task, func() (err error) {
				s.job, err = a.job(s.ctx, s.Task)
				return err
			})
			late := false
			select {
			case arrived <- s:
			case <-closed:
				late = true
			}
			if s.failure != nil {
				a.conclude(ctx, s, made{failure: s.failure})
			} else if late {
				a.dismiss(s)
			}
		})
	}
	enough, stop := context.WithTimeout(ctx, batchPatience)
	defer stop()
	for range tasks {
		select {
		case s := <-arrived:
			if s.failure == nil {
				here = append(here, s)
			}
		case <-enough.Done():
		}
	}
	slices.SortFunc(here, func(x, y *sharer) int { return x.place - y.place })
	return here
}

// stored keeps what belongs to a proof that was made with others.
func (a *attester) stored(ctx context.Context, s *sharer, o worker.Outcome) (m made) {
	m.proof = o.Proof
	m.failure = a.guard(ctx, s.Task, func() (err error) {
		if o.Err != nil {
			return o.Err
		}
		m.digest, err = a.store(s.ctx, s.Task, o.Proof)
		return err
	})
	return m
}

// conclude records what became of a proof.
func (a *attester) conclude(ctx context.Context, s *sharer, m made) {
	a.Tracer.Work(ctx, s.ID, proofSpan, s.started, causeOf(m.failure))
	a.record(ctx, s.ctx, s.Task, m)
	a.dismiss(s)
}

// dismiss ends the work on a proof.
func (a *attester) dismiss(s *sharer) {
	s.stop()

	var next state.Index
	_ = a.Raft.ReadStale(func(v *state.View) error { // A closed log has no further turns.
		next = v.Index() + 1
		return nil
	})
	a.end(s.Task, next)
}
