// Package admission bounds the work that a client has in progress by what its servers and its link
// deliver, and predicts how long further work would take.
//
// The rule is Little's law. A [Window] measures the rate at which work is delivered, and the time
// that one unit takes alone. New work may start if all that is in progress would be delivered
// within the time that the new work needs alone, plus [Slack]. While more work brings more answers,
// the rate rises, and the limit with it. Once it only makes a queue at the bottleneck, the rate
// stays, and that queue stays about as long as Slack. The bottleneck can be any CPU or link.
//
// The package reads no clock, and sees only amounts of work and times.
package admission

import (
	"slices"
	"time"
)

const (
	// Slack is the delay that work may suffer from other work. With less, chance leaves some of
	// several slow servers idle.
	Slack = 2 * time.Second

	// limitMax keeps the limit within an int.
	limitMax = 1 << 20

	// A Window remembers samplesMax deliveries. Most predictions need samplesMin.
	samplesMin, samplesMax = 3, 8
	// retryAfter is the idle time after which a Window no longer predicts a duration. If a prediction
	// has all work refused, nothing else would show that the servers have recovered.
	retryAfter = 5 * time.Second
)

// A Window tracks work that is counted in units of similar cost, such as rows or blocks. The zero
// value is ready for use. It is not safe for concurrent use.
type Window struct {
	// Initial is the limit until the first work has been delivered.
	Initial int

	running []*Ticket
	// samples has the latest deliveries, oldest first.
	samples []sample
	// rate is their upper quartile, in units a second. If several tickets end together, only the last
	// shows the whole rate.
	rate float64
	// median is the median of the same rates.
	median float64
	// pace is the time for one unit without other work, or 0 while that is unknown.
	pace time.Duration
	// progress is the time at which work last ended, or began in an empty window.
	progress time.Time
	// missed is the longest time for which work ran in vain before any was delivered.
	missed time.Duration
}

// A Ticket is work in progress.
type Ticket struct {
	// Overdue work is held up by a fault, and leaves its place to other work.
	Overdue bool

	units int
	began time.Time
	// others counts the units of other tickets that were delivered meanwhile.
	others int
	// shared reports that another ticket has run at the same time.
	shared bool
}

// A sample has the duration of a ticket, and all units that were delivered in that time.
type sample struct {
	units    int
	duration time.Duration
	// pace is the duration for each of the ticket's own units.
	pace time.Duration
	// queued reports that the ticket took much longer than alone, so the bottleneck was full.
	queued bool
}

// Limit returns the most units that may be in progress when work of some units starts.
func (w *Window) Limit(units int) int {
	if len(w.samples) == 0 {
		return w.Initial
	}

	target := Slack.Seconds() + float64(units)*w.pace.Seconds()
	return int(min(w.rate*target, limitMax))
}

// Admits reports whether work of some units may start. An empty window admits any amount.
func (w *Window) Admits(units int) bool { return w.Excess(units) == 0 }

// Excess returns the units that must be delivered before work of some units is admitted.
func (w *Window) Excess(units int) int { return max(0, w.load(units)-w.Limit(units)) }

// load returns the units in progress, as they weigh on work of some units.
func (w *Window) load(units int) int {
	load := 0
	for _, t := range w.running {
		if !t.Overdue {
			load += w.weight(t.units, units)
		}
	}
	return load
}

// weight returns how much some units count for other work. Small work overtakes large work, because
// both share the bottleneck. One large ticket must therefore not fill the window.
func (w *Window) weight(units, other int) int { return min(units, max(other, w.Limit(other)/2)) }

// Start adds work, which the caller must finish.
func (w *Window) Start(now time.Time, units int) *Ticket {
	t := &Ticket{units: units, began: now, shared: len(w.running) > 0}
	if !t.shared {
		w.progress = now
	}
	for _, other := range w.running {
		other.shared = true
	}

	w.running = append(w.running, t)
	return t
}

// Finish removes work, of which some units were delivered. Without any, its duration is ignored.
func (w *Window) Finish(now time.Time, t *Ticket, delivered int) {
	w.running = slices.DeleteFunc(w.running, func(other *Ticket) bool { return other == t })
	w.progress = now
	if delivered == 0 {
		return
	}

	for _, other := range w.running {
		other.others += w.weight(delivered, other.units)
	}

	// Shared work can only lower the pace. Otherwise a queue would count as the usual time, and would
	// justify a longer queue.
	duration := max(now.Sub(t.began), time.Microsecond)
	pace := duration / time.Duration(delivered)
	if !t.shared || pace < w.pace {
		w.pace = pace
	}

	queued := pace > w.pace*3/2
	w.record(sample{units: delivered + t.others, duration: duration, pace: pace, queued: queued})
}

func (w *Window) record(s sample) {
	if len(w.samples) == samplesMax {
		w.samples = slices.Delete(w.samples, 0, 1)
	}
	w.samples = append(w.samples, s)

	rates := make([]float64, len(w.samples))
	for i, s := range w.samples {
		rates[i] = float64(s.units) / s.duration.Seconds()
	}
	slices.Sort(rates)
	w.rate = rates[len(rates)*3/4]
	w.median = rates[len(rates)/2]
}

// Wait predicts the time until some further units have been delivered. It returns 0 if that is
// unknown.
func (w *Window) Wait(now time.Time, units int) time.Duration {
	if len(w.samples) < samplesMin || w.active() == 0 {
		return 0
	}

	return max(0, w.timeFor(units)-now.Sub(w.progress))
}

// Duration predicts how long work of some units takes beside the work in progress. It returns 0 if
// that is unknown.
//
// The prediction is meant for refusing work that would be late. While the servers have room, it is
// the best case, because a wrong refusal would leave them idle. Otherwise it has a margin, because
// other work can use the place.
func (w *Window) Duration(now time.Time, units int) time.Duration {
	if len(w.samples) < samplesMin || w.isStale(now) {
		return 0
	}

	// With an equal share of the bottleneck, large work takes as long as if all work were large.
	load := max(w.load(units)+units, units*(w.active()+1))

	var durations []time.Duration
	queued := 0
	for _, s := range w.samples {
		scaled := s.duration * time.Duration(min(load, s.units)) / time.Duration(s.units)
		durations = append(durations, max(scaled, min(w.pace, s.duration)))
		if s.queued {
			queued++
		}
	}

	if w.active() == 0 || queued < samplesMax/2 {
		return slices.Min(durations)
	}
	return withMargin(max(secondLongest(durations), w.timeFor(load)))
}

// FullDuration is like Duration for work that has to wait, so that the window will stay full.
func (w *Window) FullDuration(now time.Time) time.Duration {
	if len(w.samples) == 0 || w.isStale(now) {
		return 0
	}

	var durations []time.Duration
	for _, s := range w.samples {
		durations = append(durations, s.duration)
	}
	return withMargin(secondLongest(durations))
}

func (w *Window) isStale(now time.Time) bool {
	return w.active() == 0 && now.Sub(w.progress) >= retryAfter
}

// active counts the tickets that are not overdue. An overdue one may take an hour, and must not
// keep a prediction alive.
func (w *Window) active() int {
	n := 0
	for _, t := range w.running {
		if !t.Overdue {
			n++
		}
	}
	return n
}

func (w *Window) timeFor(units int) time.Duration {
	return time.Duration(float64(units) / w.rate * float64(time.Second))
}

// secondLongest sorts some durations, and ignores the longest, which may have met a fault.
func secondLongest(durations []time.Duration) time.Duration {
	slices.Sort(durations)
	return durations[max(0, len(durations)-2)]
}

func withMargin(d time.Duration) time.Duration { return d * 3 / 2 }
