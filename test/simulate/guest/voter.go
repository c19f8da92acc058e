package main

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/retry"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// workerID is the ID of the workers that got their assignments from this member.
func (m *member) workerID() uint64 { return binary.BigEndian.Uint64(m.at.Address[:]) }

// stranded reports whether the only voter that a worker knows has failed, and the failure was
// reported after the assignment.
func (r *run) stranded(p *player, a state.Assignment) bool {
	if !p.oneAddress {
		return false
	}
	for _, m := range r.present() {
		if m.workerID() == a.Worker {
			return r.failing.Load() == m && r.reported.Load() > uint64(a.Fence)
		}
	}
	return true // the voter was removed
}

// failVoter makes this voter fail while it serves a worker that knows no other. Either it stops
// being ready and says so, or it dies and the leader releases it. It serves no workers until the
// assignment is over.
//
// An assignment that the voter had already proposed can follow the report in the log, and is then
// not excused. As in the product, such an assignment leads to another report.
func (l *life) failVoter(a state.Assignment) {
	r := l.run
	defer r.failing.Store(nil)
	defer r.reported.Store(0)

	dies := r.storm.Err() == nil && r.rand.Chance(500)
	if dies {
		l.machine.Kill()
	}

	for open, unreported := true, true; open && r.ctx.Err() == nil; {
		if unreported {
			r.reported.Store(l.reportFailure(dies))
			unreported = false
		}

		_ = retry.Sleep(r.ctx, pollPause)
		leader := r.leader()
		if leader == nil {
			continue
		}
		_ = leader.node.ReadStale(func(v *state.View) error {
			_, open = v.Assignment(a.Task, a.Fence)
			unreported = l.assignedAfter(v, a.Pool, r.reported.Load())
			return nil
		})
	}
}

// reportFailure records this voter's failure in the log, and returns the index of the command.
func (l *life) reportFailure(died bool) uint64 {
	r := l.run
	var resp state.Response
	switch {
	case r.plan.bug == bugNoExcuse:
		return math.MaxUint64
	case died:
		r.count("voters died under a worker")
		resp, _ = ask(r.ctx, r, nil, admin, &raftlogv1.ReleaseNode{Address: l.at.Address[:]})
	default:
		r.count("voters became unready under a worker")
		resp, _ = ask(r.ctx, r, nil, l.at.Address, &raftlogv1.RenewWork{Outage: true})
	}
	return uint64(resp.Index)
}

// assignedAfter reports whether a pool has an assignment from this member that follows an index.
func (m *member) assignedAfter(v *state.View, pool abi.Address, index uint64) bool {
	return slices.ContainsFunc(v.Assignments(pool), func(a state.Assignment) bool {
		return a.Worker == m.workerID() && uint64(a.Fence) > index
	})
}
