package exchange

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/retry"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/internal/phases"
	ctxtime "github.com/cerberus-host/cerberus/internal/retry"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// watchInterval is how often a watch looks at its call.
const watchInterval = 100 * time.Millisecond

// A watch supervises one attempt of a call with failover. The call is overdue
//
//   - after a failed reconnection,
//   - when a request has been silent for [retry.SilenceTimeout], and the member has sent no part of
//     another answer either, or
//   - when it is slow, although the member responds.
//
// An overdue call continues. It is canceled only once enough other members have responded to a new
// probe, so it waits out an outage of the cluster or of the client's link.
//
// A watch ends before the answer is opened, so none of its timers depends on a score.
type watch struct {
	cfg     *Config
	attempt *members.Attempt
	demand  members.Demand
	// spare has the members that could take the call over.
	spare *members.Round
	// slowAfter is the duration of a slow call. Such a call moves only once, so that overload does not
	// multiply itself; hurried is set when it has.
	slowAfter time.Duration
	hurried   *bool

	// elapsed and silence count ticks instead of reading the clock, so that a pause of this process
	// is not held against the member.
	elapsed time.Duration
	silence atomic.Int64
	// downlink shows whether the request may be waiting behind other answers.
	downlink members.Downlink
	// requesting is set during a request, and connected once that has transferred a byte.
	requesting, connected atomic.Bool
	// failures counts the latest requests that failed in transit.
	failures atomic.Int32
}

// supervise pays for an attempt and sends its call, under a watch.
func (f *flight) supervise(
	ctx context.Context, m *members.Member, a *members.Attempt, d members.Demand, send sendFunc,
) (resp *cerberusv1.RunResponse, err error) {
	s, p := f.stream, f.protocol
	roster := s.cfg.Roster
	w := &watch{
		cfg: &s.cfg, attempt: a, demand: d, spare: f.round.Spare(m.Address, f.Entry.Member),
		slowAfter: roster.SlowAfter(m.Address, p.Name, p.Cost(d.Most)), hurried: &f.hurried[d.Use],
		downlink: a.Downlink(),
	}
	if p.Serial {
		w.slowAfter = s.cfg.Policy.RunTimeout // Its runs take minutes, and wait for each other.
	}

	watched, cancel := context.WithCancel(ctx)
	defer cancel()
	verdict := make(chan error)
	go func() {
		err := w.run(watched)
		cancel()
		verdict <- err
	}()

	err = a.Pay(watched, d, watchedVouchers{m.Conn.Vouchers, w, s, f.round})
	began := s.cfg.Env.Now()
	if err == nil {
		resp, err = send(watched, w)
	}
	cancel()

	overdue := <-verdict
	switch {
	case errors.Is(err, base.ErrVerification), errors.As(err, new(resizeError)):
	case err != nil && overdue != nil:
		return nil, overdue
	case err == nil && d.Use == members.Answer:
		roster.NoteDuration(m.Address, p.Name, p.Cost(a.Count), s.cfg.Env.Now().Sub(began))
	}
	return resp, err
}

// run returns the reason for which the call must leave its member, or nil when ctx ends.
func (w *watch) run(ctx context.Context) error {
	for w.tick(ctx) {
		if cause := w.overdue(); cause != nil {
			if err := w.awaitSpare(ctx, cause); err != nil {
				return err
			}
		}
	}
	return nil
}

// tick waits for one interval, and reports whether the call is still running.
func (w *watch) tick(ctx context.Context) bool {
	running := ctxtime.Sleep(ctx, watchInterval) == nil
	w.elapsed += watchInterval

	switch {
	case w.downlink.Advanced():
		w.silence.Store(0)
	case w.requesting.Load():
		w.silence.Add(int64(watchInterval))
	}
	return running
}

// absence returns an error if the member does not respond. Members of earlier releases can be
// silent while they work.
func (w *watch) absence() error {
	member := w.attempt.Member
	switch silence := time.Duration(w.silence.Load()); {
	case w.failures.Load() > 1 && !w.isTransferring():
		return members.Unavailable(member, "cannot be reached")
	case w.attempt.Online && silence >= retry.SilenceTimeout:
		return members.Unavailable(member, fmt.Sprintf("has not responded for %v", silence))
	}
	return nil
}

func (w *watch) isTransferring() bool { return w.requesting.Load() && w.connected.Load() }

// overdue returns the reason why the call is overdue, or nil.
func (w *watch) overdue() error {
	if err := w.absence(); err != nil || w.elapsed < w.slowAfter {
		return err
	}
	return members.Unavailable(w.attempt.Member, fmt.Sprintf("has not answered after %v", w.elapsed))
}

// awaitSpare waits until other members can take an overdue call, and returns the reason for moving
// it. It returns nil if the call ends or catches up first.
func (w *watch) awaitSpare(ctx context.Context, cause error) error {
	cfg, member := w.cfg, w.attempt.Member
	release := cfg.Roster.MarkOverdue(member)
	defer release()
	if w.absence() != nil {
		cfg.Roster.MarkAbsent(member, cause)
	}
	cfg.Env.Emit(ctx, base.Event{Phase: phases.Overdue, Detail: cause.Error()})

	// If the others were away too, the member gets a moment to recover from the same outage.
	var moveAt time.Duration
	for {
		movable := w.absence() != nil || !*w.hurried
		if !movable || !w.hasSpare(ctx) {
			moveAt = w.elapsed + retry.Heartbeat
		}

		cause = w.overdue()
		timeout := cfg.Policy.MemberTimeout
		switch {
		case cause == nil:
			return nil
		case w.elapsed >= moveAt:
			*w.hurried = *w.hurried || w.absence() == nil
			return cause
		case timeout > 0 && w.absence() != nil && time.Duration(w.silence.Load()) >= timeout:
			return cause
		case !w.tick(ctx):
			return nil
		}
	}
}

func (w *watch) hasSpare(ctx context.Context) bool {
	_, _, err := w.spare.Next(ctx, w.spare.Members, w.demand)
	return err == nil
}

// begin returns the context for a request, after which end must be called.
func (w *watch) begin(ctx context.Context) context.Context {
	w.connected.Store(false)
	w.requesting.Store(true)
	return transport.WithMonitor(ctx, func(received int) {
		w.downlink.Add(received)
		w.connected.Store(true)
		w.silence.Store(0)
	})
}

// end records whether the member has responded to a request.
func (w *watch) end(responded bool) {
	w.requesting.Store(false)
	if !responded {
		w.failures.Add(1)
		return
	}
	w.silence.Store(0)
	w.failures.Store(0)
}

// failedInTransit reports whether a request has ended without the member's response.
func failedInTransit(err error) bool {
	return errors.Is(base.WrapRPC("", err), base.ErrUnreachable) && !connect.IsWireError(err)
}

// watchedVouchers opens a session under a watch.
type watchedVouchers struct {
	cerberusv1connect.VoucherServiceClient

	watch  *watch
	stream *Stream
	round  *members.Round
}

// Pay repeats a voucher while the member is absent or has no leader.
func (v watchedVouchers) Pay(
	ctx context.Context, req *cerberusv1.PayRequest,
) (*cerberusv1.PayResponse, error) {
	backoff := v.stream.newBackoff()
	for {
		resp, err := v.VoucherServiceClient.Pay(v.watch.begin(ctx), req)
		v.watch.end(!failedInTransit(err))

		cause := base.WrapRPC("pay member "+v.watch.attempt.Member.String(), err)
		if !v.stream.waitsFor(v.round, cause) || !backoff.Wait(ctx, cause) {
			return resp, err
		}
	}
}
