package cores_test

import (
	"errors"
	"math/rand/v2"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cerberus-host/cerberus/internal/cores"
)

func ignore(int) error { return nil }

// randomTasks returns tasks with up to three predecessors each.
func randomTasks(seed uint64, count, seats int) []cores.Task {
	r := rand.New(rand.NewPCG(seed, 0))
	tasks := make([]cores.Task, count)
	for i := range tasks {
		tasks[i].Home = r.Int32N(int32(seats))
		for range r.IntN(min(i, 3) + 1) {
			tasks[i].After = append(tasks[i].After, int32(i-1-r.IntN(min(i, 20))))
		}
	}
	return tasks
}

// checkWalk runs a walk several times. Its counters are not atomic, so that the race detector
// checks that a task happens after its predecessors and after the seat's previous task.
func checkWalk(t *testing.T, p *cores.Pool, tasks []cores.Task) {
	t.Helper()
	runs, taken, round := make([]int, len(tasks)), make([]bool, p.Cores()), 0
	w := p.NewWalk(cores.NewGraph(tasks), func(seat, task int) {
		if taken[seat] {
			t.Errorf("seat %d is taken", seat)
		}
		taken[seat] = true
		for _, before := range tasks[task].After {
			if runs[before] != round {
				t.Errorf("task %d starts before task %d has ended", task, before)
			}
		}
		runtime.Gosched()
		runs[task]++
		taken[seat] = false
	})
	for round = 1; round <= 3; round++ {
		reported := 0
		err := w.Run(func(done int) error {
			for ; reported < done; reported++ {
				if runs[reported] != round {
					t.Errorf("task %d is reported after %d runs in round %d", reported, runs[reported], round)
				}
			}
			return nil
		})
		if err != nil || reported != len(tasks) {
			t.Errorf("%d of %d tasks were reported, error %v", reported, len(tasks), err)
		}
	}
}

// TestWalk runs random graphs, alone and concurrently on one pool.
func TestWalk(t *testing.T) {
	checkWalk(t, nil, randomTasks(0, 100, 1))
	for _, count := range []int{1, 2, 3, 16} {
		pool := cores.New(count)
		defer pool.Close()
		checkWalk(t, pool, nil)
		checkWalk(t, pool, randomTasks(0, 100, count))
		var group sync.WaitGroup
		for seed := range uint64(3) {
			group.Go(func() { checkWalk(t, pool, randomTasks(1+seed, 100, count)) })
		}
		group.Wait()
	}
}

// TestWalkOnBusyPool asserts that a walk takes no worker beyond its share, and then runs its tasks
// in order whatever their homes.
func TestWalkOnBusyPool(t *testing.T) {
	pool := cores.New(2)
	defer pool.Close()
	next := 0
	inner := pool.NewWalk(cores.NewGraph(randomTasks(0, 300, 2)), func(seat, task int) {
		if seat != 0 || task != next {
			t.Errorf("task %d on seat %d, want task %d on seat 0", task, seat, next)
		}
		next++
		runtime.Gosched()
	})
	// The outer walk has one task, so it counts as a caller and leaves the worker idle.
	outer := pool.NewWalk(cores.NewGraph(make([]cores.Task, 1)), func(int, int) {
		if err := inner.Run(ignore); err != nil {
			t.Error(err)
		}
	})
	if err := outer.Run(ignore); err != nil {
		t.Error(err)
	}
}

// withWorker runs a walk of independent tasks in which a worker takes part, and calls do in the
// worker's first task. Until then the caller's tasks wait for the worker, if one was invited.
func withWorker(t *testing.T, p *cores.Pool, report func(int) error, do func(*cores.Walk)) error {
	t.Helper()
	var joined atomic.Bool
	var w *cores.Walk
	w = p.NewWalk(cores.NewGraph(make([]cores.Task, 100)), func(seat, _ int) {
		if seat != 0 && !joined.Swap(true) {
			do(w)
		}
		for runtime.Gosched(); w.Workers() > 0 && !joined.Load(); {
			runtime.Gosched()
		}
	})
	for range 1000 {
		if err := w.Run(report); err != nil || joined.Load() {
			return err
		}
	}
	t.Fatal("no worker joined")
	return nil
}

func untilAsleep(w *cores.Walk) {
	for !w.Asleep() {
		runtime.Gosched()
	}
}

// TestWalkWakesCaller lets the last task end while the caller sleeps.
func TestWalkWakesCaller(t *testing.T) {
	pool := cores.New(2)
	defer pool.Close()
	if err := withWorker(t, pool, ignore, untilAsleep); err != nil {
		t.Error(err)
	}
}

// TestWalkPanic asserts that a worker's panic reaches a sleeping caller.
func TestWalkPanic(t *testing.T) {
	pool := cores.New(2)
	defer pool.Close()
	const failure = "broken task"
	defer func() {
		if got := recover(); got != failure {
			t.Errorf("recovered %v, want %q", got, failure)
		}
	}()
	err := withWorker(t, pool, ignore, func(w *cores.Walk) {
		untilAsleep(w)
		panic(failure)
	})
	t.Errorf("the walk returned %v", err)
}

// TestWalkError asserts that an error ends a walk, but only after the running tasks.
func TestWalkError(t *testing.T) {
	pool := cores.New(2)
	defer pool.Close()
	want := errors.New("enough")
	var joined, refused, ended atomic.Bool
	report := func(int) error {
		if !joined.Load() {
			return nil
		}
		refused.Store(true)
		return want
	}
	err := withWorker(t, pool, report, func(w *cores.Walk) {
		joined.Store(true)
		for !refused.Load() && !w.Asleep() {
			runtime.Gosched()
		}
		for range 100 {
			runtime.Gosched()
		}
		ended.Store(true)
	})
	if !errors.Is(err, want) || !ended.Load() {
		t.Errorf("error %v, the worker's task has ended: %t", err, ended.Load())
	}
}
