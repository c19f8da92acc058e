package raftstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// Members manages the raft membership. Only the leader can change it; other nodes return
// ErrNotLeader. A change takes effect once a majority has it, and may be retried. After
// ErrMaybeApplied, List shows the outcome. All methods are safe for concurrent use.
type Members struct {
	node *Node
	// one change is made at a time, because each begins with a look at the list.
	changing ctxmutex.Mutex
}

// MemberStatus is a member with its replication status as seen by this node.
type MemberStatus struct {
	Member

	// Voter tells members that vote from those that only get the log.
	Voter bool
	// Leads marks the leader.
	Leads bool
	// LastContact is when the member last answered this node as the leader, by Config.Now, and
	// Replicated the last entry that it then had on stable storage. Both are zero on a node
	// that never led since it was started, and for the node itself.
	LastContact time.Time
	Replicated  LogIndex
}

// Members returns the handle for listing and changing the cluster's members.
func (n *Node) Members() *Members { return n.members }

// List returns the members in the order in which they were added, with the endpoints that the
// log has; a node that began alone has none. It is empty on a node that no cluster has made
// contact with.
func (m *Members) List() []MemberStatus {
	leader, _ := m.node.Leader()
	servers := m.node.library.Load().raft.GetConfiguration().Configuration().Servers
	list := make([]MemberStatus, 0, len(servers))
	for _, s := range servers {
		id, err := abi.ParseAddress(string(s.ID))
		if err != nil {
			continue
		}
		known := m.node.followers.of(s.ID)
		list = append(list, MemberStatus{
			Member: Member{Address: id, Endpoint: endpoint(s)},
			Voter:  s.Suffrage == raft.Voter, Leads: id == leader,
			LastContact: known.contact, Replicated: known.index,
		})
	}
	return list
}

// Add adds a non-voting member that replicates the log, or changes the endpoint of an existing
// member, voter or not. An endpoint recorded in the state machine takes precedence.
func (m *Members) Add(ctx context.Context, member Member) error {
	if member.Address.IsZero() || member.Endpoint == "" {
		return fmt.Errorf("%w: the address or the endpoint is missing", ErrMembership)
	}
	return m.change(ctx, func(r *raft.Raft) raft.IndexFuture {
		return r.AddNonvoter(raft.ServerID(member.Address.String()),
			raft.ServerAddress(member.Endpoint), 0, 0)
	})
}

// correctSelf has a new leader write down where it is reached now, if the list says otherwise:
// as leader it finds the others, but after it they have to find this node.
func (m *Members) correctSelf(l *library) {
	self := Member{Address: m.node.cfg.NodeID, Endpoint: m.node.cfg.Endpoint}
	if self.Endpoint == "" {
		return
	}
	for _, s := range l.raft.GetConfiguration().Configuration().Servers {
		if s.ID != m.node.raftID() || endpoint(s) == self.Endpoint {
			continue
		}
		m.node.workers.Go(func() {
			if err := m.Add(context.Background(), self); err != nil {
				m.node.cfg.Log.Warn("updating the node's endpoint failed", "error", err)
			}
		})
	}
}

// Promote gives a member a vote. It should have caught up: until then a majority that needs
// it acknowledges nothing.
func (m *Members) Promote(ctx context.Context, id abi.Address) error {
	return m.changeOf(ctx, id, func(r *raft.Raft, s raft.Server) raft.IndexFuture {
		return r.AddVoter(s.ID, s.Address, 0, 0)
	})
}

// Demote takes a member's vote; it still gets the log.
func (m *Members) Demote(ctx context.Context, id abi.Address) error {
	return m.changeOf(ctx, id, func(r *raft.Raft, s raft.Server) raft.IndexFuture {
		return r.DemoteVoter(s.ID, 0, 0)
	})
}

// Remove ends a membership, and is the only way to do so: a stopped node stays a member. A leader
// that is removed stops leading. Removing a node that is not a member changes nothing.
func (m *Members) Remove(ctx context.Context, id abi.Address) error {
	return m.change(ctx, func(r *raft.Raft) raft.IndexFuture {
		return r.RemoveServer(raft.ServerID(id.String()), 0, 0)
	})
}

// changeOf makes a change of one member.
func (m *Members) changeOf(ctx context.Context, id abi.Address,
	ask func(*raft.Raft, raft.Server) raft.IndexFuture,
) error {
	return m.change(ctx, func(r *raft.Raft) raft.IndexFuture {
		for _, s := range r.GetConfiguration().Configuration().Servers {
			if s.ID == raft.ServerID(id.String()) {
				return ask(r, s)
			}
		}
		return nil
	})
}

// change asks the library for one change and waits until it is committed.
func (m *Members) change(ctx context.Context, ask func(*raft.Raft) raft.IndexFuture) error {
	if err := m.node.usable(); err != nil {
		return err
	}
	l := m.node.library.Load()
	if l.raft.State() != raft.Leader {
		return ErrNotLeader
	}
	done := make(chan error, 1)
	go func() {
		m.changing.Lock()
		defer m.changing.Unlock()
		if ctx.Err() != nil {
			return // the caller has left
		}
		future := ask(l.raft)
		if future == nil {
			done <- fmt.Errorf("%w: the node is not a member", ErrMembership)
			return
		}
		done <- m.changeError(l.answer(func() raft.Future { return future }))
	}()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", ErrMaybeApplied, ctx.Err())
	}
}

