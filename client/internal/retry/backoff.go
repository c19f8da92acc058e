package retry

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/internal/phases"
	ctxtime "github.com/cerberus-host/cerberus/internal/retry"
)

const (
	// FirstPause is the pause before the second attempt at a call.
	FirstPause = 100 * time.Millisecond
	// pauseMax bounds the pause during an outage.
	pauseMax = 2 * time.Second
)

// A Backoff paces the attempts at one call, with pauses that double. Its timeout runs from the
// first failure, and is unlimited unless it is positive.
type Backoff struct {
	env             *base.Env
	timeout         time.Duration
	pause, pauseMax time.Duration
	// onTimeout, if not nil, is called when the timeout has passed.
	onTimeout func()

	deadline <-chan time.Time
	expired  bool
}

// NewBackoff returns a Backoff for a call to one node, while other nodes or calls may work.
func NewBackoff(env *base.Env, timeout time.Duration) *Backoff {
	return &Backoff{env: env, timeout: timeout, pause: FirstPause / 8, pauseMax: pauseMax / 4}
}

// Wait announces a failure, and pauses. It reports whether another attempt should follow.
func (b *Backoff) Wait(ctx context.Context, cause error) bool {
	if b.timedOut() || ctx.Err() != nil {
		return false
	}

	detail := strings.TrimPrefix(Advise(ctx, cause).Error(), phases.WaitForNode+": ")
	if e, ok := errors.AsType[*base.RPCError](cause); ok && e.Reason == base.NotReady && e.Fix != "" {
		// The node advises the retries that are already under way.
		detail = strings.Replace(detail, ". "+e.Fix, "", 1)
	}
	b.env.Emit(ctx, base.Event{Phase: phases.WaitForNode, Detail: detail})

	pause := b.pause
	b.pause = min(2*pause, b.pauseMax)
	return ctxtime.Sleep(ctx, pause) == nil
}

// WaitTurn is Wait after a refusal that other calls have caused, such as a full queue. It returns
// nil if another attempt should follow, and otherwise the error of the call. With a negative
// timeout it does not wait.
func (b *Backoff) WaitTurn(ctx context.Context, refusal error) error {
	e, ok := errors.AsType[*base.RPCError](base.WrapRPC("", refusal))
	if !ok || b.timeout < 0 {
		return refusal
	}
	if !b.Wait(ctx, errors.New(e.Message)) {
		return cmp.Or(ctx.Err(), refusal)
	}
	return nil
}

// timedOut reports whether the timeout has passed since its first call.
func (b *Backoff) timedOut() bool {
	if b.deadline == nil && b.timeout > 0 {
		b.deadline = time.After(b.timeout)
	}

	select {
	case <-b.deadline:
		b.expired = true
		if b.onTimeout != nil {
			b.onTimeout()
		}
	default:
	}
	return b.expired
}
