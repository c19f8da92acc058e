package library

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe/scan"
	"github.com/cerberus-host/cerberus/library/embed"
)

// ErrEmpty is returned when there is no passage to make a collection of.
var ErrEmpty = errors.New("there are no texts")

// Options configures [Build].
type Options struct {
	// Name is that of the collection.
	Name string
	// Serial is that of this version; 0 means 1.
	Serial uint64
	// Progress, if set, is told how far a step is. Several goroutines call it.
	Progress func(done, total int, what string)
	// Encoder computes the vectors, and the collection gets format 2, which needs cluster level 5.
	// With nil it uses the built-in embedding and gets format 1.
	Encoder *Encoder
	// Previous, if set, is an earlier version. If it has the same encoder, its vectors are reused for
	// unchanged passages. The result is the same as without it.
	Previous *Collection
	// Paths indexes [Passage.WholeWithPath], so that a question can name a file or a folder. Equal
	// passages of different files are then no duplicates.
	Paths bool
}

// Build builds a collection from passages. The same passages in the same order give the same bytes
// on every machine, with one version of this module. Of duplicate passages, only the first is
// included.
func Build(ctx context.Context, passages []Passage, o Options) (*Collection, error) {
	passages, texts, err := distinct(passages, indexedText(o.Paths))
	if err != nil {
		return nil, err
	}
	if o.Progress == nil {
		o.Progress = func(int, int, string) {}
	}
	h := &Header{
		Name: o.Name, Serial: max(o.Serial, 1), Embedding: embed.Digest(),
		Passages: len(passages), Numbers: embed.Numbers,
	}
	var vectors []int8
	encoded := len(passages)
	if o.Encoder == nil {
		vectors = embedAll(ctx, texts, o.Progress)
	} else if vectors, encoded, err = encodeAll(ctx, h, texts, o); err != nil {
		return nil, err
	}
	packed, err := newPacker(passages, vectors, h.Numbers).pack(ctx, func(done, total int) {
		o.Progress(done, total, "group similar passages")
	})
	if err != nil {
		return nil, err
	}
	var more [][]byte
	if o.Encoder != nil {
		words, err := indexWords(texts, packed)
		if err != nil {
			return nil, err
		}
		h.Words, more = blobOf(wordsBlob, words), [][]byte{words, o.Encoder.Module, o.Encoder.Model}
	}
	c, err := assemble(h, packed, vectors, o.Progress)
	if err != nil {
		return nil, err
	}
	for _, b := range more {
		c.blobs = append(c.blobs, bytes.NewReader(b))
	}
	c.Encoded = encoded
	return c, nil
}

// distinct returns the first passage with each indexed text, and those texts.
func distinct(
	passages []Passage, indexed func(Passage) string,
) (kept []Passage, texts []string, _ error) {
	seen := make(map[string]bool, len(passages))
	for _, p := range passages {
		if err := p.Check(); err != nil {
			return nil, nil, err
		}
		if text := indexed(p); !seen[text] {
			seen[text] = true
			kept = append(kept, p)
			texts = append(texts, text)
		}
	}
	switch {
	case len(kept) == 0:
		return nil, nil, ErrEmpty
	case len(kept) > PassagesMax:
		return nil, nil, fmt.Errorf("%w: %d passages, more than %d: split the documents into several "+
			"collections", ErrFormat, len(kept), PassagesMax)
	}
	return kept, texts, nil
}

// embedAll returns the vectors of all passages, one after the other.
func embedAll(
	ctx context.Context, passages []string, progress func(done, total int, what string),
) []int8 {
	const chunk = 256
	vectors := make([]int8, len(passages)*embed.Numbers)
	var next atomic.Int64
	var group sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		group.Go(func() {
			for ctx.Err() == nil {
				first := int(next.Add(chunk)) - chunk
				if first >= len(passages) {
					return
				}
				for i := first; i < min(first+chunk, len(passages)); i++ {
					numbers := embed.Passage(passages[i])
					copy(vectors[i*embed.Numbers:], numbers[:])
				}
				progress(first, len(passages), "embed passages")
			}
		})
	}
	group.Wait()
	return vectors
}

// assemble makes the blobs of format 1 and names them in the header.
func assemble(
	h *Header, packed *packing, vectors []int8, progress func(done, total int, what string),
) (*Collection, error) {
	h.Rows, h.RowBytes = len(packed.rows), packed.longest()
	h.SearchTogether = scan.Search(h.Passages).Together
	h.FetchTogether = scan.Fetch(h.RowBytes, h.Rows).Together

	var blobs [][]byte
	add := func(b []byte) abi.Digest {
		blobs = append(blobs, b)
		return abi.SumDigest(b)
	}
	sorted, index := make([]byte, 0, len(vectors)), &Index{}
	texts := make([]byte, 0, h.Rows*h.RowBytes)
	for i, row := range packed.rows {
		for _, p := range row {
			for _, n := range vectors[int(p)*h.Numbers:][:h.Numbers] {
				sorted = append(sorted, byte(n))
			}
		}
		texts = append(texts, packed.texts[i]...)
		texts = append(texts, make([]byte, (i+1)*h.RowBytes-len(texts))...)
		index.digests = append(index.digests, abi.SumDigest(texts[i*h.RowBytes:]))
		index.ends = append(index.ends, len(sorted)/h.Numbers)
	}
	for b := range slices.Chunk(sorted, vectorsOfBlob*h.Numbers) {
		h.Vectors = append(h.Vectors, add(b))
	}
	for b := range slices.Chunk(texts, h.rowsOfBlob()*h.RowBytes) {
		h.Texts = append(h.Texts, add(b))
	}
	h.Index = add(index.bytes())

	progress(0, 1, "prepare encrypted questions")
	c := &Collection{Header: h}
	for _, b := range blobs {
		c.blobs = append(c.blobs, bytes.NewReader(b))
	}
	tables, err := newTables(h, c.Open)
	if err != nil {
		return nil, err
	}
	h.Hints = add(tables.Hints())
	c.blobs = append(c.blobs, bytes.NewReader(blobs[len(blobs)-1]))
	return c, nil
}
