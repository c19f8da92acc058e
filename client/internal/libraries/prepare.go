package libraries

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/served"
	"github.com/cerberus-host/cerberus/fhe/scan"
	"github.com/cerberus-host/cerberus/internal/language/encoder"
	"github.com/cerberus-host/cerberus/internal/library/search"
	"github.com/cerberus-host/cerberus/library"
	"github.com/cerberus-host/cerberus/library/embed"
)

// libraryModel holds the encoder and lexicon that both ways of searching use.
type libraryModel struct {
	// encoder is nil for the built-in embedding.
	encoder *encoder.Encoder
	scale   search.Scale
	// lexicon is nil while nodes are asked about a library of format 1, which publishes none.
	lexicon *search.Lexicon
}

// libraryParts hold all texts, or the means to ask nodes.
type libraryParts struct {
	libraryModel

	// texts are nil as long as nodes are asked.
	texts []library.Passage
	// vectors are those of the texts, one after the other.
	vectors []byte
	index   *library.Index
	// search and fetch encrypt the queries to the two tables.
	search, fetch *scan.Asker
}

// prepare returns the parts. The first question fetches them. When questions have cost as much as
// the texts, it fetches those. The traffic for the model is added to common, because a download of
// the texts would not save it.
func (l *Library) prepare(
	ctx context.Context, cost, common *served.TrafficSum,
) (*libraryParts, error) {
	if err := l.Mu.LockContext(ctx); err != nil {
		return nil, err
	}
	defer l.Mu.Unlock()
	if l.parts != nil && l.parts.texts != nil {
		return l.parts, nil
	}
	err := l.ReadState()
	if err == nil && l.model == nil {
		l.model, err = l.readModel(ctx, common)
	}
	if err != nil {
		return nil, err
	}
	size := int64(l.header.Rows) * int64(l.header.RowBytes)
	if l.model.encoder != nil {
		size += int64(l.header.Passages) * int64(l.header.Numbers)
	}
	switch {
	case !l.opts.NoDownload && (size <= l.Limits.DownloadedAtOnce || l.State.Spent >= size):
		l.parts, err = l.readTexts(ctx, cost)
	case l.parts == nil:
		l.parts, err = l.readHints(ctx, cost)
	}
	return l.parts, err
}

// readModel fetches the encoder and the lexicon, if the library has them. The header pins both.
func (l *Library) readModel(ctx context.Context, cost *served.TrafficSum) (*libraryModel, error) {
	h := l.header
	if h.Encoder == "" {
		return &libraryModel{scale: search.BuiltinScale()}, nil
	}
	if h.Embedding != search.Embedding() {
		return nil, fmt.Errorf("%w: library %s was built by a cerberus release that computes different "+
			"text vectors; install its author's release", base.ErrRefused, l.Record.Name)
	}
	module, err := l.Blob(ctx, h.Module.Digest, cost)
	if err != nil {
		return nil, err
	}
	info, err := encoder.Inspect(module)
	if err == nil && (info.Dimensions != h.Numbers || info.Model.Size() != h.Model.Bytes) {
		err = errors.New("its encoder does not match its header")
	}
	if err != nil {
		return nil, l.authorsFault(err)
	}
	weights, err := l.Blob(ctx, h.Model.Digest, cost)
	if err != nil {
		return nil, err
	}
	words, err := l.Blob(ctx, h.Words.Digest, cost)
	if err != nil {
		return nil, err
	}
	m := &libraryModel{scale: search.EncoderScale()}
	if m.encoder, err = encoder.Open(module, weights); err != nil {
		return nil, l.authorsFault(err)
	}
	if m.lexicon, err = search.ParseLexicon(words, h.Passages); err != nil {
		return nil, l.authorsFault(err)
	}
	return m, nil
}

// readTexts downloads all texts, and their vectors unless they are quick to compute.
func (l *Library) readTexts(ctx context.Context, cost *served.TrafficSum) (*libraryParts, error) {
	p := &libraryParts{libraryModel: *l.model, texts: make([]library.Passage, 0, l.header.Passages)}
	for _, d := range l.header.Texts {
		data, err := l.Blob(ctx, d, cost)
		if err != nil {
			return nil, err
		}
		for row := range slices.Chunk(data, l.header.RowBytes) {
			passages, err := library.OpenRow(row)
			if err != nil {
				return nil, l.authorsFault(err)
			}
			p.texts = append(p.texts, passages...)
		}
	}
	if len(p.texts) != l.header.Passages {
		return nil, l.authorsFault(fmt.Errorf("it has %d passages instead of %d", len(p.texts),
			l.header.Passages))
	}
	if p.encoder == nil {
		p.lexicon = search.NewLexicon(wholeTexts(p.texts))
		for text := range wholeTexts(p.texts) {
			for _, n := range embed.Passage(text) {
				p.vectors = append(p.vectors, byte(n))
			}
		}
		return p, nil
	}
	for _, d := range l.header.Vectors {
		data, err := l.Blob(ctx, d, cost)
		if err != nil {
			return nil, err
		}
		p.vectors = append(p.vectors, data...)
	}
	if len(p.vectors) != len(p.texts)*l.header.Numbers {
		return nil, l.authorsFault(fmt.Errorf("its vectors have %d bytes", len(p.vectors)))
	}
	return p, nil
}

// readHints fetches the hints that encrypted queries need.
func (l *Library) readHints(ctx context.Context, cost *served.TrafficSum) (*libraryParts, error) {
	builtin := l.header.Embedding == embed.Digest() && l.header.Numbers == embed.Numbers
	if l.model.encoder == nil && !builtin {
		return nil, fmt.Errorf("%w: library %s was built by a cerberus release that computes different "+
			"text vectors; install its author's release, or let this machine download the texts",
			base.ErrRefused, l.Record.Name)
	}
	index, err := l.Blob(ctx, l.header.Index, cost)
	if err != nil {
		return nil, err
	}
	hints, err := l.Blob(ctx, l.header.Hints, cost)
	if err != nil {
		return nil, err
	}
	p := &libraryParts{libraryModel: *l.model}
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

// authorsFault blames the author for invalid data that matches the digest in the header.
func (l *Library) authorsFault(err error) error {
	return fmt.Errorf("%w: library %s %d is corrupt as published by its author, %s: %w",
		base.ErrVerification,
		l.Record.Name, l.Record.Serial, l.Record.Author, err)
}
