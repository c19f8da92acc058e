package client

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/seal/quote"
	"github.com/cerberus-host/cerberus/internal/stated"
)

// A Quote is one garbled row in plaintext, with the answer that the members have signed: see
// [Stream.OnQuote]. Its file is the result of its method Header, followed by its Answer. Quotes are
// experimental.
type Quote = quote.Quote

// ParseQuote decodes the file of a quote. It does not verify it.
func ParseQuote(file []byte) (*Quote, error) {
	q, err := quote.Parse(file)
	return q, quoteError(err)
}

// quoteError marks the error for an invalid quote.
func quoteError(err error) error {
	if errors.Is(err, quote.ErrInvalid) {
		return fmt.Errorf("%w: %w", ErrVerification, err)
	}
	return err
}

// quotedResult returns the result that a quote records for an intact answer.
func quotedResult(r Reply) quote.Result {
	if r.Err != nil {
		return quote.Result{Status: quote.Refused}
	}

	result := quote.Result{
		Status: quote.Scored, Label: r.Answer.Label, Text: r.Answer.Text,
		Scores: make(map[string]float64),
	}
	for _, n := range r.Answer.Numbers {
		result.Scores[n.Name] = n.Value
	}
	if r.Reasons != nil {
		result.Reasons = r.Reasons.Main
	}
	return result
}

// OpenQuoted returns the model of a quote, without a node. It looks for the module in the client's
// store, and then in the sources.
func (c *Client) OpenQuoted(
	ctx context.Context, q *Quote, sources ...Source,
) (*CommittedModel, error) {
	module, err := c.find(q.Module, abi.ModuleBytesMax, sources)
	if err != nil {
		return nil, err
	}
	return c.LoadCommitted(ctx, module, q.Author)
}

// ModuleFile returns the module, which must not be changed.
func (m *CommittedModel) ModuleFile() []byte { return m.subject.Module }

// Imported reports whether the module comes from `cerberus brain import`. The decode of any other
// module is the author's own code, which can turn a tiny change of a score into any result.
func (m *CommittedModel) Imported() bool { return m.brain.recipe() != nil }

// VerifyQuote checks that members of the author's seal have signed the quote's answer for its
// request, and that this answer has the quote's result. It returns those members.
//
// It contacts no node, and proves nothing of the quote's time, call or identifiers.
func (m *CommittedModel) VerifyQuote(ctx context.Context, q *Quote) ([]abi.Address, error) {
	opening, err := m.openQuote(ctx, q)
	if err != nil {
		return nil, err
	}
	return opening.Signers, nil
}

// openQuote repeats the client's side of a quote, and compares each step with the recorded one.
func (m *CommittedModel) openQuote(ctx context.Context, q *Quote) (*quote.Opening, error) {
	if q.Author != m.Author || q.Module != m.Module() {
		return nil, fmt.Errorf("%w: the quote is for the module %s of %s, not %s of %s",
			ErrVerification, q.Module, q.Author, m.Module(), m.Author)
	}

	opening, err := q.Open(m.brain.sealed.garbled, m.subject.Shape)
	if err != nil {
		return nil, quoteError(err)
	}

	s := m.newShare()
	defer s.module.EndSeries(ctx)

	enc, err := m.encodeQuote(ctx, s, q)
	if err != nil {
		return nil, err
	}

	result := quote.Result{Status: quote.Damaged}
	if opening.Outputs != nil {
		reply := m.decodeQuote(ctx, s, enc, opening.Outputs)
		if errors.Is(reply.Err, runtime.ErrClosed) || ctx.Err() != nil {
			return nil, errors.Join(reply.Err, ctx.Err())
		}
		result = quotedResult(reply)
	}
	if !result.Equal(q.Result) {
		return nil, fmt.Errorf("%w: %w: its result is not that of the signed answer", ErrVerification,
			quote.ErrInvalid)
	}
	return opening, nil
}

// encodeQuote encodes the request of a quote, which must give its keys.
func (m *CommittedModel) encodeQuote(ctx context.Context, s *share, q *Quote) (*encoded, error) {
	b := m.brain
	request, args, err := b.parse(q.Request)
	if err != nil {
		return nil, fmt.Errorf("%w: %w: its request: %s", ErrVerification, quote.ErrInvalid, err.Error())
	}

	enc := &encoded{args: args}
	if err := b.encodeOne(ctx, s, request, enc); err != nil {
		return nil, err
	}

	keys := m.subject.Shape.Keys(enc.inputs[b.manifest.Inputs[0].Name])
	if !slices.Equal(keys, q.Keys) {
		return nil, fmt.Errorf("%w: %w: its request is not the row that was answered", ErrVerification,
			quote.ErrInvalid)
	}
	return enc, nil
}

// decodeQuote returns the reply that a stream gives for the outputs of a garbled row, without its
// precision.
func (m *CommittedModel) decodeQuote(
	ctx context.Context, s *share, enc *encoded, outputs []float64,
) (r Reply) {
	b := m.brain
	values := make(scores)
	for i, o := range b.manifest.Outputs {
		values[o.Name] = outputs[i : i+1]
	}
	rounding := stated.Garbled(b.manifest, b.analysis(), b.sealed.garbled, m.subject.Shape)

	refusal := errors.Join(enc.refused, b.checkScores(values, rounding))
	r.Answer, r.Err = s.decode(ctx, enc, values, refusal)
	if r.Err == nil && b.ReasonGroups() != nil {
		r.Reasons = reasonsOf(b.texts.Reasons, values, rounding)
	}
	return r
}

// newShare returns a share without a budget. The caller must end the series of its module.
func (m *CommittedModel) newShare() *share {
	return m.brain.unlimitedShare(m.guest())
}
