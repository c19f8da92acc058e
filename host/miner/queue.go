package miner

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/host/miner/sched"
	"github.com/cerberus-host/cerberus/host/registry"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// idleHeadStart is how long a node that owes proofs leaves a new task to an idle node, where its
// proof would wait for no other.
const idleHeadStart = 250 * time.Millisecond

// taskQueue is the replicated queue as the scheduler sees it.
type taskQueue struct {
	*logbook.Book

	registry *registry.Registry
	foreign  *foreignPlans
	attester *attester
	// owedMax is how many proofs that clients wait for this node owes before it takes no more of them;
	// 0 leaves that to owedTimeMax. A result comes much faster than its proof, and the time for the
	// proof begins with the result: beyond this, proofs would be late and their tasks run again for
	// nothing, while another node may have time.
	owedMax int
	// minPrice is the least price in micro-units that the node works for. What costs nothing it runs
	// as ever.
	minPrice uint64
	// scale is [Config.ScaleTimeout].
	scale bool
	// wake makes the scheduler ask again.
	wake func()
	// full is [Config.Full].
	full func(context.Context) bool
}

var _ sched.Queue = (*taskQueue)(nil)

// Queued implements sched.Queue. While this node owes too many proofs, tasks whose clients wait for
// none pass those that do, and so does the next task of a client that has none under way.
func (q *taskQueue) Queued(ctx context.Context, limit int) ([]sched.Candidate, error) {
	if q.full(ctx) {
		return nil, nil
	}

	var tasks, unknown []state.Task
	var out []sched.Candidate
	deferred := false
	err := q.Raft.Read(ctx, func(v *state.View) error {
		owed := q.attester.owed(v)
		load, waited, plans := q.attester.load(owed)
		unknown = plans
		full := load >= owedTimeMax || (q.owedMax > 0 && waited >= q.owedMax)
		foreign, nowMS := q.foreign.leave(v), max(v.NowMS(), q.Time().UnixMilli())
		unable, defers := q.leavesProofs(v), waited > 0 && hasIdleMiner(v)
		tasks = v.LeasableTasks(state.LeaseFilter{
			Node:      q.Self(),
			NoProofs:  full || unable,
			Newcomers: !unable && q.attester.round(owed) < owedTimeMax,
			Leave: q.leave(func(t *state.Task) bool {
				if defers && t.Attestation.OfProof() && !t.ProofLater && waits(t, nowMS, idleHeadStart) {
					deferred = true
					return true
				}
				return foreign != nil && foreign(t) || nowMS < v.LeftToBonded(t)
			}),
		}, limit)
		out = make([]sched.Candidate, len(tasks))
		for i := 0; q.scale && i < len(tasks); i++ {
			out[i].Timeout = time.Duration(v.RunMS(&tasks[i])) * time.Millisecond
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if deferred {
		time.AfterFunc(idleHeadStart, q.wake)
	}
	q.attester.estimate(ctx, unknown)
	for i, t := range tasks {
		out[i].ID = t.ID
		// A Plan that is not loaded yet counts nothing; the number of workers is the bound.
		if v, ok := q.registry.Peek(t.Module, t.Args, t.Plan); ok {
			out[i].MemoryBytes = v.PeakBytes
		}
	}
	return out, nil
}

// leave returns which tasks are left to other nodes: some, and those that pay too little.
func (q *taskQueue) leave(some func(t *state.Task) bool) func(t *state.Task) bool {
	if q.minPrice == 0 {
		return some
	}
	return func(t *state.Task) bool {
		return (some != nil && some(t)) || (t.Charge.Price > 0 && t.Charge.Price < q.minPrice)
	}
}

// leavesProofs reports whether this node cannot prove under the cluster's setup, and another one
// may be able to. The only miner takes every task: a result without a proof is better than none.
func (q *taskQueue) leavesProofs(v *state.View) bool {
	return q.attester.setup != v.Setup().Digest && hasOtherMiner(v, q.Self())
}

// hasOtherMiner reports whether a node is not the only one that runs tasks.
func hasOtherMiner(v *state.View, self abi.Address) bool {
	return slices.ContainsFunc(v.Nodes(), func(n state.Node) bool {
		return n.Miner && !n.Released && n.Address != self
	})
}

// hasIdleMiner reports whether some node that runs tasks owes no proof.
func hasIdleMiner(v *state.View) bool {
	return slices.ContainsFunc(v.Nodes(), func(n state.Node) bool {
		return n.Miner && !n.Released && len(v.OwedTasks(n.Address, 1)) == 0
	})
}

// Lease implements sched.Queue.
func (q *taskQueue) Lease(
	ctx context.Context, wanted []abi.TaskID, deadline time.Time,
) (abi.TaskID, uint64, error) {
	self := q.Self()
	cmd := &raftlogv1.LeaseTask{
		TaskId: wanted[0][:], Node: self[:], DeadlineMs: deadline.UnixMilli(),
	}
	for i := range wanted[1:] {
		cmd.Alternatives = append(cmd.Alternatives, wanted[1+i][:])
	}
	resp, err := logbook.ProposeOwn(ctx, q.Book, cmd)
	for _, code := range []state.Code{
		state.CodeTaskNotQueued, state.CodeUnknownTask, state.CodeSeatLimit, state.CodeWrongRegion,
		state.CodeNodeBarred, state.CodeLeaseLimit, state.CodeBondTooSmall, state.CodeNodeLapsed,
		state.CodeNoValidator,
	} {
		if errors.Is(err, &state.Error{Code: code}) {
			return resp.Task, 0, fmt.Errorf("%w: %w", sched.ErrTaken, err)
		}
	}
	return resp.Task, uint64(resp.Fence), err
}
