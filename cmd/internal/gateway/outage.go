package gateway

import (
	"errors"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/clock"
)

// checkLifetime is how long the outcome of a check holds if no other follows.
const checkLifetime = 30 * time.Second

// A breaker is a circuit breaker for the members of a seal. It opens when consecutive checks have
// found them unreachable for as long as a call would wait, so that calls do not wait for one
// timeout after another. The zero value is closed.
type breaker struct {
	// first and last are the times of those checks.
	first, last time.Time
	// cause is nil while the breaker is closed.
	cause error
}

// record notes the outcome of a check.
func (b *breaker) record(now time.Time, err error, timeout time.Duration) {
	if !errors.Is(err, client.ErrUnreachable) || timeout <= 0 {
		*b = breaker{}
		return
	}

	if now.Sub(b.last) > checkLifetime {
		*b = breaker{first: now}
	}
	b.last = now
	if now.Sub(b.first) >= timeout {
		b.cause = err
	}
}

// err returns the error for a new call, or nil if the breaker is closed.
func (b *breaker) err(now time.Time) error {
	if now.Sub(b.last) > checkLifetime {
		return nil
	}
	return b.cause
}

// recordCheck notes the outcome of [client.Session.Check]. If that opens the breaker, it fails the
// waiting calls, and the batches that have paid nothing. The others wait for their paid answers.
func (s *queues) recordCheck(q *queue, err error, timeout time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()

	q.breaker.record(clock.System(), err, timeout)
	if q.breaker.cause == nil {
		return
	}

	for _, l := range q.lanes() {
		for _, w := range l.waiting {
			w.refuse(err)
		}
		l.waiting = nil

		for _, b := range l.running {
			if !b.reservation.hasSigned() {
				b.cancel(err)
			}
		}
	}
}

// hasSigned reports whether a payment was signed.
func (r *reservation) hasSigned() bool {
	r.budget.mu.Lock()
	defer r.budget.mu.Unlock()
	return r.signed
}
