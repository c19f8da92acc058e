package miner

import (
	"cmp"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/prover"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// company returns the first of some tasks with those whose proofs can share its opening, and the
// version of the proofs.
func (a *attester) company(list []state.Task) ([]state.Task, identity.Version) {
	first := &list[0]
	version := a.version(first.ProofVersion)
	if version < identity.Batched {
		return list[:1], version
	}
	same := slices.DeleteFunc(slices.Clone(list), func(t state.Task) bool {
		return t.Plan != first.Plan || t.Attestation.Setup != first.Attestation.Setup ||
			a.version(t.ProofVersion) != version
	})
	most := a.pace.together(first.Plan)
	if len(same) <= stretched(most) {
		most = len(same)
	}
	return inTurn(same, most), version
}

// stretched returns the size to which a batch may grow if that leaves no task behind: a few that
// are left over would need an opening of their own.
func stretched(size int) int { return min(size+size/2, prover.BatchMax) }

// lingers reports whether a batch is to wait for more tasks, and has the bell rung when that ends.
// coming says that a task of its Plan is under way.
func (a *attester) lingers(together []state.Task, coming bool) bool {
	first := &together[0]
	if a.version(first.ProofVersion) < identity.Batched {
		return false
	}
	most := a.pace.together(first.Plan)
	if coming {
		most = stretched(most)
	}
	if len(together) >= most {
		return false
	}
	own, opening := a.pace.parts(first.Plan)
	wait := linger(together, coming, own, opening, a.LogTime())
	if wait > 0 {
		time.AfterFunc(wait, a.bell.Ring)
	}
	return wait > 0
}

// linger returns how much longer a batch waits for the next task. That pays while results keep
// coming. Where a task's own work is more than half of the opening, the batch waits only for a task
// that is under way, and for three openings at most. A client that waits for its proof is held up
// only if another task is under way or has just ended, and also for three openings at most.
func linger(
	together []state.Task, coming bool, own, opening time.Duration, now time.Time,
) time.Duration {
	if own > opening/2 && !coming {
		return 0
	}
	oldest, newest, waited := together[0].EndedMS, together[0].EndedMS, false
	for i := range together {
		t := &together[i]
		oldest, newest, waited = min(oldest, t.EndedMS), max(newest, t.EndedMS), waited || !t.ProofLater
	}
	left := func(sinceMS int64, d time.Duration) time.Duration {
		return min(d, time.UnixMilli(sinceMS).Add(d).Sub(now))
	}
	switch {
	case !waited && len(together) < promisesNamed && own > opening/2:
		return min(left(newest, 2*opening), left(oldest, 3*opening))
	case !waited && len(together) < promisesNamed:
		return left(newest, 2*opening)
	case !waited || (len(together) == 1 && !coming):
		return 0
	}
	return min(left(newest, opening/4), left(oldest, 3*opening))
}

// coming returns the Plans of the tasks with proofs that this node runs, or will soon.
func (a *attester) coming(v *state.View) (plans []abi.Digest) {
	next := slices.Concat(v.LeasedTasks(a.Self()),
		v.LeasableTasks(state.LeaseFilter{Node: a.Self()}, promisesNamed))
	for i := range next {
		if t := &next[i]; t.State != state.TaskDone && t.Attestation.OfProof() {
			plans = append(plans, t.Plan)
		}
	}
	return plans
}

// inTurn returns so many of some tasks, at least the first: those that somebody waits for, then
// others up to promisesNamed in all; of each client one, then of each another one, and so on.
func inTurn(list []state.Task, most int) []state.Task {
	type place struct{ patience, turn, task int }
	type queue struct {
		client abi.Address
		later  bool
	}
	turns := make(map[queue]int)
	places := make([]place, len(list))
	for i := range list {
		t := &list[i]
		q := queue{t.Client, t.ProofLater}
		places[i] = place{patience(t), turns[q], i}
		turns[q]++
	}
	slices.SortFunc(places, func(x, y place) int {
		return cmp.Or(x.patience-y.patience, x.turn-y.turn, x.task-y.task)
	})
	var out []state.Task
	for i, p := range places {
		if i == 0 || (i < most && (p.patience == 0 || i < promisesNamed)) {
			out = append(out, list[p.task])
		}
	}
	return out
}
