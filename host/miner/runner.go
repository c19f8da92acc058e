package miner

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/holdings"
	"github.com/cerberus-host/cerberus/host/internal/catalog"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/host/internal/outcome"
	"github.com/cerberus-host/cerberus/host/miner/sched"
	"github.com/cerberus-host/cerberus/host/miner/worker"
	"github.com/cerberus-host/cerberus/host/registry"
	"github.com/cerberus-host/cerberus/host/replica"
	"github.com/cerberus-host/cerberus/host/telemetry"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// awayTimeout is how long a run waits for blobs whose holders are away: longer than a restart.
const awayTimeout = 30 * time.Second

// fetchRate is the lowest rate, in bytes per second, at which a key set arrives in time.
const fetchRate = 2 << 20

// taskRunner runs leased tasks and records the outcome.
type taskRunner struct {
	*logbook.Book

	worker  *worker.Worker
	foreign *foreignPlans
	catalog *catalog.Catalog
	metrics *telemetry.Metrics
}

var _ sched.Runner = (*taskRunner)(nil)

// Run implements sched.Runner. The outcome is offered to the log until the lease ends: nobody
// else has the task before that.
func (r *taskRunner) Run(ctx context.Context, lease sched.Lease) {
	record, stop := r.Lasting(lease.Deadline)
	defer stop()
	var t state.Task
	err := r.Await(record, func(v *state.View) error {
		t, _ = v.Task(lease.ID)
		return nil
	})
	if err != nil || t.Current().Fence != state.Index(lease.Fence) || !t.Executing() {
		r.metrics.TaskAttempt("lost")
		return
	}
	// The log may have given it less time than this node asked for.
	limited, end := context.WithTimeout(ctx, time.UnixMilli(t.Current().DeadlineMS).Sub(r.LogTime()))
	started := r.Now()
	result, failure := r.attempt(limited, &t, lease.Computed)
	end()
	r.Tracer.Work(ctx, t.ID, "run task", started, causeOf(failure))
	if failure == nil {
		err = r.finish(record, &t, result)
	} else {
		returned := ctx.Err() != nil && r.Stopping.Load()
		if errors.Is(failure, registry.ErrVersion) || errors.Is(failure, registry.ErrMemory) {
			returned = r.foreign.add(ctx, &t, failure) || returned
		}
		err = r.fail(record, &t, failure, returned)
	}
	switch {
	case errors.Is(err, &state.Error{Code: state.CodeTaskEnded}):
		r.metrics.TaskAttempt("cancelled")
	case err != nil:
		r.metrics.TaskAttempt("lost")
		r.Log.WarnContext(ctx, "recording the outcome of a task failed", "task", t.ID, "error", err)
	}
}

// causeOf returns the word for the cause of a failure, or "" for nil.
func causeOf(failure *worker.Error) string {
	if failure == nil {
		return ""
	}
	return string(failure.Cause)
}

// fetchInputs brings the client's blobs here, as far as they are not. Unlike the worker it can be
// interrupted, and waits for holders that are being started again.
func fetchInputs(ctx context.Context, from *catalog.Catalog, t *state.Task) error {
	blobs := make([]abi.Digest, 0, 1+len(t.Inputs))
	for _, in := range t.Inputs {
		blobs = append(blobs, in.Digest)
	}
	timeout := awayTimeout
	if !t.KeySet.IsZero() {
		blobs = append(blobs, t.KeySet)
		_ = from.Raft.ReadStale(func(v *state.View) error { // without a state, the timeout stays
			keys, _ := v.Blob(t.KeySet)
			timeout += time.Duration(keys.SizeBytes/fetchRate) * time.Second
			return nil
		})
	}
	ctx, stop := context.WithTimeout(ctx, timeout)
	defer stop()
	away := func(err error) bool { return errors.Is(err, replica.ErrUnavailable) }
	return logbook.RetryWhile(ctx, away, func() error {
		return from.Replicas.Fetch(ctx, holdings.Run, blobs...)
	})
}

// attempt runs the task and stores its outputs. It never panics: the engine and the guest
// are foreign code.
func (r *taskRunner) attempt(
	ctx context.Context, t *state.Task, computed func(),
) (result worker.Result, failure *worker.Error) {
	defer func() {
		if cause := recover(); cause != nil {
			r.Log.ErrorContext(ctx, "a task panicked", "task", t.ID, "cause", cause)
			failure = &worker.Error{
				Cause: worker.CauseInternal, Err: errors.New("internal error in the node"),
			}
		}
	}()
	if err := fetchInputs(ctx, r.catalog, t); err != nil {
		return result, fetchFailure(ctx, err)
	}
	job := workerTask(t)
	job.Executed = computed
	result, err := r.worker.Run(ctx, job)
	if err != nil && !errors.As(err, &failure) {
		failure = &worker.Error{Cause: worker.CauseInternal, Retryable: true, Err: err}
	}
	return result, failure
}

