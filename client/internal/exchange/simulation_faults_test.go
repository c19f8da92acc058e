package exchange_test

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// A step is an effect of the client that a fault can hit.
type step string

const (
	stepDial    step = "dial"
	stepSeal    step = "seal"
	stepQuota   step = "quota"
	stepUpload  step = "upload"
	stepPay     step = "pay"
	stepRun     step = "run"
	stepClose   step = "close"
	stepWrite   step = "write"
	stepDeliver step = "deliver"
)

// A fault is something that goes wrong at one step.
type fault struct {
	name string
	// steps are those to which it applies, or nil for all.
	steps []step
	// before runs before the step, and prevents it by returning an error. after runs after it, and
	// can replace its response by an error. m is nil for steps without a member.
	before, after func(w *world, m *member) error
	// free faults must cost nothing, and harmless ones must not end the run either.
	free, harmless bool
}

func (f *fault) appliesTo(s step) bool { return f.steps == nil || slices.Contains(f.steps, s) }

var (
	calls = []step{stepDial, stepQuota, stepUpload, stepPay, stepRun, stepClose}
	paid  = []step{stepPay, stepRun}
	runs  = []step{stepRun}
)

var faults = []*fault{
	// The network.
	{name: "no connection", steps: calls, before: fail(errNoConnection), harmless: true},
	{name: "lost request", steps: calls, before: fail(errReset), harmless: true},
	{name: "lost response", steps: calls, after: fail(errReset), harmless: true},
	{name: "proxy timeout", steps: runs, after: fail(errProxyTimeout), harmless: true},
	{name: "proxy refuses", steps: runs, before: fail(errProxy)},
	{name: "proxy fails", steps: runs, after: fail(errProxy)},

	// The client.
	{name: "crash before", before: crash, free: true},
	{name: "crash after", after: crash, free: true},
	{name: "crash for a week", steps: runs, after: crashForAWeek},
	{name: "crash and edit", steps: []step{stepWrite, stepRun}, after: crashAndEdit},
	{name: "disk full", steps: []step{stepWrite, stepDeliver}, before: fail(errDiskFull), free: true},

	// A member.
	{name: "restart before", steps: paid, before: stopFor(time.Second), harmless: true},
	{name: "restart after", steps: paid, after: stopFor(time.Second), harmless: true},
	{name: "long absence", steps: paid, after: stopFor(time.Minute)},
	{name: "answer evicted", steps: runs, before: evict, harmless: true},
	{name: "busy", steps: runs, before: refuse("busy"), harmless: true},
	{name: "no credit", steps: []step{stepPay}, before: refuse("session_limit"), harmless: true},
	{name: "pending", steps: runs, after: fail(errPending), harmless: true},
	{name: "overload", steps: runs, before: overloadFor(12 * time.Second), harmless: true},
	{name: "keys revoked", steps: runs, after: refuse(base.UnknownBlob), harmless: true},
	{name: "holders away", steps: runs, after: refuse(base.HoldersAway), harmless: true},
	{name: "fails uncounted", steps: runs, before: refuse(base.BrainFailed)},
	{name: "fails counted", steps: runs, after: refuse(base.BrainFailed)},
	{name: "internal error", steps: runs, after: refuse("internal")},
	{name: "repeat limit", steps: runs, before: refuse("repeat_limit")},
	{name: "quota shrinks", steps: paid, before: shrinkQuota, free: true},
	{name: "wrong answer", steps: runs, before: cheat(wrongAnswer)},
	{name: "wrong signature", steps: runs, before: cheat(wrongSignature)},

	// The author.
	{name: "new record", steps: calls, before: reprice(0), harmless: true},
	{name: "higher price", steps: paid, before: reprice(+1000), harmless: true},
	{name: "lower price", steps: paid, before: reprice(-1000), harmless: true},
	{name: "member replaced", steps: paid, after: replaceMember},
	{name: "stale record", steps: []step{stepSeal}, before: fail(errReset)},
}

// faultNamed returns one of the faults.
func faultNamed(name string) *fault {
	return faults[slices.IndexFunc(faults, func(f *fault) bool { return f.name == name })]
}

var (
	errNoConnection = connect.NewError(connect.CodeUnavailable,
		&net.OpError{Op: "dial", Err: errors.New("connection refused")})
	errReset        = connect.NewError(connect.CodeUnavailable, io.ErrUnexpectedEOF)
	errProxyTimeout = connect.NewError(connect.CodeUnavailable, errors.New("504 Gateway Timeout"))
	errProxy        = connect.NewError(connect.CodeUnknown, errors.New("500 Internal Server Error"))
	errDiskFull     = errors.New("the disk is full")
	// errPending makes a member respond that the run has not ended.
	errPending = errors.New("pending")
)

// refusal returns a node's refusal.
func refusal(reason string) error {
	code := connect.CodeFailedPrecondition
	if reason == base.HoldersAway || reason == base.NotReady {
		code = connect.CodeUnavailable
	}

	err := connect.NewWireError(code, errors.New(reason))
	detail, _ := connect.NewErrorDetail(&cerberusv1.ErrorDetail{Reason: reason})
	err.AddDetail(detail)
	return err
}

type action = func(*world, *member) error

func fail(err error) action { return func(*world, *member) error { return err } }

func refuse(reason string) action { return fail(refusal(reason)) }

// crash kills the client, whose later steps have no effect.
func crash(w *world, _ *member) error {
	w.dead = true
	w.kill()
	return context.Canceled
}

// crashForAWeek keeps the client away until the members have forgotten its calls.
func crashForAWeek(w *world, _ *member) error {
	w.pause = 8 * 24 * time.Hour
	for _, m := range w.nodes {
		clear(m.counted)
	}
	return crash(w, nil)
}

// crashAndEdit makes the next row invalid before the next run, which moves the blocks' boundaries.
func crashAndEdit(w *world, _ *member) error {
	w.invalid[w.delivered] = true
	return crash(w, nil)
}

// stopFor restarts a member, which keeps its counts but loses its sessions.
func stopFor(d time.Duration) action {
	return func(_ *world, m *member) error {
		clear(m.sessions)
		m.nonce++
		m.backAt = time.Now().Add(d)
		return errReset
	}
}

// overloadFor makes a member count its calls, but keep them pending.
func overloadFor(d time.Duration) action {
	return func(_ *world, m *member) error {
		m.overloadedUntil = time.Now().Add(d)
		return nil
	}
}

func evict(_ *world, m *member) error {
	m.nonce++
	return nil
}

// shrinkQuota lets another process of the buyer use most of the quota.
func shrinkQuota(_ *world, m *member) error {
	m.left[members.Answer] = min(m.left[members.Answer], 3)
	return nil
}

func cheat(kind lie) action {
	return func(w *world, m *member) error {
		// Only one member is dishonest, and a buyer who trusts one alone cannot notice a wrong answer.
		if w.liar == nil && (kind == wrongSignature || w.signers() > 1) {
			w.liar = m
			m.lie = kind
		}
		return nil
	}
}

func reprice(change int64) action {
	return func(w *world, _ *member) error {
		w.price = typed.Amount(int64(w.price) + change)
		w.publish(w.record.Members)
		return nil
	}
}

func replaceMember(w *world, m *member) error {
	list := slices.Clone(w.record.Members)
	if i := slices.Index(list, m.address); i >= 0 {
		list[i] = w.addNode().address
		w.publish(list)
	}
	return errReset
}
