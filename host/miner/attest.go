package miner

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/host/internal/outcome"
	"github.com/cerberus-host/cerberus/host/miner/worker"
	"github.com/cerberus-host/cerberus/host/telemetry"
	"github.com/cerberus-host/cerberus/internal/errcodes"
	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/prover"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// attester proves the results that this node owes proofs of. The log says what there is to do, so
// that nothing is lost with the process.
type attester struct {
	*logbook.Book

	worker  *worker.Worker
	metrics *telemetry.Metrics
	// setup is what this node proves under; zero if it does not.
	setup abi.Digest
	// proving is what proofs are made with, and spare replaces it in the spare seat. One that is made
	// alone has a prover of its own, which tells how far it is.
	proving, spare worker.Proving
	newProver      func(memory int64, onProgress func(prover.Progress)) (*prover.Prover, error)
	// keep stores and records what belongs to a task's proof.
	keep func(ctx context.Context, data []byte, t *state.Task) (abi.Digest, error)
	// commits makes commitments to key sets; nil without a setup.
	commits atomic.Pointer[keyCommitter]
	// fetch brings the client's blobs here: another node may have run the task.
	fetch func(ctx context.Context, t *state.Task) error
	pace  pace
	seats

	rests *logbook.Rests
}

// run proves until ctx ends, and returns when no proof is under way any more.
func (a *attester) run(ctx context.Context) {
	var work sync.WaitGroup
	defer work.Wait()
	if commits := a.commits.Load(); commits != nil {
		commits.tidyOrWarn(ctx)
		work.Go(func() { commits.run(ctx) })
	}
	logbook.Repeat(ctx, a.bell, func(ctx context.Context) bool { return a.proveNext(ctx, &work) })
}

// owed returns the tasks whose proof this node owes, the oldest first.
func (a *attester) owed(v *state.View) []state.Task {
	return v.OwedTasks(a.Self(), state.LeasesPerNodeMax)
}

// waiting counts the proofs that this node owes, those under way included; -1 if the state
// cannot be read.
func (a *attester) waiting() int {
	n := -1
	// Somebody looks at a gauge: the newest state is not needed.
	if err := a.Raft.ReadStale(func(v *state.View) error {
		n = len(a.owed(v))
		return nil
	}); err != nil {
		return -1
	}
	return n
}

// proveNext starts the proof whose turn it is, with others that can share its opening, if there is
// a seat for it; those that somebody waits for come first, then one that was promised and that no
// node has. A proof whose time is over is left to the log, which counts it and has the task run
// again.
func (a *attester) proveNext(ctx context.Context, work *sync.WaitGroup) bool {
	// This precedes the read of the log, so that a proof that ends meanwhile is not begun again.
	underWay := a.underWay()
	a.stopUnowed(underWay)

	free := a.free()
	if free == noSeat {
		return false
	}

	var list, promised []state.Task
	var coming []abi.Digest
	err := a.Raft.Read(ctx, func(v *state.View) error {
		list = a.owed(v)
		if free == spareSeat {
			return nil
		}

		if len(list) > 0 {
			coming = a.coming(v)
		}
		if !a.setup.IsZero() {
			promised = v.PromisedTasks(a.Self(), a.setup, promisesNamed)
		}
		return nil
	})
	if err != nil {
		return false
	}

	turns := a.turns(list, underWay)
	list = slices.DeleteFunc(list, func(t state.Task) bool {
		return a.left(&t) <= 0 || !a.rests.Over(proofRest(&t)) ||
			underWay[t.Attestation.Lease.Fence] != nil
	})
	if len(list) == 0 {
		return a.takePromises(ctx, promised)
	}

	candidates := turns.candidates(list, free)
	if len(candidates) == 0 {
		return false
	}

	together, version := a.company(candidates)
	mayLinger := free == regularSeat && len(together) == len(list)
	if mayLinger && a.lingers(together, slices.Contains(coming, together[0].Plan)) {
		return false
	}

	with := a.proving
	if free == spareSeat {
		with = a.spare
	}
	with.Version = version

	a.start(ctx, together, with, work)
	return true
}

// start takes a seat, and makes proofs with one opening in the background.
func (a *attester) start(
	ctx context.Context, tasks []state.Task, with worker.Proving, work *sync.WaitGroup,
) {
	together := make([]*sharer, len(tasks))
	for i := range tasks {
		together[i] = a.sharer(ctx, &tasks[i], i)
	}

	rise := a.begin(together)
	work.Go(func() {
		defer rise()

		if with.Version < identity.Batched {
			a.prove(ctx, together[0], with)
			return
		}
		a.proveTogether(ctx, together, with, work)
	})
}

