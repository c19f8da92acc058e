package client

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client/internal/base"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// summaryProseBytesMax is where the longer texts of a summary are cut, as nodes cut them.
	summaryProseBytesMax = 512
	// describingMax bounds the concurrent Describe calls for Brains without a summary.
	describingMax = 4
	// translationsMax bounds the lines of [Summary.Translations].
	translationsMax = 8
)

// Summary is an active Brain as a node lists it. Nothing in it is checked against the module;
// [Description.Verified] is.
type Summary struct {
	// Record has the Brain's name, price and active version. It must not be changed.
	Record *cerberusv1.Brain
	// Task is the manifest's, such as [abi.TaskClassify]; empty if the Brain cannot be described.
	Task string
	// Text is in the requested language and English in English, as far as the author wrote them;
	// see [Brain.About].
	Text, English SummaryText
	// Translations has a line with the title and the summary in each further language, for searches.
	Translations string
}

// SummaryText has the texts of [about.Text] that introduce a Brain. They are printable, and Summary
// and NotFor are cut after 512 bytes.
type SummaryText struct {
	Title, Summary, NotFor string
}

// Summaries lists the active Brains with their texts in a language, given by its BCP 47 tag. The
// language is not sent. It takes one call, and a [Client.Describe] for each Brain that the node
// does not summarize, because it is older or lacks the module. A Brain that cannot be described
// has its name as its title.
func (c *Client) Summaries(ctx context.Context, language string) (_ []Summary, err error) {
	defer c.conn.Closing(ctx, &err)
	resp, err := c.conn.Brains.ListBrains(ctx, &cerberusv1.ListBrainsRequest{Summaries: true})
	if err != nil {
		return nil, base.WrapRPC("list Brains", err)
	}
	if n := len(resp.GetBrains()); n > abi.BrainsMax {
		return nil, fmt.Errorf("%w: the node lists %d Brains, but a cluster has at most %d",
			ErrVerification, n, abi.BrainsMax)
	}
	brains := slices.DeleteFunc(resp.GetBrains(), func(b *cerberusv1.Brain) bool {
		return len(b.GetActiveModule()) == 0
	})
	listed := make(map[string]*cerberusv1.BrainSummary)
	for _, s := range resp.GetSummaries() {
		listed[string(s.GetModuleDigest())] = s
	}
	out := make([]Summary, len(brains))
	var describing sync.WaitGroup
	slots := make(chan struct{}, describingMax)
	for i, b := range brains {
		if s := listed[string(b.GetActiveModule())]; len(s.GetTexts()) > 0 {
			delete(listed, string(b.GetActiveModule())) // a module has one name, and so one Brain
			out[i] = listedSummary(b, s, language)
			continue
		}
		slots <- struct{}{}
		describing.Go(func() {
			defer func() { <-slots }()
			out[i] = c.describedSummary(ctx, b, language)
		})
	}
	describing.Wait()
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("describe Brains: %w", err)
	}
	return out, nil
}

// listedSummary chooses among the languages of a node's summary, which has at least one.
func listedSummary(b *cerberusv1.Brain, s *cerberusv1.BrainSummary, language string) Summary {
	texts := &about.Section{Languages: make(map[string]about.Text)}
	for _, t := range s.GetTexts() {
		texts.Languages[t.GetLanguage()] = about.Text{
			Title: t.GetTitle(), Summary: t.GetSummary(), NotFor: t.GetNotFor(),
		}
	}
	first := s.GetTexts()[0]
	m := &abi.Manifest{
		Name: b.GetName(), IntendedUse: first.GetSummary(), LimitsOfUse: first.GetNotFor(),
	}
	words := func(language string) about.Words { return texts.Words(language, m) }
	return newSummary(b, abi.Printable(s.GetTask(), abi.NameBytesMax), words, language)
}

// describedSummary summarizes a Brain by its description. One Brain that cannot be described must
// not hide the others.
func (c *Client) describedSummary(
	ctx context.Context, b *cerberusv1.Brain, language string,
) Summary {
	d, err := c.Describe(ctx, fmt.Sprintf("%s@sha256:%x", b.GetName(), b.GetActiveModule()))
	if err != nil {
		name := SummaryText{Title: abi.Printable(b.GetName(), abi.NameBytesMax)}
		return Summary{Record: b, Text: name, English: name}
	}
	return d.Summary(language)
}

// Summary returns the Brain as [Client.Summaries] lists it.
func (d *Description) Summary(language string) Summary {
	return newSummary(d.Record(), d.Manifest().Task, d.About, language)
}

func newSummary(
	b *cerberusv1.Brain, task string, words func(language string) about.Words, language string,
) Summary {
	english := words("")
	s := Summary{
		Record: b, Task: task, Text: summaryText(words(language)), English: summaryText(english),
	}

	for _, tag := range english.Languages[:min(len(english.Languages), translationsMax)] {
		if text := summaryText(words(tag)); text != s.Text && text != s.English {
			s.Translations += text.Title + ". " + text.Summary + "\n"
		}
	}
	return s
}

func summaryText(w about.Words) SummaryText {
	return SummaryText{
		Title:   abi.Printable(w.Title, about.NameBytesMax),
		Summary: abi.Printable(w.Summary, summaryProseBytesMax),
		NotFor:  abi.Printable(w.NotFor, summaryProseBytesMax),
	}
}
