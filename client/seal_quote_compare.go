package client

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/seal/quote"
)

// A QuoteComparison is the result of [Certificate.CompareQuote].
type QuoteComparison struct {
	// Signers have signed the quote's answer. If an output does not match, all of them are at fault,
	// or the author is.
	Signers []abi.Address
	// Outputs are those of the module, including the reasons, before they are decoded.
	Outputs []ComparedOutput
	// Tolerance is the largest difference of an honest answer's output from the certified one.
	Tolerance float64
	// Certified is the decoding of the certified outputs. Its Precision has the tolerance in the
	// units of its numbers.
	Certified Reply
}

// A ComparedOutput has both values of one output.
type ComparedOutput struct {
	Name      string  `json:"name"`
	Quoted    float64 `json:"quoted"`
	Certified float64 `json:"certified"`
	Match     bool    `json:"match"`
}

// RowsOf returns the indices of the selected rows that certify a quote, counted from 0. Those are
// all with the quote's keys, provided that its author and module are the certificate's.
func (c *Certificate) RowsOf(q *Quote) (indices []int) {
	if q.Author != c.Model.Author || q.Module != c.Model.Module() {
		return nil
	}

	for i, row := range c.proven.Request.Rows {
		if slices.Equal(row.Keys, q.Keys) {
			indices = append(indices, i)
		}
	}
	return indices
}

// CompareQuote verifies a scored quote, and compares its outputs with those of a row from
// [Certificate.RowsOf].
func (c *Certificate) CompareQuote(
	ctx context.Context, row int, q *Quote,
) (*QuoteComparison, error) {
	m := c.Model
	opening, err := m.openQuote(ctx, q)
	if err != nil {
		return nil, err
	}
	if q.Result.Status != quote.Scored {
		return nil, fmt.Errorf("%w: the quote is %s, so it has no score", ErrUsage, q.Result.Status)
	}
	if !slices.Contains(c.RowsOf(q), row) {
		return nil, fmt.Errorf("%w: the certificate is for other rows", ErrVerification)
	}

	compared := &QuoteComparison{Signers: opening.Signers, Tolerance: m.quoteTolerance()}
	bounds := make(map[string]float64)
	for k, o := range m.Manifest().Outputs {
		quoted, certified := opening.Outputs[k], c.proven.Score(row, k)
		compared.Outputs = append(compared.Outputs, ComparedOutput{
			Name: o.Name, Quoted: quoted, Certified: certified,
			Match: math.Abs(quoted-certified) <= compared.Tolerance,
		})
		bounds[o.Name] = compared.Tolerance
	}

	s := m.newShare()
	defer s.module.EndSeries(ctx)
	compared.Certified = c.reply(ctx, s, row, q.Request, bounds)
	return compared, ctx.Err()
}

// quoteTolerance adds the roundings of a garbled answer and of a certificate. It ignores the errors
// that the module states, with which an author could excuse any answer. All terms are multiples of
// a power of two, so the comparison is exact.
func (m *CommittedModel) quoteTolerance() float64 {
	return m.brain.sealed.garbled.ErrorBound() + m.subject.Step()/2
}
