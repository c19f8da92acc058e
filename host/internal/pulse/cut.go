package pulse

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// staleMax is the age of a node's state beyond which the node has stopped following the log. It is
// longer than an election.
const staleMax = 5 * time.Second

// Detached returns an error if this node has stopped following the log, or cannot connect to the
// leader. Clients should use another node then.
func (p *Pulse) Detached() error {
	leader, _ := p.Raft.Leader()
	l := p.link(leader)
	switch {
	case l.unreachable:
		return fmt.Errorf("this node cannot connect to the leader at %s", l.endpoint)
	case p.staleChecks.Load() < 2 || !p.stale(): // a step of the clock fails one check
		return nil
	case l.blocked():
		return fmt.Errorf("the leader at %s cannot connect to this node", l.endpoint)
	}
	if from := p.UnreachableFrom(); len(from) > 0 {
		return fmt.Errorf("the log does not arrive, and %s cannot connect to this node",
			p.link(abi.Address(from[0])).endpoint)
	}
	return errors.New("this node is not following the log: it has no leader, or is catching up")
}

func (p *Pulse) stale() bool {
	err := p.Raft.ReadWithin(staleMax, func(*state.View) error { return nil })
	return errors.Is(err, raftstore.ErrStale)
}

// checkFreshness counts the consecutive calls at which this node's state was stale.
func (p *Pulse) checkFreshness(context.Context) {
	if p.stale() {
		p.staleChecks.Add(1)
	} else {
		p.staleChecks.Store(0)
	}
}

// successor returns the voter that should lead instead of this node. Raft keeps a leader whose own
// connections work, although its followers cannot forward a request unless theirs work too.
//
// There is a successor only if this node misses the heartbeats of a majority, and that voter has a
// majority in both directions. The successor therefore has no reason to hand over again.
func (p *Pulse) successor(members []raftstore.MemberStatus) (abi.Address, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	deadline := p.round.Add(-p.SilenceMax * 7 / 10) // before the followers would count as silent
	var others, heard []abi.Address
	for _, m := range members {
		if m.Voter && m.Address != p.Self() {
			others = append(others, m.Address)
			if p.leads.After(deadline) || p.heard[m.Address].at.After(deadline) {
				heard = append(heard, m.Address)
			}
		}
	}
	needed := (len(others) + 1) / 2 // besides the leader
	if len(heard) >= needed {
		return abi.Address{}, false
	}
	for _, candidate := range others {
		l, linked := p.links[candidate], 0
		if l == nil || l.report == nil {
			continue
		}
		if slices.Contains(heard, candidate) {
			linked++
		}
		for _, other := range others {
			if other != candidate && slices.Contains(l.report.Linked, other) {
				linked++
			}
		}
		if linked >= needed {
			return candidate, true
		}
	}
	return abi.Address{}, false
}
