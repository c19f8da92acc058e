package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/miner/sched"
	"github.com/cerberus-host/cerberus/internal/retry"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// attemptMax is how long one attempt may take. The scheduler adds half a minute, which a
	// clock can jump over.
	attemptMax = 5 * time.Second
	// lookPause is how often a node looks for work without being told.
	lookPause = time.Second
	workers   = 2
	// promisesTaken is how many promised proofs a node takes for one batch.
	promisesTaken = 4
)

// work has a node do what a node of the product does beside keeping the log: lease and run
// tasks, prove results, judge the proofs of others.
func (l *life) work() {
	s := sched.New(sched.Config{
		Queue: &queue{l}, Runner: &runner{l}, Workers: workers, MemoryBytes: math.MaxInt64,
		Timeout: attemptMax, Interval: lookPause, Now: l.logTime,
		Log: slog.New(slog.DiscardHandler),
	})
	wake := make(chan struct{}, 1)
	go func() {
		l.giveBack()
		s.Run(l.ctx)
	}()
	go l.follow(s, wake)
	go l.attest(wake)
	go func() {
		for retry.Sleep(l.ctx, lookPause) == nil {
			_ = l.expire() // the next look tries again
		}
	}()
}

// logTime returns the time for lease deadlines: cluster time, or log time if that is ahead.
func (l *life) logTime() time.Time {
	now := l.time.Now()
	if ahead := l.node.LogTime(); ahead.After(now) {
		return ahead
	}
	return now
}

// propose has a command of the node's own decided, for as long as the node lives.
func propose[B state.Body](ctx context.Context, l *life, body B) (state.Response, error) {
	resp, ok := ask(ctx, l.run, l, l.at.Address, body)
	if !ok {
		return resp, errors.Join(raftstore.ErrUnavailable, ctx.Err())
	}
	return resp, resp.Err()
}

// follow wakes whoever waits for events.
func (l *life) follow(s *sched.Scheduler, wake chan<- struct{}) {
	watcher := l.node.Watch(0)
	for {
		events, err := watcher.Next(l.ctx)
		if errors.Is(err, raftstore.ErrCompacted) {
			var after state.Index
			_ = l.node.ReadStale(func(v *state.View) error { after = v.Index(); return nil })
			watcher = l.node.Watch(after)
		} else if err != nil {
			return
		}
		s.Wake()
		for _, e := range events {
			if e.Kind == state.EventTask && e.Attestation != 0 {
				select {
				case wake <- struct{}{}:
				default:
				}
			}
		}
	}
}

// queue implements sched.Queue as the node of the product does.
type queue struct{ *life }

// Queued implements sched.Queue.
func (q *queue) Queued(ctx context.Context, limit int) ([]sched.Candidate, error) {
	var list []sched.Candidate
	now := q.time.Now()
	err := q.read(ctx, func(v *state.View) error {
		for _, t := range v.LeasableTasks(state.LeaseFilter{Node: q.at.Address}, limit) {
			if !leftToBonded(v, &t, now) {
				list = append(list, sched.Candidate{ID: t.ID})
			}
		}
		return nil
	})
	return list, err
}

// Lease implements sched.Queue.
func (q *queue) Lease(ctx context.Context, wanted []abi.TaskID, deadline time.Time,
) (abi.TaskID, uint64, error) {
	cmd := &raftlogv1.LeaseTask{
		TaskId: wanted[0][:], Node: q.at.Address[:], DeadlineMs: deadline.UnixMilli(),
	}
	for i := range wanted[1:] {
		cmd.Alternatives = append(cmd.Alternatives, wanted[1+i][:])
	}
	resp, err := propose(ctx, q.life, cmd)
	if errors.Is(err, &state.Error{Code: state.CodeTaskNotQueued}) {
		err = fmt.Errorf("%w: %w", sched.ErrTaken, err)
	}
	if err == nil {
		q.run.count("leases")
	}
	return resp.Task, uint64(resp.Fence), err
}

