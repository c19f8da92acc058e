package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/miner/worker"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// compileTimeout bounds the compilation of a sealed Brain.
const compileTimeout = 15 * time.Minute

// errPending is the cause with which a request's context ends after its wait_ms.
var errPending = fmt.Errorf("the run is pending: %w", context.DeadlineExceeded)

func isPending(ctx context.Context) bool { return errors.Is(context.Cause(ctx), errPending) }

// Run answers a query to a sealed Brain and signs the answer, or returns only the signature. Once
// admitted, the work continues if the caller hangs up, and a repetition or a poll joins it.
func (m *Member) Run(
	ctx context.Context, req *cerberusv1.RunRequest,
) (*cerberusv1.RunResponse, error) {
	if len(req.GetInputs()) == 0 && len(req.GetRun()) == 0 {
		return nil, api.Refuse(api.InvalidArgument, "inputs",
			"a call needs at least one input, or a run to poll")
	}

	caller := api.CallerFrom(ctx)
	if err := m.checkReplay(caller); err != nil {
		return nil, err
	}
	release := m.cfg.Sessions.Hold(req.GetCall().GetSession())
	defer release()

	find, ticket, err := m.parseRequest(ctx, caller, req)
	if err != nil {
		return nil, err
	}

	wait := time.Duration(req.GetWaitMs()) * time.Millisecond
	waiting, cancel := context.WithTimeoutCause(ctx, cmp.Or(wait, runTimeout), errPending)
	defer cancel()

	found, part, err := m.awaitPart(waiting, find, req)
	r := found.run
	pending := wait > 0 && isPending(waiting) && errors.Is(err, context.DeadlineExceeded)
	switch {
	case pending && r == nil:
		return &cerberusv1.RunResponse{Pending: true, Run: ticket}, nil
	case pending:
		percent := r.forecast.Load().percent(m.cfg.Now())
		return &cerberusv1.RunResponse{Pending: true, Run: r.id[:], Percent: percent}, nil
	case err != nil && m.cfg.Serving.Err() != nil:
		return nil, errStopping()
	case isOnline(req) && errors.Is(err, &api.Error{Reason: api.NotReady}):
		// A long election must not look like a shutdown, after which the client pays another member.
		return &cerberusv1.RunResponse{Pending: true, Run: req.GetRun()}, nil
	case err != nil:
		return nil, err
	case r == nil:
		return &cerberusv1.RunResponse{Pending: true}, nil
	}

	// The run may have begun under an earlier record, so each call gets its own signature.
	signature := m.cfg.Key.Sign(r.statement.digest(found.record, r.outcome.sum))
	return &cerberusv1.RunResponse{
		Answer: part, Signature: signature[:], Left: r.outcome.left, Booking: r.outcome.booking,
		Nonce: r.outcome.nonce,
	}, nil
}

// runID identifies the run of a call. Signatures under different nonces are repetitions of one
// call, but each has its own run.
func runID(call abi.Digest, nonce []byte) abi.Digest {
	if len(nonce) == 0 {
		return call
	}
	return abi.LabelledDigest("cerberus member run v1", call[:], nonce)
}

// awaitPart waits until the run of a request has ended, and returns the requested part of its
// answer. It also returns the run, if it has found one, with an error.
func (m *Member) awaitPart(
	ctx context.Context, find finder, req *cerberusv1.RunRequest,
) (access, []byte, error) {
	for {
		found, err := find(ctx)
		r := found.run
		if err != nil || r == nil {
			return found, nil, err
		}

		if found.started {
			err = m.runs.wait(ctx, r)
		} else {
			err = m.runs.join(ctx, r)
		}

		switch {
		case err != nil:
			return found, nil, err
		case r.err != nil && !proto.Equal(r.call, req.GetCall()):
			// The failure of a run under another record or session need not apply to this call.
			continue
		case r.err != nil:
			return found, nil, r.err
		case r.download == nil:
			return found, m.runs.part(r, int(req.GetPart())), nil
		}

		// If a concurrent repetition has completed the download, this call needs a new run.
		part, err := r.download.part(ctx, int(req.GetPart()))
		if !errors.Is(err, errDropped) {
			m.garbledSent.Add(uint64(len(part)))
			return found, part, err
		}
	}
}

