package gateway

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// MatchesDefault is the number of matches that [Gateway.Find] returns without a limit.
	MatchesDefault = 5
	// wordsBytesMax bounds the words of a search.
	wordsBytesMax = 4096
)

// The kinds of a [Match].
const (
	KindBrain   = "brain"
	KindLibrary = "library"
	KindList    = "list"
)

// FindRequest is the argument of [Gateway.Find].
type FindRequest struct {
	// Words describe the Brain or the library. Without any, the matches are sorted by name.
	Words string `json:"words"`
	// Limit is the largest number of matches; 0 means [MatchesDefault].
	Limit int `json:"limit"`
	// Language is the BCP 47 tag of the language of the texts; empty means [Options.Language].
	Language string `json:"language"`
}

// Match is a Brain, a library or a sealed list in a listing. Its texts are written by its author.
type Match struct {
	Name string `json:"name"`
	// Kind is [KindBrain], [KindLibrary] or [KindList].
	Kind string `json:"kind"`
	// Sealed is set for a list or a model that stays with nodes that its author chose.
	Sealed bool `json:"sealed,omitempty"`
	// RenewsKeys is [client.Brain.RenewsKeys] for a sealed Brain whose module was read, or else nil.
	RenewsKeys *bool `json:"renews_keys,omitempty"`
	// Task is that of a Brain's manifest, such as [abi.TaskClassify].
	Task string `json:"task"`
	// LanguageModel is set for a language Brain, whose price is for a block of tokens.
	LanguageModel bool   `json:"language_model"`
	Title         string `json:"title"`
	Summary       string `json:"summary"`
	NotFor        string `json:"not_for"`
	// Price is that of a question, in units; "0" if it is free.
	Price string `json:"price"`
	// Module is the digest of a Brain's active version, or of a list's edition.
	Module string `json:"module"`
	// Guess is set on all matches if no name or description has any of the words.
	Guess bool `json:"guess,omitempty"`
}

// Find returns the Brains, libraries and lists that are nearest to some words, best first. It
// fetches the whole listing and ranks it here, so its calls do not depend on the request. The
// nearest match need not fit, and the listing is the node's word; [Gateway.Describe] verifies.
func (g *Gateway) Find(ctx context.Context, r FindRequest) ([]Match, error) {
	if r.Limit < 0 {
		return nil, fmt.Errorf("%w: the limit is %d; use a positive number, or 0 for %d matches",
			client.ErrUsage, r.Limit, MatchesDefault)
	}
	if len(r.Words) > wordsBytesMax {
		return nil, fmt.Errorf("%w: the words have %d bytes, more than %d; a short phrase is enough",
			client.ErrUsage, len(r.Words), wordsBytesMax)
	}
	brains, err := g.client.Summaries(ctx, cmp.Or(r.Language, g.options.Language))
	if err != nil {
		return nil, err
	}
	libraries, err := g.client.Libraries(ctx)
	if err != nil {
		return nil, err
	}
	seals, err := Seals(ctx, g.client, cmp.Or(r.Language, g.options.Language))
	if err != nil {
		return nil, err
	}
	var all []Match
	var candidates []Candidate
	for _, s := range brains {
		all, candidates = append(all, brainMatch(s)), append(candidates, BrainCandidate(s))
	}
	for _, s := range seals {
		all, candidates = append(all, s.match()), append(candidates, BrainCandidate(s.Summary))
	}
	for _, l := range libraries {
		name := abi.Printable(l.GetName(), abi.NameBytesMax)
		all = append(all, Match{Name: name, Kind: KindLibrary, Title: name, Price: "0"})
		candidates = append(candidates, Candidate{Name: name})
	}
	order, guess := Rank(r.Words, candidates), !AnyHasWords(r.Words, candidates)
	out := make([]Match, min(cmp.Or(r.Limit, MatchesDefault), len(order)))
	for i := range out {
		out[i] = all[order[i]]
		out[i].Guess = guess
	}
	return out, nil
}

func brainMatch(s client.Summary) Match {
	m := Match{
		Name: abi.Printable(s.Record.GetName(), abi.NameBytesMax), Kind: KindBrain, Task: s.Task,
		LanguageModel: activeVersion(s.Record).GetParams() == abi.ParamsMasked,
		Title:         s.Text.Title, Summary: s.Text.Summary, NotFor: s.Text.NotFor,
		Price: listedPrice(s.Record),
	}
	if module, err := abi.DigestFromBytes(s.Record.GetActiveModule()); err == nil {
		m.Module = module.String()
	}
	return m
}

func listedPrice(b *cerberusv1.Brain) string {
	return cmp.Or(abi.Printable(b.GetPrice(), abi.NameBytesMax), "0")
}

// activeVersion returns the active version of a Brain, or nil.
func activeVersion(b *cerberusv1.Brain) *cerberusv1.ModuleVersion {
	for _, v := range b.GetVersions() {
		if slices.Equal(v.GetModuleDigest(), b.GetActiveModule()) {
			return v
		}
	}
	return nil
}
