package miner

import (
	"testing"

	"github.com/cerberus-host/cerberus/host/internal/outcome"
	"github.com/cerberus-host/cerberus/host/miner/worker"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

func TestEveryCauseIsAFailureOfTheState(t *testing.T) {
	for _, c := range []worker.Cause{
		worker.CauseGuest, worker.CauseDeadline, worker.CauseProgram, worker.CauseBadInput,
		worker.CauseBlob, worker.CauseEngine, worker.CauseResource, worker.CauseInternal,
	} {
		if got := state.FailureCode(outcome.FailureCode(string(c))).String(); got != string(c) {
			t.Errorf("cause %s is recorded as %s", c, got)
		}
	}
}

// TestProofsAtOnce: at least one, one for every eight cores, and never more than share the
// memory.
func TestProofsAtOnce(t *testing.T) {
	for cores, want := range map[int]int{1: 1, 2: 1, 8: 1, 15: 1, 16: 2, 64: 8, 256: 8} {
		if got := proofsAtOnce(cores); got != want {
			t.Errorf("%d proofs at once on %d cores, not %d", got, cores, want)
		}
	}
}

// TestCheapTasksAreLeft: a node may ask for a least price, and still runs what costs nothing.
func TestCheapTasksAreLeft(t *testing.T) {
	cheap := &state.Task{Charge: state.Charge{Price: 99}}
	fair := &state.Task{Charge: state.Charge{Price: 100}}
	if q := (&taskQueue{}); q.leave(nil) != nil {
		t.Error("a node without a least price leaves tasks")
	}
	leave := (&taskQueue{minPrice: 100}).leave(nil)
	if !leave(cheap) || leave(fair) || leave(&state.Task{}) {
		t.Error("it leaves others than the cheap ones")
	}
	all := (&taskQueue{minPrice: 100}).leave(func(*state.Task) bool { return true })
	if !all(fair) {
		t.Error("it takes what it leaves for another reason")
	}
}
