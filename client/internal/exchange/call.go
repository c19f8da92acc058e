package exchange

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/retry"
	"github.com/cerberus-host/cerberus/internal/phases"
	ctxtime "github.com/cerberus-host/cerberus/internal/retry"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// progressWait bounds the wait for a run whose progress is reported.
const progressWait = 5 * time.Second

// A call gets one member's response to a query, in as many requests as that takes.
type call struct {
	flight *flight
	to     *members.Call
	use    members.Use
	policy *retry.Policy
	// watch is nil without failover. run, if not nil, names the pending run, so that a poll needs no
	// inputs.
	watch *watch
	run   []byte

	// parts has the beginning of an answer that comes in parts, so that a retry continues after it.
	parts [][]byte
	// nonce is that of the parts.
	nonce []byte

	// The remaining fields track the limits of the policy.
	outage, queue *retry.Backoff
	blobPause     time.Duration
	proxyTimeouts int
	renewals      int
	reuploads     int
	reconnections int
	restarts      int
}

// ask sends the query to one member, and returns the response with the whole answer. w may be nil.
func (f *flight) ask(
	ctx context.Context, to *members.Call, use members.Use, w *watch,
) (*cerberusv1.RunResponse, error) {
	s := f.stream
	c := &call{
		flight: f, to: to, use: use, policy: &s.cfg.Policy, blobPause: s.cfg.Policy.BlobPause,
		outage: s.newBackoff(), watch: w,
	}
	return c.do(ctx)
}

// do repeats the request until the answer is complete, or the policy gives up. All requests have
// the same question and session, so the member counts at most one.
func (c *call) do(ctx context.Context) (*cerberusv1.RunResponse, error) {
	for {
		resp, took, err := c.attempt(ctx)
		switch {
		case isProxyTimeout(err):
			err = c.afterProxyTimeout(ctx, took)
		case err == nil && resp.GetPending():
			err = c.afterPending(ctx, resp, took)
		case err == nil && len(c.parts) > 0 && !bytes.Equal(resp.GetNonce(), c.nonce):
			err = c.restart()
		case err == nil && c.collect(ctx, resp):
			return resp, nil
		}

		if err != nil {
			if err := c.afterError(ctx, err); err != nil {
				return nil, err
			}
		}
	}
}

// attempt sends one request. If a proxy ends it early, later requests to the same Brain ask the
// member to respond in half that time.
func (c *call) attempt(ctx context.Context) (*cerberusv1.RunResponse, time.Duration, error) {
	f, cfg := c.flight, &c.flight.stream.cfg
	wait := cmp.Or(time.Duration(cfg.ProxyWait.Load()), c.policy.PollWait)
	if f.protocol.bulk != nil {
		wait = min(wait, progressWait)
	}
	if c.to.Online {
		wait = min(wait, retry.Heartbeat)
	}

	req := c.request(wait)
	began := cfg.Env.Now()
	resp, err := c.send(f.limitResponses(ctx), req)
	took := cfg.Env.Now().Sub(began)

	f.Stats.UploadBytes += int64(len(req.GetZero()))
	for _, in := range req.GetInputs() {
		f.Stats.UploadBytes += int64(len(in.GetData()))
	}
	f.Stats.DownloadBytes += int64(len(resp.GetAnswer()) + len(resp.GetSignature()))

	// Some proxies close the connection without a status.
	closed := base.Broken(err) && !connect.IsWireError(err) && took > c.policy.PollWait/10
	if closed && !c.to.Online || isProxyTimeout(err) {
		cfg.ProxyWait.Store(int64(max(min(wait, took/2), time.Millisecond)))
	}
	return resp, took, err
}

// request returns the next request, which the member may hold for some time.
func (c *call) request(wait time.Duration) *cerberusv1.RunRequest {
	req := &cerberusv1.RunRequest{Run: c.run}
	if len(c.run) == 0 {
		req = c.flight.query.Request()
		req.SignatureOnly = c.use == members.Signature
		req.Redeem = !c.to.Online
		req.Voucher = c.to.Voucher
	}
	if req.GetSignatureOnly() {
		req.Nonce = c.flight.nonce
	}

	req.Call = c.to.Header
	req.WaitMs = uint32(wait.Milliseconds())
	req.Part = uint32(len(c.parts))
	return req
}

// send makes a request, and reports it to any watch.
func (c *call) send(
	ctx context.Context, req *cerberusv1.RunRequest,
) (*cerberusv1.RunResponse, error) {
	if c.watch == nil {
		return c.to.Client.Run(ctx, req)
	}

	resp, err := c.to.Client.Run(c.watch.begin(ctx), req)
	c.run = resp.GetRun()

	// A member that only lacks a leader responds that the run is pending.
	stopping := c.to.Online && base.RefusedFor(err, base.NotReady)
	c.watch.end(!stopping && !failedInTransit(err))
	return resp, err
}

// isProxyTimeout reports whether a request got the HTTP status 504, which Connect reports only in
// its message.
func isProxyTimeout(err error) bool {
	e, ok := errors.AsType[*connect.Error](err)
	return ok && !connect.IsWireError(e) && slices.Contains(strings.Fields(e.Message()), "504")
}

