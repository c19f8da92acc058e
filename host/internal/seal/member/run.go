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
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/proofs/attest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// compileTimeout bounds the compilation of a sealed Brain.
const compileTimeout = 15 * time.Minute

// Run answers one question or a block of rows to a sealed Brain with blinded outputs and signs the
// answer, or returns only the signature. Once admitted, the work continues if the caller hangs up,
// and a repetition of the call joins it.
func (m *Member) Run(
	ctx context.Context, caller api.Caller, req *cerberusv1.RunRequest,
) (*cerberusv1.RunResponse, error) {
	q, task, err := parseRun(req)
	if err != nil {
		return nil, err
	}
	use := useAnswer
	if req.GetSignatureOnly() {
		use = useSignature
	}
	// The digest lacks the module, which follows from the seal that the call names.
	a, err := m.identify(ctx, question{
		caller: caller, call: req.GetCall(), kind: seal.Brain, use: use, count: max(1, q.Rows),
		digest: q.Digest(), block: q.Rows > 0, redeem: req.GetRedeem(),
	})
	if err != nil {
		return nil, err
	}
	q.Module = a.entry.record.Subject
	wait := time.Duration(req.GetWaitMs()) * time.Millisecond
	waiting, cancel := context.WithTimeout(ctx, cmp.Or(wait, runTimeout))
	defer cancel()
	r, err := m.awaitRun(waiting, a, q, task)
	switch {
	case errors.Is(err, context.DeadlineExceeded) && wait > 0 && ctx.Err() == nil:
		percent := m.runs.forecast(a.charge.call).percent(m.cfg.Now())
		return &cerberusv1.RunResponse{Pending: true, Percent: percent}, nil
	case err != nil:
		return nil, err
	case r.err != nil && m.cfg.Serving.Err() != nil:
		return nil, errStopping()
	case r.err != nil:
		return nil, r.err
	}
	signature := m.cfg.Key.Sign(q.StatementOf(a.entry.record.Digest(), r.outcome.sum))
	return &cerberusv1.RunResponse{
		Answer: m.runs.part(r, int(req.GetPart())), Signature: signature[:], Left: r.outcome.left,
		Booking: r.outcome.booking,
	}, nil
}

// awaitRun joins or starts the run for a call, and returns it when it has ended.
func (m *Member) awaitRun(
	ctx context.Context, a *admission, q *blind.Question, task worker.Task,
) (*run, error) {
	for {
		r, err := m.runs.join(ctx, a.charge.call)
		// The failure of a run under another record or session need not apply to this call.
		if err != nil || r != nil && (r.err == nil || proto.Equal(r.call, a.question.call)) {
			return r, err
		}
		if err := a.admit(ctx); err != nil {
			return nil, err
		}
		r = &run{
			id: a.charge.call, account: a.question.caller.Address, call: a.question.call, long: q.Long,
		}
		if m.runs.start(r, func(ctx context.Context) (outcome, error) {
			defer a.release()
			return m.work(ctx, a, q, task, r)
		}) {
			return r, m.runs.wait(ctx, r)
		}
		a.release()
	}
}

// work counts an admitted question and computes its answer. A question is counted before its keys
// and inputs are read, because loading a key set costs as much as a run, even if the set is then
// refused.
func (m *Member) work(
	ctx context.Context, a *admission, q *blind.Question, task worker.Task, r *run,
) (o outcome, _ error) {
	b, err := m.planOf(ctx, a, q)
	if err != nil {
		return o, err
	}
	if err := b.check(q, task); err != nil {
		return o, err
	}
	leave, err := b.enqueue(a.question.caller.Address)
	if err != nil {
		return o, err
	}
	defer leave()
	compiling, cancel := context.WithTimeout(ctx, compileTimeout)
	defer cancel()
	defer context.AfterFunc(m.cfg.Serving, cancel)()
	_, compiled := m.runner.programs.Peek(b)
	p, err := b.program(compiling)
	if err != nil {
		return o, err
	}
	task.Module, task.Program, task.Plan = b.module, p.variant.ProgramDigest, p.variant.PlanDigest
	if err := a.count(ctx); err != nil {
		if !compiled {
			a.countCompilation()
		}
		return o, err
	}
	booked := make(chan *cerberusv1.Booking, 1)
	go func() { booked <- a.book(ctx) }()
	defer func() { o.booking = <-booked }()
	done, err := b.awaitTurn(ctx, a)
	if err != nil {
		return o, err
	}
	defer done()
	start := m.cfg.Now()
	r.forecast.Store(&forecast{start, b.duration()})
	answer, err := b.answer(ctx, p, q, task)
	if err != nil {
		return o, runRefusal(ctx, err)
	}
	b.took.Store(int64(m.cfg.Now().Sub(start)))
	if o.sum, o.left = abi.SumDigest(answer), a.left; a.question.use == useAnswer {
		o.answer = answer
	}
	return o, nil
}

