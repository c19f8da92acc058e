package main

import (
	"context"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/pool"
	"github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/proofs/attest"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const pollPause = 150 * time.Millisecond

func (p *player) assignment(v *state.View, task abi.TaskID) (state.Assignment, bool) {
	for _, a := range v.Assignments(p.Address) {
		if a.Task == task {
			return a, true
		}
	}
	return state.Assignment{}, false
}

// dead reports whether the worker of an assignment has died.
func (p *player) dead(a state.Assignment, t *state.Task) bool {
	return p.deaths > 0 && (a.Fence%p.deaths == 0 || a.Fence%p.deaths == 1 && t.Attestation.Proving())
}

// dispatch has random voters assign work and relay reports. Their states may be stale.
func (r *run) dispatch() {
	var busy sync.Map // the tasks for which a command is being relayed
	for retry.Sleep(r.ctx, pollPause) == nil {
		l := r.any()
		if l == nil {
			continue
		}
		_ = l.node.ReadStale(func(v *state.View) error {
			for _, t := range v.Tasks(state.TaskFilter{}, taskClients*tasksEach) {
				step := l.nextStep(v, &t)
				if step == nil {
					continue
				}
				if _, taken := busy.LoadOrStore(t.ID, true); !taken {
					go func() {
						defer busy.Delete(t.ID)
						ctx, stop := context.WithTimeout(l.ctx, patience)
						defer stop()
						step(ctx)
					}()
				}
			}
			return nil
		})
	}
}

// nextStep returns the next step of some worker at a task, or nil. Later polls repeat lost steps.
func (l *life) nextStep(v *state.View, t *state.Task) func(context.Context) {
	r := l.run
	if r.failing.Load() == l.member {
		return nil
	}
	for _, p := range r.players {
		switch a, ok := p.assignment(v, t.ID); {
		case !ok || p.dead(a, t), p.oneAddress && a.Worker != l.workerID():
		case p.oneAddress && a.Fence%4 != 0 && r.failing.CompareAndSwap(nil, l.member):
			go l.failVoter(a)
			return nil
		case !p.stalls:
			return func(ctx context.Context) { l.runWorker(ctx, &p, a, t) }
		case v.NowMS()-a.HeardMS > state.WorkerSilenceMS/3:
			m := &raftlogv1.RenewWork{TaskIds: [][]byte{t.ID[:]}, Fences: []uint64{uint64(a.Fence)}}
			return func(ctx context.Context) { _, _ = propose(ctx, l, m) }
		}
	}
	p, _ := v.Pool(r.players[r.rand.IntN(len(r.players))].Address)
	verdict := t.Attestation.State == state.AttestProved
	// The admitted validator counts towards quorums, so it works until the end.
	retired := r.busy.Err() != nil && (p.Bonded() || !verdict)
	// Most reruns are left to members, because bonded validators repeat only their runs.
	if retired || !v.MayAssign(t, p, verdict) ||
		!verdict && t.Attestation.ByRerun && r.rand.Chance(930) {
		return nil
	}
	m := &raftlogv1.AssignWork{
		TaskId: t.ID[:], Pool: p.Address[:], Worker: l.workerID(), Verdict: verdict,
	}
	return func(ctx context.Context) { _, _ = propose(ctx, l, m) }
}

// runWorker computes and reports. As in the product, a refused report ends the assignment.
func (l *life) runWorker(ctx context.Context, p *player, a state.Assignment, t *state.Task) {
	if retry.Sleep(ctx, l.run.rand.Between(0, 700*time.Millisecond)) != nil {
		return
	}
	switch resp, err := l.relay(ctx, p, a, t); {
	case err == nil || resp.Index == 0:
	case resp.Code == state.CodeNotSigned && !p.admitted:
		l.run.brokenf("the claim of pool %s is refused: %w", p.Address, err)
	default:
		_, _ = propose(ctx, l, &raftlogv1.FailTask{
			TaskId: t.ID[:], Node: p.Address[:], Fence: uint64(a.Fence), Retryable: true,
			Code: raftlogv1.FailureCode_FAILURE_CODE_INTERNAL,
		})
	}
}

// relay proposes a worker's result, proof or verdict with its pool's claim.
func (l *life) relay(ctx context.Context, p *player, a state.Assignment, t *state.Task,
) (state.Response, error) {
	fence, at := uint64(a.Fence), &t.Attestation
	job := pool.Job{
		Task: t.ID, Module: t.Module, Program: t.Program, Plan: t.Plan, Setup: at.Setup.Digest,
		Args: t.Args, Inputs: []attest.NamedDigest{attest.NamedDigest(t.Inputs[0])}, Client: t.Client,
	}
	output := l.run.plan.output(t.ID, fence)
	if p.forges || p.guesses {
		output = wrongOutput(t.ID)
	} else if p.admitted && !t.Executing() {
		output = t.Proven().Outputs[0].Digest
	}
	result := job.Result([]attest.NamedDigest{{Name: "y", Digest: output}})
	claim := func(more ...abi.Digest) []byte {
		sig := p.sign(job.Claim(clusterID, fence, append([]abi.Digest{result}, more...)...))
		return sig[:]
	}
	switch {
	case t.Executing():
		return propose(ctx, l, &raftlogv1.FinishTask{
			TaskId: t.ID[:], Node: p.Address[:], Fence: fence, Claim: claim(),
			Outputs: []*raftlogv1.NamedDigest{{Name: "y", Digest: output[:]}},
			Blobs:   []*raftlogv1.CommitBlob{l.made(output, raftlogv1.BlobKind_BLOB_KIND_CIPHERTEXT, t.ID)},
		})
	case !a.Verdict:
		bundle := pool.Run(result, p.Address, fence)
		commit := l.made(bundle, raftlogv1.BlobKind_BLOB_KIND_BUNDLE, t.ID)
		commit.Owner = l.at.Address[:]
		if resp, err := propose(ctx, l, commit); err != nil {
			return resp, err
		}
		return propose(ctx, l, &raftlogv1.AttestTask{
			TaskId: t.ID[:], Node: p.Address[:], Fence: fence, Claim: claim(bundle, bundle),
			BundleDigest: bundle[:], StatementDigest: bundle[:], SetupDigest: job.Setup[:],
		})
	}
	v := attest.Verdict{
		Task: t.ID, Validator: p.Address, Accepted: true, Statement: result,
		Bundle: pool.Run(result, at.Lease.Node, uint64(at.Lease.Fence)),
	}
	var more []abi.Digest
	if p.admitted {
		if v.Statement, v.Bundle, v.Accepted = at.Statement, at.Bundle, l.run.sound(t); !v.Accepted {
			v.Reason = "wrong"
		}
		more = append(more, pool.Run(v.SigningDigest(), at.Lease.Node, uint64(at.Lease.Fence)))
	}
	sig := p.sign(v.SigningDigest())
	return propose(ctx, l, &raftlogv1.JudgeTask{
		TaskId: t.ID[:], Validator: p.Address[:], BundleDigest: v.Bundle[:], Signature: sig[:],
		StatementDigest: v.Statement[:], Accepted: v.Accepted, Reason: v.Reason, Claim: claim(more...),
	})
}
