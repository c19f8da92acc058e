package retry

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/internal/phases"
	ctxtime "github.com/cerberus-host/cerberus/internal/retry"
)

// AttemptsMax is the number of quick attempts at a call.
const AttemptsMax = 3

// A Link tracks whether a client can reach its cluster at all. It is safe for concurrent use.
type Link struct {
	Env *base.Env
	// Timeout is how long a call waits for the cluster. Unless it is positive, calls do not wait.
	Timeout time.Duration
	// Probe makes one call that any node can answer.
	Probe func(context.Context) error
	// Losses is the budget for retries that cost a second payment.
	Losses Losses

	// online is set by a successful call, and cleared when an outage exceeds the timeout.
	online atomic.Bool
}

// MarkOnline records that a node has answered.
func (l *Link) MarkOnline() { l.online.Store(true) }

// NewBackoff returns a [Backoff] for a call that no node answers. Its timeout takes the link
// offline.
func (l *Link) NewBackoff(timeout time.Duration) *Backoff {
	return &Backoff{
		env: l.Env, timeout: timeout, pause: FirstPause, pauseMax: pauseMax,
		onTimeout: func() { l.online.Store(false) },
	}
}

// ShouldWait reports whether a call waits for the end of an outage. It does not before any node has
// answered, so that a wrong address fails at once, nor after another call has waited in vain.
func (l *Link) ShouldWait(err error) bool {
	return l.Timeout > 0 && l.online.Load() && temporary(err)
}

// GaveUp reports whether err is part of an outage that has exceeded the timeout. Trying further
// nodes would only delay the error.
func (l *Link) GaveUp(err error) bool {
	return errors.Is(err, base.ErrUnreachable) && l.Timeout > 0 && !l.online.Load()
}

// Persist repeats a call to the cluster while an outage lasts.
func (l *Link) Persist(ctx context.Context, call func() error) error {
	backoff := l.NewBackoff(l.Timeout)
	err := call()
	for l.ShouldWait(err) && backoff.Wait(ctx, base.WrapRPC(phases.WaitForNode, err)) {
		err = call()
	}

	if err != nil && errors.Is(ctx.Err(), context.Canceled) {
		return connect.NewError(connect.CodeCanceled, ctx.Err())
	}
	return err
}

// Resume repeats a call to one node for as long as [Link.Reconnect] allows.
func (l *Link) Resume(ctx context.Context, call func() error) error {
	err := call()
	for attempts := 1; l.Reconnect(ctx, err, attempts); attempts++ {
		err = call()
	}
	return err
}

// Reconnect reports whether a call to one node should be repeated after a number of attempts, and
// pauses if so. A broken connection is retried once in any case, and again whenever the client's
// own link was down.
func (l *Link) Reconnect(ctx context.Context, err error, attempts int) bool {
	// A node that is not ready has already waited for a leader.
	if !base.Broken(err) || base.RefusedFor(err, base.NotReady) || attempts > AttemptsMax {
		return false
	}

	wasDown := l.Await(ctx, err)
	return (wasDown || attempts == 1) && ctxtime.Sleep(ctx, FirstPause) == nil
}

// Await waits after the failure of a call to one node until any node answers. It reports whether
// there was an outage, which has ended.
func (l *Link) Await(ctx context.Context, cause error) bool {
	if !l.ShouldWait(cause) || connect.IsWireError(cause) {
		return false
	}

	attempts := 0
	err := l.Persist(ctx, func() error {
		attempts++
		return l.Probe(ctx)
	})
	return err == nil && attempts > 1
}

// temporary reports whether a call failed because of a link or an election, so that waiting may
// help. A closed port on this machine is neither.
func temporary(err error) bool {
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "dial" {
		if at, ok := op.Addr.(*net.TCPAddr); ok && at.IP.IsLoopback() {
			return false
		}
	}

	reasons := []string{
		"", base.NotReady, base.NotLeader, base.HoldersAway, "outcome_unknown", "too_few_copies",
		"deadline_exceeded",
	}
	err = base.WrapRPC("", err)
	if e, ok := errors.AsType[*base.RPCError](err); ok && !slices.Contains(reasons, e.Reason) {
		return false
	}
	return errors.Is(err, base.ErrUnreachable)
}
