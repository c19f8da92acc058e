package state

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// Ban keeps a node that let leases expire from priced tasks.
type Ban struct {
	Node abi.Address
	// Lapses counts the leases that expired since the node was last paid.
	Lapses uint32
	// UntilMS is the log time at which the ban ends.
	UntilMS int64
}

// Bans returns the bans that last beyond a time, sorted by node.
func (v *View) Bans(nowMS int64) []Ban {
	var bans []Ban
	for node, x := range v.s.network.books.backings {
		if x.BarredMS > nowMS {
			bans = append(bans, Ban{node, x.Lapses, x.BarredMS})
		}
	}
	slices.SortFunc(bans, func(a, b Ban) int { return compareAddresses(a.Node, b.Node) })
	return bans
}

// banned reports whether a ban keeps a node from a priced task. From [level.LiftedBans] on it does
// so only while a node without a ban could take the task.
func (s *State) banned(t *Task, n *Node) bool {
	backings := s.network.books.backings
	if backings[n.Address].BarredMS <= s.nowMS {
		return false
	}
	if s.level < level.LiftedBans {
		return true
	}
	for who, other := range s.nodes {
		if backings[who].BarredMS <= s.nowMS && !other.Released && s.mayRun(t, other) == nil {
			return true
		}
	}
	return false
}

// mayRun refuses a node that may not take a waiting task.
func (s *State) mayRun(t *Task, n *Node) *Error {
	if !n.Miner {
		return refuse(CodePermissionDenied, "node", "%s is not a miner", n.Address)
	}
	return s.mayLease(t, n, t.Attestation.Promised())
}

// liftBan ends a node's ban and forgives its lapses.
func (c *call) liftBan(m *raftlogv1.LiftBan) *Error {
	if err := c.need(RoleAdmin); err != nil {
		return err
	}
	if err := c.needSigned(); err != nil {
		return err
	}
	node, err := parseAddress("node", m.GetNode())
	if err != nil {
		return err
	}
	if c.nodes[node] == nil {
		return refuse(CodeUnknownNode, "node", "%s is not a member", node)
	}
	x := c.network.books.backings[node]
	if x.BarredMS <= c.nowMS {
		c.resp.Existing = true
		return nil
	}
	x.Lapses, x.BarredMS = 0, 0
	c.network.books.setBacking(node, x)
	c.note("lift_ban", "node", node)
	c.emit(Event{Kind: EventNode, Node: node})
	return nil
}
