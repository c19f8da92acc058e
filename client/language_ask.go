package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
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
	if err := b.needTask(false); err != nil {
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

// needTask refuses a chat Brain where another is needed, and the reverse.
func (b *Brain) needTask(chat bool) error {
	switch is := b.manifest.Task == abi.TaskChat; {
	case is && !chat:
		return fmt.Errorf("%w: Brain %s holds conversations; use `cerberus chat %[2]s`", ErrUsage, b.name)
	case chat && !is:
		return fmt.Errorf("%w: Brain %s does not chat; use `cerberus ask %[2]s`", ErrUsage, b.name)
	default:
		return nil
	}
}

// question is a request whose output is computed but not decoded.
type question struct {
	prompt
	output []float32
	result *Result
	before LanguageUsage
}

func (l *Language) compute(ctx context.Context, request []byte) (*question, error) {
	b := l.brain
	if err := b.needTask(false); err != nil {
		return nil, err
	}
	req, _, err := b.parse(request)
	if err != nil {
		return nil, err
	}
	text, _ := req.Text(abi.MessageText)
	m, err := b.planMessage(abi.RoleUser, text, true)
	if err != nil {
		return nil, err
	}
	if err := l.lock(ctx); err != nil {
		return nil, err
	}
	defer l.mu.Unlock()
	q := &question{before: l.Usage(), result: &Result{
		Brain: b.name, Module: b.module, Version: b.manifest.Version,
	}}
	watch := base.StartStopwatch(b.client.conn.Now)
	b.client.event(ctx, Event{Phase: "encode"})
	if err := l.encodeQuestion(ctx, &q.prompt, m); err != nil {
		return nil, err
	}
	watch.Lap(&q.result.Timings.Encode)
	if l.Local() {
		q.slots = withoutDead(q.slots)
	} else {
		l.remote.expect(len(q.slots), 1)
		defer l.remote.settle(ctx)
	}
	b.client.event(ctx, Event{Phase: "compute"})
	state := l.model.NewState(l.pool, l.products)
	if err := state.Feed(ctx, q.slots); err != nil {
		return nil, err
	}
	output, err := state.Output(ctx)
	q.output = slices.Clone(output)
	watch.Lap(&q.result.Timings.Execute)
	return q, err
}

// encodeQuestion reserves a slot for each byte, so that the author's tokeniser has no influence on
// the calls. Only the context may truncate the text.
func (l *Language) encodeQuestion(ctx context.Context, p *prompt, m plannedMessage) error {
	room := m.Slots
	if !l.Local() {
		m.Slots = min(wholeBlocks(len(m.template)+len(m.Text)+boundarySlots), room)
	}
	p.slots = make([]int32, m.Slots)
	return l.encode(ctx, p, m.Slots, 1, func(s *share) {
		if p.addMessage(ctx, s, m, slotBytesMax*m.Slots); p.truncated && m.Slots < room {
			p.refused = fmt.Errorf("%w: the text has more tokens than bytes, so it does not fit its "+
				"slots; ask with --local", ErrUsage)
		}
	})
}

func (l *Language) decodeQuestion(ctx context.Context, q *question) (_ *Result, err error) {
	b, r, usage := l.brain, q.result, l.Usage()
	r.PublicArguments, r.Truncated, r.Warnings = map[string]string{}, q.truncated, usage.Warnings
	r.Attestation = Attestation{State: AttestationChecked}
	if l.Local() {
		r.Attestation.State = AttestationLocal
	}
	r.Bytes = Bytes{Upload: usage.Sent - q.before.Sent, Download: usage.Received - q.before.Received}
	if usage.Amount != "" && q.before.Amount == "" {
		r.Price, r.Payer = usage.Amount, cmp.Or(b.payment.Payer, b.client.Address()).String()
	}
	r.Timings.Total = r.Timings.Encode + r.Timings.Execute
	if b.manifest.Task == abi.TaskEmbed {
		if r.Vector = q.output; q.refused != nil {
			return nil, q.refused
		}
		return r, nil
	}
	values := make([]float64, len(q.output))
	for i, v := range q.output {
		values[i] = float64(v)
	}
	results := map[string][]float64{b.manifest.Outputs[0].Name: values}
	if l.Local() {
		r.Answer, err = b.unpaced().decode(ctx, new(encoded), results, q.refused)
	} else {
		enc := &encoded{derived: &derived{pace: b.language.pace}}
		r.Answer, err = b.decode(ctx, enc, results, q.refused)
	}
	if err != nil {
		return nil, err
	}
	return r, nil
}
