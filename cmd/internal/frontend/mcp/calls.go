package mcp

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"maps"
	"sync"
	"time"
)

const (
	// replyTimeout is how long a tool waits before it replies "still running". Hosts commonly give up
	// after 60 seconds.
	replyTimeout = 45 * time.Second
	// jobTimeout ends a job that a node keeps open, which would otherwise hold its place for good.
	jobTimeout = 30 * time.Minute
	// keepDelivered is how long an outcome is repeated after its first delivery. A host that timed out
	// drops the reply without telling the server, so a delivered answer may still be asked for again.
	keepDelivered = 10 * time.Minute
	// keepUndelivered is how long an outcome waits for its first delivery.
	keepUndelivered = 24 * time.Hour
	// runningMax bounds the jobs that run at once, and keptMax those plus the kept outcomes.
	runningMax, keptMax = 16, 256
)

// jobKey is equal for calls that mean the same.
type jobKey [sha256.Size]byte

// job is the work of one tool call.
type job struct {
	key jobKey
	// once marks a job that must not run twice, because it is paid for or because a repetition tells
	// the nodes something.
	once bool
	run  func(context.Context) (reply, error)
	// timeout, if not zero, replaces jobTimeout.
	timeout time.Duration
}

// outcome is the result of a job.
type outcome struct {
	reply reply
	err   error
	// repeated reports that an earlier call has already received this outcome.
	repeated bool
}

// call is a job that is running, or whose outcome is kept.
type call struct {
	// done is closed after outcome and expires are set. The other fields are guarded by calls.mu.
	done    chan struct{}
	outcome outcome
	// expires is zero while the job runs.
	expires   time.Time
	delivered bool
}

// calls runs jobs so that a repeated call joins the first one. It is safe for concurrent use.
type calls struct {
	now  func() time.Time
	jobs sync.WaitGroup

	mu      sync.Mutex
	byKey   map[jobKey]*call
	running int
}

func newCalls(now func() time.Time) *calls {
	return &calls{now: now, byKey: make(map[jobKey]*call)}
}

// do starts or joins a job, and waits for it until ctx ends or replyTimeout has passed. The job
// goes on until session ends.
func (c *calls) do(ctx, session context.Context, j job) outcome {
	joined, err := c.start(session, j)
	if err != nil {
		return outcome{err: err}
	}
	select {
	case <-joined.done:
		if ctx.Err() == nil {
			return c.deliver(j, joined)
		}
	case <-ctx.Done():
	case <-time.After(replyTimeout):
	}
	return outcome{reply: reply{Status: statusRunning, Advice: adviceRunning}}
}

// wait returns when every job has ended.
func (c *calls) wait() { c.jobs.Wait() }

func (c *calls) start(session context.Context, j job) (*call, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.now()
	maps.DeleteFunc(c.byKey, func(_ jobKey, kept *call) bool {
		return !kept.expires.IsZero() && now.After(kept.expires)
	})
	if open := c.byKey[j.key]; open != nil {
		return open, nil
	}
	if c.running == runningMax {
		return nil, refusef(codeBusy, "%d calls are still running. Repeat those to collect their "+
			"results, then try this one again.", runningMax)
	}
	if len(c.byKey) == keptMax {
		c.evict()
	}
	started := &call{done: make(chan struct{})}
	c.byKey[j.key] = started
	c.running++
	c.jobs.Go(func() {
		ctx, cancel := context.WithTimeout(session, cmp.Or(j.timeout, jobTimeout))
		defer cancel()
		reply, err := j.run(ctx)

		c.mu.Lock()
		defer c.mu.Unlock()
		c.running--
		started.outcome = outcome{reply: reply, err: err}
		started.expires = c.now().Add(keepUndelivered)
		if !started.outcome.final(j) {
			// It may be out of date soon, and costs nothing to repeat.
			started.expires = c.now().Add(keepDelivered)
		}
		close(started.done)
	})
	return started, nil
}

// evict drops the outcome that expires first, so delivered answers go before undelivered ones.
func (c *calls) evict() {
	var first jobKey
	var expires time.Time
	for key, kept := range c.byKey {
		if !kept.expires.IsZero() && (expires.IsZero() || kept.expires.Before(expires)) {
			first, expires = key, kept.expires
		}
	}
	delete(c.byKey, first)
}

// deliver returns the outcome of a finished call, and forgets it unless it is final.
func (c *calls) deliver(j job, finished *call) outcome {
	c.mu.Lock()
	defer c.mu.Unlock()
	out := finished.outcome
	switch {
	case !out.final(j):
		if c.byKey[j.key] == finished {
			delete(c.byKey, j.key)
		}
	case finished.delivered:
		out.repeated = true
	default:
		finished.delivered, finished.expires = true, c.now().Add(keepDelivered)
	}
	return out
}

// final reports whether a repeated call must get this outcome instead of running the job again. An
// error is final only if it may follow a payment or a query; otherwise a new try is harmless.
func (o outcome) final(j job) bool {
	_, submitted := errors.AsType[submittedError](o.err)
	return j.once && (o.err == nil || submitted)
}
