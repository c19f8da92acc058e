package state

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	// StallMS is the time after which [View.Stalls] reports a task that no machine takes.
	StallMS = 60_000
	// takeMS is ample time for an idle machine to take a task.
	takeMS = 10_000
	// idleNamesMax bounds the machines that a reason names.
	idleNamesMax = 4
)

// A Stall describes tasks that wait for the same reason.
type Stall struct {
	// Verdict is set if they wait for a validator instead of a miner.
	Verdict bool
	Tasks   int
	// WaitedMS is the longest wait among them.
	WaitedMS int64
	// Reason is for people and may change.
	Reason string
	// Pools are the admitted pools that may take them, but are idle.
	Pools []abi.Address

	// idleMember is set if a member may take them too.
	idleMember bool
}

// Stalls returns the work that has waited for StallMS at a log time, and that no machine takes. It
// examines the oldest BatchMax tasks of each queue.
//
// The state knows neither idle workers nor the limits of a machine. But an idle machine takes a
// task within seconds, so one that has not is absent or unable. This also holds for an instant
// between two tasks of a busy machine, so callers should report only a stall that persists.
func (v *View) Stalls(nowMS int64) (list []Stall) {
	validators := sync.OnceValue(v.Validators)
	for _, queue := range []taskList{v.s.queue, v.s.promised, v.s.proved} {
		for _, r := range queue[:min(len(queue), BatchMax)] {
			x := v.stall(v.s.tasks[r.id], nowMS, validators)
			if x.Reason == "" || x.WaitedMS < StallMS {
				continue
			}
			i := slices.IndexFunc(list, func(y Stall) bool { return y.Reason == x.Reason })
			if i < 0 {
				i, list = len(list), append(list, x)
			}
			list[i].Tasks++
			list[i].WaitedMS = max(list[i].WaitedMS, x.WaitedMS)
		}
	}
	return list
}

// WhyWaiting returns why no miner or validator takes a task at a log time, as [View.Stalls] judges
// it. It returns "" if one will, or if the task does not wait. The text is for people and may
// change.
func (v *View) WhyWaiting(t *Task, nowMS int64) string {
	return v.stall(t, nowMS, v.Validators).Reason
}

// WhyQueued returns why no node can take a task that waits for one. It returns "" if a node can, or
// if the task does not wait. The text is for people and may change.
func (v *View) WhyQueued(t *Task) string {
	if x := v.stall(t, v.s.nowMS, v.Validators); t.Leasable() && !x.idleMember {
		return x.Reason
	}
	return ""
}

// stall examines one task. The result has no Reason unless the task is stalled.
func (v *View) stall(t *Task, nowMS int64, validators func() []NodeRecord) (x Stall) {
	switch {
	case t.Leasable(), t.Attestation.Promised():
		x.WaitedMS = nowMS - t.waitsSince()
		v.s.findMiner(t, &x)
	case t.Attestation.State == AttestProved:
		x.Verdict, x.WaitedMS = true, nowMS-t.Attestation.ProvedMS
		if a, _ := v.s.staked(t.ID); x.WaitedMS >= takeMS && (!a.Verdict || a.ended) {
			v.s.findValidator(t, &x, validators())
		}
	}
	return x
}

// findMiner sets the reason of a stall, unless a miner may take the task and is at work.
func (s *State) findMiner(t *Task, x *Stall) {
	var idle []abi.Address
	var silent bool
	var first *Node
	var why *Error
	for n := range s.machines() {
		if !n.Miner || !InRegions(t.Regions, n.Region) {
			continue
		}
		switch refused := s.mayRun(t, n); {
		case n.Released:
			silent = true
		case refused != nil && (refused.Code != CodeBondTooSmall || s.taken[n.Address] == 0):
			if first == nil || compareAddresses(n.Address, first.Address) < 0 {
				first, why = n, refused
			}
		case refused != nil, x.WaitedMS < takeMS, len(s.leases[n.Address]) > 0:
			return
		default:
			idle = append(idle, n.Address)
		}
	}
	switch {
	case s.bondedMinersWork(t):
	case len(idle) > 0:
		s.blameIdle(x, "miner", idle)
	case first == nil:
		x.Reason = absent("miner", t, silent)
	case why.Code == CodeNodeLapsed:
		const minuteMS = 60 * 1000
		left := s.network.books.backings[first.Address].BarredMS - s.nowMS
		x.Reason = fmt.Sprintf("miner %s let a lease expire and is banned for another %d min",
			first.Address, (left+minuteMS-1)/minuteMS)
	default:
		x.Reason = "no miner may take it: " + why.Message
	}
}

// bondedMinersWork reports whether a bonded pool that may take a task is busy with others.
func (s *State) bondedMinersWork(t *Task) bool {
	if !s.openToBonded(t, false) {
		return false
	}
	for who := range s.assigned {
		if p := s.outside.pools[who]; p.Brain == t.Brain && len(s.leases[who]) > 0 {
			return true
		}
	}
	return false
}

// findValidator sets the reason of a stall, unless a validator may judge the task and is at work.
// Members take no lease for a verdict, so a member that responds counts as working.
func (s *State) findValidator(t *Task, x *Stall, validators []NodeRecord) {
	var idle []abi.Address
	silent := false
	for _, r := range validators {
		n, member := s.nodes[r.Address]
		switch {
		case t.Attestation.verdict(r.Address) >= 0 || s.mayJudge(t, r.Address) != nil:
		case member && n.Released:
			silent = true
		case member, slices.ContainsFunc(s.View().Assignments(r.Address),
			func(a Assignment) bool { return a.Verdict }):
			return
		default:
			idle = append(idle, r.Address)
		}
	}
	if x.Reason = absent("remaining validator", t, silent); len(idle) > 0 {
		s.blameIdle(x, "validator", idle)
	}
}

// absent returns the reason for a role that has no machine, or only silent ones.
func absent(role string, t *Task, silent bool) string {
	if silent {
		return "every " + role + inWords(t.Regions) + " is down"
	}
	return "the cluster has no " + role + inWords(t.Regions)
}

// blameIdle sets the reason and the pools of a stall from the machines that leave it waiting.
func (s *State) blameIdle(x *Stall, role string, idle []abi.Address) {
	slices.SortFunc(idle, compareAddresses)
	names := make([]string, len(idle))
	for i, who := range idle {
		kind := "account "
		if s.isPool(who) {
			kind, x.Pools = "pool ", append(x.Pools, who)
		} else if s.nodes[who] != nil {
			kind, x.idleMember = "node ", true
		}
		names[i] = kind + who.String()
	}
	if more := len(names) - idleNamesMax; more > 0 {
		names = append(names[:idleNamesMax], fmt.Sprintf("%d more", more))
	}
	x.Reason = fmt.Sprintf("no %s that can take it is connected (idle: %s)", role,
		strings.Join(names, ", "))
}

// Unbound counts the queued and running work that is bound to no region, and that workers can
// therefore do: runs and proofs, and tasks that wait for verdicts.
func (v *View) Unbound() (runs, verdicts int) {
	count := func(lists ...taskList) (n int) {
		for _, list := range lists {
			for _, r := range list {
				if len(v.s.tasks[r.id].Regions) == 0 {
					n++
				}
			}
		}
		return n
	}
	return count(v.s.queue, v.s.running, v.s.proving, v.s.promised), count(v.s.proved)
}
