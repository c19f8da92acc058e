//go:build !wasip1

package tokens

import (
	"encoding/binary"
	"errors"
)

// In a guest, gas bounds the work that a hostile table can cause. This file bounds it for callers
// that tokenise natively.

// pieceBytesMax bounds the tokens and the replacements of a [Bounded] tokeniser. Those of BERT and
// XLM-RoBERTa have at most 48 bytes.
const pieceBytesMax = 64

// ErrUnbounded is returned by [OpenBounded] for a table that could make a short text slow.
var ErrUnbounded = errors.New("the tokeniser has a token or a replacement of more than 64 bytes, " +
	"or an unusual pre-tokeniser")

// Bounded is a tokeniser whose work is a small multiple of a limit, whatever its table holds.
type Bounded struct{ t *Tokenizer }

// OpenBounded is like [Open], but also checks the table for [Bounded.Encode].
func OpenBounded(table []byte) (Bounded, error) {
	t, err := Open(table)
	if err != nil {
		return Bounded{}, err
	}
	for _, s := range t.normalisers {
		if s.kind != NormaliseCharacterMap && max(len(s.a), len(s.b)) > pieceBytesMax {
			return Bounded{}, ErrUnbounded
		}
	}
	var seen [SplitPrefixSpace + 1]bool
	for _, s := range t.splitters {
		kind := min(s.kind, SplitPrefixMark) // the steps that add a prefix count as one
		// WordPiece may search from each byte, and marks triple the bytes of spaces.
		if seen[kind] || kind == SplitMarkSpaces && t.model == ModelWordPiece {
			return Bounded{}, ErrUnbounded
		}
		seen[kind] = true
	}
	for section := SectionAddedNormal; section <= SectionContinuations; section++ {
		if nodes := len(t.sections[section]); !t.trie(section).shallow(0, pieceBytesMax, &nodes) {
			return Bounded{}, ErrUnbounded
		}
	}
	return Bounded{t}, nil
}

// shallow reports whether no search consumes more than room bytes from the node at an offset on. It
// gives up after a number of nodes, which only a trie with shared nodes can exceed.
func (t trie) shallow(at, room int, nodes *int) bool {
	if at >= len(t) {
		return true
	}
	head, n := binary.Uvarint(t[at:])
	if *nodes--; *nodes < 0 || n <= 0 || room < 0 || head>>2 > uint64(room) {
		return false
	}
	label := int(head >> 2)
	if at += n + label; head&2 != 0 && at < len(t) {
		// A search does not skip the value of an empty key.
		if room == pieceBytesMax && label == 0 {
			return false
		}
		at += 1 + int(t[at])
	}
	if head&1 == 0 || at >= len(t) {
		return true
	}
	edges := 1 + int(t[at])
	for i := range edges {
		if !t.shallow(uint24(t, at+1+edges+3*i), room-label-1, nodes) {
			return false
		}
	}
	return true
}

// Encode is like [Tokenizer.Encode], but drops the end of a text that any normaliser makes longer
// than limit bytes. Added tokens that match before normalisation count as ordinary text: each would
// start the normalisers anew.
func (b Bounded) Encode(dst []int32, text string, limit int) []int32 {
	e := &encoder{Tokenizer: b.t, out: dst}
	e.cutAdded(SectionAddedNormal, b.normalise(text, limit), func(normal string, first bool) {
		e.split(b.t.splitters, normal, first)
	})
	return e.out
}

// normalise is [Tokenizer.Normalise] with another limit.
func (b Bounded) normalise(text string, limit int) string {
	text = text[:min(len(text), limit)]
	for _, s := range b.t.normalisers {
		if text == "" {
			break
		}
		switch s.kind {
		case NormaliseNFD, NormaliseNFC:
			text = b.t.canonical(text, s.kind == NormaliseNFC, limit)
		case NormalisePrepend:
			text = string(s.a) + text
		case NormaliseStripLeft:
			text = text[b.t.span(text, Space, Space):]
		case NormaliseStripRight:
			text = b.t.trimRight(text)
		default:
			text = b.t.rewrite(s, text, limit)
		}
		text = text[:min(len(text), limit)]
	}
	return text
}
