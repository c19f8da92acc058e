package miner

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// owedTimeMax is how long the proofs that clients wait for may take this node together before it
	// leaves others to other nodes.
	owedTimeMax = time.Minute
	// promisesNamed is how many promised proofs a node asks for at once, to get one: other nodes look
	// at the same list.
	promisesNamed = 16
)

// load is the time that owed proofs take until all are made, of those that clients wait for;
// unknown has a task of each Plan whose proofs have no estimate yet.
func (a *attester) load(owed []state.Task) (total time.Duration, waited int, unknown []state.Task) {
	seen := map[abi.Digest]bool{}
	for i := range owed {
		t := &owed[i]
		if t.ProofLater {
			continue
		}
		waited++
		took, known := a.pace.of(t.Plan)
		total += took
		if !known && !seen[t.Plan] {
			seen[t.Plan] = true
			unknown = append(unknown, *t)
		}
	}
	return total / time.Duration(a.most), waited, unknown
}

// round is the time that one owed proof of each waiting client takes. It leaves out the longest, so
// that no client can keep others out by itself.
func (a *attester) round(owed []state.Task) time.Duration {
	var total, longest time.Duration
	seen := map[abi.Address]bool{}

	for i := range owed {
		t := &owed[i]
		if t.ProofLater || seen[t.Client] {
			continue
		}
		seen[t.Client] = true

		took, _ := a.pace.of(t.Plan)
		total += took
		longest = max(longest, took)
	}
	return (total - longest) / time.Duration(a.most)
}

// estimate finds out how long proofs of some tasks should take.
func (a *attester) estimate(ctx context.Context, tasks []state.Task) {
	for i := range tasks {
		t := &tasks[i]
		with := a.proving
		with.Version = a.version(t.ProofVersion)
		d, err := a.worker.ProofTime(ctx, workerTask(t), with)
		if err != nil {
			d = unknownProof // the proof will fail with the reason
		}
		a.pace.estimated(t.Plan, d)
	}
}

// takePromises leases the first proof of a list that nobody waits for and no other node has taken,
// and those that can share its opening. They are owed then, so that they are made next.
func (a *attester) takePromises(ctx context.Context, list []state.Task) bool {
	if len(list) == 0 {
		return false
	}
	if _, known := a.pace.of(list[0].Plan); !known {
		a.estimate(ctx, list[:1]) // how many make a batch follows from it
	}
	if together, _ := a.company(list); len(together) == len(list) && a.lingers(together, false) {
		return false
	}
	taken, ok := a.takePromise(ctx, list)
	if !ok {
		return false
	}
	at := slices.IndexFunc(list, func(t state.Task) bool { return t.ID == taken })
	together, _ := a.company(list[max(0, at):]) // those before it are gone
	for i := range together[1:] {
		if _, ok := a.takePromise(ctx, together[1+i:2+i]); !ok && ctx.Err() != nil {
			break
		}
	}
	return true
}

// takePromise leases one of some promised proofs.
func (a *attester) takePromise(ctx context.Context, list []state.Task) (abi.TaskID, bool) {
	self := a.Self()
	cmd := &raftlogv1.LeaseTask{
		TaskId: list[0].ID[:], Node: self[:], Promise: true,
		DeadlineMs: a.LogTime().Add(owedTimeMax).UnixMilli(), // the log gives it the time for a proof
	}
	for i := range list[1:] {
		cmd.Alternatives = append(cmd.Alternatives, list[1+i].ID[:])
	}
	resp, err := logbook.ProposeOwn(ctx, a.Book, cmd)
	if _, refused := errors.AsType[*state.Error](err); err != nil && !refused && ctx.Err() == nil {
		a.Log.WarnContext(ctx, "leasing deferred proofs failed", "error", err)
	}
	return resp.Task, err == nil
}
