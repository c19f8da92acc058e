package client

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/seal/certificate"
)

// A Certificate has the proven scores of a committed model for some disclosed rows. It says nothing
// about an encrypted run.
type Certificate struct {
	// Model is the model. The caller must check that its author and module are the expected ones:
	// a requester can forge a certificate that names a second key of its own as the author.
	Model *CommittedModel
	Selection
	// Request is the ID of the request, which Requester has signed.
	Request   abi.Digest
	Requester abi.Address
	// Outdated reports that this store has since drawn another sample for the model. The author
	// knew the rows of this one, so it says nothing about other rows that were scored later.
	Outdated bool

	proven *certificate.Certificate
}

// VerifyCertificate verifies an author's certificate, without a node. The request must be that
// of this client or of requester, which may be zero. An author and a requester together could forge
// a certificate.
func (c *Client) VerifyCertificate(
	ctx context.Context, file []byte, requester abi.Address,
) (_ *Certificate, err error) {
	defer c.conn.Closing(ctx, &err)
	proven, err := certificate.Parse(file)
	if err != nil {
		return nil, certificateError(err)
	}
	r := proven.Request
	own := r.Requester == c.Address()
	switch {
	case own:
	case r.Requester == r.Author:
		return nil, fmt.Errorf("%w: the author has answered its own request, and could have forged the "+
			"proofs; send it one of yours", ErrVerification)
	case r.Requester != requester:
		return nil, fmt.Errorf("%w: the certificate does not answer a request of %s; get the "+
			"requester's address from the requester itself, and pass it with --requester", ErrVerification,
			cmp.Or(requester, c.Address()))
	}
	if err := proven.Verify(ctx, c.conn.Counting(ctx, "verify proofs")); err != nil {
		return nil, certificateError(err)
	}
	cert := &Certificate{
		Selection: SelectionOf(r), Request: r.ID(), Requester: r.Requester, proven: proven,
	}
	if cert.Model, err = c.LoadCommitted(ctx, proven.Subject.Module, r.Author); err != nil {
		return nil, err
	}
	if last, err := c.conn.Store.Read(cert.Model.lastSample()); err == nil && own && r.Sampled {
		cert.Outdated = !bytes.Equal(last, cert.Request[:])
	}
	if own {
		// A failure only keeps a warning.
		_ = c.conn.Store.Remove(cert.Model.unansweredFile(cert.Request))
	}
	return cert, nil
}

// Answers returns the certified answers to the requests of the selected rows. Their Precision
// bounds the difference from an honest member's answer under any Plan. Answers returns
// [ErrVerification] if a request is not the certified one.
func (c *Certificate) Answers(ctx context.Context, requests [][]byte) ([]Reply, error) {
	rows := c.proven.Request.Rows
	if len(requests) != len(rows) {
		return nil, fmt.Errorf("%w: the certificate has %d rows, not %d", ErrUsage, len(rows),
			len(requests))
	}
	bounds, s := c.tolerances(), c.Model.newShare()
	defer s.module.EndSeries(ctx)
	replies := make([]Reply, len(rows))
	for i, row := range rows {
		keys, err := c.Model.keys(ctx, s.module, requests[i])
		if err == nil && !slices.Equal(keys, row.Keys) {
			err = fmt.Errorf("%w: its values are not the certified ones; use the challenged table, and "+
				"read it with the same flags", ErrVerification)
		}
		if err != nil {
			return nil, fmt.Errorf("row %d: %w", row.Number, err)
		}
		replies[i] = c.reply(ctx, s, i, requests[i], bounds)
	}
	return replies, ctx.Err()
}

// reply decodes the i-th selected row for a request with its keys. Its precision follows from a
// bound for each output.
func (c *Certificate) reply(
	ctx context.Context, s *share, i int, request []byte, bounds map[string]float64,
) (r Reply) {
	b, values := c.Model.brain, c.scores(i)
	enc := new(encoded)
	enc.parsed, _, _ = b.parse(request) // It has been parsed for its keys.

	r.Answer, r.Err = s.decode(ctx, enc, values, nil)
	if r.Err != nil {
		return r
	}

	e := evidence{rounding: bounds, recipe: b.recipe()}
	r.Precision = s.precision(ctx, enc, e, values, r.Answer)
	if b.ReasonGroups() != nil {
		r.Reasons = reasonsOf(b.texts.Reasons, values, bounds)
	}
	return r
}

// scores returns the certified outputs of the i-th selected row.
func (c *Certificate) scores(i int) scores {
	values := make(scores)
	for k, o := range c.Model.Manifest().Outputs {
		values[o.Name] = []float64{c.proven.Score(i, k)}
	}
	return values
}

// tolerances returns the largest difference of each certified output from an honest member's.
func (c *Certificate) tolerances() map[string]float64 {
	bounds := c.Model.brain.largestErrors()
	for name := range bounds {
		bounds[name] += c.proven.Subject.Step() / 2
	}
	return bounds
}

// SelectionOf returns the rows that a request for a certificate names.
func SelectionOf(r *certificate.Request) Selection {
	s := Selection{TableRows: int(r.TableRows), Sampled: r.Sampled}
	for _, row := range r.Rows {
		s.Rows = append(s.Rows, row.Number)
	}
	return s
}

// certificateError marks the error for an invalid request or certificate.
func certificateError(err error) error {
	if errors.Is(err, certificate.ErrInvalid) {
		return fmt.Errorf("%w: %w", ErrVerification, err)
	}
	return err
}
