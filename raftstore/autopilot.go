package raftstore

import (
	"context"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// lookPause is how long the autopilot waits between two looks at the cluster.
	lookPause = time.Second
	// stableLooks is for how many looks in a row a node must be healthy before it votes.
	stableLooks = 10
	// behindMax is how many entries a healthy node may be behind.
	behindMax = 1000
	// silentLooks is after how many looks without a sign a voter is not relied on.
	silentLooks = 5
	// deadLooks is after how many looks without a sign a node counts as dead.
	deadLooks = 600
	// VotersDefault is how many voters the autopilot promotes to.
	VotersDefault = 5
	// VotersFloor is how many voters always stay when dead ones are removed.
	VotersFloor = 3
)

// Autopilot configures how raft membership automatically follows the replicated node table. The
// zero value is the default.
type Autopilot struct {
	// Voters is how many nodes vote at most, 1 to 7; 0 is VotersDefault. Those that vote
	// already stay.
	Voters int
	// RemoveDeadVoters also removes voters that were silent for ten minutes, as long as
	// VotersFloor living ones stay. Dead nodes without a vote are always removed; both come
	// back by themselves when they are heard of again.
	RemoveDeadVoters bool
}

// wish is a node as the replicated table has it.
type wish struct {
	Member

	voter bool
	// released says that the cluster has given up on it until it is heard of, dropped that it
	// was taken out of raft for that.
	released, dropped bool
}

// seat is a member of raft, with what the leader saw of it.
type seat struct {
	Member

	voter bool
	// healthy and silent count the looks in a row at which it was so.
	healthy, silent int
}

// changeKind is a kind of change of raft's members.
type changeKind string

const (
	changeNone    changeKind = ""
	changeLead    changeKind = "lead"
	changeAdd     changeKind = "add"
	changeMove    changeKind = "move"
	changePromote changeKind = "promote"
	changeDemote  changeKind = "demote"
	changeRemove  changeKind = "remove"
)

// change is one change of raft's members.
type change struct {
	kind   changeKind
	member Member
}

// next returns the next change that brings the members closer to the table, changeNone when
// there is none. It is a function of its arguments alone. What gives a vote comes before what
// takes one, and nothing takes a vote that would leave no living majority. A leader that the
// table does not have hands over to one that it has. If there is none, a backup of other nodes
// was restored, and following the table would tear this cluster apart.
func (p Autopilot) next(self abi.Address, table []wish, seats []seat) change {
	has := func(id abi.Address) bool {
		return slices.ContainsFunc(table, func(w wish) bool { return w.Address == id })
	}
	if !has(self) {
		for _, s := range seats {
			if s.voter && s.healthy > 0 && has(s.Address) {
				return change{changeLead, s.Member}
			}
		}
		return change{}
	}
	voters, _ := count(seats, nil)
	for _, w := range table {
		i := slices.IndexFunc(seats, func(s seat) bool { return s.Address == w.Address })
		switch {
		case w.Endpoint == "" || (i < 0 && w.dropped):
		case i < 0:
			if c := place(changeAdd, w, table, seats); c.kind != changeNone {
				return c
			}
		case seats[i].Endpoint != w.Endpoint:
			if c := place(changeMove, w, table, seats); c.kind != changeNone {
				return c
			}
		case w.voter && !seats[i].voter && voters < p.Voters && seats[i].healthy >= stableLooks:
			return change{changePromote, w.Member}
		}
	}
	for i := range seats {
		if kind := p.take(table, seats, &seats[i]); kind != changeNone {
			return change{kind, seats[i].Member}
		}
	}
	return change{}
}

// place gives a node its endpoint, or first takes that from a member that is not there any more:
// one that was replaced on the same machine, or that has moved itself. Raft refuses two members at
// one endpoint. Without one, a member has its name there and is found by the table. If the table
// has both nodes at the endpoint, the one that is heard of has it, else whoever has it already.
func place(kind changeKind, w wish, table []wish, seats []seat) change {
	for i := range seats {
		s := &seats[i]
		if s.Address == w.Address || s.Endpoint != w.Endpoint {
			continue
		}
		claims := slices.ContainsFunc(table, func(o wish) bool {
			return o.Address == s.Address && o.Endpoint == w.Endpoint && (!o.released || w.released)
		})
		if claims {
			return change{}
		}
		return change{changeMove, Member{Address: s.Address, Endpoint: s.Address.String()}}
	}
	return change{kind, w.Member}
}

// take returns whether a member is to lose its vote or its membership.
func (p Autopilot) take(table []wish, seats []seat, s *seat) changeKind {
	voters, living := count(seats, s)
	if s.voter && living <= voters/2 {
		return changeNone
	}
	i := slices.IndexFunc(table, func(w wish) bool { return w.Address == s.Address })
	if i < 0 {
		return changeRemove
	}
	dead := s.silent >= deadLooks && table[i].released
	switch {
	case dead && (!s.voter || (p.RemoveDeadVoters && living >= VotersFloor)):
		return changeRemove
	case s.voter && !table[i].voter:
		return changeDemote
	}
	return changeNone
}