// stopUnowed stops those of the proofs under way that this node owes no longer, as after a
// cancellation. The others of their batches go on.
func (a *attester) stopUnowed(underWay map[state.Index]*sharer) {
	// The applied state is at least as new as the one that began these proofs.
	_ = a.Raft.ReadStale(func(v *state.View) error { // A closed log ends all proofs anyway.
		for fence, s := range underWay {
			t, _ := v.Task(s.ID)
			if !t.Attestation.Proving() || t.Attestation.Lease.Fence != fence {
				s.stop()
			}
		}
		return nil
	})
}

// left is the time that the log leaves for a proof.
func (a *attester) left(t *state.Task) time.Duration {
	return time.UnixMilli(t.Attestation.Lease.DeadlineMS).Sub(a.LogTime())
}

// proofSpan names the span of a proof.
const proofSpan = "prove task"

// made is a proof that was stored, or why there is none.
type made struct {
	proof   worker.Proof
	digest  abi.Digest
	failure *worker.Error
}

// prove makes one proof and records it, or that it could not be made.
func (a *attester) prove(ctx context.Context, s *sharer, with worker.Proving) {
	var m made
	m.failure = a.guard(ctx, s.Task, func() error {
		job, err := a.job(s.ctx, s.Task)
		if err != nil {
			return err
		}
		with.Prover, err = a.newProver(with.WitnessBytesMax, a.progress(ctx, s.ID))
		if err != nil {
			return err
		}
		if m.proof, err = a.worker.Prove(s.ctx, job, with); err != nil {
			return err
		}
		a.pace.proved(s.Plan, &m.proof)
		m.digest, err = a.store(s.ctx, s.Task, m.proof)
		return err
	})
	a.conclude(ctx, s, m)
}

// record tells the log what became of a proof. ctx is the node's, limited that of the proof.
func (a *attester) record(ctx, limited context.Context, t *state.Task, m made) {
	switch {
	case ctx.Err() != nil:
		return // the node stops; it proves after its next start
	case errors.Is(limited.Err(), context.Canceled):
		a.discard(ctx, m)
		return // the log has ended its lease
	case m.failure != nil && limited.Err() != nil:
		a.metrics.Proof(telemetry.ProofLate)
		a.Log.WarnContext(ctx, "a proof missed its deadline", "task", t.ID)
		a.rests.Begin(proofRest(t))
		return // the log counts it
	}
	record, end := a.Lasting(time.UnixMilli(t.Attestation.Lease.DeadlineMS))
	defer end()
	var err error
	if m.failure == nil {
		err = a.attest(record, t, m.proof, m.digest)
		var refused *state.Error
		if errors.As(err, &refused) && refused.Code != state.CodeStaleFence &&
			refused.Code != state.CodeAttestationEnded {
			// The same proof would be refused again.
			m.failure = &worker.Error{
				Cause: worker.CauseInternal, Err: fmt.Errorf("the proof was rejected: %w", err),
			}
		}
	}
	if m.failure != nil {
		err = a.giveUp(record, t, m.failure)
	}
	if errors.Is(err, &state.Error{Code: state.CodeAttestationEnded}) {
		a.discard(ctx, m)
		return
	}
	if err != nil {
		// A task that this node owes no longer is not looked at again, others after a while.
		a.metrics.Proof(telemetry.ProofLost)
		a.Log.WarnContext(ctx, "recording the outcome of a proof failed", "task", t.ID, "error", err)
		a.rests.Begin(proofRest(t))
	}
}

// discard counts a cancelled proof, and forgets its bundle. No task refers to that, so pruning
// would not find it.
func (a *attester) discard(ctx context.Context, m made) {
	a.metrics.Proof(telemetry.ProofCancelled)
	if m.digest.IsZero() {
		return
	}

	// After a refusal, which a node that does not vote always gets, the bundle expires in time.
	_, _ = logbook.ProposeOwn(ctx, a.Book, &raftlogv1.ForgetBlob{Digest: m.digest[:]})
}

// proofRest names one lease's proof of a task among what rests.
func proofRest(t *state.Task) abi.Digest {
	return abi.LabelledDigest("proof", t.ID[:], binary.BigEndian.AppendUint64(nil,
		uint64(t.Attestation.Lease.Fence)))
}

// guard does a part of the work for a proof and says why it failed. It never panics: the engine
// and the proof system are foreign code.
func (a *attester) guard(
	ctx context.Context, t *state.Task, do func() error,
) (failure *worker.Error) {
	defer func() {
		if cause := recover(); cause != nil {
			a.Log.ErrorContext(ctx, "a proof panicked", "task", t.ID, "cause", cause)
			failure = &worker.Error{
				Cause: worker.CauseInternal, Err: errors.New("internal error in the node"),
			}
		}
	}()
	if err := do(); err != nil && !errors.As(err, &failure) {
		failure = &worker.Error{Cause: worker.CauseInternal, Err: err}
	}
	return failure
}

