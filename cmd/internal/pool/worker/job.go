package worker

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"syscall"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	runner "github.com/cerberus-host/cerberus/host/miner/worker"
	"github.com/cerberus-host/cerberus/host/registry"
	"github.com/cerberus-host/cerberus/host/validator"
	"github.com/cerberus-host/cerberus/internal/clock"
	"github.com/cerberus-host/cerberus/internal/pool"
	"github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/identity"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// lastReportTimeout is how long a report may outlast its assignment or the worker.
	lastReportTimeout = 5 * time.Second
	// deadlineMin is just below the least time that a bonded pool gets for an assignment.
	deadlineMin = 55 * time.Second
	// messageBytesMax bounds the message of a failure.
	messageBytesMax = 512
)

var (
	errEnded   = errors.New("the assignment is over")
	errRefused = errors.New("the cluster did not take the outcome")
)

// A job is an assignment in progress.
type job struct {
	*worker
	pool.Job

	assignment *cerberusv1.Assignment
	bonded     bool
	// release is that of the node.
	release string
	// outputs are sorted by name, and micros is the duration of the run that made them.
	outputs []attest.NamedDigest
	micros  int64
}

// JobOf returns the part of an assignment that a pool's claims cover.
func JobOf(a *cerberusv1.Assignment) (pool.Job, error) {
	args, err := abi.ParseArgs(a.GetPlan().GetArguments())
	j := pool.Job{
		Task: abi.TaskID(digest(a.GetTask())), Module: digest(a.GetPlan().GetModule()), Args: args,
		Program: digest(a.GetProgram()), Plan: digest(a.GetPlan().GetPlan()),
		KeySet: digest(a.GetKeySet()), Setup: digest(a.GetSetup()), Inputs: named(a.GetInputs()),
		ProofVersion: a.GetProofVersion(),
	}
	copy(j.Client[:], a.GetClient())
	return j, err
}

func named(list []*cerberusv1.WorkBlob) (out []attest.NamedDigest) {
	for _, b := range list {
		out = append(out, attest.NamedDigest{Name: b.GetName(), Digest: digest(b.GetDigest())})
	}
	return out
}

func (j *job) subject() validator.Subject {
	return validator.Subject{
		Task: j.Task, Module: j.Module, Args: j.Args, Program: j.Program, Plan: j.Plan,
		KeySet: j.KeySet, Client: j.Client, Node: j.Key.Address(), Inputs: j.Inputs, Outputs: j.outputs,
		Setup: j.Setup, ProofVersion: identity.Version(j.ProofVersion), ByRerun: j.Setup.IsZero(),
	}
}

func taskOf(s validator.Subject) runner.Task {
	return runner.Task{
		Module: s.Module, Args: s.Args, Program: s.Program, Plan: s.Plan, Inputs: s.Inputs,
		KeySet: s.KeySet,
	}
}

// do performs an assignment, or reports why it cannot.
func (w *worker) do(ctx context.Context, a *cerberusv1.Assignment, from *cerberusv1.PollResponse) {
	j := &job{
		worker: w, assignment: a, bonded: from.GetPool().GetBrain() != 0, release: from.GetRelease(),
		outputs: named(a.GetOutputs()),
	}
	log := w.Log.With("brain", a.GetBrain(), "task", fmt.Sprintf("%.6x", a.GetTask()))
	started := clock.System()
	long := time.AfterFunc(time.Second, func() { log.InfoContext(ctx, "working") })
	done, err := j.perform(ctx)
	long.Stop()
	switch took := clock.System().Sub(started); {
	case err == nil:
		log.InfoContext(ctx, done, "took", took.Round(time.Millisecond))
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.backoff, j.Plan)
	case !errors.Is(err, errRefused) &&
		(errors.Is(err, errEnded) || errors.Is(context.Cause(ctx), errEnded)):
		log.InfoContext(ctx, "the cluster no longer needs this assignment")
		if j.bonded && took > deadlineMin {
			w.backOff(ctx, j.Plan, errors.New("this machine may be too slow for its deadline"))
		}
	default:
		log.WarnContext(ctx, "leaving a task to other machines", "error", err)
		// Polls keep the assignment alive until the cluster has this report.
		m := j.failure(ctx, err)
		failed := func(e error) bool { return e != nil && !errors.Is(e, errEnded) }
		if err := retry.While(ctx, 4*retryPause, failed, func() error {
			return j.send(ctx, m)
		}); failed(err) {
			log.WarnContext(ctx, "reporting the failure failed", "error", err)
		}
	}
}

