package main

import (
	"encoding/binary"

	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// workerID is the ID of the workers that got their assignments from this member.
func (m *member) workerID() uint64 { return binary.BigEndian.Uint64(m.at.Address[:]) }

// stranded reports whether the only voter that a worker knows has failed, and the failure has been
// reported.
func (r *run) stranded(p *player, a state.Assignment) bool {
	if !p.oneAddress {
		return false
	}
	for _, m := range r.present() {
		if m.workerID() == a.Worker {
			return r.failing.Load() == m && r.reported.Load()
		}
	}
	return true // the voter was removed
}

// failVoter makes this voter fail while it serves a worker that knows no other. Either it stops
// being ready and says so, or it dies and the leader releases it. It serves no workers until the
// assignment is over.
func (l *life) failVoter(a state.Assignment) {
	r := l.run
	defer r.failing.Store(nil)
	defer r.reported.Store(false)
	dies := r.storm.Err() == nil && r.rand.Chance(500)
	if dies {
		l.machine.Kill()
	}
	switch {
	case r.plan.bug == bugNoExcuse:
	case dies:
		r.count("voters died under a worker")
		_, _ = ask(r.ctx, r, nil, admin, &raftlogv1.ReleaseNode{Address: l.at.Address[:]})
	default:
		r.count("voters became unready under a worker")
		_, _ = ask(r.ctx, r, nil, l.at.Address, &raftlogv1.RenewWork{Outage: true})
	}
	r.reported.Store(true)
	for open := true; open && pause(r.ctx, pollPause); {
		if leader := r.leader(); leader != nil {
			_ = leader.node.ReadStale(func(v *state.View) error {
				_, open = v.Assignment(a.Task, a.Fence)
				return nil
			})
		}
	}
}