// startRun admits a call and starts its run, unless it already has one.
func (m *Member) startRun(
	ctx context.Context, a *admission, q query, req *cerberusv1.RunRequest,
) (access, error) {
	id := runID(a.charge.call, req.GetNonce())
	record := a.entry.record

	for {
		if r := m.runs.lookup(id); r != nil {
			return access{run: r, record: record}, nil
		}

		bytes, err := q.reservation(m.runner, a.entry)
		if err != nil {
			return access{}, err
		}
		if err := a.admit(ctx, bytes); err != nil {
			return access{}, err
		}

		r := &run{
			id: id, account: a.question.caller.Address, buyer: a.buyer(), call: a.question.call,
			model: model{a.charge.secret, record.Subject}, statement: q.statement(record.Subject),
			multipart: q.info().multipart, freeMemory: a.freeMemory,
		}
		if isOnline(req) {
			r.contended = func() bool { return m.runner.budget.contended(r.account) }
		}

		started := m.runs.start(r, func(ctx context.Context) (outcome, error) {
			defer a.release()
			return m.work(ctx, a, q, r)
		})
		if started {
			return access{run: r, record: record, started: true}, nil
		}

		// A concurrent repetition has started the run, which the next iteration finds. If the member
		// is closing instead, the next admission fails.
		a.release()
		r.free()
	}
}

// work counts an admitted query and computes its answer.
//
// The check, the place in a queue and the compilation precede the count, so that the caller does
// not pay for their refusals. Keys and inputs are read only after it, because loading a key set
// costs as much as a run, even if the set is then refused.
func (m *Member) work(ctx context.Context, a *admission, q query, r *run) (o outcome, _ error) {
	brain, err := m.brainOf(ctx, a.seal)
	if err != nil {
		return o, err
	}
	if err := q.check(brain); err != nil {
		return o, err
	}

	queue := q.queue()
	leave, err := queue.enqueue(a)
	if err != nil {
		return o, err
	}
	defer leave()

	compiling, cancel := context.WithTimeout(ctx, compileTimeout)
	defer cancel()
	stop := context.AfterFunc(m.cfg.Serving, cancel)
	defer stop()

	cached, err := q.compile(compiling)
	if err != nil {
		return o, err
	}

	if err := a.count(ctx); err != nil {
		if !cached {
			a.countCompilation()
		}
		return o, err
	}

	// Booking waits for the replicated log, so it overlaps with the computation.
	booked := make(chan *cerberusv1.Booking, 1)
	go func() { booked <- a.book(ctx) }()
	defer func() { o.booking = <-booked }()

	done, err := queue.awaitTurn(ctx, a)
	if err != nil {
		return o, err
	}
	defer done()

	r.forecast.Store(q.forecast())
	o, err = q.answer(ctx)
	if err != nil {
		return o, runRefusal(ctx, err)
	}

	o.left = a.left
	if a.question.use == useSignature {
		o.answer = nil
	}
	return o, nil
}

// brainOf returns the Brain of a seal, and opens it at its first use.
func (m *Member) brainOf(ctx context.Context, o *opened) (*sealedBrain, error) {
	attached, err := o.attach(ctx, func(ctx context.Context) (io.Closer, error) {
		return m.runner.open(ctx, o.record, o.secret)
	})
	if err != nil {
		return nil, err
	}

	brain, _ := attached.(*sealedBrain) // Nothing else is attached to the seal of a Brain.
	return brain, nil
}

// runRefusal replaces an error of a protocol with a fixed text. The original may quote the Plan's
// digest, which confirms a guess of the model, or a blob of another account that the caller named.
func runRefusal(ctx context.Context, err error) error {
	failure, _ := errors.AsType[*worker.Error](err)
	switch {
	case ctx.Err() != nil:
		return fmt.Errorf("run a sealed Brain: %w", ctx.Err())
	case errors.Is(err, errKeys), failure != nil && failure.Field == "key_set":
		return errKeySet()
	case failure != nil && failure.Cause == worker.CauseBadInput:
		return api.Refuse(api.InputMismatch, failure.Field,
			"an input is not a ciphertext of the shape that the module's face states")
	case errors.Is(err, blob.ErrUnknown):
		return api.Refuse(api.UnknownBlob, "", "the key set or an input has not been uploaded")
	case errors.Is(err, errFetch):
		return api.Refuse(api.HoldersAway, "", "this member cannot read the key set or an input")
	}
	return errBrainFailed()
}

func errInputDigest(name string) error {
	return api.Refuse(api.DigestMismatch, "inputs", "the data of input %q does not have its digest", name)
}

func errKeySet() error {
	return api.Refuse(api.KeySetMismatch, "key_set",
		"the key set does not have exactly the keys that the module's face lists")
}

// errBrainFailed is the only report of a module or model that cannot be compiled or run.
func errBrainFailed() error {
	return api.Refuse(api.SealedBrainFailed, "", "this member cannot run the sealed Brain")
}
