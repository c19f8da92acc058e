package gateway

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"testing"
	"time"
)

const (
	tick = 5 * time.Millisecond
	// callerPatience is how long the callers of a trial wait, unless they state a deadline.
	callerPatience = 10 * time.Second
)

// A vendor is a model of some members and their link. Running batches share its servers equally.
type vendor struct {
	capacity

	servers float64
	// A row and a block each occupy a server for some time.
	row, block time.Duration
	// rate is the most calls of one row that it answers in a second.
	rate float64
}

var (
	garbledOnly = capacity{members: 3, garbledRows: 32, blockMin: math.MaxInt, blockRows: 32}
	ckksOnly    = capacity{members: 3, togetherMin: 8, blockMin: 8, blockRows: 64}
	either      = capacity{members: 3, garbledRows: 32, blockMin: 20, blockRows: 64}

	vendors = map[string]vendor{
		"garbled, slow link": {garbledOnly, 1, time.Second / 4, 0, 4},
		"garbled, CPUs":      {garbledOnly, 3, 75 * time.Millisecond, 0, 40},
		"CKKS, slow link":    {ckksOnly, 1, time.Second / 4, 2 * time.Second, 32},
		"CKKS, CPUs":         {ckksOnly, 3, time.Second / 2, 4 * time.Second, 48},
		"either":             {either, 1, 100 * time.Millisecond, 2 * time.Second, 32},
	}
)

// A trial runs a lane against a vendor, on a clock of its own.
type trial struct {
	vendor

	lane lane
	now  time.Time
	// queueTimeout and deadline describe the callers. unbounded turns the window off.
	queueTimeout, deadline time.Duration
	unbounded              bool
	// hangsUp lets the lane know when a caller's patience has ended.
	hangsUp bool

	arrived map[*waiter]time.Time
	gone    map[*waiter]chan struct{}
	// work has the time that each running batch still needs at a server.
	work map[*batch]float64
}

// A tally has the outcomes of some seconds of a trial.
type tally struct {
	// latencies are those of the answers that came in time, and late counts the others.
	latencies []time.Duration
	late      int
	// refused counts the refusals, and atOnce those on arrival.
	refused, atOnce int
}

func newTrial(v vendor) *trial {
	return &trial{
		vendor: v, lane: newLane(), now: time.Unix(0, 0), arrived: make(map[*waiter]time.Time),
		work: make(map[*batch]float64), gone: make(map[*waiter]chan struct{}),
	}
}

// offer sends calls of one row at a multiple of the vendor's rate.
func (r *trial) offer(load float64, d time.Duration) (t tally) {
	due := 0.0
	for range d / tick {
		r.now = r.now.Add(tick)
		r.serve(&t)
		for due += load * r.rate * tick.Seconds(); due >= 1; due-- {
			r.arrive(&t)
		}
		r.expire(&t)
	}
	return t
}

func (r *trial) arrive(t *tally) {
	w := newWaiter(1)
	w.adaptive = !r.unbounded
	w.failover = true
	if r.block > 0 {
		w.most = r.blockRows
	}
	w.caller.QueueTimeout = r.queueTimeout
	if r.deadline > 0 {
		w.caller.Deadline = r.now.Add(r.deadline)
	}

	if r.hangsUp {
		r.gone[w] = make(chan struct{})
		w.caller.Gone = r.gone[w]
	}

	r.arrived[w] = r.now
	r.add(w)
	if w.err != nil {
		t.atOnce++
	}
}

func (r *trial) add(w *waiter) { r.run(r.lane.arrive(r.now, r.capacity, w)) }

func (r *trial) run(started []*batch) {
	for _, b := range started {
		each := r.row
		if b.unanswered >= r.blockMin {
			each = r.block
		}
		r.work[b] = float64(b.gauge.units(b.unanswered)) * each.Seconds()
	}
}

// serve lets the running batches progress for one tick.
func (r *trial) serve(t *tally) {
	speed := min(1, r.servers/float64(len(r.lane.running)))
	for _, b := range slices.Clone(r.lane.running) {
		r.work[b] -= speed * tick.Seconds()
		if r.work[b] > 1e-9 {
			continue
		}

		r.lane.end(r.now, b, b.unanswered)
		for _, w := range b.open {
			latency := r.now.Sub(r.arrived[w])
			delete(r.arrived, w)
			if latency > cmp.Or(r.deadline, callerPatience) {
				t.late++
			} else {
				t.latencies = append(t.latencies, latency)
			}
		}
	}
	r.run(r.lane.advance(r.now, r.capacity))
}