// expire ends leases whose time is over, and tasks that no node takes, if the node leads.
func (l *life) expire() error {
	if leader, _ := l.node.Leader(); leader != l.at.Address {
		return nil
	}
	due := false
	now := l.time.Now().UnixMilli()
	err := l.node.ReadStale(func(v *state.View) error {
		due = v.Overdue(now, 1) > 0
		return nil
	})
	if err != nil || !due {
		return err
	}
	resp, err := propose(l.ctx, l, &raftlogv1.ExpireLeases{Limit: state.BatchMax})
	if resp.Count > 0 {
		l.run.count("leases expired")
	}
	return err
}

// runner implements sched.Runner: it takes its time and reports.
type runner struct{ *life }

// Run implements sched.Runner.
func (r *runner) Run(ctx context.Context, lease sched.Lease) {
	done := retry.Sleep(ctx, r.run.rand.Between(20*time.Millisecond, 1500*time.Millisecond)) == nil
	// The outcome is recorded also when the attempt was ended from outside.
	ctx = r.ctx
	lease.Computed()
	output := r.run.plan.output(lease.ID, lease.Fence)
	finish := &raftlogv1.FinishTask{
		TaskId: lease.ID[:], Node: r.at.Address[:], Fence: lease.Fence,
		Outputs: []*raftlogv1.NamedDigest{{Name: "y", Digest: output[:]}},
	}
	commit := r.made(output, raftlogv1.BlobKind_BLOB_KIND_CIPHERTEXT, lease.ID)
	if r.run.signing() {
		finish.Blobs = []*raftlogv1.CommitBlob{commit}
	} else if done {
		_, err := propose(ctx, r.life, commit)
		done = err == nil
	}
	if !done {
		r.fail(lease.ID, lease.Fence)
		return
	}
	signer := r.run.plan.bug.finish(r.life, finish)
	resp, ok := ask(ctx, r.run, r.life, signer, finish)
	switch {
	case !ok:
	case resp.Code == state.CodeOK:
		r.run.count("results taken")
	default:
		r.run.count("results refused")
	}
}

// fail gives a lease back.
func (l *life) fail(task abi.TaskID, fence uint64) {
	_, _ = propose(l.ctx, l, &raftlogv1.FailTask{
		TaskId: task[:], Node: l.at.Address[:], Fence: fence,
		Code: raftlogv1.FailureCode_FAILURE_CODE_INTERNAL, Message: "no result", Retryable: true,
	})
}

// made is the commit of a blob that the node made for a task, in the client's name.
func (l *life) made(d abi.Digest, kind raftlogv1.BlobKind, task abi.TaskID) *raftlogv1.CommitBlob {
	var client abi.Address
	_ = l.node.ReadStale(func(v *state.View) error {
		t, _ := v.Task(task)
		client = t.Client
		return nil
	})
	return &raftlogv1.CommitBlob{
		Digest: d[:], SizeBytes: 1, Kind: kind, Owner: client[:], Holders: [][]byte{l.at.Address[:]},
	}
}

// attest proves results and judges proofs, as the log says that it is this node's turn.
func (l *life) attest(wake <-chan struct{}) {
	tick := time.NewTicker(lookPause)
	defer tick.Stop()
	for {
		var owed, proved, promised []state.Task
		now := l.time.Now()
		if err := l.node.ReadStale(func(v *state.View) error {
			owed, proved = v.LeasedTasks(l.at.Address), v.ProvedTasks(taskClients*tasksEach)
			proved = slices.DeleteFunc(proved, func(t state.Task) bool { return leftToBonded(v, &t, now) })
			promised = v.PromisedTasks(l.at.Address, v.Setup().Digest, promisesTaken)
			return nil
		}); err != nil {
			return
		}
		l.prove(slices.DeleteFunc(owed, func(t state.Task) bool { return !t.Attestation.Proving() }))
		for i := range min(len(proved), workers) {
			l.check(&proved[i])
		}
		for i := range promised {
			l.take(&promised[i])
		}
		select {
		case <-l.ctx.Done():
			return
		case <-wake:
		case <-tick.C:
		}
	}
}