// job brings what is needed to prove a task here and returns it as the worker takes it.
func (a *attester) job(ctx context.Context, t *state.Task) (worker.Proven, error) {
	run := t.Proven()
	job := worker.Proven{
		Task: workerTask(t), ID: t.ID, Client: t.Client,
		ExecuteMicros: logbook.PhaseMicros(run, logbook.PhaseExecute),
		Outputs:       logbook.NamedDigests(run.Outputs),
	}
	if t.Attestation.Setup.Digest != a.setup {
		return job, &worker.Error{
			Cause: worker.CauseInternal, Retryable: true, Err: fmt.Errorf(
				"the node lacks the setup %s that the proof requires", t.Attestation.Setup.Digest.Short()),
		}
	}
	if err := a.fetch(ctx, t); err != nil {
		return job, fetchFailure(ctx, err)
	}
	return job, nil
}

// store keeps what belongs to a proof and returns the bundle's digest.
func (a *attester) store(
	ctx context.Context, t *state.Task, p worker.Proof,
) (digest abi.Digest, err error) {
	if p.KeyCommitments != nil {
		_, err = a.keep(ctx, p.KeyCommitments.Bytes(), t)
	} else if commits := a.commits.Load(); commits != nil && !t.KeySet.IsZero() {
		commits.noteProof(t.KeySet, a.version(t.ProofVersion))
	}
	if err == nil {
		digest, err = a.keep(ctx, p.Bundle, t)
	}
	if err != nil {
		err = &worker.Error{
			Cause: worker.CauseResource, Err: fmt.Errorf(errcodes.BundleNotStored+"%w", err),
			// A node that is neither cut off nor full may succeed.
			Retryable: canRetryPublish(err) || errors.Is(err, &api.Error{Reason: api.TooFewCopies}) ||
				errors.Is(err, &api.Error{Reason: api.NotReady}) ||
				errors.Is(err, &api.Error{Reason: api.DiskFull}),
		}
	}
	return digest, err
}

// progress logs the phases of a proof as they begin.
func (a *attester) progress(ctx context.Context, id abi.TaskID) func(prover.Progress) {
	phase := ""
	return func(p prover.Progress) {
		if p.Phase != phase {
			phase = p.Phase
			a.Log.DebugContext(ctx, "proof phase started", "task", id, "phase", phase)
		}
	}
}

// attest records a proof.
func (a *attester) attest(
	ctx context.Context, t *state.Task, p worker.Proof, digest abi.Digest,
) error {
	self := a.Self()
	err := logbook.ProposeOutcome(ctx, a.Book, &raftlogv1.AttestTask{
		TaskId: t.ID[:], Node: self[:], Fence: uint64(t.Attestation.Lease.Fence),
		BundleDigest: digest[:], StatementDigest: p.Statement[:], SetupDigest: a.setup[:],
		Timings: []*raftlogv1.PhaseTiming{
			{Name: logbook.PhaseProve, Micros: uint64(p.Prove.Microseconds())},
			{Name: logbook.PhaseRecord, Micros: uint64(p.Record.Microseconds())},
		},
	})
	if err == nil {
		wires := p.Stats.Wires + p.Stats.Quotients
		a.metrics.Proof(telemetry.ProofDone)
		a.metrics.ProofMade(telemetry.ProofCost{
			Record: p.Record, Commit: p.Stats.Commit, Divide: p.Stats.Divide,
			Project: p.Stats.Project, Combine: p.Stats.Combine, Open: p.Stats.Reduce,
			Total: p.Record + p.Prove, Wires: wires, Bytes: len(p.Bundle),
		})
		a.Log.InfoContext(ctx, "proved a result", "task", t.ID, "bundle", digest, "seconds",
			p.Prove.Seconds(), "record_seconds", p.Record.Seconds(), "wires", wires, "bytes",
			len(p.Bundle))
	}
	return err
}

// giveUp says that this node makes no proof of the task.
func (a *attester) giveUp(ctx context.Context, t *state.Task, f *worker.Error) error {
	self := a.Self()
	err := logbook.ProposeOutcome(ctx, a.Book, &raftlogv1.FailTask{
		TaskId: t.ID[:], Node: self[:], Fence: uint64(t.Attestation.Lease.Fence),
		Code: outcome.FailureCode(string(f.Cause)), Message: outcome.Message(f.Error()),
		Retryable: f.Retryable,
	})
	if err == nil {
		a.metrics.Proof(telemetry.ProofFailed)
		a.Log.WarnContext(ctx, "proof generation failed", "task", t.ID, "cause", f.Cause,
			"retryable", f.Retryable, "error", f.Error())
	}
	return err
}

// workerTask is a task as a worker sees it.
func workerTask(t *state.Task) worker.Task {
	return worker.Task{
		Module: t.Module, Args: t.Args, Program: t.Program, Plan: t.Plan, KeySet: t.KeySet,
		Inputs: logbook.NamedDigests(t.Inputs),
	}
}
