package admission_test

import (
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/internal/admission"
)

// The simulations in client/internal/exchange and cmd/internal/gateway test the window under load.

// A bench fills a window with single units, and ends them all together.
type bench struct {
	admission.Window

	now time.Time
}

// round returns the number of units that were admitted. Their duration depends on that number.
func (b *bench) round(duration func(units int) time.Duration) int {
	const most = 200

	var tickets []*admission.Ticket
	for len(tickets) < most && b.Admits(1) {
		tickets = append(tickets, b.Start(b.now, 1))
	}

	b.now = b.now.Add(duration(len(tickets)))
	for _, t := range tickets {
		b.Finish(b.now, t, 1)
	}
	return len(tickets)
}

func TestLimitFollowsTheBottleneck(t *testing.T) {
	var b bench
	for _, c := range []struct {
		each, latency time.Duration
		least, most   int
	}{
		{time.Second / 4, 0, 8, 11},
		{time.Second / 40, 0, 70, 90},
		{time.Second, 0, 2, 4},
		// Latency alone does not close the window, once a unit has shown it without others.
		{0, time.Minute, 8, 200},
	} {
		units := 0
		for range 300 {
			units = b.round(func(n int) time.Duration { return c.latency + time.Duration(n)*c.each })
		}
		if units < c.least || units > c.most {
			t.Errorf("%+v: %d units run at once", c, units)
		}
	}
}

func TestFaultsDoNotHoldTheWindow(t *testing.T) {
	var b bench
	stuck := b.Start(b.now, 1)
	if b.Admits(1) {
		t.Error("the window exceeds its initial limit")
	}

	stuck.Overdue = true
	if !b.Admits(1) {
		t.Error("overdue work keeps its place")
	}

	b.Finish(b.now.Add(time.Millisecond), stuck, 0)
	if got := b.Limit(1); got != 0 {
		t.Errorf("a quick failure has raised the limit to %d", got)
	}
}

func TestOverdueWorkKeepsNoPredictionAlive(t *testing.T) {
	var b bench
	for range 4 {
		b.round(func(int) time.Duration { return time.Minute })
	}
	b.Start(b.now, 1).Overdue = true

	soon, later := b.Duration(b.now, 1), b.Duration(b.now.Add(10*time.Second), 1)
	if soon != time.Minute || later != 0 {
		t.Errorf("the prediction is %v, and ten seconds later %v", soon, later)
	}
}
