package gateway

import (
	"errors"
	"fmt"
	"testing"
	"time"
)

const second = time.Second

var (
	oneNode    = provers{nodes: 1, lone: 3 * second, opening: 0.3, group: 1}
	threeNodes = provers{nodes: 3, lone: 3 * second, opening: 0.3, group: 2}
	oneMachine = provers{
		nodes: 3, lone: 3 * second, opening: 0.3, group: 2, oneMachine: true, race: true,
	}

	proverModels = map[string]provers{
		"one node":         oneNode,
		"one slow node":    {nodes: 1, lone: 20 * second, opening: 0.3, group: 1},
		"one fast node":    {nodes: 1, lone: second / 2, opening: 0.3, group: 8},
		"large opening":    {nodes: 1, lone: second, opening: 0.9, group: 16},
		"one machine":      oneMachine,
		"three nodes":      threeNodes,
		"three slow nodes": {nodes: 3, lone: 20 * second, opening: 0.3, group: 1},
		"seven nodes":      {nodes: 7, lone: 3 * second, opening: 0.3, group: 2},
	}

	callerKinds = map[string]func(*crowd){
		"hangups":         func(*crowd) {},
		"priced":          func(c *crowd) { c.priced = true },
		"patient hangups": func(c *crowd) { c.patience = 8 * c.lone },
		"queue timeout":   func(c *crowd) { c.queueTimeout = c.lone * 2 / 3 },
		"deadlines":       func(c *crowd) { c.deadlines = true },
	}
)

// overload checks that a share of the capacity arrives in time, and that few proofs are wasted.
func (c *crowd) overload(t *testing.T, name string, load, least float64) {
	t.Helper()
	checkOverload(t, name, load, least, c)
}

// checkOverload is [crowd.overload] for the sum of some crowds, which depends less on chance.
func checkOverload(t *testing.T, name string, load, least float64, crowds ...*crowd) {
	t.Helper()
	const lones = 60

	var share float64
	var begun, wasted, refused, atOnce int
	for _, c := range crowds {
		got := c.offer(load, lones)
		share += float64(got.answered) / lones / c.rate() * c.slowdown / float64(len(crowds))
		begun, wasted = begun+got.begun, wasted+got.wasted
		refused, atOnce = refused+got.refused, atOnce+got.atOnce
	}

	if share < least || wasted > begun/10 || atOnce < refused/2 {
		t.Errorf("%s, %g times: %.0f%% arrive, %d of %d proofs are wasted, and %d of %d refusals come "+
			"at once", name, load, 100*share, wasted, begun, atOnce, refused)
	}
}

// Each server is new, so its first guesses count too.
func TestProversUnderOverload(t *testing.T) {
	for _, proofs := range []bool{true, false} {
		for _, load := range []float64{2, 5} {
			for name, p := range proverModels {
				var crowds []*crowd
				for _, configure := range callerKinds {
					c := newCrowd(p, proofs)
					configure(c)
					crowds = append(crowds, c)
				}
				checkOverload(t, fmt.Sprintf("%s, proofs %v", name, proofs), load, 0.8, crowds...)
			}
		}
	}
}

// With few tasks under way, one node can get several while another has none.
func TestNodesThatRaceForTasks(t *testing.T) {
	p := threeNodes
	p.race = true

	c := newCrowd(p, true)
	c.patience = 8 * p.lone
	c.overload(t, "hangups", 5, 0.65)
}

// A full task would take the client four times as long as its proof, or just as long.
func TestRowsThatCostMoreThanTheirProof(t *testing.T) {
	for _, rowsInAProof := range []time.Duration{100, 400} {
		for _, deadlines := range []bool{true, false} {
			c := newCrowd(oneNode, false)
			c.places, c.rows, c.rowTime = 400, 10, c.lone/rowsInAProof
			c.patience, c.deadlines = 8*c.lone, deadlines
			c.overload(t, fmt.Sprintf("%v a row, deadlines %v", c.rowTime, deadlines), 2, 0.8)
		}
	}
}

func TestNewServerMeetsABurst(t *testing.T) {
	for kind, configure := range callerKinds {
		c := newCrowd(oneMachine, true)
		configure(c)

		// Thirty calls arrive in the time of ten answers.
		for step := range 20 * steps {
			if step*3%steps < 3 && step < 10*steps {
				c.call(1)
			}
			c.step()
		}

		if c.answered < 8 || c.wasted > 3 {
			t.Errorf("%s: %+v", kind, c.outcomes)
		}
	}
}

func TestPatientCallersWaitForABoundedTime(t *testing.T) {
	c := newCrowd(oneNode, true)
	c.patience = 0
	for range 100 {
		c.call(1)
	}

	bound := DefaultWait + 3*c.lone
	got := c.offer(0, 20)
	if got.answered < 10 || got.answered+got.refused != 100 || got.longest > bound {
		t.Errorf("a burst: %+v", got)
	}

	if c.overload(t, "a lasting load", 3, 0.9); c.longest > bound {
		t.Errorf("a call took %v", c.longest)
	}
	c.call(1)
	c.call(1)
	if err := c.call(1).err; !errors.Is(err, ErrOverloaded) {
		t.Errorf("got %v", err)
	}
}

