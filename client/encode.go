package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/runtime"
)

// encoded is an encoded request: the plaintext inputs and their Plan.
type encoded struct {
	*derived
	args   abi.Args
	inputs map[string][]float64
	// parsed is the request for decode, or nil.
	parsed *hostcall.Request
	// plain has the results of the clear twin, once check has passed the request.
	plain scores
	// refused is the reason why the request gets no answer. The inputs are then zero, and the task
	// runs all the same, because its absence would tell a node something about the request.
	refused error
	// notices are those of [Brain.Notices].
	notices []string
	// notGiven is that of [Brain.NotGiven].
	notGiven *NotGiven
	// local is set for [Brain.Plain], which sends nothing.
	local bool
	// budgets are those of the series that the request is part of.
	budgets *pace
	// nonce, if not nil, makes the encryption repeatable: see [keyring.Keys.Random].
	nonce []byte
}

// encode checks the request against the schema, copies the public arguments out of it and
// runs the module's encode in the sandbox.
func (b *Brain) encode(ctx context.Context, request []byte, local bool) (*encoded, error) {
	b.client.event(ctx, Event{Phase: "encode"})
	parsed, args, err := b.parse(request)
	if err != nil {
		return nil, err
	}
	list, err := b.encodeAll(ctx, []*hostcall.Request{parsed}, args, local)
	if err != nil {
		return nil, err
	}
	return list[0], nil
}

// encodeAll runs encode for requests with the same public arguments. The runs share a budget.
func (b *Brain) encodeAll(
	ctx context.Context, requests []*hostcall.Request, args abi.Args, local bool,
) ([]*encoded, error) {
	d, err := b.derive(ctx, args)
	if err != nil {
		return nil, err
	}
	budgets, err := b.budgetsFor(ctx, d, args, len(requests))
	if err != nil {
		return nil, err
	}
	list := make([]*encoded, len(requests))
	of := series{phase: abi.PhaseEncode, count: len(requests), local: local}
	b.paced(ctx, budgets, of, func(s *share) {
		const rowsPerEvent = 1024
		for i, req := range requests {
			if i > 0 && i%rowsPerEvent == 0 {
				b.client.event(ctx, Event{Phase: "encode", Done: int64(i), Total: int64(len(list))})
			}
			list[i] = &encoded{derived: d, args: args, local: local, budgets: budgets}
			b.noteRequest(req, list[i])
			if err = b.encodeOne(ctx, s, req, list[i]); err != nil {
				return
			}
		}
	})
	return list, err
}

// noteRequest sets the notices of a request, and the values that it leaves out.
func (b *Brain) noteRequest(req *hostcall.Request, enc *encoded) {
	enc.notGiven = b.notGiven(req)
	enc.notices = append(b.requestForm().noticer.Notices(req), b.outdatedNotices(enc.notGiven)...)
}

// encodeOne sets the inputs, or the reason for the refusal. It returns an error only if ctx has
// ended or the sandbox is closed.
func (b *Brain) encodeOne(
	ctx context.Context, s *share, req *hostcall.Request, enc *encoded,
) error {
	err := s.run(func(m *runtime.Module) (err error) {
		enc.inputs, err = m.RunEncode(ctx, enc.args, req)
		return err
	})
	if !s.shared { // Recipes do not read it, and their tables are long.
		enc.parsed = req
	}
	if err == nil {
		b.checkKeys(enc)
		return nil
	}
	err = b.encodeError(err, enc.notices...)
	if ctx.Err() != nil || errors.Is(err, runtime.ErrClosed) {
		return err
	}
	b.refuse(enc, err)
	return nil
}

// refuse records why a request gets no answer, and replaces its inputs with zeros.
func (b *Brain) refuse(enc *encoded, err error) {
	enc.refused, enc.inputs = err, make(map[string][]float64)
	for _, in := range b.manifest.InputsFor(enc.args) {
		enc.inputs[in.Name] = make([]float64, in.Length)
	}
}

// check runs the clear twin before anything is encrypted, and refuses a request that leaves a range
// of the Plan. It returns an error only if the context has ended.
func (b *Brain) check(ctx context.Context, enc *encoded) error {
	plain, refused := b.twin(ctx, enc)
	if ctx.Err() != nil {
		return fmt.Errorf("check the request: %w", ctx.Err())
	}
	if enc.plain = plain; refused != nil {
		b.refuse(enc, refused)
	}
	return nil
}

// twin computes the results on plaintext. It refuses inputs for which they would differ from a
// node's answer, since the result and its stated precision are valid only for some inputs. Refused
// inputs take the same time.
func (b *Brain) twin(ctx context.Context, enc *encoded) (map[string][]float64, error) {
	outputs := b.manifest.OutputsFor(enc.args)
	results, refused := b.evaluate(enc.derived, enc.inputs, outputs)
	if bits := b.manifest.LossBits; bits > 0 && results != nil {
		compiled, err := b.constants(ctx, enc.args, enc.derived)
		if err != nil {
			return nil, err
		}
		refused = cmp.Or(refused, compiled.CheckLoss(b.model, enc.inputs, results, outputs, bits))
	}
	if enc.refused != nil {
		return nil, enc.refused
	}
	if refused != nil && b.manifest.Bootstraps() {
		return nil, fmt.Errorf("%w: the request is outside the ranges that the Brain was built for, so "+
			"its answer would be wrong; the author can widen them with more varied data: %w", ErrRefused,
			refused)
	}
	if refused != nil {
		return nil, fmt.Errorf("%w: plaintext evaluation: %w", ErrRefused, refused)
	}
	return results, nil
}

