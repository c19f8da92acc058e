// Package tokens turns text into the tokens of a language model, with the same results as the
// tokenizers library of Hugging Face.
//
// It runs inside a Wasm guest, so it is small and reads its table in place. Package vocabulary
// builds that table, which also holds all Unicode data: the tokens do not depend on the version of
// Go. A damaged table may yield wrong tokens, but never a panic or an endless loop.
package tokens

import (
	"encoding/binary"
	"errors"
	"math"
)

// ErrTable is returned by [Open] for data that is not a complete table of this version.
var ErrTable = errors.New("the tokeniser's table is damaged or of another version; import the model again")

// settingsBytes is the size of [SectionSettings].
const settingsBytes = 16

// A Tokenizer encodes text. It is safe for concurrent use.
type Tokenizer struct {
	sections    [Sections][]byte
	normalisers []step
	splitters   []step

	model, flags byte
	unknown      int32   // the token for unknown text, or -1 to drop such text
	wordMax      int     // WordPiece: the most characters in a known word
	unknownScore float64 // Unigram: the score of an unknown character
}

// A step is a normaliser or a splitter with its arguments.
type step struct {
	kind byte
	a, b []byte
}

// Open returns the Tokenizer that table describes. It keeps table, which must not change.
func Open(table []byte) (*Tokenizer, error) {
	if len(table) < len(Magic) || string(table[:len(Magic)]) != Magic {
		return nil, ErrTable
	}
	t := new(Tokenizer)
	rest, ok := table[len(Magic):], false
	for i := range t.sections {
		if t.sections[i], rest, ok = field(rest); !ok {
			return nil, ErrTable
		}
	}
	settings := t.sections[SectionSettings]
	if len(rest) != 0 || len(settings) != settingsBytes {
		return nil, ErrTable
	}
	t.model, t.flags = settings[0], settings[1]
	t.unknown, t.wordMax = int32(uint24(settings, 2)-1), uint24(settings, 5)
	t.unknownScore = math.Float64frombits(binary.LittleEndian.Uint64(settings[8:]))
	if t.model < ModelBPE || t.model > ModelUnigram {
		return nil, ErrTable
	}
	if t.normalisers, ok = steps(t.sections[SectionNormalisers], NormaliseStripRight); !ok {
		return nil, ErrTable
	}
	if t.splitters, ok = steps(t.sections[SectionSplitters], SplitPrefixSpace); !ok {
		return nil, ErrTable
	}
	return t, nil
}

// steps parses a list of steps whose kinds run from 1 to last.
func steps(data []byte, last byte) (list []step, ok bool) {
	for len(data) > 0 {
		s := step{kind: data[0]}
		if s.kind == 0 || s.kind > last || len(list) == StepsMax {
			return nil, false
		}
		if s.a, data, ok = field(data[1:]); !ok {
			return nil, false
		}
		if s.b, data, ok = field(data); !ok {
			return nil, false
		}
		list = append(list, s)
	}
	return list, true
}

// An encoder holds the result and the scratch memory of one call of [Tokenizer.Encode].
type encoder struct {
	*Tokenizer
	out     []int32
	symbols []symbol
	queue   heap
	paths   []path
}

// Encode appends the tokens of text to dst. It adds no special tokens, and text that looks like one
// is encoded as ordinary text. A byte that is not valid UTF-8 counts as U+FFFD to normalisers and
// splitters, and as itself to the model. The time is O(n log n) in the length of text.
func (t *Tokenizer) Encode(dst []int32, text string) []int32 {
	e := &encoder{Tokenizer: t, out: dst}
	e.cutAdded(SectionAddedRaw, text, func(raw string, rawFirst bool) {
		e.cutAdded(SectionAddedNormal, t.Normalise(raw), func(normal string, first bool) {
			e.split(t.splitters, normal, rawFirst && first)
		})
	})
	return e.out
}

// word appends the tokens of a word that is not empty.
func (e *encoder) word(word string) {
	switch e.model {
	case ModelBPE:
		e.bpe(word)
	case ModelWordPiece:
		e.wordPiece(word)
	case ModelUnigram:
		e.unigram(word)
	}
}

// trie returns a section that holds a trie.
func (t *Tokenizer) trie(section int) trie { return t.sections[section] }