// perform does and reports the work, and returns a description of it. It never panics, because
// keys and bundles are other parties' bytes.
func (j *job) perform(ctx context.Context) (done string, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("internal error in the worker: %v", cause)
		}
	}()
	if j.Job, err = JobOf(j.assignment); err != nil {
		return "", err
	}
	if j.Setup.IsZero() && (j.bonded || j.Validator) && j.release != j.Release {
		// Another release may round differently, which could cost an honest pool its stake.
		return "", errors.New("a rerun needs the node's release; install it")
	}
	if err := j.blobs.cache(ctx, j.KeySet); errors.Is(err, errCache) {
		j.Log.WarnContext(ctx, "keeping a key set only in memory", "error", err)
	} else if err != nil {
		return "", err
	}
	if j.Validator {
		return j.validate(ctx)
	}
	if j.assignment.GetRun() || j.bonded { // a bonded pool signs only outputs that it has computed
		if err := j.run(ctx); err != nil {
			return "", err
		}
	}
	if j.assignment.GetProve() {
		return "proved a task", j.prove(ctx)
	}
	return "ran a task", nil
}

func (j *job) run(ctx context.Context) error {
	r, err := j.runner.Run(ctx, taskOf(j.subject()))
	if err != nil {
		return err
	}
	slices.SortFunc(r.Outputs, func(a, b runner.Output) int { return strings.Compare(a.Name, b.Name) })
	j.outputs, j.micros = nil, r.Timings.Execute.Microseconds()
	m := &cerberusv1.WorkReport{Engine: r.Engine, Gas: r.Gas, Micros: uint64(j.micros)}
	for _, o := range r.Outputs {
		j.outputs = append(j.outputs, attest.NamedDigest{Name: o.Name, Digest: o.Digest})
		m.Outputs = append(m.Outputs, &cerberusv1.WorkBlob{Name: o.Name, Data: j.blobs.release(o.Digest)})
	}
	m.Claim = j.claim()
	return j.send(ctx, m)
}

func (j *job) prove(ctx context.Context) error {
	with, s := j.proofs.Load(), j.subject()
	proving := with.proving
	if proving.Prover == nil || proving.Setup != s.Setup {
		return fmt.Errorf("the worker lacks the setup %s", s.Setup.Short())
	}
	// Every validator of a cluster with pools can check this version.
	proving.Version = min(identity.Version(max(1, j.ProofVersion)), identity.Batched)
	p, err := j.runner.Prove(ctx, runner.Proven{
		Task: taskOf(s), ID: j.Task, Client: j.Client, Outputs: j.outputs, ExecuteMicros: j.micros,
	}, proving)
	if err != nil {
		return err
	}
	s.Statement = p.Statement
	s.Bundle, _ = j.blobs.Put(p.Bundle)
	defer j.blobs.release(s.Bundle)
	if j.bonded { // a rejected proof would cost a stake
		verdict, err := with.validator.Judge(ctx, s)
		if err != nil {
			return err
		}
		if !verdict.Accepted {
			return fmt.Errorf("the worker's own proof is invalid (%s): check this machine's memory, "+
				"and pass a good copy of the setup with --setup-dir", verdict.Reason)
		}
	}
	return j.send(ctx, &cerberusv1.WorkReport{
		Bundle: p.Bundle, Statement: p.Statement[:], Micros: uint64(p.Prove.Microseconds()),
		Claim: j.claim(s.Bundle, s.Statement),
	})
}

// validate signs a verdict.
func (j *job) validate(ctx context.Context) (done string, err error) {
	a, s := j.assignment, j.subject()
	copy(s.Node[:], a.GetMiner())
	s.Bundle, s.Statement = digest(a.GetBundle()), digest(a.GetStatement())
	var v attest.Verdict
	if j.bonded {
		done = "reran a task"
		v, err = j.rerunBlind(ctx, s)
	} else if v, err = j.proofs.Load().validator.Judge(ctx, s); v.Accepted {
		done = "accepted a result"
	} else {
		done = "rejected a result: " + v.Reason
	}
	if err != nil {
		return "", err
	}
	signature := j.Key.Sign(v.SigningDigest())
	m := &cerberusv1.WorkReport{
		Subject: v.Bundle[:], Statement: v.Statement[:], Reason: v.Reason, Signature: signature[:],
	}
	if j.bonded {
		m.Claim = j.claim()
	} else {
		m.Claim = j.claim(pool.Run(v.SigningDigest(), s.Node, a.GetMinerFence()))
	}
	return done, j.send(ctx, m)
}

