package raftstore

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// askHeartbeats is how long another node has to answer as the leader, in heartbeats.
const askHeartbeats = 2

// Read runs fn on a state that includes every command that any node acknowledged before the call.
// fn must be fast because it blocks entries, must not retain the view, and must not call the node.
// Its error is returned unchanged. Any other error means that fn did not run; after ErrUnavailable
// the caller may retry.
//
// The node requests a read index from the leader, waits until it has applied that entry, and reads
// its own state. Concurrent calls share one request.
func (n *Node) Read(ctx context.Context, fn func(*state.View) error) error {
	if err := n.usable(); err != nil {
		return err
	}
	ask := n.away
	if n.leads() {
		ask = n.here
	}
	index, err := ask.get(ctx, n.stopped)
	if errors.Is(err, ErrNotLeader) {
		return errNoAnswer
	}
	if err != nil {
		return err
	}
	if err := n.fsm.wait(ctx, index, n.stopped); err != nil {
		return err
	}
	return n.fsm.view(fn)
}

// ReadIndexHere returns an index that covers every command that any node acknowledged before the
// call. It serves [Peers.ReadIndex], and works only on the leader. It returns ErrNotLeader on
// another node, and ErrUnavailable while the leader is not ready or cannot show that it still
// leads.
//
// It needs no disk access. When this node became the leader it applied everything that was
// committed before, and every command of its own term was applied here before it was acknowledged;
// it only has to confirm that it still leads in that term.
func (n *Node) ReadIndexHere(ctx context.Context) (LogIndex, error) {
	if err := n.usable(); err != nil {
		return 0, err
	}
	return n.here.get(ctx, n.stopped)
}

// ReadStale runs fn on this node's state, which may be arbitrarily stale. The rules for fn are
// those of [Node.Read].
func (n *Node) ReadStale(fn func(*state.View) error) error { return n.fsm.view(fn) }

// ReadWithin runs fn on the state of this node if it holds every command that was
// acknowledged up to a time ago, and returns ErrStale if it may not. It asks no other node.
// The age is measured with Config.Now from when a message of the leader came in; how long the
// message took, and a leader that was replaced less than a heartbeat ago, are not counted.
func (n *Node) ReadWithin(age time.Duration, fn func(*state.View) error) error {
	if err := n.usable(); err != nil {
		return err
	}
	since := n.freshSince()
	if since.IsZero() {
		return fmt.Errorf("%w: it never heard from a leader", ErrStale)
	}
	if old := n.cfg.Now().Sub(since); old > age {
		return fmt.Errorf("%w: by %s", ErrStale, old-age)
	}
	return n.fsm.view(fn)
}

// leads reports whether this node takes itself for the leader.
func (n *Node) leads() bool {
	leader, _ := n.lead.current()
	return leader == n.cfg.NodeID
}

// proveLeadership shows that this node leads, in the term for which it is ready, and returns
// the last entry that it had applied before.
func (n *Node) proveLeadership(ctx context.Context) (LogIndex, error) {
	if _, stalled := n.Stalled(); stalled {
		return 0, fmt.Errorf("%w: %w", ErrUnavailable, errStalled)
	}
	term := n.lead.ready()
	if term == 0 {
		if leader, known := n.Leader(); known && leader != n.cfg.NodeID {
			return 0, ErrNotLeader
		}
		return 0, errors.Join(ErrUnavailable, n.usable())
	}
	l, index := n.library.Load(), n.fsm.appliedIndex()
	number, _ := n.followers.begin()
	if err := l.answer(l.raft.VerifyLeader); err != nil {
		return 0, errors.Join(fmt.Errorf("%w: leadership was lost", ErrUnavailable), n.usable())
	}
	if err := n.awaitMajority(ctx, l, number, term); err != nil {
		return 0, err
	}
	if l.raft.CurrentTerm() != term {
		return 0, fmt.Errorf("%w: the term changed", ErrUnavailable)
	}
	return index, nil
}

// awaitMajority waits until a majority accepted this node as leader in answer to messages
// that were sent after a question was asked. The library counts every answer that comes in,
// also to an earlier message: if that was under way for long enough, the others may have
// another leader by now. It has sent new messages, so that this waits for one answer at most.
func (n *Node) awaitMajority(ctx context.Context, l *library, number, term uint64) error {
	for {
		changed := n.lead.next()
		if n.lead.ready() != term {
			return fmt.Errorf("%w: leadership was lost", ErrUnavailable)
		}
		members := l.raft.GetConfiguration().Configuration()
		accepted, _, answered := n.followers.majority(members, n.raftID(), term)
		if accepted >= number {
			return nil
		}
		select {
		case <-answered:
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", ErrUnavailable, ctx.Err())
		}
	}
}

// askLeader asks the leader for a read index, or everybody while none is known: a node that
// has moved gets no message of the leader until it has told it so.
func (n *Node) askLeader(ctx context.Context) (LogIndex, error) {
	leader, reign := n.lead.current()
	if n.cfg.Peers == nil || leader == n.cfg.NodeID {
		return 0, errors.Join(ErrUnavailable, n.usable())
	}
	ctx, cancel := context.WithTimeout(ctx, askHeartbeats*n.cfg.Heartbeat)
	defer cancel()
	defer context.AfterFunc(reign, cancel)()
	if leader.IsZero() {
		return n.seekLeader(ctx)
	}
	index, err := n.cfg.Peers.ReadIndex(ctx, n.locate(leader))
	if err != nil {
		n.cfg.Log.Debug("read index request failed", "leader", leader, "error", err)
		n.lead.guess(abi.Address{})
		return 0, errNoAnswer
	}
	return index, nil
}

// seekLeader asks all other members at once; only the leader gives a read index.
func (n *Node) seekLeader(ctx context.Context) (LogIndex, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers := make(chan answer)
	asked := 0
	for _, m := range n.members.List() {
		if m.Address == n.cfg.NodeID {
			continue
		}
		asked++
		go func() {
			index, err := n.cfg.Peers.ReadIndex(ctx, n.locate(m.Address))
			if err == nil {
				n.lead.guess(m.Address)
			}
			select {
			case answers <- answer{index, err}:
			case <-ctx.Done():
			}
		}()
	}
	for range asked {
		select {
		case a := <-answers:
			if a.err == nil {
				return a.index, nil
			}
		case <-ctx.Done():
			return 0, errNoAnswer
		}
	}
	return 0, errNoAnswer
}

// freshSince returns the latest moment of which this node is known to have applied
// everything, zero if there is none.
func (n *Node) freshSince() time.Time {
	if term := n.lead.ready(); term != 0 {
		members := n.library.Load().raft.GetConfiguration().Configuration()
		_, at, _ := n.followers.majority(members, n.raftID(), term)
		return at
	}
	return n.fresh.since(n.fsm.appliedIndex())
}

// heardCommit records that the leader's commit index came in, in a message after which this node
// has the leader's log up to an entry. What lies beyond that may be left of an earlier leader.
func (n *Node) heardCommit(at time.Time, commit, has LogIndex) {
	applied := n.fsm.appliedIndex()
	n.fresh.heard(at, applied, func() (LogIndex, bool) {
		if commit > has {
			return 0, false
		}
		for i := commit; i > applied; i-- {
			var l raft.Log
			if err := n.log.GetLog(uint64(i), &l); err != nil {
				return 0, false
			}
			if l.Type == raft.LogCommand || l.Type == raft.LogConfiguration {
				return i, true
			}
		}
		n.fsm.pass(applied, commit)
		return applied, true
	})
}