// changeError sorts the library's errors by whether the change may have been made.
func (m *Members) changeError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, raft.ErrNotLeader):
		return ErrNotLeader
	case errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return fmt.Errorf("%w: %w", ErrUnavailable, err)
	case errors.Is(err, raft.ErrLeadershipLost), errors.Is(err, raft.ErrRaftShutdown),
		errors.Is(err, ErrUnavailable), m.node.usable() != nil:
		return errors.Join(fmt.Errorf("%w: %w", ErrMaybeApplied, err), m.node.usable())
	}
	// What is left is the library's check of the list that would follow.
	return fmt.Errorf("%w: %w", ErrMembership, err)
}

// Lead hands leadership over to a voter, or, for the zero address, to the one that is best
// fit for it. Proposals are refused with ErrUnavailable meanwhile, which takes a heartbeat at
// most. It returns ErrMembership if the node named does not vote, and ErrUnavailable if no voter
// answers, or if it has not taken over by then; it may still do so.
func (m *Members) Lead(ctx context.Context, id abi.Address) error {
	if err := m.node.usable(); err != nil {
		return err
	}
	l := m.node.library.Load()
	if l.raft.State() != raft.Leader {
		return ErrNotLeader
	}
	if id == m.node.cfg.NodeID {
		return nil
	}
	if !id.IsZero() && !m.votes(id) {
		return fmt.Errorf("%w: %s does not vote", ErrMembership, id)
	}
	heir, ok := m.heir(id)
	if !ok {
		return fmt.Errorf("%w: no responsive voter can take over", ErrUnavailable)
	}
	done := make(chan error, 1)
	go func() {
		err := l.answer(func() raft.Future {
			return l.raft.LeadershipTransferToServer(raft.ServerID(heir.Address.String()),
				raft.ServerAddress(heir.Address.String()))
		})
		done <- err
		if err != nil {
			// The library may still refuse every entry.
			_ = m.node.takeOver(l)
		}
	}()
	select {
	case err := <-done:
		if err != nil {
			return fmt.Errorf("%w: transfer leadership to %s: %w", ErrUnavailable, heir.Address, err)
		}
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", ErrUnavailable, ctx.Err())
	}
}

func (m *Members) votes(id abi.Address) bool {
	return slices.ContainsFunc(m.List(), func(one MemberStatus) bool {
		return one.Voter && one.Address == id
	})
}

// heir returns the voter to hand over to: the given one, or the one with the longest log. It
// must have answered lately. The library would take a dead one, too, and then refuse every
// proposal until it has given up on it.
func (m *Members) heir(id abi.Address) (MemberStatus, bool) {
	var best MemberStatus
	found := false
	for _, one := range m.List() {
		lately := m.node.cfg.Now().Sub(one.LastContact) <= m.node.cfg.Heartbeat
		if !one.Voter || one.Address == m.node.cfg.NodeID || !lately ||
			(!id.IsZero() && one.Address != id) {
			continue
		}
		if !found || one.Replicated > best.Replicated {
			best, found = one, true
		}
	}
	return best, found
}

// handOver gives leadership away before the node stops, if it has it and somebody else can
// take it.
func (n *Node) handOver() {
	if n.usable() != nil || n.cfg.Peers == nil || !n.leads() {
		return
	}
	if !slices.ContainsFunc(n.members.List(), func(m MemberStatus) bool {
		return m.Voter && m.Address != n.cfg.NodeID
	}) {
		return // there is nobody to give it to
	}
	ctx, cancel := context.WithTimeout(context.Background(), 2*n.cfg.Heartbeat)
	defer cancel()
	if err := n.members.Lead(ctx, abi.Address{}); err != nil {
		n.cfg.Log.Warn("leadership transfer failed", "error", err)
	}
}

// locate returns where a member is reached: what it said last to the state machine, or what
// the log says about its voters and followers if that is all that this node has.
func (n *Node) locate(id abi.Address) Member {
	m := Member{Address: id}
	if id == n.cfg.NodeID {
		m.Endpoint = n.cfg.Endpoint
		return m
	}
	err := n.fsm.view(func(v *state.View) error {
		if node, ok := v.Node(id); ok {
			m.Endpoint = node.Endpoint
		}
		return nil
	})
	l := n.library.Load()
	if m.Endpoint != "" || err != nil || l == nil {
		return m
	}
	for _, s := range l.raft.GetConfiguration().Configuration().Servers {
		if s.ID == raft.ServerID(id.String()) {
			m.Endpoint = endpoint(s)
		}
	}
	return m
}

// endpoint returns where the log says that a member is reached. A node that began alone has
// its name there.
func endpoint(s raft.Server) string {
	if string(s.Address) == string(s.ID) {
		return ""
	}
	return string(s.Address)
}
