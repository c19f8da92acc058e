package cores

import (
	"runtime"
	"sync"
	"sync/atomic"
)

// A worker that has just ended looks for more work before it goes to sleep, and a caller looks
// whether the last worker has ended: waking a goroutine takes longer than many a stage of a Plan
// does. The first looks take a nanosecond each; those after them, some hundred nanoseconds each,
// give the core to whoever else can run.
const (
	quickLooks = 2000
	looksMax   = quickLooks + 400
)

// looked is called after a look that found nothing.
func looked(times int) {
	if times >= quickLooks {
		runtime.Gosched()
	}
}

// Pool is a set of workers. It is safe for concurrent use.
type Pool struct {
	// count is the number of workers.
	count int
	// idle reaches workers that sleep.
	idle chan *job
	// seats has what each worker looks at: awake while it looks for work, its next job once it was
	// given one, nil while it works or sleeps.
	seats []atomic.Pointer[job]
	awake *job
	work  sync.WaitGroup
	// callers counts the loops and walks in progress.
	callers atomic.Int32
	// loops are those that ended, so that a call need not allocate one.
	loops sync.Pool
}

// job is work that workers may join: a loop or a walk.
type job struct {
	run func(seat int)
	// busy counts the workers that joined, left does, too, for those who look and do not sleep.
	busy sync.WaitGroup
	left atomic.Int64
	// failed is the first panic of a worker.
	failed atomic.Pointer[any]
}

// loop is one call of Each: workers take the next index until there is none.
type loop struct {
	job job
	do  func(seat, i int)
	end int64
	_   [cacheLine]byte
	// next is in a cache line of its own, because all workers write it.
	next atomic.Int64
}

// New starts the workers for a number of cores; 0 means GOMAXPROCS. Close stops them.
func New(count int) *Pool {
	if count == 0 {
		count = runtime.GOMAXPROCS(0)
	}
	p := &Pool{
		idle: make(chan *job), count: count - 1, seats: make([]atomic.Pointer[job], count-1),
		awake: &job{},
	}
	for i := range p.seats {
		p.work.Go(func() {
			for j := range p.idle {
				for j != nil {
					j.join(i + 1)
					j = p.look(&p.seats[i])
				}
			}
		})
	}
	return p
}

// look waits a little for the next job, and returns nil if there is none.
func (p *Pool) look(seat *atomic.Pointer[job]) *job {
	seat.Store(p.awake)
	for times := range looksMax {
		if j := seat.Load(); j != p.awake {
			seat.Store(nil)
			return j
		}
		looked(times)
	}
	return p.leave(seat)
}

// leave gives a seat up, unless it was given a job in the last moment.
func (p *Pool) leave(seat *atomic.Pointer[job]) *job {
	if seat.CompareAndSwap(p.awake, nil) {
		return nil
	}
	return seat.Swap(nil)
}

// Cores returns the number of goroutines that a call of Each occupies at most: that of the workers
// and one more for the caller.
func (p *Pool) Cores() int {
	if p == nil {
		return 1
	}
	return p.count + 1
}

// Close stops the workers when they are done. Nobody may call Each any more.
func (p *Pool) Close() {
	close(p.idle)
	p.work.Wait()
}

// Each calls do with 0 to n-1, in any order and on every core that is free, and returns when all
// calls have. A panic of one of them goes on in the caller.
func (p *Pool) Each(n int, do func(i int)) {
	p.EachSeat(n, func(_, i int) { do(i) })
}

// EachSeat is [Pool.Each] for work that needs memory of its own: calls that run at the same time
// have different seats, numbers below [Pool.Cores].
func (p *Pool) EachSeat(n int, do func(seat, i int)) {
	if p == nil || n <= 1 || p.count == 0 {
		for i := range n {
			do(0, i)
		}
		return
	}
	p.callers.Add(1)
	defer p.callers.Add(-1)
	l, ok := p.loops.Get().(*loop)
	if !ok {
		l = &loop{}
		l.job.run = l.run
	}
	l.do, l.end = do, int64(n)
	l.next.Store(0)
	p.invite(&l.job, n-1)
	l.run(0)
	l.job.wait()
	// Only a loop that ended well is used again: after a panic of the caller's part workers may
	// still be at it.
	l.do = nil
	p.loops.Put(l)
}

// run takes indices until none is left.
func (l *loop) run(seat int) {
	for i := l.next.Add(1) - 1; i < l.end; i = l.next.Add(1) - 1 {
		l.do(seat, int(i))
	}
}

// share returns the number of cores that each caller may occupy, rounded up.
func (p *Pool) share() int {
	callers := max(1, int(p.callers.Load()))
	return (p.Cores() + callers - 1) / callers
}

// invite hands the job to workers that have nothing to do, as many as wanted: first to those that
// are awake.
func (p *Pool) invite(j *job, wanted int) {
	for i := range p.seats {
		if wanted == 0 {
			return
		}
		if p.seats[i].Load() != p.awake {
			continue
		}
		j.expect(1)
		if p.seats[i].CompareAndSwap(p.awake, j) {
			wanted--
		} else {
			j.expect(-1)
		}
	}
	for range wanted {
		j.expect(1)
		select {
		case p.idle <- j:
		default:
			j.expect(-1)
			return
		}
	}
}

// expect counts a worker that joins, or one that has left.
func (j *job) expect(workers int) {
	j.left.Add(int64(workers))
	j.busy.Add(workers)
}

// join is a worker's part.
func (j *job) join(seat int) {
	defer j.expect(-1)
	defer func() {
		if failure := recover(); failure != nil {
			first := failure // a variable of its own, because it takes memory
			j.failed.CompareAndSwap(nil, &first)
		}
	}()
	j.run(seat)
}

// wait returns when all workers have left, and continues the panic of one of them.
func (j *job) wait() {
	for times := 0; times < looksMax && j.left.Load() > 0; times++ {
		looked(times)
	}
	j.busy.Wait()
	if failure := j.failed.Swap(nil); failure != nil {
		panic(*failure)
	}
}
