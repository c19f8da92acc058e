package gateway

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// DescribeRequest is the argument of [Gateway.Describe].
type DescribeRequest struct {
	// Name is a Brain's name or number, optionally followed by "@sha256:…".
	Name string `json:"name"`
	// Language is the BCP 47 tag of the language of the texts; empty means [Options.Language].
	Language string `json:"language"`
}

// Description tells a program how to ask a Brain. Its lists are never nil.
type Description struct {
	Match

	Version string `json:"version"`
	// PublicFields are the fields of a request that are sent in clear.
	PublicFields []string `json:"public_fields"`
	// Columns are the columns of a table of requests, in the manifest's order.
	Columns []string `json:"columns"`
	// Classes are the labels that the Brain can answer, in the manifest's order.
	Classes []string `json:"classes"`
	// Numbers are the numbers of an answer, if the manifest declares them.
	Numbers []string `json:"numbers"`
	// Lengths has the length of those among Numbers that are vectors.
	Lengths map[string]int `json:"lengths,omitempty"`
	// ClientOnly is [client.Brain.ClientOnly].
	ClientOnly *about.ClientOnly `json:"client_only,omitempty"`
	// Calibrated is the author's claim that an answer's confidence is a probability.
	Calibrated bool `json:"calibrated"`
	// Reasons names the groups of inputs that a sealed Brain gives as reasons.
	Reasons []string `json:"reasons,omitempty"`
	// GarbledBytes is [client.Brain.GarbledBytes].
	GarbledBytes int `json:"garbled_bytes,omitempty"`
	// Variants is empty unless public fields select the columns or the classes.
	Variants []Variant `json:"variants"`
	// Schema describes a request.
	Schema *Schema `json:"schema"`
	// Example is a valid request made of the author's examples; nil if they make none.
	Example json.RawMessage `json:"example"`
	// List is the edition of a sealed list.
	List *client.ListInfo `json:"list,omitempty"`
	// Author has signed a seal, which is valid through LastDay.
	Author  string `json:"author,omitempty"`
	LastDay string `json:"last_day,omitempty"`
	// Quota is the number of questions to a seal that the client has left. It is nil for the author,
	// and if no member responds.
	Quota *uint64 `json:"quota,omitempty"`
	// Bootstraps is [abi.Manifest.Bootstraps].
	Bootstraps bool `json:"-"`
}

// Variant has the columns and the classes for one combination of public fields.
type Variant struct {
	When    map[string]string `json:"when"`
	Columns []string          `json:"columns"`
	Classes []string          `json:"classes"`
}

// Describe describes a Brain from its module, which it fetches and verifies but does not compile.
// The price, and which module is active, are the node's word. It also describes a sealed list.
//
// If the options name an author, it first opens the Brain, which checks the seal's signer.
func (g *Gateway) Describe(ctx context.Context, r DescribeRequest) (*Description, error) {
	if !g.options.Open.Author.IsZero() {
		if _, err := g.Open(ctx, r.Name); IsList(err) {
			return g.describeList(ctx, r.Name)
		} else if err != nil {
			return nil, err
		}
	}
	d, err := g.describeToOpen(ctx, r.Name)
	if IsList(g.unlessList(ctx, r.Name, err)) {
		return g.describeList(ctx, r.Name)
	}
	if err != nil {
		return nil, g.withSuggestion(ctx, r.Name, err)
	}
	if d, err = d.Verified(ctx); err != nil {
		return nil, err
	}
	words := d.About(cmp.Or(r.Language, g.options.Language))
	out := newDescription(d.Manifest(), words, d.About(""))
	out.Name, out.Module, out.Price = d.Name(), d.Module().String(), listedPrice(d.Record())
	out.Reasons = d.ReasonGroups()
	out.ClientOnly = d.ClientOnly()
	out.RenewsKeys = RenewsKeys(d)
	out.GarbledBytes = d.GarbledBytes()
	g.addTerms(ctx, out)
	return out, nil
}

// addTerms completes the description of a seal, and notes the price that the user is shown.
func (g *Gateway) addTerms(ctx context.Context, d *Description) {
	if g.knownPrice(d.Name, d.Module, d.Price); !d.Sealed {
		return
	}
	s, quota, err := g.Quota(ctx, d.Name)
	if err != nil {
		return
	}
	d.Author, d.LastDay = s.Author.String(), s.LastDay.Format(time.DateOnly)
	if quota != nil && !quota.Unlimited {
		d.Quota = &quota.Left
	}
}

// newDescription describes a module by its manifest, and its texts for the user and in English.
func newDescription(m *abi.Manifest, words, english about.Words) *Description {
	d := &Description{
		Match: Match{
			Name: m.Name, Kind: KindBrain, Sealed: m.IsSealed(), Task: m.Task,
			LanguageModel: m.IsLanguage(),
			Title:         words.Title, Summary: words.Summary, NotFor: words.NotFor,
		},
		Version: m.Version, PublicFields: []string{}, Columns: jsonList(rows.Fields(m)),
		Classes: jsonList(m.Answer.Labels), Numbers: jsonList(m.Answer.Numbers),
		Lengths:    maps.Clone(m.Answer.Lengths),
		Calibrated: words.Calibrated, Variants: variants(m), Bootstraps: m.Bootstraps(),
		Schema: requestSchema(m, words), Example: exampleRequest(m, english),
	}
	for _, f := range m.PublicFields() {
		d.PublicFields = append(d.PublicFields, f.Name)
	}
	return d
}

// jsonList returns a copy of names that is encoded as a list even if it is empty.
func jsonList(names []string) []string { return append([]string{}, names...) }

func variants(m *abi.Manifest) []Variant {
	out := []Variant{}
	if m.Answer.LabelsBy == "" &&
		!slices.ContainsFunc(m.Request, func(f abi.Field) bool { return f.KeysBy != "" }) {
		return out
	}
	for _, args := range m.Combinations() {
		when := make(map[string]string)
		for _, arg := range args {
			when[arg.Name] = arg.Value
		}
		out = append(out, Variant{
			When: when, Columns: columnsWhen(m, when), Classes: jsonList(m.LabelsFor(args)),
		})
	}
	return out
}

// columnsWhen returns the columns of the requests whose public fields have the given values.
func columnsWhen(m *abi.Manifest, when map[string]string) []string {
	narrow := abi.Manifest{Request: slices.Clone(m.Request)}
	for i, f := range narrow.Request {
		if f.KeysBy != "" {
			narrow.Request[i].KeysBy = ""
			narrow.Request[i].Keys = map[string][]string{"": f.Keys[when[f.KeysBy]]}
		}
	}
	return jsonList(rows.Fields(&narrow))
}

// exampleRequest returns the request that the author's examples make, or nil if they make no valid
// one.
func exampleRequest(m *abi.Manifest, words about.Words) json.RawMessage {
	when := make(map[string]string)
	for _, f := range m.PublicFields() {
		when[f.Name] = words.Inputs[f.Name].Example
	}
	var pairs []string
	for _, column := range columnsWhen(m, when) {
		if example := words.Inputs[column].Example; example != "" {
			pairs = append(pairs, column+"="+example)
		}
	}
	texts := &about.Section{Languages: map[string]about.Text{"en": words.Text}}
	request, err := rows.Values(pairs, m, texts, rows.Options{})
	if err != nil || len(pairs) == 0 {
		return nil
	}
	converted, err := rows.Pictures(request, m, texts)
	if err != nil {
		return nil
	}
	parsed, err := hostcall.ParseRequest(m, converted)
	if err != nil || texts.CheckNumbers(m, parsed.Number) != nil {
		return nil
	}
	return request
}
