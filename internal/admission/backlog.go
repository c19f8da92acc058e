package admission

import (
	"slices"
	"time"
)

// Backlog predicts after what times work of some units starts and is delivered, if further units
// wait ahead of it. Both are 0 if that is unknown.
//
// It suits work that is so slow that callers wait for only a few tickets. [Window.Duration] then
// has too few samples, and its margin would leave the servers idle. Here it does not matter whether
// work waits before the window or behind it: all of it is delivered at the measured rate.
func (w *Window) Backlog(now time.Time, ahead, units int) (wait, total time.Duration) {
	if w.isStale(now) {
		return 0, 0
	}
	if len(w.samples) == 0 {
		return 0, w.missed
	}

	ahead += w.load(limitMax)
	if ahead == 0 {
		return 0, w.Fastest(units)
	}

	each := time.Duration(float64(time.Second) / w.median)
	wait = time.Duration(ahead-w.Limit(units)) * each
	if wait > 0 && w.active() > 0 {
		first := time.Duration(w.running[0].units) * each
		wait = max(wait, first) - min(now.Sub(w.progress), first)
	}
	wait = max(wait, 0)

	// Only more work can show that there is a further server.
	load := max(ahead, units)
	if w.Saturated() {
		load = ahead + units
	}
	return wait, max(time.Duration(load)*each*5/4, wait+w.Fastest(units))
}

// Saturated reports whether recent work was slowed down by other work.
func (w *Window) Saturated() bool {
	return slices.ContainsFunc(w.samples, func(s sample) bool { return s.queued })
}

// Fastest returns the time for some units at the best recent pace, or 0 if that is unknown.
func (w *Window) Fastest(units int) time.Duration {
	pace := w.pace
	for _, s := range w.samples {
		pace = min(pace, s.pace)
	}
	return time.Duration(units) * pace
}

// Slowest returns the same for the worst recent pace.
func (w *Window) Slowest(units int) time.Duration {
	var pace time.Duration
	for _, s := range w.samples {
		pace = max(pace, s.pace)
	}
	return time.Duration(units) * pace
}

// Abandon removes work that was stopped because its answer is no longer wanted.
//
// Its age is only a lower bound on its duration, and says nothing unless all recent work was
// faster. Those samples are then out of date. If they stayed, a window that has become too wide
// would have all its work stopped, and never get another sample.
func (w *Window) Abandon(now time.Time, t *Ticket) {
	w.Finish(now, t, 0)

	age := now.Sub(t.began)
	switch {
	case len(w.samples) == 0:
		w.missed = max(w.missed, age)
	case age > w.Slowest(t.units):
		pace := age / time.Duration(t.units)
		w.samples = nil
		w.record(sample{units: t.units + t.others, duration: age, pace: pace, queued: true})
	}
}