// fetchFailure says why the client's blobs are not here. Another node may have more luck, unless
// they are nowhere.
func fetchFailure(ctx context.Context, err error) *worker.Error {
	if errors.Is(err, blob.ErrDiskFull) || errors.Is(err, blob.ErrQuota) {
		return &worker.Error{Cause: worker.CauseResource, Retryable: true, Err: err}
	}
	return &worker.Error{
		Cause: worker.CauseBlob, Retryable: errors.Is(err, replica.ErrUnavailable) || ctx.Err() != nil,
		Err: err,
	}
}

// finish commits the outputs, which the client pays for, and records the result.
func (r *taskRunner) finish(ctx context.Context, t *state.Task, result worker.Result) error {
	self := r.Self()
	cmd := &raftlogv1.FinishTask{
		TaskId: t.ID[:], Node: self[:], Fence: uint64(t.Current().Fence), Engine: result.Engine,
		Timings: logTimings(result.Timings),
		Counters: []*raftlogv1.Counter{
			{Name: logbook.CounterGas, Value: result.Gas},
			{Name: logbook.CounterSteps, Value: uint64(result.Steps)},
		},
	}
	blobs := make([]replica.Blob, len(result.Outputs))
	for i, o := range result.Outputs {
		blobs[i] = replica.Blob{Digest: o.Digest, Bytes: o.Bytes, Regions: t.Regions}
		cmd.Outputs = append(cmd.Outputs, &raftlogv1.NamedDigest{Name: o.Name, Digest: o.Digest[:]})
	}
	logbook.SortNamed(cmd.GetOutputs())
	err := logbook.RetryWhile(ctx, canRetryPublish, func() error {
		return outcome.Finish(ctx, r.catalog, t, cmd, blobs)
	})
	refused, _ := errors.AsType[*state.Error](err)
	switch {
	case err == nil:
		r.metrics.TaskAttempt("done")
		r.observe(t, result.Timings)
	case refused == nil || !leaseIsOver(refused.Code):
		err = errors.Join(err, r.fail(ctx, t, &worker.Error{
			Cause: worker.CauseResource, Retryable: refused == nil,
			Err: fmt.Errorf("the outputs could not be committed: %w", err),
		}, false))
	}
	return err
}

// leaseIsOver reports whether a refusal says that the task is not this node's any more.
func leaseIsOver(c state.Code) bool {
	return c == state.CodeTaskEnded || c == state.CodeStaleFence || c == state.CodeUnknownTask
}

func (r *taskRunner) observe(t *state.Task, times worker.Timings) {
	r.metrics.TaskPhase("queue", time.Duration(t.LeasedMS-t.SubmittedMS)*time.Millisecond)
	r.metrics.TaskPhase(logbook.PhaseExecute, times.Execute)
	r.metrics.TaskPhase(logbook.PhaseFetch, times.Fetch)
	r.metrics.TaskPhase(logbook.PhaseInfer, times.Infer)
	r.metrics.TaskPhase(logbook.PhaseLoad, times.Load)
	r.metrics.TaskPhase(logbook.PhaseStore, times.Store)
}

// logTimings lists the phases, sorted by name.
func logTimings(t worker.Timings) []*raftlogv1.PhaseTiming {
	return []*raftlogv1.PhaseTiming{
		{Name: logbook.PhaseExecute, Micros: uint64(t.Execute.Microseconds())},
		{Name: logbook.PhaseFetch, Micros: uint64(t.Fetch.Microseconds())},
		{Name: logbook.PhaseInfer, Micros: uint64(t.Infer.Microseconds())},
		{Name: logbook.PhaseLoad, Micros: uint64(t.Load.Microseconds())},
		{Name: logbook.PhaseStore, Micros: uint64(t.Store.Microseconds())},
	}
}

// fail ends the attempt without a result. returned says that nothing failed: the
// node stops, or leaves the task to others.
func (r *taskRunner) fail(
	ctx context.Context, t *state.Task, f *worker.Error, returned bool,
) error {
	self := r.Self()
	err := logbook.ProposeOutcome(ctx, r.Book, &raftlogv1.FailTask{
		TaskId: t.ID[:], Node: self[:], Fence: uint64(t.Current().Fence),
		Code: outcome.FailureCode(string(f.Cause)), Message: outcome.Message(f.Error()),
		Retryable: f.Retryable || returned, Returned: returned,
	})
	if err == nil {
		word := "failed"
		if f.Retryable {
			word = "retried"
		}
		r.metrics.TaskAttempt(word)
		r.Log.InfoContext(ctx, "a task attempt failed", "task", t.ID, "cause", f.Cause,
			"retryable", f.Retryable)
	}
	return err
}

// canRetryPublish reports whether publishing a blob may succeed later: the log's error is
// retryable, or too few nodes stored a copy.
func canRetryPublish(err error) bool {
	return logbook.IsRetryable(err) || errors.Is(err, replica.ErrCopies)
}
