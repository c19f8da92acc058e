package state

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// Node returns a member.
func (v *View) Node(who abi.Address) (Node, bool) {
	if n, ok := v.s.nodes[who]; ok {
		return *n, true
	}
	return Node{}, false
}

// Nodes returns every member, sorted by address.
func (v *View) Nodes() []Node {
	list := make([]Node, 0, len(v.s.nodes))
	for _, n := range v.s.nodes {
		list = append(list, *n)
	}
	slices.SortFunc(list, func(a, b Node) int { return compareNodes(&a, &b) })
	return list
}

// CheckJoin returns nil if a node could join now, or is a member with the same record, and an
// [*Error] otherwise. The check keeps outsiders from filling the log with refused joins.
func (v *View) CheckJoin(m *raftlogv1.JoinNode) error {
	if _, refused := v.s.checkJoin(m); refused != nil {
		return refused
	}
	return nil
}

// Work counts the tasks that a node runs, and the proofs that it owes.
func (v *View) Work(node abi.Address) (running, owed int) {
	for _, r := range v.s.leases[node] {
		if v.s.tasks[r.id].Executing() {
			running++
		} else {
			owed++
		}
	}
	return running, owed
}

// LeasedTasks returns the tasks that a node runs or owes the proof of, the oldest submissions
// first; see [Task.Current] for the lease.
func (v *View) LeasedTasks(node abi.Address) []Task {
	return v.list(v.s.leases[node], LeasesPerNodeMax)
}

// OwedTasks returns at most limit tasks whose proof a node owes, the oldest submissions first.
func (v *View) OwedTasks(node abi.Address, limit int) []Task {
	var list []Task
	for _, r := range v.s.leases[node] {
		if len(list) >= limit {
			break
		}
		if t := v.s.tasks[r.id]; t.Attestation.Proving() {
			list = append(list, t.clone())
		}
	}
	return list
}

// Seats counts the miners and validators that have a seat at a Brain. A cluster of one node
// counts none.
func (v *View) Seats(id abi.BrainID) (miners, validators int) {
	return len(v.s.seats[seatRow{id, false}]), len(v.s.seats[seatRow{id, true}])
}

// Quorum returns how many validators have to agree about a proof of a Brain's task.
func (v *View) Quorum(id abi.BrainID) uint32 { return v.s.quorum(id) }

// Challenges returns the open challenges in which a node is the validator or the miner, sorted by
// id.
func (v *View) Challenges(node abi.Address) []Challenge {
	var list []Challenge
	for _, x := range v.s.challenges {
		if x.Validator == node || x.Miner == node {
			list = append(list, *x)
		}
	}
	slices.SortFunc(list, func(a, b Challenge) int { return compareChallenges(&a, &b) })
	return list
}

// MayMine returns an error unless a node has a miner's seat at a Brain or could take one.
func (v *View) MayMine(node abi.Address, id abi.BrainID) error {
	if refused := v.s.needSeat(seatRow{brain: id}, node); refused != nil {
		return refused
	}
	return nil
}