// afterProxyTimeout treats a few timeouts like a pending run, and further ones as an outage.
func (c *call) afterProxyTimeout(ctx context.Context, took time.Duration) error {
	c.flight.payment.markInDoubt()
	c.proxyTimeouts++
	if c.proxyTimeouts < c.policy.ProxyTimeouts {
		return c.awaitPoll(ctx, took)
	}

	return connect.NewError(connect.CodeUnavailable, fmt.Errorf("a proxy timed out after %v; "+
		"ask the member's operator to raise its timeout (proxy_read_timeout in nginx)",
		took.Round(time.Millisecond)))
}

// afterPending reports the progress of a run that has not ended, and waits for the next poll.
func (c *call) afterPending(
	ctx context.Context, resp *cerberusv1.RunResponse, took time.Duration,
) error {
	if c.flight.Stats.Watch.Elapsed() > c.policy.RunTimeout {
		return connect.NewError(connect.CodeDeadlineExceeded, context.DeadlineExceeded)
	}

	c.noteProgress()
	c.report(ctx, min(resp.GetPercent(), 99))
	return c.awaitPoll(ctx, took)
}

func (c *call) awaitPoll(ctx context.Context, took time.Duration) error {
	if ctxtime.Sleep(ctx, c.policy.PollInterval-took) != nil {
		return ctx.Err()
	}
	return nil
}

// restart discards the parts of an answer that the member has lost and computed again.
func (c *call) restart() error {
	c.parts = nil
	c.restarts++
	if c.restarts > c.policy.Restarts {
		return connect.NewError(connect.CodeAborted, errors.New("the answer keeps changing during its "+
			"download; ask the member's operator to raise --seal-memory-bytes"))
	}
	return nil
}

// collect takes a part of the answer. After the last, it puts the whole answer into resp, and
// returns true.
func (c *call) collect(ctx context.Context, resp *cerberusv1.RunResponse) bool {
	partBytes := c.flight.protocol.PartBytes
	c.noteProgress()
	c.parts = append(c.parts, resp.GetAnswer())
	c.nonce = resp.GetNonce()

	full := partBytes > 0 && len(resp.GetAnswer()) == partBytes
	if full && len(c.parts)*partBytes < c.flight.query.AnswerBytes() {
		return false
	}

	if len(c.parts) > 1 {
		resp.Answer = slices.Concat(c.parts...)
	}
	c.report(ctx, 100)
	return true
}

// noteProgress notes that the member is working on the call, so its next failure is a new outage.
func (c *call) noteProgress() {
	c.flight.payment.markInDoubt()
	c.outage = c.flight.stream.newBackoff()
	c.proxyTimeouts = 0
}

func (c *call) report(ctx context.Context, percent uint32) {
	if f := c.flight; f.protocol.bulk != nil {
		f.stream.cfg.Env.Emit(ctx, f.Progress(phases.RunBlock, int64(percent), 100))
	}
}

// afterError applies the retry policy to a failed request. It returns nil when the next attempt
// should be made, and otherwise the error of the call.
func (c *call) afterError(ctx context.Context, err error) error {
	f := c.flight
	c.proxyTimeouts = 0

	cause := base.WrapRPC("ask member "+c.to.Member.String(), err)
	if mayBeCounted(cause) {
		f.payment.markInDoubt()
	}

	// The timeout of a full queue runs from the first of consecutive refusals.
	busy := base.RefusedFor(cause, "busy")
	if !busy || c.queue == nil {
		c.queue = retry.NewBackoff(f.stream.cfg.Env, c.policy.QueueTimeout)
	}

	switch {
	case base.RefusedFor(cause, base.SealReplaced):
		c.renewals++
		if c.renewals <= c.policy.Renewals && f.round.Follow(ctx, c.to.Header) {
			return nil
		}

	case busy:
		return c.queue.WaitTurn(ctx, err)

	case base.RefusedFor(cause, base.UnknownBlob):
		// Another process with the same key may have revoked its key set.
		c.reuploads++
		uploader, ok := f.query.(Uploader)
		if ok && c.reuploads <= c.policy.Reuploads && uploader.Restore(ctx) == nil {
			return nil
		}

	case (f.payment.state == inDoubt || c.watch != nil) && f.stream.waitsFor(f.round, cause):
		// Any other member would have to be paid again. A watch decides when that is worthwhile.
		if base.RefusedFor(cause, base.HoldersAway) {
			_ = ctxtime.Sleep(ctx, min(c.blobPause, c.policy.MemberTimeout))
			c.blobPause *= 3
		}
		if c.outage.Wait(ctx, cause) {
			return nil
		}
		return cmp.Or(ctx.Err(), err)

	case c.to.Count > 0:
		// The member has a voucher for this call, which a reconnection can still use.
		c.reconnections++
		if f.stream.cfg.Link.Reconnect(ctx, err, c.reconnections) {
			return nil
		}
	}
	return err
}

// mayBeCounted reports whether a member can have counted a request that failed with an error from
// [base.WrapRPC]. Members read the blobs only after counting.
func mayBeCounted(err error) bool {
	return base.RefusedFor(err, base.UnknownBlob) ||
		errors.Is(err, base.ErrUnreachable) && !base.Unsent(err)
}
