package mcp

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// matchesMax is how many matches find returns.
const matchesMax = 5

// match is an entry of find's result. It has no module, so that an agent has to call describe.
type match struct {
	Name    string `json:"name"`
	Kind    string `json:"kind"`
	Sealed  bool   `json:"sealed,omitempty"`
	Title   string `json:"title"`
	Summary string `json:"summary,omitempty"`
	NotFor  string `json:"not_for,omitempty"`
	Price   string `json:"price"`
}

// description is the untrusted part of describe's result.
type description struct {
	Name         string   `json:"name"`
	Version      string   `json:"version"`
	Title        string   `json:"title"`
	Summary      string   `json:"summary"`
	NotFor       string   `json:"not_for"`
	PublicFields []string `json:"public_fields"`
	Classes      []string `json:"classes,omitempty"`
	Numbers      []string `json:"numbers,omitempty"`
	Calibrated   bool     `json:"calibrated"`
	Schema       any      `json:"schema"`
	Example      any      `json:"example"`

	Lengths    map[string]int    `json:"lengths,omitempty"`
	ClientOnly *about.ClientOnly `json:"client_only,omitempty"`
}

// answer is the untrusted part of ask's result.
type answer struct {
	Answer    client.Answer       `json:"answer"`
	LabelName string              `json:"label_name,omitempty"`
	NotFor    string              `json:"not_for"`
	InClear   map[string]string   `json:"sent_in_clear"`
	Notices   []string            `json:"notices,omitempty"`
	Why       *client.Explanation `json:"why,omitempty"`
	WhyError  string              `json:"why_error,omitempty"`

	ClientOnly *about.ClientOnly `json:"client_only,omitempty"`
}

// passage is an entry of search's result.
type passage struct {
	Title  string  `json:"title"`
	Source string  `json:"source"`
	Place  string  `json:"place,omitempty"`
	Text   string  `json:"text"`
	Score  float64 `json:"score"`
}

func (s *server) find(a arguments) (job, error) {
	return newJob(func(ctx context.Context) (reply, error) {
		// The whole ranking is needed, because the nearest entries may be closed to the agent.
		ranked, err := s.gateway.Find(ctx, gateway.FindRequest{Words: a.Words, Limit: abi.BrainsMax})
		if err != nil {
			return reply{}, err
		}
		matches := make([]match, 0, matchesMax)
		for _, m := range ranked {
			closed := m.LanguageModel ||
				m.Kind == gateway.KindLibrary && !slices.Contains(s.libraries, m.Name)
			if !closed && len(matches) < matchesMax {
				matches = append(matches, match{
					m.Name, m.Kind, m.Sealed, m.Title, m.Summary, m.NotFor, m.Price,
				})
			}
		}
		return reply{
			Status: statusOK, Untrusted: map[string]any{"matches": matches},
			Advice: "These are the nearest by their authors' own words. None may fit, and the order " +
				"says nothing about quality.",
		}, nil
	}, "find", a.Words), nil
}

func (s *server) describe(a arguments) (job, error) {
	if err := checkName(a.Name); err != nil {
		return job{}, err
	}
	return newJob(func(ctx context.Context) (reply, error) {
		d, err := s.askable(ctx, a.Name)
		if err != nil {
			return reply{}, err
		}
		if d.List != nil {
			return describedList(d), nil
		}
		return reply{
			Status: statusOK, Module: d.Module, Price: amount(d.Price), GarbledBytes: d.GarbledBytes,
			Advice: "Pass this module to ask. Nodes can read the values of public_fields.",
			Untrusted: description{
				Name: d.Name, Version: d.Version, Title: d.Title, Summary: d.Summary, NotFor: d.NotFor,
				PublicFields: d.PublicFields, Classes: d.Classes, Numbers: d.Numbers, Lengths: d.Lengths,
				Calibrated: d.Calibrated, Schema: d.Schema, Example: d.Example, ClientOnly: d.ClientOnly,
			},
		}.withRenewal(d.RenewsKeys), nil
	}, "describe", a.Name), nil
}

// askable describes a Brain, and refuses a language Brain. Its first use reads the whole model from
// a node and its price is for a block of tokens, so one call would have no known size or cost.
func (s *server) askable(ctx context.Context, name string) (*gateway.Description, error) {
	d, err := s.gateway.Describe(ctx, gateway.DescribeRequest{Name: name})
	if err != nil {
		if gateway.Explain(err).Code == gateway.CodeUnknownBrain && slices.Contains(s.libraries, name) {
			return nil, usagef("%s is a library, not a Brain. Call search with it.", name)
		}
		return nil, err
	}
	if d.LanguageModel {
		return nil, refusef(codeLanguage, "This Brain is a language model, which these tools do not "+
			"run. Your user can run it with `cerberus ask` or `cerberus chat`.")
	}
	return d, nil
}

func (s *server) ask(a arguments) (job, error) {
	if err := checkName(a.Name); err != nil {
		return job{}, err
	}
	if _, err := abi.ParseDigest(a.Module); err != nil {
		return job{}, usagef("module must be the digest that describe returns, with its prefix sha256:.")
	}
	request, canonical, err := parseRequest(a.Request)
	if err != nil {
		return job{}, err
	}
	j := newJob(func(long context.Context) (reply, error) {
		ctx, cancel := context.WithTimeout(long, jobTimeout)
		defer cancel()
		d, err := s.askable(ctx, a.Name)
		if err != nil {
			return reply{}, err
		}
		if d.Module != a.Module { // the check above would say nothing about the module that is asked
			return reply{}, refusef(gateway.CodeModule, adviceModule)
		}
		q := gateway.Question{Name: a.Name, Module: a.Module, Request: request, Why: a.Why}
		if d.List != nil {
			return s.lookUp(ctx, q)
		}
		if !d.Bootstraps {
			return s.send(ctx, q)
		}
		r, err := s.send(long, q)
		if errors.Is(err, client.ErrNoAnswer) {
			err = hiddenError{err}
		}
		return r, err
	}, "ask", a.Name, a.Module, canonical, fmt.Sprint(a.Why))
	j.once, j.timeout = true, gateway.BootstrapTimeout
	return j, nil
}

