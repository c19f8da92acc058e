package library

import (
	"context"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/encoder"
	"github.com/cerberus-host/cerberus/internal/library/search"
)

// Encoder is a sentence encoder, as `cerberus brain import` writes it. A collection contains its
// encoder, because clients need it for their questions.
type Encoder struct {
	// Module and Model are the contents of the files NAME.wasm and NAME.model.
	Module, Model []byte
	// Vectors, if set, supplies the vectors of passages from another source, such as a cache. It
	// returns the encoder's vector for each text, scaled to the Euclidean length 2^14.
	Vectors func(ctx context.Context, texts []string) ([][]int16, error)
}

// Encoder returns the collection's sentence encoder, or nil if it uses the built-in embedding. It
// returns [ErrFormat] if the encoder is damaged.
func (c *Collection) Encoder() (*Encoder, error) {
	if c.Header.Encoder == "" {
		return nil, nil //nolint:nilnil // format 1 has none
	}
	module, err := c.read(c.Header.Module)
	if err != nil {
		return nil, err
	}
	model, err := c.read(c.Header.Model)
	if err != nil {
		return nil, err
	}
	return &Encoder{Module: module, Model: model}, nil
}

// read returns the checked contents of a blob that the header names.
func (c *Collection) read(b Blob) ([]byte, error) {
	return c.Blob(slices.Index(c.Header.Blobs(), b))
}

// encodeAll names the encoder in the header and returns the vectors of all passages, one after the
// other. encoded is the number of passages whose vectors o.Previous did not have.
func encodeAll(
	ctx context.Context, h *Header, passages []string, o Options,
) (vectors []int8, encoded int, err error) {
	e, err := encoder.Open(o.Encoder.Module, o.Encoder.Model)
	if err != nil {
		return nil, 0, err
	}
	h.Embedding, h.Encoder, h.Numbers = search.Embedding(), e.Info().Name, e.Info().Dimensions
	h.Module, h.Model = blobOf(moduleBlob, o.Encoder.Module), blobOf(modelBlob, o.Encoder.Model)
	if h.Numbers > NumbersMax {
		return nil, 0, fmt.Errorf("%w: the encoder %s has %d dimensions, but a library has at most %d: "+
			"choose a smaller encoder", ErrFormat, h.Encoder, h.Numbers, NumbersMax)
	}
	vectors = make([]int8, len(passages)*h.Numbers)
	missing := make(map[string]int, len(passages))
	for i, text := range passages {
		missing[text] = i
	}
	if old := o.Previous; old != nil && old.Header.sameEncoder(h) {
		for text, vector := range old.vectorsByText() {
			if i, found := missing[text]; found {
				delete(missing, text)
				for j, n := range vector {
					vectors[i*h.Numbers+j] = int8(n)
				}
			}
		}
	}
	var texts []string
	for _, text := range passages {
		if _, found := missing[text]; found {
			texts = append(texts, text)
		}
	}
	fresh, err := o.encode(ctx, e, texts)
	if err != nil {
		return nil, 0, fmt.Errorf("encode passages: %w", err)
	}
	wrong := func(v []int16) bool { return len(v) != h.Numbers }
	if len(fresh) != len(texts) || slices.ContainsFunc(fresh, wrong) {
		return nil, 0, fmt.Errorf("%w: expected %d vectors of %d numbers", ErrFormat, len(texts),
			h.Numbers)
	}
	for i, text := range texts {
		copy(vectors[missing[text]*h.Numbers:], search.PassageVector(fresh[i]))
	}
	return vectors, len(texts), nil
}

func (o Options) encode(
	ctx context.Context, e *encoder.Encoder, texts []string,
) ([][]int16, error) {
	if o.Encoder.Vectors != nil {
		return o.Encoder.Vectors(ctx, texts)
	}
	return e.Passages(ctx, texts, func(done, total int) { o.Progress(done, total, "encode passages") })
}

func blobOf(what string, data []byte) Blob {
	return Blob{what, abi.SumDigest(data), int64(len(data))}
}

// sameEncoder reports whether two collections give the same text the same vector.
func (h *Header) sameEncoder(other *Header) bool {
	return h.Embedding == other.Embedding && h.Numbers == other.Numbers &&
		h.Module == other.Module && h.Model == other.Model
}

// vectorsByText returns the collection's vectors by the texts from which they were computed.
//
// The header does not record [Options.Paths], because older clients would refuse another line.
// Vectors and lexicon come from the same texts, so the texts are those that reproduce the lexicon.
// If none do, as in a damaged file, the result is empty.
func (c *Collection) vectorsByText() map[string][]byte {
	var passages []Passage
	var vectors [][]byte
	c.eachVector(func(p Passage, vector []byte) {
		passages = append(passages, p)
		vectors = append(vectors, vector)
	})

	for _, paths := range []bool{true, false} {
		texts := make([]string, len(passages))
		for i, p := range passages {
			texts[i] = indexedText(paths)(p)
		}
		if blobOf(wordsBlob, search.NewLexicon(slices.Values(texts)).Bytes()) != c.Header.Words {
			continue
		}

		byText := make(map[string][]byte, len(texts))
		for i, text := range texts {
			byText[text] = vectors[i]
		}
		return byText
	}
	return nil
}

// eachVector calls f for the passages in order. It stops at the first damaged blob, since a rebuild
// is how such a file is repaired.
func (c *Collection) eachVector(f func(p Passage, vector []byte)) {
	h := c.Header
	var vectors []byte
	for i := range len(h.Vectors) + len(h.Texts) {
		data, err := c.Blob(i)
		if err != nil {
			return
		}
		if i < len(h.Vectors) {
			vectors = append(vectors, data...)
			continue
		}
		for row := range slices.Chunk(data, h.RowBytes) {
			passages, err := OpenRow(row)
			if err != nil || len(passages)*h.Numbers > len(vectors) {
				return
			}
			for _, p := range passages {
				f(p, vectors[:h.Numbers])
				vectors = vectors[h.Numbers:]
			}
		}
	}
}

// indexWords returns the lexicon of the passages, numbered in the order of the rows.
func indexWords(passages []string, packed *packing) ([]byte, error) {
	lexicon := search.NewLexicon(func(yield func(string) bool) {
		for _, row := range packed.rows {
			for _, p := range row {
				if !yield(passages[p]) {
					return
				}
			}
		}
	})
	if lexicon.Terms() > search.TermsMax {
		return nil, fmt.Errorf("%w: %d different words, more than %d: split the documents into several "+
			"collections", ErrFormat, lexicon.Terms(), search.TermsMax)
	}
	return lexicon.Bytes(), nil
}