// take leases a proof that nobody waits for, to be made next.
func (l *life) take(t *state.Task) {
	_, err := propose(l.ctx, l, &raftlogv1.LeaseTask{
		TaskId: t.ID[:], Node: l.at.Address[:], Promise: true,
		DeadlineMs: l.logTime().Add(attemptMax).UnixMilli(),
	})
	if err == nil {
		l.run.count("promises taken")
	}
}

// prove makes all proofs that the node owes in one batch: none is there before all are, and each
// is recorded by itself.
func (l *life) prove(batch []state.Task) {
	if len(batch) == 0 {
		return
	}
	if retry.Sleep(l.ctx, l.run.rand.Between(10*time.Millisecond, 1500*time.Millisecond)) == nil {
		var all sync.WaitGroup
		for i := range batch {
			all.Go(func() { l.record(&batch[i]) })
		}
		all.Wait()
	}
	switch {
	case len(batch) == 1:
	case l.ctx.Err() != nil:
		l.run.count("prover died in a batch")
	default:
		l.run.count("batches of proofs")
	}
}

// record records a proof.
func (l *life) record(t *state.Task) {
	bundle := abi.SumDigest([]byte(fmt.Sprintf("bundle %s %d", t.ID, t.Attestation.Lease.Fence)))
	commit := l.made(bundle, raftlogv1.BlobKind_BLOB_KIND_BUNDLE, t.ID)
	if _, err := propose(l.ctx, l, commit); err != nil {
		return
	}
	_, err := propose(l.ctx, l, &raftlogv1.AttestTask{
		TaskId: t.ID[:], Node: l.at.Address[:], Fence: uint64(t.Attestation.Lease.Fence),
		BundleDigest: bundle[:], StatementDigest: bundle[:],
		SetupDigest: t.Attestation.Setup.Digest[:],
	})
	if err == nil {
		l.run.count("proofs")
	}
}

// sound is the verdict of all trusted validators. They reject forgeries and a few members' proofs.
func (r *run) sound(t *state.Task) bool {
	return !forged(t) && (r.player(t.Attestation.Lease.Node) != nil || t.Attestation.Bundle[0] > 16)
}

// check judges a proof of another node.
func (l *life) check(t *state.Task) {
	a := &t.Attestation
	for _, v := range a.Verdicts {
		if v.Validator == l.at.Address {
			return
		}
	}
	if a.Lease.Node == l.at.Address {
		return
	}
	verdict := &raftlogv1.JudgeTask{
		TaskId: t.ID[:], Validator: l.at.Address[:], BundleDigest: a.Bundle[:],
		StatementDigest: a.Statement[:], Accepted: l.run.sound(t),
		Signature: make([]byte, state.SignatureBytes),
	}
	verdict.Signature[0] = 1
	if !verdict.GetAccepted() {
		verdict.Reason = "wrong"
	}
	if _, err := propose(l.ctx, l, verdict); err == nil {
		l.run.count("verdicts")
	}
}

// giveBack ends the leases that the node had when it ended: nobody works on them any more.
func (l *life) giveBack() {
	for {
		var held []state.Task
		err := l.read(l.ctx, func(v *state.View) error {
			for _, t := range v.LeasedTasks(l.at.Address) {
				if t.Executing() {
					held = append(held, t)
				}
			}
			return nil
		})
		if err == nil && len(held) == 0 {
			return
		}
		for i := range held {
			l.fail(held[i].ID, uint64(held[i].Current().Fence))
		}
		if retry.Sleep(l.ctx, lookPause) != nil {
			return
		}
	}
}