// send asks a question, and marks an error after which the cluster may hold its task.
func (s *server) send(ctx context.Context, q gateway.Question) (reply, error) {
	var p progress
	got, err := s.gateway.Ask(client.WithEvents(ctx, p.event), q)
	if err != nil {
		return reply{}, p.mark(err)
	}
	return answered(got), nil
}

// progress records how far a question or a search got.
type progress struct{ uploading, accepted atomic.Bool }

func (p *progress) event(e client.Event) {
	switch step, _, _ := strings.Cut(e.Phase, " "); step {
	case "upload":
		p.uploading.Store(true)
	case "task", "attestation", "search":
		p.accepted.Store(true)
	}
}

// mark wraps err unless the cluster is known to have no task or query. A submission follows the
// upload, and only a refusal shows that it had no effect: a silent node may have accepted it.
func (p *progress) mark(err error) error {
	paid := gateway.Explain(err).Values["paid"] != ""
	if paid || p.accepted.Load() || p.uploading.Load() && !errors.Is(err, client.ErrRefused) {
		return submittedError{err}
	}
	return err
}

func answered(a *gateway.Answer) reply {
	r := reply{
		Status: statusOK, Module: a.Module.String(), Task: a.Task, Proof: new(a.Proof),
		Price: amount(a.Price), Refunded: a.Refund != "", Protocol: a.Protocol,
	}
	inClear := a.PublicArguments
	if inClear == nil {
		inClear = map[string]string{}
	}
	if a.Why != nil {
		a.Why.Reasons = a.Why.Top()
	}
	r.Untrusted = answer{
		a.Answer, a.LabelName, a.NotFor, inClear, a.Notices, a.Why, a.WhyError, a.ClientOnly,
	}
	sealed := a.Attestation.State == client.AttestationMembers
	switch p := a.Precision; {
	case p == nil:
	case p.Overflows:
		r.Advice = "This Brain may overflow, so the answer could be wrong by any amount."
	case p.Borderline:
		r.Advice = "The label is open: the exact formula may give another one. Do not ask again for " +
			"this, since that cannot settle it."
	case p.Label == client.LabelOpen && p.Formula != "":
		r.Advice = "The label is open: encryption may have changed it."
	case p.Label == client.LabelOpen && sealed:
		r.Advice = "The scores are so close that their rounding may have changed this label. Do not " +
			"ask again for this, since that may reveal the answer to the nodes."
	case p.Label == client.LabelOpen && a.Attestation.State != client.AttestationVerified:
		r.Advice = "The label is open: encryption may have changed it."
	case p.Label == client.LabelOpen:
		r.Advice = "The proof is not precise enough to rule out that the node changed this label."
	case p.Label == client.LabelDiffers:
		r.Advice = "The noise of encryption changed this label: without it the Brain gives another."
	}
	if a.ClientOnly != nil {
		r.Advice = strings.TrimSpace(r.Advice + " The client alone computed the parts in client_only, " +
			"so proof does not cover them.")
	}
	if a.OnlyGarbles {
		r.Advice = strings.TrimSpace(r.Advice + " No key was used: " + gateway.GarbledAdvice + ".")
	}
	return r.withRenewal(a.RenewsKeys)
}

// amount rewrites a price that a node reported, so that it can stand outside the quotation.
func amount(price string) string {
	if price == "" {
		return "0"
	}
	parsed, err := typed.ParseAmount(price)
	if err != nil {
		return "unknown"
	}
	return parsed.String()
}

func (s *server) search(a arguments) (job, error) {
	if !slices.Contains(s.libraries, a.Library) {
		return job{}, refusef(codeLibrary, "You may search only these libraries: %s. Your user can "+
			"add one with --library.", strings.Join(s.libraries, ", "))
	}
	j := newJob(func(ctx context.Context) (reply, error) {
		var p progress
		found, err := s.gateway.Search(client.WithEvents(ctx, p.event),
			gateway.Query{Library: a.Library, Question: a.Question})
		if err != nil {
			return reply{}, p.mark(err)
		}
		passages := make([]passage, len(found.Passages))
		for i, p := range found.Passages {
			passages[i] = passage{p.Title, p.Source, p.Place, p.Text, math.Round(p.Score*100) / 100}
		}
		return reply{
			Status: statusOK, Advice: caveats(found.Found),
			Untrusted: map[string]any{"passages": passages},
		}, nil
	}, "search", a.Library, a.Question)
	j.once = true
	return j, nil
}

// caveats returns the reasons to doubt the passages of a search.
func caveats(f *client.Found) string {
	var list []string
	if f.NoFit {
		list = append(list, "No passage seems to answer the question; these are only the nearest.")
	}
	if f.QuestionTruncated {
		list = append(list, "The question is long, so only its beginning was searched by meaning.")
	}
	if len(f.Signed) == 1 {
		list = append(list, "The result rests on the word of one node.")
	}
	if f.RowsRefused > 0 {
		list = append(list, "A node sent damaged passages, which are left out. Do not search again "+
			"for this, since that may reveal the question; tell your user.")
	}
	return strings.Join(list, " ")
}
