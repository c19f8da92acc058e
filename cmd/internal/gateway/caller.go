package gateway

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/client"
)

var (
	// ErrStopped reports that rows were not paid for, because their caller had left. It wraps
	// [context.Canceled].
	ErrStopped = fmt.Errorf("the rows were not sent: %w", context.Canceled)
	// ErrQueueTimeout refuses a whole call for [Caller.QueueTimeout], before any payment.
	ErrQueueTimeout = errors.New("the call cannot start within its queue timeout")
	// ErrDeadline does the same for [Caller.Deadline].
	ErrDeadline = errors.New("the call cannot be answered before its deadline")
	// ErrOverloaded does the same for a limit that the caller has not stated: see [Caller.Gone].
	ErrOverloaded = errors.New("the call would wait too long behind others")
)

// A Caller says for how long the answers of [Gateway.AskShared] are of use. The zero value waits
// for them without a limit.
type Caller struct {
	// Gone is closed when the caller leaves. Its rows are then no longer paid for, and a free task
	// that has no other caller is canceled.
	//
	// Without a Deadline, such a caller is expected to leave as soon as recent ones have. Without a
	// QueueTimeout, its short call to a public Brain waits for about [DefaultWait] at most.
	Gone <-chan struct{}
	// Deadline, if not zero, is when it will leave. A call that is expected to end later is refused.
	Deadline time.Time
	// Stored means that it can fetch the answers later. Its deadline then refuses nothing, and a call
	// that has started is finished.
	Stored bool
	// QueueTimeout, if positive, limits the wait behind other calls. A call that is expected to wait
	// longer is refused at once.
	QueueTimeout time.Duration
	// OnQuote is [client.Stream.OnQuote] for the indices of the call's rows. It can be called after
	// the call has been canceled.
	OnQuote func(index int, q *client.Quote) error
}

// canWithdraw reports whether a call that has started can become worthless.
func (c *Caller) canWithdraw() bool { return c.Gone != nil && !c.Stored }

// hasWithdrawn reports whether that has happened.
func (c *Caller) hasWithdrawn() bool {
	select {
	case <-c.Gone:
		return !c.Stored
	default:
		return false
	}
}

// hasDeadline reports whether a late answer is worthless.
func (c *Caller) hasDeadline() bool { return !c.Deadline.IsZero() && !c.Stored }