// expire ends the calls that have waited for too long, and counts all refusals.
func (r *trial) expire(t *tally) {
	for _, w := range slices.Clone(r.lane.waiting) {
		if r.queueTimeout > 0 && r.now.Sub(r.arrived[w]) > r.queueTimeout {
			w.refuse(ErrQueueTimeout)
			r.lane.leave(r.now, w, ErrQueueTimeout)
		}
	}

	for w := range r.arrived {
		if w.err != nil {
			delete(r.arrived, w)
			t.refused++
		} else if r.gone[w] != nil && r.now.Sub(w.arrived) > callerPatience {
			r.hangUp(w)
		}
	}
}

func (r *trial) hangUp(w *waiter) {
	close(r.gone[w])
	delete(r.gone, w)
	if w.batch != nil {
		r.lane.desert(r.now, w)
		return
	}

	r.lane.leave(r.now, w, ErrStopped)
	delete(r.arrived, w)
}

// overload checks half a minute of a lasting overload, and the recovery from it.
func (r *trial) overload(t *testing.T, load float64) tally {
	t.Helper()
	start := r.offer(load, 10*time.Second)
	got := r.offer(load, 30*time.Second)

	share := float64(len(got.latencies)) / 30 / r.rate
	late, paid := start.late+got.late, start.late+got.late+len(start.latencies)+len(got.latencies)
	t.Logf("%g times: %.0f%% arrive, %d of %d are late, and %d of %d refusals come at once", load,
		100*share, late, paid, got.atOnce, got.refused)
	if share < 0.8 || late > paid/20 {
		t.Errorf("%g times: too few rows arrive, or too many are late", load)
	}

	r.offer(1/r.rate, 10*time.Second)
	if after := r.offer(1/r.rate, 5*time.Second); after.refused+after.late > 0 {
		t.Errorf("%g times: ten seconds later, %+v", load, after)
	}
	return got
}

func TestOverloadWithQueueTimeout(t *testing.T) {
	for name, v := range vendors {
		t.Run(name, func(t *testing.T) {
			for _, load := range []float64{2, 5} {
				r := newTrial(v)
				r.queueTimeout = 2 * time.Second
				if got := r.overload(t, load); v.block == 0 && got.atOnce < got.refused*7/10 {
					t.Errorf("%g times: too few refusals come at once", load)
				}
			}
		})
	}
}

// shedUnread returns the lane's verdict on a call of one row that it has not read.
func (r *trial) shedUnread(timeout time.Duration) error {
	w := newWaiter(1)
	w.adaptive = true
	w.failover = true
	w.most = r.blockRows
	w.caller.QueueTimeout = timeout
	return r.lane.shedUnread(r.now, r.capacity, w)
}

// No block ends here, so the lane cannot predict a wait.
func TestOverflowingQueueShedsUnreadCalls(t *testing.T) {
	r := newTrial(vendor{ckksOnly, 1, time.Hour, time.Hour, 500})
	r.queueTimeout = 2 * time.Second

	r.offer(1, r.queueTimeout/2)
	if err := r.shedUnread(r.queueTimeout); err != nil {
		t.Errorf("before any call has timed out: got %v, want no refusal", err)
	}

	r.offer(1, r.queueTimeout)
	if err := r.shedUnread(r.queueTimeout); !errors.Is(err, ErrQueueTimeout) {
		t.Errorf("while calls time out: got %v, want a refusal", err)
	}
	if err := r.shedUnread(0); err != nil {
		t.Errorf("without a queue timeout: got %v, want no refusal", err)
	}

	r.offer(0, r.queueTimeout)
	if err := r.shedUnread(r.queueTimeout); err != nil {
		t.Errorf("after the overload: got %v, want no refusal", err)
	}
}