// evaluate is [fhe.EvalWithin] for a Plan. Converting a matrix takes longer than its product with a
// vector, so the rows of tables share that work.
func (b *Brain) evaluate(d *derived, inputs scores, outputs []abi.Output) (_ scores, err error) {
	if !d.key.many {
		return fhe.EvalWithin(d.program, b.model, inputs, outputs, d.factorMax)
	}

	twin := d.twin.Load()
	if twin == nil {
		if twin, err = fhe.NewTwin(d.program, b.model); err != nil {
			return nil, err
		}
		d.twin.Store(twin)
	}
	return twin.EvalWithin(inputs, outputs, d.factorMax)
}

// decode runs the module's decode in the sandbox, unless the request was already refused. It takes
// the same time either way.
func (b *Brain) decode(
	ctx context.Context, enc *encoded, values map[string][]float64, refused error,
) (answer hostcall.Answer, err error) {
	b.client.event(ctx, Event{Phase: "decode"})
	b.paced(ctx, enc.pace, series{phase: abi.PhaseDecode, count: 1, local: enc.local}, func(s *share) {
		answer, err = s.decode(ctx, enc, values, refused)
	})
	return answer, err
}

// decodeAll decodes the results of the requests of one task, and finds the precision of each
// answer. All runs share a budget.
func (b *Brain) decodeAll(
	ctx context.Context, questions []*encoded, values []scores, e evidence,
) []Reply {
	b.client.event(ctx, Event{Phase: "decode"})
	first := questions[0]
	budgets := cmp.Or(first.budgets, first.pace)
	e = b.prepareEvidence(first.args, e)

	of := b.decodeSeries(first.args, len(questions), e)
	if budgets.Shared { // These budgets were calibrated with the precision.
		of.extra, of.errorRuns = 0, 0
	}

	var list []Reply
	b.paced(ctx, budgets, of, func(s *share) {
		if e.read != nil {
			e.read()
		}
		list = s.replies(ctx, questions, values, e)
	})
	return list
}

// replies is the padded work of [Brain.decodeAll].
func (s *share) replies(
	ctx context.Context, questions []*encoded, values []scores, e evidence,
) []Reply {
	b, list := s.brain, make([]Reply, len(questions))
	reasons := len(b.ReasonGroups()) > 0
	for i, enc := range questions {
		if enc.refused == nil {
			enc.refused = b.checkTolerance(enc, values[i], e)
		}
		if e.unchecked && b.manifest.Bootstraps() {
			enc.notices = append(enc.notices, uncheckedNotice)
		}
		if enc.refused != nil && (e.read != nil || e.unchecked && s.shared) {
			// A node can cause the refusal. Without a run, it would leave a shared instance cold,
			// which shows in the time of the next row.
			_, _ = s.decode(ctx, enc, values[i], nil)
		}
		list[i].Answer, list[i].Err = s.decode(ctx, enc, values[i], enc.refused)
		list[i].Err = noAnswer(list[i].Err)
	}
	for i, enc := range questions {
		if list[i].Err == nil {
			list[i].Precision = s.precision(ctx, enc, e, values[i], list[i].Answer)
		}
		if list[i].Err == nil && reasons {
			list[i].Reasons = reasonsOf(b.texts.Reasons, values[i], e.rounding)
		}
		if notice := b.labelNotice(list[i].Precision); notice != "" {
			enc.notices = append(enc.notices, notice)
		}
		enc.notices = append(enc.notices, b.guessNotices(values[i])...)
		list[i].notices, list[i].notGiven = enc.notices, enc.notGiven
		if b.roundsScores() {
			b.noteRounding(&list[i], enc.args)
		}
	}
	return list
}

// decodeSeries returns the runs that decode some answers and find their precision.
func (b *Brain) decodeSeries(args abi.Args, answers int, e evidence) series {
	outputs := b.manifest.OutputsFor(args)
	if e.recipe != nil { // It does not read the reasons.
		outputs = outputs[:max(0, len(outputs)-len(b.ReasonGroups()))]
	}

	ordinary, errorRuns := e.runs(b.manifest, outputs)
	return series{
		phase: abi.PhaseDecode, count: answers, extra: answers * ordinary,
		errorRuns: answers * errorRuns, other: e.readTime,
	}
}

// decode runs the module's decode within a shared budget, unless the request was refused.
func (s *share) decode(
	ctx context.Context, enc *encoded, values map[string][]float64, refused error,
) (answer hostcall.Answer, err error) {
	if refused != nil {
		return answer, refused
	}
	err = s.run(func(m *runtime.Module) (err error) {
		if answer, err = m.WithRequest(enc.parsed).RunDecode(ctx, enc.args, values); err != nil {
			return fmt.Errorf("%w: decode: %w", ErrRefused, err)
		}
		return nil
	})
	return answer, err
}
