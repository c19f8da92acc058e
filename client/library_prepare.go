package client

import (
	"context"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/fhe/scan"
	"github.com/cerberus-host/cerberus/internal/search"
	"github.com/cerberus-host/cerberus/library"
	"github.com/cerberus-host/cerberus/library/embed"
)

// downloadedAtOnce is how many bytes of texts are downloaded instead of asking nodes at all.
const downloadedAtOnce = 10_000_000

// libraryParts are what questions need, once it is there: all texts, or what asks nodes.
type libraryParts struct {
	// texts are nil as long as nodes are asked.
	texts []library.Passage
	// vectors are those of the texts, one after the other.
	vectors []byte
	// lexicon is nil while nodes are asked about a library of format 1, which publishes none.
	lexicon *search.Lexicon
	index *library.Index
	// search and fetch encrypt what is asked of the two tables.
	search, fetch *scan.Asker
}

// prepare returns the parts. The first question fetches them. When questions have cost as much as
// the texts, it fetches those.
func (l *Library) prepare(ctx context.Context, cost *trafficSum) (*libraryParts, error) {
	if err := l.mu.lock(ctx); err != nil {
		return nil, err
	}
	defer l.mu.Unlock()
	if l.parts != nil && l.parts.texts != nil {
		return l.parts, nil
	}
	if err := l.readState(); err != nil {
		return nil, err
	}
	size := int64(0)
	for _, d := range l.header.Texts {
		size += l.named(d).Bytes
	}
	var err error
	switch {
	case !l.opts.NoDownload && (size <= l.client.downloadedAtOnce || l.state.Spent >= size):
		l.parts, err = l.readTexts(ctx, cost)
	case l.parts == nil:
		l.parts, err = l.readHints(ctx, cost)
	}
	return l.parts, err
}

// readTexts downloads all texts.
func (l *Library) readTexts(ctx context.Context, cost *trafficSum) (*libraryParts, error) {
	texts := make([]library.Passage, 0, l.header.Passages)
	for _, d := range l.header.Texts {
		data, err := l.blob(ctx, d, cost)
		if err != nil {
			return nil, err
		}
		for row := range slices.Chunk(data, l.header.RowBytes) {
			passages, err := library.OpenRow(row)
			if err != nil {
				return nil, l.authorsFault(err)
			}
			texts = append(texts, passages...)
		}
	}
	if len(texts) != l.header.Passages {
		return nil, l.authorsFault(fmt.Errorf("it has %d passages instead of %d", len(texts),
			l.header.Passages))
	}
	p := &libraryParts{texts: texts}
	p.lexicon = search.NewLexicon(wholeTexts(texts))
	for _, text := range texts {
		for _, n := range embed.Passage(text.Whole()) {
			p.vectors = append(p.vectors, byte(n))
		}
	}
	return p, nil
}

// readHints fetches what it takes to ask nodes.
func (l *Library) readHints(ctx context.Context, cost *trafficSum) (*libraryParts, error) {
	if l.header.Embedding != embed.Digest() || l.header.Numbers != embed.Numbers {
		return nil, fmt.Errorf("%w: library %s was built by a cerberus release that computes different "+
			"text vectors; install its author's release, or let this machine download the texts",
			ErrRefused, l.record.name)
	}
	index, err := l.blob(ctx, l.header.Index, cost)
	if err != nil {
		return nil, err
	}
	hints, err := l.blob(ctx, l.header.Hints, cost)
	if err != nil {
		return nil, err
	}
	p := new(libraryParts)
	if p.index, err = library.ParseIndex(l.header, index); err != nil {
		return nil, l.authorsFault(err)
	}
	shape := l.header.SearchShape()
	cut := min(shape.HintBytes(), len(hints))
	if p.search, err = scan.NewAsker(shape, l.header.SearchSeed(), hints[:cut]); err != nil {
		return nil, l.authorsFault(err)
	}
	p.fetch, err = scan.NewAsker(l.header.FetchShape(), l.header.FetchSeed(), hints[cut:])
	if err != nil {
		return nil, l.authorsFault(err)
	}
	return p, nil
}

// authorsFault says who is at fault for what the header names with its right digest.
func (l *Library) authorsFault(err error) error {
	return fmt.Errorf("%w: library %s %d is corrupt as published by its author, %s: %w",
		ErrVerification,
		l.record.name, l.record.serial, l.record.author, err)
}
