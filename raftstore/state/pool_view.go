package state

import (
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

// BondedHeadStartMS is how long trusted machines leave an outsourced task to bonded pools.
const BondedHeadStartMS = 1000

// Pool returns a pool by the address of its key.
func (v *View) Pool(who abi.Address) (Pool, bool) {
	p, ok := v.s.outside.pools[who]
	return p, ok
}

// Pools returns all pools, sorted by address.
func (v *View) Pools() []Pool {
	return slices.SortedFunc(maps.Values(v.s.outside.pools), func(a, b Pool) int {
		return compareAddresses(a.Address, b.Address)
	})
}

// PoolStake returns the stake of an assignment in micro-units, or 0 if the cluster is closed to
// bonded pools.
func (v *View) PoolStake() uint64 { return v.s.outside.stake }

// Reserved returns the micro-units of a pool's bond that open tasks have at stake.
func (v *View) Reserved(p Pool) uint64 { return v.s.reserved(p) }

// Members returns the miners or the validators of a Brain.
func (v *View) Members(id abi.BrainID, validators bool) Members {
	m := v.s.outside.members[seatRow{id, validators}]
	m.Accounts = slices.Clone(m.Accounts)
	return m
}

// BrainBonds returns the sum of the unfrozen bonds of a Brain's miners or validators.
func (v *View) BrainBonds(id abi.BrainID, validators bool) (sum uint64) {
	for _, p := range v.s.outside.pools {
		if p.Brain == id && p.has(validators) {
			sum += p.Bond - p.Frozen()
		}
	}
	return sum
}

// Assignment returns an assignment that is in progress.
func (v *View) Assignment(id abi.TaskID, fence Index) (Assignment, bool) {
	return v.s.findAssignment(id, func(a Assignment) bool { return a.Fence == fence && !a.ended })
}

// Assignments returns a pool's assignments that are in progress, the oldest submissions first.
func (v *View) Assignments(pool abi.Address) (list []Assignment) {
	for _, r := range v.s.assigned[pool] {
		if a, ok := v.s.assignmentOf(r.id, pool); ok {
			list = append(list, a)
		}
	}
	return list
}

// HasAssignments reports whether any pool has work in progress or a stake in an open task.
func (v *View) HasAssignments() bool { return len(v.s.outside.assignments) > 0 }

// MayAssign reports whether a pool may run or prove a task now, or give a verdict on it.
func (v *View) MayAssign(t *Task, p Pool, verdict bool) bool {
	return v.s.mayAssign(t, p, verdict) == nil
}

// OutsourcedTasks returns at most limit tasks that wait for a bonded miner or validator, the oldest
// submissions first. It skips those for which want returns false; want must not change them.
func (v *View) OutsourcedTasks(verdict bool, want func(*Task) bool, limit int) (list []Task) {
	waiting := v.s.queue
	if verdict {
		waiting = v.s.proved
	}
	for _, r := range waiting {
		if len(list) >= min(limit, len(v.s.outside.outsourced)) {
			break
		}
		if t := v.s.tasks[r.id]; v.s.openToBonded(t, verdict) && want(t) {
			list = append(list, t.clone())
		}
	}
	return list
}

// LeftToBonded returns the log time until which trusted machines should leave a task's next run or
// verdict to a bonded pool, or 0.
func (v *View) LeftToBonded(t *Task) int64 {
	switch a, _ := v.s.staked(t.ID); {
	case a.Verdict && a.ended:
		return a.HeardMS
	case a.Verdict:
		return a.deadlineMS
	case v.s.openToBonded(t, true):
		return t.Attestation.ProvedMS + BondedHeadStartMS
	case v.s.openToBonded(t, false):
		return t.SubmittedMS + BondedHeadStartMS
	}
	return 0
}

// TrustedQuorum returns the number of trusted validators that must agree about a task.
func (v *View) TrustedQuorum(t *Task) int {
	quorum := int(v.s.quorumOf(t))
	if a, ok := v.s.staked(t.ID); ok && t.Attestation.verdict(a.Pool) >= 0 {
		quorum--
	}
	_, rejecting := t.Attestation.tally()
	if _, bonded := v.s.bondedMiner(t); bonded && rejecting > 0 {
		return max(quorum, operatorsToForfeit)
	}
	return quorum
}

// Obstacle returns the reason why a pool gets no work, with its fix, or "" if there is none. The
// text is for people and may change.
func (v *View) Obstacle(p Pool) string {
	if !p.Bonded() {
		if p.Validator && !v.s.may(p.Address, RoleValidator) {
			return "its role validator was revoked. An admin can run `cerberus pool add` again."
		}
		return ""
	}
	err := v.s.mayStake(p)
	switch {
	case err != nil && (err.Code != CodeBondTooSmall || v.s.reserved(p) == 0):
		return err.Message + ". " + err.Fix()
	case v.s.priceOf(p.Brain) == 0:
		return "its Brain has no price. The owner can set one with `cerberus brain price`."
	}
	return ""
}
