package mcp

import (
	"context"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

// edition is the untrusted part of describe's result for a list.
type edition struct {
	*client.ListInfo

	Schema any `json:"schema"`
}

// listing is the untrusted part of ask's result for a list.
type listing struct {
	Entries []client.ListEntry  `json:"entries"`
	More    bool                `json:"more,omitempty"`
	Keys    []client.ListColumn `json:"keys"`
	Date    string              `json:"date"`
}

func describedList(d *gateway.Description) reply {
	return reply{
		Status: statusOK, Module: d.Module, Price: amount(d.Price), Untrusted: edition{d.List, d.Schema},
		Advice: "This is a sealed list. Pass this module and one key to ask. Each key takes " +
			"questions_per_key questions from a limited quota, and the price is for one question.",
	}
}

// lookUp asks a list about a key, and marks an error after which a member may have counted it.
func (s *server) lookUp(ctx context.Context, q gateway.Question) (reply, error) {
	got, err := s.gateway.LookUp(ctx, q)
	if err != nil {
		e := gateway.Explain(err)
		refused := e.Kind == gateway.KindRefused || e.Kind == gateway.KindUsage
		if e.Values["paid"] != "" || got != nil && (got.Questions > 0 || !refused) {
			err = submittedError{err}
		}
		return reply{}, err
	}
	a := got.Answers[0]
	r := reply{
		Status: statusOK, Listing: string(a.Status), Module: q.Module, Proof: new(got.Proof),
		Price:     amount(got.Cost.Price),
		Untrusted: listing{append([]client.ListEntry{}, a.Entries...), a.More, got.Keys, got.Date},
	}
	switch a.Status {
	case client.Alike:
		r.Advice = "The key resembles these entries, which may be other persons or firms."
		if a.More {
			r.Advice += " The list has further ones, so the key itself may be listed."
		}
	case client.NotListed:
		r.Advice = "No entry matches under the list's rules. Another spelling may still be listed."
		if a.Caveat != "" {
			r.Advice += " Note: " + a.Incomplete() + "."
		}
	case client.Listed, client.NotAsked: // These need no advice.
	}
	return r, nil
}
