package gateway

import (
	"context"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/library/rag"
	"github.com/cerberus-host/cerberus/internal/clock"
)

// A Query is a question to a library.
type Query struct {
	Library, Question string
	Options           client.LibraryOptions
	// Writer, if not nil, writes an answer from the passages. A [rag.Brain] needs only its name, and
	// is paid from the budget.
	Writer rag.Writer
	// OnWrite, if not nil, is called when the Writer begins.
	OnWrite func()
	// AfterLastCall, if not nil, is called as soon as the last call to a node has returned, before any
	// work whose duration depends on the result. A command closes its client there, because the node
	// sees when the connection ends.
	AfterLastCall func()
}

// Found is the result of a Query.
type Found struct {
	*client.Found

	// Learned describes the metadata that the question revealed to nodes.
	Learned string   `json:"nodes_learned"`
	Answer  *Written `json:"answer,omitempty"`
}

// Written is an answer that a model or a program wrote from passages.
type Written struct {
	Text string `json:"text"`
	// Unknown are the numbers in the text that no passage has.
	Unknown []string `json:"unknown_sources,omitempty"`
	// Cut reports that the text stops before the answer's end.
	Cut bool `json:"cut,omitempty"`
	// LeftOut is the number of passages, from the last one, that did not fit into the prompt.
	LeftOut int `json:"passages_left_out,omitempty"`
	// Truncated reports that a chat Brain read only the first passages.
	Truncated bool `json:"prompt_truncated,omitempty"`
	// Raw is Text without the marks of unknown numbers, and Source is the writer's own result.
	Raw    string      `json:"-"`
	Source rag.Written `json:"-"`
}

// openLibrary is a library with the header and the options that it was opened with.
type openLibrary struct {
	library *client.Library
	header  string
	options client.LibraryOptions
}

// Search asks the current version of a library. If only the writing fails, it returns the passages
// with the error, because nodes would notice a repeated question.
func (g *Gateway) Search(ctx context.Context, q Query) (*Found, error) {
	if len(g.options.Open.Regions) > 0 {
		return nil, fmt.Errorf("%w: regions apply only to Brains; search library %.80q with a client "+
			"that has none (--region)", client.ErrUsage, q.Library)
	}
	q.Options.Padded = q.Options.Padded || rag.Always(q.Writer)
	library, err := g.OpenLibrary(ctx, q)
	if err != nil {
		return nil, err
	}
	writer, err := g.Bind(ctx, q.Writer, nil, q.AfterLastCall)
	if err != nil {
		return nil, err
	}
	asked := clock.System()
	passages, err := library.Ask(ctx, q.Question)
	if err != nil {
		return nil, err
	}
	if q.AfterLastCall != nil && !rag.Always(writer) {
		q.AfterLastCall()
	}
	if q.OnWrite != nil && writer != nil {
		q.OnWrite()
	}
	found := &Found{Found: passages, Learned: Learned(passages, asked)}
	found.Answer, err = Write(ctx, writer, q.Question, passages)
	return found, err
}

// Bind settles the payment of a writer that is a chat Brain, and returns a writer that loads the
// Brain for each answer. Any other writer is returned unchanged. consent and afterLastCall may be
// nil.
func (g *Gateway) Bind(
	ctx context.Context, w rag.Writer, consent *Consent, afterLastCall func(),
) (rag.Writer, error) {
	writer, ok := w.(*rag.Brain)
	if !ok {
		return w, nil
	}
	b, err := g.Current(ctx, writer.Name)
	if err == nil {
		b, err = g.Pay(ctx, b, 1, consent)
	}
	if err != nil {
		return nil, err
	}
	// The model does not use the chat slot, where it would replace that of a conversation.
	load := func(ctx context.Context) (*client.Language, error) {
		return b.Language(ctx, client.LanguageOptions{})
	}
	return &rag.Brain{Name: writer.Name, Load: load, AfterLastCall: afterLastCall}, nil
}

// OpenLibrary returns the library of a query, in the version that the cluster has now.
func (g *Gateway) OpenLibrary(ctx context.Context, q Query) (*client.Library, error) {
	if g.OnlyGarbles() {
		return nil, notGarbledError(KindLibrary, q.Library)
	}
	if err := g.refuseSigners(KindLibrary, q.Library); err != nil {
		return nil, err
	}

	name, options := q.Library, q.Options
	if q.AfterLastCall != nil { // no query follows, so there is nothing to cache
		options.AcceptNew = options.AcceptNew || g.options.Open.AcceptNew
		return g.client.Library(ctx, name, options)
	}
	// Accepting another author for one query does not accept another cluster.
	if _, err := g.client.Connect(ctx, g.options.Open.AcceptNew); err != nil {
		return nil, err
	}
	list, err := g.client.Libraries(ctx)
	if err != nil {
		return nil, err
	}
	now := openLibrary{options: options}
	now.options.AcceptNew = false
	for _, r := range list {
		if r.GetName() == name {
			now.header = string(r.GetHeaderDigest())
		}
	}
	g.mu.Lock()
	old := g.libraries[name]
	g.mu.Unlock()
	if old.library != nil && old.header == now.header && old.options == options {
		return old.library, nil
	}
	options.AcceptNew = options.AcceptNew || g.options.Open.AcceptNew
	if now.library, err = g.client.Library(ctx, name, options); err != nil {
		return nil, err
	}
	if !options.OneNode { // one node's word is accepted for one question
		g.mu.Lock()
		defer g.mu.Unlock()
		g.libraries[name] = now
	}
	return now.library, nil
}

// Learned describes the metadata that a question at the given time revealed to nodes.
func Learned(f *client.Found, at time.Time) string {
	what := "asked " + f.Library
	switch {
	case f.Way == client.LibraryDownloaded && f.Traffic.Received > 0:
		what = "downloaded " + f.Library
	case f.Way == client.LibraryDownloaded:
		what = "looked for newer texts of " + f.Library
	}
	return "this account " + what + at.Format(" at 15:04")
}

// Write has w answer a question from the passages. It returns nil without a writer or a passage. A
// chat Brain runs even then, because a node would notice if it did not.
//
//nolint:nilnil // no answer is not an error
func Write(
	ctx context.Context, w rag.Writer, question string, found *client.Found,
) (*Written, error) {
	if w == nil || len(found.Passages) == 0 && !rag.Always(w) {
		return nil, nil
	}
	passages := make([]rag.Passage, len(found.Passages))
	for i, p := range found.Passages {
		passages[i] = rag.Passage{
			Number: i + 1, Title: p.Title, Source: p.Source, Place: p.Place, Text: p.Text,
		}
	}
	written, err := w.Write(ctx, question, passages)
	if err != nil || len(passages) == 0 {
		return nil, err
	}
	a := &Written{
		Cut: written.Cut, LeftOut: written.LeftOut, Truncated: written.Truncated, Source: written,
		Raw: rag.Lines(written.Text),
	}
	a.Text, a.Unknown = rag.Mark(a.Raw, len(passages)-a.LeftOut)
	return a, nil
}