func TestOverloadWithDeadlines(t *testing.T) {
	for name, deadlines := range map[string][]time.Duration{
		"garbled, slow link": {3 * time.Second, callerPatience},
		"garbled, CPUs":      {time.Second / 2, 3 * time.Second, callerPatience},
		"CKKS, slow link":    {callerPatience + 2*time.Second},
		"CKKS, CPUs":         {callerPatience},
	} {
		for _, deadline := range deadlines {
			t.Run(name+", "+deadline.String(), func(t *testing.T) {
				r := newTrial(vendors[name])
				r.deadline = deadline
				r.overload(t, 3)
			})
		}
	}
}

func TestOverloadWithHangups(t *testing.T) {
	r := newTrial(vendors["garbled, slow link"])
	r.hangsUp = true
	r.offer(5, 2*callerPatience)
	r.overload(t, 5)
}

// lightLoads returns the median latency of some loads below half of the capacity, and the refusals.
// Blocks fall into rhythms, which make the latency of any single load a matter of chance.
func lightLoads(v vendor, unbounded bool) (median time.Duration, refused int) {
	var latencies []time.Duration
	for percent := 5; percent < 50; percent += 4 {
		r := newTrial(v)
		r.unbounded = unbounded
		if !unbounded {
			r.queueTimeout = 2*time.Second + 2*v.block // A call may have to wait for blocks.
		}

		got := r.offer(float64(percent)/100, 40*time.Second)
		latencies = append(latencies, got.latencies...)
		refused += got.refused
	}

	slices.Sort(latencies)
	return latencies[len(latencies)/2], refused
}

func TestLightLoadIsNotDelayed(t *testing.T) {
	for name, v := range vendors {
		if v.garbledRows > 0 {
			v.rate = v.servers / v.row.Seconds() // Beyond that, rows must wait for a block.
		}

		usual, _ := lightLoads(v, true)
		median, refused := lightLoads(v, false)
		if median > usual*105/100 || refused > 0 {
			t.Errorf("%s: the median is %v instead of %v, with %d refusals", name, median, usual, refused)
		}
	}
}

func TestPatientCallersAreNeverRefused(t *testing.T) {
	r := newTrial(vendors["garbled, slow link"])
	if got := r.offer(5, 20*time.Second); got.refused > 0 {
		t.Errorf("%d calls were refused", got.refused)
	}

	stored := newWaiter(1)
	stored.caller = Caller{Deadline: r.now.Add(time.Millisecond), Stored: true}
	r.add(stored)
	if stored.err != nil {
		t.Errorf("a call with a key got %v", stored.err)
	}
}

func TestHopelessDeadlineIsRefusedUntilARetry(t *testing.T) {
	r := newTrial(vendors["garbled, slow link"])
	r.offer(0.25, 5*time.Second)
	r.offer(0, time.Second)

	w := newWaiter(1)
	w.caller.Deadline = r.now.Add(r.row / 2)
	r.add(w)
	if !errors.Is(w.err, ErrDeadline) {
		t.Fatalf("an idle lane has given a hopeless call the error %v", w.err)
	}

	r.deadline = r.row / 2
	if got := r.offer(1, 20*time.Second); got.late > 4 {
		t.Errorf("%d hopeless calls were paid for", got.late)
	}

	r.row /= 10
	r.offer(1, 6*time.Second)
	if got := r.offer(1, 5*time.Second); got.refused > 0 {
		t.Errorf("%d calls were refused after the vendor had become fast", got.refused)
	}
}

func TestRowsPassALargeBatch(t *testing.T) {
	r := newTrial(vendors["garbled, CPUs"])
	r.queueTimeout = 2 * time.Second
	r.offer(0.25, 5*time.Second)

	large := newWaiter(90)
	large.adaptive = true
	r.add(large)
	if got := r.offer(0.25, 5*time.Second); got.refused > 0 || large.batch == nil {
		t.Errorf("%d calls were refused beside a large one", got.refused)
	}
}

func TestGarbledRowsPassTheFirstBlock(t *testing.T) {
	v := vendors["either"]
	v.servers = 2
	v.block = time.Minute
	r := newTrial(v)
	r.queueTimeout = 2 * time.Second

	if got := r.offer(5, 20*time.Second); len(got.latencies) < 160 {
		t.Errorf("%d calls were answered beside the block", len(got.latencies))
	}
}
