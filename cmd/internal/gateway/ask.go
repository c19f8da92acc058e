package gateway

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// A Question is one request to a Brain.
type Question struct {
	// Name is a reference as in [client.Client.Open].
	Name string
	// Module, if not empty, is the digest of the version that the request was written for. Another
	// version is refused with [ErrModule].
	Module string
	// Request is a JSON document, or plain text if the Brain takes one text.
	Request []byte
	// Literal makes Request a plain text even if it looks like JSON.
	Literal bool
	// Row lets Request have members that the Brain does not take, as a row of a table may.
	Row bool
	// Language, if not empty, replaces that of the options.
	Language string
	// Consent, if not nil, takes the place of a price limit that the options do not set.
	Consent *Consent
	// Why adds an explanation. A Brain that gives none is not asked.
	Why bool
	// OnQueued, if not nil, lets a question without Consent share a sealed Brain's block with
	// concurrent ones. It is called before the question waits for them.
	OnQueued func()
}

// Answer is the result of a Question.
type Answer struct {
	*client.Result

	// LabelName is the label's display name, if it has one.
	LabelName string `json:"label_name,omitempty"`
	Proof     Proof  `json:"proof"`
	// NotFor has the author's limits of use.
	NotFor string `json:"not_for,omitempty"`
	// Why is the explanation that the Question asked for, and WhyError the cause if there is none.
	Why      *client.Explanation `json:"why,omitempty"`
	WhyError string              `json:"why_error,omitempty"`
	// OnlyGarbles is [Gateway.OnlyGarbles].
	OnlyGarbles bool `json:"-"`
	// Source is the Brain that answered.
	Source *client.Brain `json:"-"`
}

// NewAnswer describes a result of b, with the author's texts in a language.
func NewAnswer(b *client.Brain, r *client.Result, language string) *Answer {
	words := b.About(language)
	a := &Answer{
		Result: r, Proof: ProofOf(r.Attestation), Source: b, Why: r.Reasons,
		NotFor: cmp.Or(words.NotFor, b.Manifest().LimitsOfUse),
	}
	if name := words.Named(r.Answer.Label); name != r.Answer.Label {
		a.LabelName = name
	}
	return a
}

// NotFor returns a Brain's limits of use in a language.
func NotFor(b *client.Brain, language string) string {
	return cmp.Or(b.About(language).NotFor, b.Manifest().LimitsOfUse)
}

// Ask answers a question, verified as the options say.
func (g *Gateway) Ask(ctx context.Context, q Question) (*Answer, error) {
	a, err := g.ask(ctx, q)
	if err == nil && q.Why {
		row, _ := q.rowFor(a.Source) // ask has checked it
		a.Explain(ctx, row.Request)
	}
	return a, err
}

// CanExplain returns an error unless a Brain gives reasons, or the client can compute them.
func CanExplain(b *client.Brain) error {
	if b.ReasonGroups() != nil {
		return nil
	}
	return b.CanExplain()
}

// Explain sets Why or WhyError. A failure must not lose the answer, which may have been paid for.
func (a *Answer) Explain(ctx context.Context, request []byte) {
	if a.Why != nil {
		return
	}
	var err error
	if a.Why, err = a.Source.Explain(ctx, request); err != nil {
		a.WhyError = err.Error()
	}
}

func (g *Gateway) ask(ctx context.Context, q Question) (*Answer, error) {
	var answer *Answer
	var paid typed.Amount
	var refusal error
	var row client.Row
	err := g.withBrain(ctx, q.Name, q.Module, func(b *client.Brain) (_ bool, err error) {
		row, err = q.rowFor(b)
		if err == nil && q.Why {
			err = CanExplain(b)
		}
		if err != nil {
			return false, err
		}
		if q.OnQueued != nil && q.Consent == nil && b.HasBlocks() {
			a, final, err := g.askQueued(ctx, b, row.Request, q.OnQueued)
			if refusal = a.Err; a.Result != nil {
				answer = NewAnswer(b, a.Result, cmp.Or(q.Language, g.options.Language))
			}
			paid, _ = parsePrice(a.Cost.Price) // The client has checked it.
			return final, err
		}
		paying, r, err := g.reserve(ctx, priced(b), 1, q.Consent)
		if err != nil {
			return false, err
		}
		result, err := paying.Ask(ctx, row.Request)
		if err == nil {
			settle(r, b, result)
			answer = NewAnswer(b, result, cmp.Or(q.Language, g.options.Language))
		}
		var signed bool
		paid, signed = r.release()
		return signed, err
	})
	if answer == nil {
		err = cmp.Or(err, refusal)
	} else {
		answer.OnlyGarbles = g.OnlyGarbles()
		answer.Notices = slices.Concat(row.Notices, answer.Notices)
	}
	return answer, withPaid(err, paid)
}

// rowFor returns the request for a Brain. That of a Row lacks the members that stay on this
// machine, and may have notices about them. A misspelt member is kept, so that the Brain's check
// reports it.
func (q Question) rowFor(b *client.Brain) (client.Row, error) {
	if !q.Row || q.Literal {
		request, err := q.request(b.Manifest())
		return client.Row{Request: request}, err
	}
	if _, err := b.PublicArguments(q.Request); err != nil {
		nested := func(column string) bool {
			field, _, _ := strings.Cut(column, ".")
			_, known := b.Manifest().Field(field)
			return known
		}
		table, err := b.ReadRows(bytes.NewReader(q.Request), client.RowOptions{})
		if err == nil && len(table.List) == 1 && table.List[0].Request != nil &&
			!slices.ContainsFunc(table.Ignored, nested) {
			return table.List[0], nil
		}
	}
	return client.Row{Request: q.Request}, nil
}

// request returns the request as the client reads it.
func (q Question) request(m *abi.Manifest) ([]byte, error) {
	if !q.Literal {
		return q.Request, nil
	}
	fields := make(map[string]string)
	for _, f := range m.Request {
		if f.Type == abi.FieldText {
			fields[f.Name] = string(q.Request)
		}
	}
	switch {
	case len(fields) != 1:
		return nil, fmt.Errorf("%w: Brain %s does not take a plain text; send a request with its "+
			"fields, which its description lists", client.ErrUsage, m.Name)
	case !utf8.Valid(q.Request):
		return nil, fmt.Errorf("%w: the text is not UTF-8", client.ErrUsage)
	}
	request, err := json.Marshal(fields)
	if err != nil {
		return nil, fmt.Errorf("encode the text: %w", err)
	}
	return request, nil
}