// rerunBlind returns a verdict that accepts the worker's own outputs as the miner's. A bonded pool
// is not told the miner's result.
func (j *job) rerunBlind(ctx context.Context, s validator.Subject) (v attest.Verdict, err error) {
	j.outputs, err = j.runner.Rerun(ctx, taskOf(s))
	slices.SortFunc(j.outputs, func(a, b attest.NamedDigest) int {
		return strings.Compare(a.Name, b.Name)
	})
	result := j.Result(j.outputs)
	return attest.Verdict{
		Task: j.Task, Validator: j.Key.Address(), Accepted: true, Statement: result,
		Bundle: pool.Run(result, s.Node, j.assignment.GetMinerFence()),
	}, err
}

// claim signs the job's outputs and the digests of its proof or verdict. An admitted miner needs no
// claim. A node that passes a bonded pool off as admitted therefore gets none that costs a stake.
func (j *job) claim(more ...abi.Digest) []byte {
	if !j.bonded && !j.Validator {
		return nil
	}
	reported := append([]abi.Digest{j.Result(j.outputs)}, more...)
	signature := j.Key.Sign(j.Claim(j.Cluster, j.assignment.GetFence(), reported...))
	return signature[:]
}

// failure returns the report of an error. If the cause is the worker's own, the attempt does not
// count, and the worker takes no such task for a while.
func (j *job) failure(ctx context.Context, err error) *cerberusv1.WorkReport {
	m := &cerberusv1.WorkReport{
		Failure: string(runner.CauseInternal), Retryable: true, Returned: true,
		Message: abi.Printable(err.Error(), messageBytesMax),
	}
	switch failure, known := errors.AsType[*runner.Error](err); {
	case errors.Is(context.Cause(ctx), context.Canceled):
		m.Message = "the worker is stopping"
	case errors.As(err, new(*fs.PathError)), errors.Is(err, syscall.ENOSPC): // the file of a witness
		rest := pause
		if j.bonded { // each failure freezes a stake
			rest = unablePause
			j.backOff(ctx, j.Plan, errCache)
		}
		j.Log.WarnContext(ctx, "taking no tasks", "error", errCache, "retry_after", rest)
		j.change(func() { j.paused = clock.System().Add(rest) })
		m.Failure, m.Message = string(runner.CauseResource), "the worker's cache directory is unusable"
	case j.bonded:
		j.backOff(ctx, j.Plan, err)
	case lacksMemory(err), errors.Is(err, registry.ErrVersion):
		j.avoid(ctx, "Plan", j.Plan, unablePause, err)
		m.Failure = string(runner.CauseResource)
	case known:
		m.Failure, m.Retryable, m.Returned = string(failure.Cause), failure.Retryable, false
	default:
		m.Returned = false
	}
	return m
}

// send uploads a report in pieces. It resumes after a broken connection or a change of node.
func (j *job) send(ctx context.Context, m *cerberusv1.WorkReport) error {
	// A poll may tell of the assignment's end before the response to the report that ended it.
	call, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(lastReportTimeout, stop) })()
	data, err := proto.Marshal(m)
	if err != nil {
		return err
	}
	d, total := abi.SumDigest(data), int64(len(data))
	req := &cerberusv1.ReportRequest{
		Task: j.assignment.GetTask(), Fence: j.assignment.GetFence(), Digest: d[:], TotalBytes: total,
	}
	for req.GetOffset() < total {
		req.Data = data[req.GetOffset():min(req.GetOffset()+blob.PostedBytes, total)]
		var resp *cerberusv1.ReportResponse
		err := retry.While(call, retryPause, transient, func() (err error) {
			resp, err = j.Node.Report(call, req)
			return err
		})
		switch {
		case fatal(err):
			return fmt.Errorf("%w: %w", errRefused, err)
		case err != nil:
			return err
		case resp.GetEnded():
			return errEnded
		case resp.GetOffset() <= req.GetOffset():
			_ = retry.Sleep(call, retryPause) // the next call looks at the context
		}
		req.Offset = max(0, resp.GetOffset())
	}
	return nil
}