// count returns how many voters there are without one member, and how many of them answer.
func count(seats []seat, without *seat) (voters, living int) {
	for i := range seats {
		if s := &seats[i]; s != without && s.voter {
			voters++
			if s.silent < silentLooks {
				living++
			}
		}
	}
	return voters, living
}

// Autopilot reconciles raft membership with the replicated node table while this node is the
// leader. New nodes receive the log and become voters after ten healthy seconds, endpoints are
// updated, and removed or dead nodes are dropped. It makes one change at a time and returns when
// the context is done or the node is closed.
func (n *Node) Autopilot(ctx context.Context, p Autopilot) {
	if p.Voters == 0 {
		p.Voters = VotersDefault
	}
	ticker := time.NewTicker(lookPause)
	defer ticker.Stop()
	look, dropped := newLooks(), map[abi.Address]bool{}
	warned := 0
	for {
		select {
		case <-ctx.Done():
			return
		case <-n.stopped:
			return
		case <-ticker.C:
		}
		if n.lead.ready() == 0 {
			look = newLooks()
			clear(dropped)
			continue
		}
		seats := look.at(n.members.List(), n.cfg.NodeID, n.fsm.appliedIndex())
		warned = n.warnEven(seats, warned)
		c := p.next(n.cfg.NodeID, n.wishes(dropped), seats)
		if c.kind == changeNone {
			continue
		}
		n.cfg.Log.Info("changing raft membership to match the node table", "change", string(c.kind),
			"node",
			c.member.Address, "endpoint", c.member.Endpoint)
		if c.kind == changeRemove {
			dropped[c.member.Address] = true
		}
		if err := n.apply(ctx, c); err != nil {
			n.cfg.Log.Warn("raft membership change failed", "change", string(c.kind), "node",
				c.member.Address, "error", err)
		}
	}
}

// warnEven warns when the number of voters has become even: one less survives as many failures.
func (n *Node) warnEven(seats []seat, warned int) int {
	voters := 0
	for _, s := range seats {
		if s.voter {
			voters++
		}
	}
	if voters%2 == 0 && voters != warned {
		n.cfg.Log.Warn("an even number of voters tolerates no more failures than one voter fewer",
			"voters", voters)
	}
	return voters
}

// wishes reads the table. A node that was dropped may come back once it was heard of.
func (n *Node) wishes(dropped map[abi.Address]bool) []wish {
	var table []wish
	_ = n.fsm.view(func(v *state.View) error {
		for _, r := range v.Nodes() {
			if !r.Released {
				delete(dropped, r.Address)
			}
			table = append(table, wish{
				Member: Member{Address: r.Address, Endpoint: r.Endpoint}, voter: r.Voter,
				released: r.Released, dropped: dropped[r.Address],
			})
		}
		return nil
	})
	return table
}

// apply makes a change, within a time that a healthy majority needs many times less of.
func (n *Node) apply(ctx context.Context, c change) error {
	ctx, cancel := context.WithTimeout(ctx, askHeartbeats*10*n.cfg.Heartbeat)
	defer cancel()
	switch c.kind {
	case changeLead:
		return n.members.Lead(ctx, c.member.Address)
	case changeAdd, changeMove:
		return n.members.Add(ctx, c.member)
	case changePromote:
		return n.members.Promote(ctx, c.member.Address)
	case changeDemote:
		return n.members.Demote(ctx, c.member.Address)
	case changeRemove:
		return n.members.Remove(ctx, c.member.Address)
	case changeNone:
	}
	return nil
}

// looks counts what a leader sees of the members. It counts looks and not time, so that a
// clock that jumps makes nobody healthy or dead.
type looks struct{ seen map[abi.Address]seenMember }

type seenMember struct {
	contact         time.Time
	healthy, silent int
}

func newLooks() *looks { return &looks{seen: map[abi.Address]seenMember{}} }

// at takes one look.
func (l *looks) at(list []MemberStatus, self abi.Address, applied LogIndex) []seat {
	seats := make([]seat, 0, len(list))
	seen := make(map[abi.Address]seenMember, len(list))
	for _, m := range list {
		old := l.seen[m.Address]
		now := seenMember{contact: m.LastContact}
		answered := m.Address == self || !m.LastContact.Equal(old.contact)
		if !answered {
			now.silent = old.silent + 1
		}
		if answered && (m.Address == self || m.Replicated+behindMax >= applied) {
			now.healthy = old.healthy + 1
		}
		seen[m.Address] = now
		seats = append(seats, seat{
			Member: m.Member, voter: m.Voter, healthy: now.healthy, silent: now.silent,
		})
	}
	l.seen = seen
	return seats
}
