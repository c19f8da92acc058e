package cores

import "sync/atomic"

// Walk runs the tasks of a [Graph] on a [Pool], each as soon as its predecessors have ended.
// It may be run many times, but not concurrently, and allocates nothing when it runs.
type Walk struct {
	pool  *Pool
	graph *Graph
	do    func(seat, task int)
	job   job
	// waiting has, for each task, the number of predecessors that have not ended, or ended.
	waiting []atomic.Int32
	// ready has a queue for each seat.
	ready []readyQueue
	// stopped tells the workers to leave. asleep is set while the caller waits for wake.
	stopped, asleep atomic.Bool
	wake            chan struct{}
	_               [cacheLine]byte
	// idle counts the goroutines that are looking for a task.
	idle atomic.Int32
}

// ended marks a task that has ended in Walk.waiting.
const ended = -1

// idleLooks is how often a goroutine looks for a ready task before it gives up its core. It is
// about as long as a long task takes, because the end of that task is the usual reason to wait.
const idleLooks = quickLooks + 2000

// WalkBytes returns the memory of a [Walk] over a number of tasks.
func WalkBytes(tasks int) int64 { return 2 * indexBytes * int64(tasks) }

// NewWalk prepares to call do for every task of g, whose homes must be below [Pool.Cores].
// Calls that run at the same time have different seats, as in [Pool.EachSeat].
func (p *Pool) NewWalk(g *Graph, do func(seat, task int)) *Walk {
	if p == nil {
		p = &Pool{}
	}
	w := &Walk{
		pool: p, graph: g, do: do, waiting: make([]atomic.Int32, len(g.needs)),
		ready: make([]readyQueue, p.Cores()), wake: make(chan struct{}, 1),
	}
	w.job.run = w.help
	counts := make([]int, len(w.ready))
	for _, home := range g.homes {
		counts[home]++
	}
	for seat, count := range counts {
		w.ready[seat].heap = make([]int32, 0, count)
	}
	return w
}

// Run runs all tasks. It calls report on the caller's goroutine, before the first task, between
// tasks and after the last one, with a number below which all tasks have ended. An error from
// report ends the walk and is returned; a panic in a task ends it and continues in the caller.
// In every case, no task is running when Run returns.
func (w *Walk) Run(report func(done int) error) error {
	w.reset()
	w.pool.callers.Add(1)
	defer w.finish()
	for done := 0; !w.stopped.Load(); {
		for done < len(w.waiting) && w.waiting[done].Load() == ended {
			done++
		}
		if err := report(done); err != nil || done == len(w.waiting) {
			return err
		}
		if !w.runOne(0) && !w.await(&w.waiting[done]) {
			w.sleep(&w.waiting[done])
		}
	}
	return nil // finish panics
}

func (w *Walk) reset() {
	w.stopped.Store(false)
	for seat := range w.ready {
		w.ready[seat].reset()
	}
	for task, needs := range w.graph.needs {
		w.waiting[task].Store(needs)
		if needs == 0 {
			w.ready[w.graph.homes[task]].push(int32(task))
		}
	}
}

// finish waits for the workers to leave.
func (w *Walk) finish() {
	w.stopped.Store(true)
	w.pool.callers.Add(-1)
	w.job.wait()
}

// help is a worker's part. The worker leaves when it finds no task for a while, or when the walk
// has more than its share of the cores; recruit brings it back.
func (w *Walk) help(seat int) {
	panicked := true
	defer func() {
		if panicked {
			w.stopped.Store(true)
			w.rouse()
		}
	}()
	for !w.stopped.Load() && w.vacancies() >= 0 && (w.runOne(seat) || w.await(nil)) {
		w.rouse()
	}
	panicked = false
}

// vacancies returns the number of workers that may still join, negative if there are too many.
func (w *Walk) vacancies() int { return w.pool.share() - 1 - int(w.job.left.Load()) }

// runOne runs a ready task and releases its successors. It reports whether it found one.
func (w *Walk) runOne(seat int) bool {
	task := w.take(seat)
	if task == noTask {
		return false
	}
	w.recruit()
	w.do(seat, int(task))
	g := w.graph
	for _, next := range g.successors[g.first[task]:g.first[task+1]] {
		if w.waiting[next].Add(-1) == 0 {
			w.ready[g.homes[next]].push(next)
		}
	}
	w.waiting[task].Store(ended)
	return true
}

// take returns the lowest ready task of a seat or, if it has none, the lowest of all. A caller
// without workers ignores the homes, and so runs the tasks in order.
func (w *Walk) take(seat int) int32 {
	q := &w.ready[seat]
	if q.lowest.Load() == noTask || w.job.left.Load() == 0 {
		if q = w.lowest(); q == nil {
			return noTask
		}
	}
	return q.pop()
}

// lowest returns the queue with the lowest ready task, or nil if all are empty.
func (w *Walk) lowest() *readyQueue {
	var found *readyQueue
	least := int32(noTask)
	for seat := range w.ready {
		if task := w.ready[seat].lowest.Load(); task < least {
			found, least = &w.ready[seat], task
		}
	}
	return found
}

// recruit invites a worker for each ready task that no idle goroutine is about to take.
func (w *Walk) recruit() {
	vacancies := w.vacancies()
	if vacancies <= 0 {
		return
	}
	surplus := -w.idle.Load()
	for seat := range w.ready {
		surplus += w.ready[seat].length.Load()
	}
	if surplus > 0 {
		w.pool.invite(&w.job, min(vacancies, int(surplus)))
	}
}

// changed reports whether a task is ready, the walk was stopped, or the watched task, if there is
// one, has ended.
func (w *Walk) changed(watched *atomic.Int32) bool {
	return w.lowest() != nil || w.stopped.Load() || watched != nil && watched.Load() == ended
}

// await spins for a while and reports whether the walk has changed.
func (w *Walk) await(watched *atomic.Int32) bool {
	w.idle.Add(1)
	defer w.idle.Add(-1)
	for times := range idleLooks {
		if w.changed(watched) {
			return true
		}
		looked(times)
	}
	return false
}

// sleep blocks the caller until a worker has ended a task. The caller sets asleep before it looks
// at the walk, and a worker changes the walk before it looks at asleep, so no wake-up is lost.
func (w *Walk) sleep(watched *atomic.Int32) {
	w.asleep.Store(true)
	if w.changed(watched) && w.asleep.CompareAndSwap(true, false) {
		return
	}
	<-w.wake
}

// rouse wakes the caller if it sleeps.
func (w *Walk) rouse() {
	if w.asleep.Load() && w.asleep.CompareAndSwap(true, false) {
		w.wake <- struct{}{}
	}
}
