package client

import (
	"cmp"
	"context"
	"errors"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/language"
)

// Ask answers one request to a language Brain whose task is not chat, such as a classifier or a
// sentence encoder. The request is plain text or a JSON document, as for [Brain.Ask]. A text beyond
// the model's context is truncated, which the result reports.
func (l *Language) Ask(ctx context.Context, request []byte) (_ *Result, err error) {
	defer l.brain.client.conn.Closing(ctx, &err)
	q, err := l.compute(ctx, request)
	if err != nil {
		return nil, err
	}
	return l.decodeQuestion(ctx, q)
}

// askLanguage is [Brain.Ask] for a language Brain. The nodes are told that the work is over before
// decode runs, so its time is hidden from them.
func (b *Brain) askLanguage(ctx context.Context, request []byte, local bool) (*Result, error) {
	if err := b.asLanguage().NeedTask(false); err != nil {
		return nil, err
	}
	l, err := b.Language(ctx, LanguageOptions{Local: local})
	if err != nil {
		return nil, err
	}
	q, err := l.compute(ctx, request)
	closeErr := l.Close(ctx)
	if err != nil {
		return nil, errors.Join(err, closeErr)
	}
	// A node that could not be told books the work by itself.
	return l.decodeQuestion(ctx, q)
}

// compute runs the model on the text of a request.
func (l *Language) compute(ctx context.Context, request []byte) (*language.Computed, error) {
	if err := l.brain.asLanguage().NeedTask(false); err != nil {
		return nil, err
	}

	req, _, err := l.brain.parse(request)
	if err != nil {
		return nil, err
	}
	text, _ := req.Text(abi.MessageText)
	return l.Compute(ctx, text)
}

func (l *Language) decodeQuestion(
	ctx context.Context, q *language.Computed,
) (_ *Result, err error) {
	b, usage := l.brain, l.Usage()
	r := &Result{Brain: b.name, Module: b.module, Version: b.manifest.Version}
	r.Timings.Encode, r.Timings.Execute = q.Encode, q.Execute
	r.PublicArguments, r.Truncated, r.Warnings = map[string]string{}, q.Truncated, usage.Warnings
	r.Attestation = Attestation{State: AttestationChecked}
	if l.Local() {
		r.Attestation.State = AttestationLocal
	}
	r.Bytes = Bytes{Upload: usage.Sent - q.Before.Sent, Download: usage.Received - q.Before.Received}
	if usage.Amount != "" && q.Before.Amount == "" {
		r.Price, r.Payer = usage.Amount, cmp.Or(b.payment.Payer, b.client.Address()).String()
	}
	r.Timings.Total = r.Timings.Encode + r.Timings.Execute
	if b.manifest.Task == abi.TaskEmbed {
		r.Vector = q.Output
		if q.Refused != nil {
			return nil, q.Refused
		}
		return r, nil
	}
	values := make([]float64, len(q.Output))
	for i, v := range q.Output {
		values[i] = float64(v)
	}
	results := map[string][]float64{b.manifest.Outputs[0].Name: values}
	if l.Local() {
		r.Answer, err = b.unpaced().decode(ctx, new(encoded), results, q.Refused)
	} else {
		enc := &encoded{derived: &derived{pace: b.language.pace}}
		r.Answer, err = b.decode(ctx, enc, results, q.Refused)
	}
	if err != nil {
		return nil, err
	}
	return r, nil
}
