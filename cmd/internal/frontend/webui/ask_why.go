package webui

import (
	"cmp"
	"math"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

// whyView is an explanation in the words of the Brain's author.
type whyView struct {
	*client.Explanation

	Subject string
	Bars    []reasonView
}

// reasonView is a reason. Width is its bar's share of the longest, in percent.
type reasonView struct {
	client.Reason

	Width int
}

// Text returns the effect with its sign.
func (b reasonView) Text() string { return gateway.EffectText(b.Effect, "+") }

// CanExplain reports whether the page offers an explanation of the answer.
func (q question) CanExplain() bool { return q.result != nil && gateway.CanExplain(q.brain) == nil }

// explainAnswer computes the explanation of a finished question. It calls no node.
func (s *Server) explainAnswer(v *visit) (part, error) {
	var q question
	if j := s.jobs.find(v.PathValue("id")); j != nil {
		view, _ := j.view()
		q, _ = view.Data.(question)
	}
	if q.result == nil {
		return part{}, errGone
	}
	a := gateway.NewAnswer(q.brain, q.result, v.lang)
	if a.Explain(v.Context(), q.request); a.Why == nil {
		return part{template: "no-why", data: a.WhyError}, nil
	}
	e := new(*a.Why)
	words := q.brain.About(v.lang)
	out := whyView{Explanation: e, Subject: words.Named(e.Target)}
	if e.Scale == "number" || q.result.Answer.Label == "" {
		e.Scale = "number"
		out.Subject, _ = words.Quantity(e.Target)
	}
	for _, r := range e.Top() {
		in := inputNamed(words.Inputs, r.Input)
		if !e.Grouped {
			r.Input = in.Label
		}
		for _, value := range []*string{&r.Value, &r.Reference} {
			if *value != "" {
				*value = cmp.Or(in.Values[*value], *value+" "+in.Unit)
			}
		}
		out.Bars = append(out.Bars,
			reasonView{r, int(math.Ceil(100 * math.Abs(r.Effect/cmp.Or(e.Reasons[0].Effect, 1))))})
	}
	e.Unexplained = inputLabels(words, e.Unexplained)
	return part{template: "why", data: out}, nil
}
