package miner

import (
	"slices"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// TestInTurn: who waits comes before who does not, and no client has a second proof in a batch
// while another has none.
func TestInTurn(t *testing.T) {
	task := func(client byte, later bool, id byte) state.Task {
		return state.Task{ID: abi.TaskID{id}, Client: abi.Address{client}, ProofLater: later}
	}
	list := []state.Task{
		task(1, false, 1), task(1, false, 2), task(1, false, 3), task(2, true, 4),
		task(2, false, 5), task(3, false, 6), task(3, false, 7), task(2, true, 8),
	}
	for most, want := range map[int][]byte{
		0: {1}, 1: {1}, 3: {1, 5, 6}, 5: {1, 5, 6, 2, 7}, 100: {1, 5, 6, 2, 7, 3, 4, 8},
	} {
		var got []byte
		for _, x := range inTurn(list, most) {
			got = append(got, x.ID[0])
		}
		if !slices.Equal(got, want) {
			t.Errorf("%d at most: %v, not %v", most, got, want)
		}
	}
	var many []state.Task
	for i := range 2 * promisesNamed {
		many = append(many, task(byte(i), i != 0, byte(i)))
	}
	if n := len(inTurn(many, len(many))); n != promisesNamed {
		t.Errorf("%d tasks with promised ones, not %d", n, promisesNamed)
	}
}

// TestLinger: a batch waits a moment while tasks keep coming, if that saves an opening.
func TestLinger(t *testing.T) {
	const ms, opening = time.Millisecond, 400 * time.Millisecond
	now := time.UnixMilli(10_000)
	for name, c := range map[string]struct {
		agesMS        []int64
		later, coming bool
		want          time.Duration
	}{
		"one who waits":        {[]int64{0}, false, false, 0},
		"another is under way": {[]int64{0}, false, true, 100 * ms},
		"more are coming":      {[]int64{50, 10}, false, false, 90 * ms},
		"none came lately":     {[]int64{300, 100}, false, false, 0},
		"the first has waited": {[]int64{1190, 0}, false, false, 10 * ms},
		"a promise":            {[]int64{300}, true, false, 500 * ms},
		"enough promises":      {make([]int64, promisesNamed), true, false, 0},
	} {
		var tasks []state.Task
		for _, age := range c.agesMS {
			tasks = append(tasks, state.Task{EndedMS: now.UnixMilli() - age, ProofLater: c.later})
		}
		if got := linger(tasks, c.coming, opening/2, opening, now); got != c.want {
			t.Errorf("%s: %v instead of %v", name, got, c.want)
		}
		if !c.coming {
			c.want = 0
		}
		if got := linger(tasks, c.coming, opening, opening, now); got != c.want {
			t.Errorf("%s, with longer proofs: %v instead of %v", name, got, c.want)
		}
	}
	promises := []state.Task{
		{EndedMS: now.UnixMilli() - 1190, ProofLater: true}, {EndedMS: now.UnixMilli(), ProofLater: true},
	}
	if got := linger(promises, true, opening, opening, now); got != 10*ms {
		t.Errorf("promises of long proofs wait %v more, want 10ms", got)
	}
}
