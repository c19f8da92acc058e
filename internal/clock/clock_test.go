package clock_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/clock"
	"github.com/cerberus-host/cerberus/internal/clock/clocktest"
)

const (
	month = 30 * 24 * time.Hour
	year  = 365 * 24 * time.Hour
	life  = 10 * time.Minute
)

// world is a cluster of voters with a true time that only the test advances.
type world struct {
	now, log time.Time
	errors   []time.Duration
	clocks   []*clock.Clock
}

// newWorld starts voters whose log was last written some time ago.
func newWorld(down time.Duration, errors ...time.Duration) *world {
	w := &world{now: time.Now(), errors: errors}
	w.log = w.now.Add(-down).Round(0)
	for i := range errors {
		w.clocks = append(w.clocks, clock.New(
			func() time.Time { return clocktest.Step(w.now, w.errors[i]) },
			func() time.Time { return w.log }))
	}
	return w
}

// others implements clock.Voters for one voter.
type others struct {
	*world

	self int
}

func (o others) List() (list []abi.Address) {
	for i := range o.errors {
		if i != o.self {
			list = append(list, abi.Address{byte(i)})
		}
	}
	return list
}

func (o others) Clock(_ context.Context, who abi.Address) (time.Time, error) {
	return o.now.Add(o.errors[who[0]]), nil
}

func (w *world) poll(ctx context.Context) {
	for i, c := range w.clocks {
		c.Poll(ctx, others{w, i})
	}
}

// request shows every voter a request from a client whose clock is off by d.
func (w *world) request(d time.Duration) {
	for _, c := range w.clocks {
		c.Witness(w.now.Add(d+4*time.Minute), life)
	}
}

// want checks that the cluster time of every voter is off by d.
func (w *world) want(t *testing.T, when string, d time.Duration) {
	t.Helper()
	for i, c := range w.clocks {
		if got := c.Now().Sub(w.now); (got - d).Abs() > clock.Tolerance {
			t.Fatalf("%s: the time of voter %d is off by %s, want %s", when, i, got, d)
		}
	}
}

func eachCluster(t *testing.T, test func(t *testing.T, voters int, wrong time.Duration)) {
	t.Helper()
	for _, voters := range []int{1, 2, 3, 5} {
		for _, wrong := range []time.Duration{2 * year, -2 * year, 3 * time.Hour, -20 * time.Minute} {
			t.Run(fmt.Sprint(voters, " voters, ", wrong), func(t *testing.T) { test(t, voters, wrong) })
		}
	}
}

func TestStepKeepsTheMonotonicReading(t *testing.T) {
	for _, now := range []time.Time{time.Now(), clocktest.Step(time.Unix(1e9, 5), 0)} {
		stepped := clocktest.Step(now, year)
		if wall := stepped.Round(0).Sub(now); wall != year || stepped.Sub(now) != 0 {
			t.Errorf("the wall clock moved by %s, the monotonic one by %s", wall, stepped.Sub(now))
		}
	}
}

func TestOneClockJumps(t *testing.T) {
	eachCluster(t, func(t *testing.T, voters int, wrong time.Duration) {
		t.Helper()
		w := newWorld(0, make([]time.Duration, voters)...)
		w.poll(t.Context())
		w.errors[0] = wrong
		w.want(t, "after the jump", 0)
		for range 100 {
			w.now = w.now.Add(time.Hour)
			w.poll(t.Context())
			w.request(0)
			w.want(t, "while the clock is wrong", 0)
		}
		w.errors[0] = 0
		w.want(t, "after the correction", 0)
	})
}

func TestOneClockIsWrongAtStart(t *testing.T) {
	eachCluster(t, func(t *testing.T, voters int, wrong time.Duration) {
		t.Helper()
		errors := make([]time.Duration, voters)
		errors[0] = wrong
		w := newWorld(month, errors...)
		w.want(t, "at the start", -month)
		w.poll(t.Context())
		switch voters {
		case 1:
			w.request(0)
			w.want(t, "without a second clock", -month)
			w.errors[0] = 0
			w.request(0)
		case 2:
			w.want(t, "while the voters disagree", -month)
			w.request(0)
		}
		w.want(t, "with a second clock", 0)
	})
}

func TestDownForAMonth(t *testing.T) {
	for _, voters := range []int{1, 2, 3, 5} {
		w := newWorld(month, make([]time.Duration, voters)...)
		w.poll(t.Context())
		if voters == 1 {
			w.request(0)
		}
		w.want(t, fmt.Sprint(voters, " voters"), 0)
	}
}

// TestAllClocksStep covers machines that were suspended, and clocks that were all corrected.
func TestAllClocksStep(t *testing.T) {
	eachCluster(t, func(t *testing.T, voters int, step time.Duration) {
		t.Helper()
		w := newWorld(0, make([]time.Duration, voters)...)
		w.poll(t.Context())
		w.request(0)
		for i := range w.errors {
			w.errors[i] = step
		}
		w.poll(t.Context())
		if voters == 1 {
			if off := w.clocks[0].ForCertificates().Sub(w.now); off != step {
				t.Errorf("certificates are off by %s, so no client could connect", off-step)
			}
			w.request(step)
		}
		w.want(t, "after the step", step)
	})
}

func TestClientDoesNotOutvoteAVoter(t *testing.T) {
	w := newWorld(0, 0, 0)
	w.poll(t.Context())
	w.errors[0] = year
	w.poll(t.Context())
	w.request(year)
	w.want(t, "with a client on the wrong machine", 0)
	if s := w.clocks[0].Status(); s.Offset != year || s.Peers[abi.Address{1}] != 0 {
		t.Errorf("status %+v", s)
	}
}

func TestLogTimeThatIsAheadIsNoClock(t *testing.T) {
	w := newWorld(-2*year, 0, 0, 0)
	w.poll(t.Context())
	w.want(t, "after a poll", 0)
}
