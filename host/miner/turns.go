package miner

import (
	"cmp"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// turns decides whose proofs are made next, whatever their Brains. It counts only proofs that
// clients wait for.
type turns struct {
	// underWay counts each client's proofs that are being made.
	underWay map[abi.Address]int
	// served has the index of the first log entry after a client's latest turn. A client that has had
	// no turn since it was last owed nothing is missing.
	served map[abi.Address]state.Index
}

// candidates returns those of the waiting tasks that may take a seat, in their order. The first one
// takes it, with as many of the others as can share its opening.
//
// A client that waits for a single proof never shares a batch with another client's backlog, since
// a batch ends for all of its tasks at once.
func (x turns) candidates(waiting []state.Task, free seat) []state.Task {
	list := slices.Clone(waiting)
	slices.SortStableFunc(list, func(a, b state.Task) int {
		return cmp.Or(
			cmp.Compare(patience(&a), patience(&b)),
			cmp.Compare(x.underWay[a.Client], x.underWay[b.Client]),
			cmp.Compare(x.since(&a), x.since(&b)),
		)
	})

	waits := awaited(list)
	isSingle := func(t *state.Task) bool {
		return !t.ProofLater && waits[t.Client] == 1 && x.underWay[t.Client] == 0
	}

	if free == regularSeat {
		singles := isSingle(&list[0])
		return slices.DeleteFunc(list, func(t state.Task) bool { return isSingle(&t) != singles })
	}

	// A backlog gets the spare seat only for its first proof. Two busy clients would otherwise spend
	// half of the cores on proofs that share no opening.
	var firsts []state.Task
	seated := make(map[abi.Address]bool)
	for _, t := range list {
		isNew := !t.ProofLater && x.served[t.Client] == 0 && x.underWay[t.Client] == 0
		if (isNew || isSingle(&t)) && !seated[t.Client] {
			seated[t.Client] = true
			firsts = append(firsts, t)
		}
	}
	return firsts
}

// since returns the index since which a client waits for the proof of a task: that of its result,
// or the end of the client's latest turn.
func (x turns) since(t *state.Task) state.Index { return max(t.ChangeIndex, x.served[t.Client]) }

// awaited counts, for each client, the tasks whose proofs it waits for.
func awaited(tasks []state.Task) map[abi.Address]int {
	counts := make(map[abi.Address]int)
	for i := range tasks {
		if !tasks[i].ProofLater {
			counts[tasks[i].Client]++
		}
	}
	return counts
}

// patience is 1 for a task whose client does not wait for the proof, else 0.
func patience(t *state.Task) int {
	if t.ProofLater {
		return 1
	}
	return 0
}