func (m *Member) planOf(ctx context.Context, a *admission, q *blind.Question) (*sealedPlan, error) {
	attached, err := a.seal.attach(ctx, func(ctx context.Context) (io.Closer, error) {
		return m.runner.open(ctx, a.seal.record, a.seal.secret)
	})
	if err != nil {
		return nil, err
	}
	b, _ := attached.(*sealedBrain) // nothing else is attached to the seal of a Brain
	return b.planFor(q.Rows, q.Long)
}

// parseRun returns the question and the task of a request, without their module.
func parseRun(req *cerberusv1.RunRequest) (q *blind.Question, task worker.Task, err error) {
	q = &blind.Question{Zero: req.GetZero(), Rows: int(req.GetRows()), Long: req.GetLongBlock()}
	if len(req.GetKeySet()) > 0 {
		if q.KeySet, err = abi.DigestFromBytes(req.GetKeySet()); err != nil {
			return nil, task, api.Refuse(api.InvalidArgument, "key_set", "it is not a digest")
		}
	}
	task = worker.Task{KeySet: q.KeySet, Enclosed: make(map[abi.Digest]blob.Summed)}
	for _, in := range req.GetInputs() {
		d, err := abi.DigestFromBytes(in.GetDigest())
		if err != nil {
			return nil, task, api.Refuse(api.InvalidArgument, "inputs", "an input has no digest")
		}
		if len(in.GetData()) > 0 {
			// Blinding and counting know an input only by its digest.
			if task.Enclosed[d] = blob.Sum(in.GetData()); task.Enclosed[d].Digest() != d {
				return nil, task, api.Refuse(api.DigestMismatch, "inputs",
					"the data of input %q does not have its digest", in.GetName())
			}
		}
		q.Inputs = append(q.Inputs, d)
		task.Inputs = append(task.Inputs, attest.NamedDigest{Name: in.GetName(), Digest: d})
	}
	return q, task, nil
}

// check compares a question with the face. The worker checks the contents of keys and inputs.
func (b *sealedPlan) check(q *blind.Question, task worker.Task) error {
	if len(task.Inputs) != len(b.face.Inputs) {
		return api.Refuse(api.InputMismatch, "inputs", "the Brain takes %d inputs", len(b.face.Inputs))
	}
	for i, in := range b.face.Inputs {
		// In another order, the same digests would be another question.
		if task.Inputs[i].Name != in.Name {
			return api.Refuse(api.InputMismatch, "inputs", "input %d must be %q", i+1, in.Name)
		}
	}
	if q.KeySet.IsZero() != b.face.Keys.IsEmpty() {
		return errKeySet()
	}
	if err := b.blinder.CheckZero(q); err != nil {
		return api.Refuse(api.InputMismatch, "zero", "%v", err)
	}
	return nil
}

// answer runs the Plan and blinds its outputs, which leave this function in no other form.
func (b *sealedPlan) answer(
	ctx context.Context, p *program, q *blind.Question, task worker.Task,
) (_ []byte, err error) {
	var outputs [][]byte
	if q.Long {
		outputs, err = b.longOutputs(ctx, p, q)
	} else {
		outputs, err = p.worker.Outputs(ctx, task)
	}
	if err != nil {
		return nil, err
	}
	defer func() {
		for _, o := range outputs {
			clear(o)
		}
	}()
	return b.blinder.Blind(q, outputs)
}

// runRefusal replaces an error of the worker with a fixed text. The original may quote the Plan's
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

func errKeySet() error {
	return api.Refuse(api.KeySetMismatch, "key_set",
		"the key set does not have exactly the keys that the module's face lists")
}

// errBrainFailed is the only report of a module or model that cannot be compiled or run.
func errBrainFailed() error {
	return api.Refuse(api.SealedBrainFailed, "", "this member cannot run the sealed Brain")
}