func TestSharedTasksRefuseNothingBelowTheCapacity(t *testing.T) {
	for kind, configure := range callerKinds {
		c := newCrowd(threeNodes, false)
		c.places = 64
		configure(c)

		// A timeout that is shorter than a proof can pass before the window has grown.
		got := c.offer(0.1, 40)
		if got.gaveUp > 0 || got.refused > 0 && (c.queueTimeout == 0 || got.refused > got.answered/20) {
			t.Errorf("%s: %+v", kind, got)
		}
	}
}

// Each of 64 callers asks again shortly after its answer.
func TestReturningCallersShareOneTask(t *testing.T) {
	for name, p := range proverModels {
		c := newCrowd(p, false)
		c.places = 1000

		for range 20 * steps {
			for range min(64-len(c.calls), 40) {
				c.call(1)
			}
			c.step()
		}

		if c.answered < 50*c.begun || c.refused+c.gaveUp > 0 {
			t.Errorf("%s: %+v", name, c.outcomes)
		}
	}
}

func TestLoneCallerNeverLingers(t *testing.T) {
	c := newCrowd(oneNode, false)
	for range 5 {
		if c.call(1).batch == nil {
			t.Fatal("a call has to wait")
		}
		for len(c.calls) > 0 {
			c.step()
		}
	}
}

// At first, every task is canceled before it can show the new speed.
func TestProversBecomeSlower(t *testing.T) {
	for _, deadlines := range []bool{true, false} {
		c := newCrowd(provers{nodes: 3, lone: 3 * second, group: 8, oneMachine: true}, true)
		c.patience, c.deadlines = 6*c.lone, deadlines
		c.offer(3, 30)

		c.slowdown = 2.5
		c.offer(3, 15)
		c.overload(t, fmt.Sprintf("deadlines %v", deadlines), 3, 0.8)
	}
}

func TestStuckTaskHoldsUpNoOther(t *testing.T) {
	c := newCrowd(threeNodes, false)
	c.patience = 0
	c.offer(0.1, 10)
	c.offer(0, 3)

	w := c.call(1)
	for i := range c.all {
		c.all[i].stuck = len(c.all[i].owed) > 0
	}

	c.call(1)
	if got := c.offer(0, 8); got.answered != 1 || c.gone[w] == nil {
		t.Errorf("%+v", got)
	}
}

func TestImpatientCallersCauseNoRefusals(t *testing.T) {
	for _, age := range []int{steps / 5, steps * 3 / 2} {
		c := newCrowd(provers{nodes: 1, lone: 3 * second, opening: 0.9, group: 1}, false)
		c.patience = 0
		c.offer(0.3, 10)

		// Two callers leave early, in a task that took longer than usual and had a third.
		c.offer(0, 3)
		c.call(1)
		impatient := []*waiter{c.call(1), c.call(1)}
		c.call(1)
		for range age {
			c.step()
		}
		for _, w := range impatient {
			c.hangUp(w)
			delete(c.gone, w)
		}

		c.offer(0, 2)
		if got := c.offer(0.5, 10); got.refused > 0 {
			t.Errorf("after hangups at step %d: %+v", age, got)
		}
	}
}

func TestBatchIsCanceledOnlyIfItIsFreeAndUnwanted(t *testing.T) {
	for name, spare := range map[string]func(*waiter){
		"":        nil,
		"a price": func(w *waiter) { w.revocable = false },
		"a key":   func(w *waiter) { w.caller.Stored = true },
	} {
		c := newCrowd(oneNode, false)
		c.call(1)
		first, last := c.call(1), c.call(1)
		for first.batch == nil {
			c.step()
		}

		canceled := false
		first.batch.cancel = func(error) { canceled = true }
		if spare != nil {
			spare(first)
		}

		if c.lane.desert(c.now, first); canceled {
			t.Errorf("%s: the batch was canceled although it has a caller", name)
		}
		if c.lane.desert(c.now, last); canceled != (spare == nil) {
			t.Errorf("%s: canceled is %v", name, canceled)
		}
	}
}

func TestCanceledTaskIsNoMeasurement(t *testing.T) {
	c := newCrowd(oneNode, true)
	c.offer(0.3, 20)
	c.offer(0, 3)
	limit, fastest := c.lane.blocks.Limit(taskUnits), c.lane.blocks.Fastest(taskUnits)

	for range 10 {
		w := c.call(1)
		c.step()
		c.hangUp(w)
		delete(c.gone, w)
	}

	w := &c.lane.blocks
	if w.Limit(taskUnits) != limit || w.Fastest(taskUnits) != fastest ||
		c.lane.hangups.patience(c.now) > 0 {
		t.Errorf("quick hangups have changed the estimates: %+v", c.lane)
	}
}
