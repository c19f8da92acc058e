package vocabulary

import (
	"cmp"
	"encoding/binary"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/tokens"
)

const (
	// sectionBytesMax bounds a section, whose length and offsets have 24 bits.
	sectionBytesMax = 1<<24 - 1
	// unknownPenalty is how far Unigram scores an unknown character below the rarest token.
	unknownPenalty = 10
)

// sections holds the parts of a table.
type sections [tokens.Sections][]byte

// compile checks the description and builds its table.
func (d *description) compile() (*Vocabulary, error) {
	if max(len(d.normalisers), len(d.splitters)) > tokens.StepsMax {
		return nil, unsupported("a normalizer or pre_tokenizer of more than %d steps", tokens.StepsMax)
	}
	v := &Vocabulary{special: map[string]int{}, before: d.before, after: d.after, source: d}
	if err := d.listTokens(v); err != nil {
		return nil, err
	}
	var s sections
	s[tokens.SectionSettings] = d.settings()
	s[tokens.SectionNormalisers] = appendSteps(nil, d.normalisers)
	s[tokens.SectionSplitters] = appendSteps(nil, d.splitters)
	if err := d.compileUnicode(&s); err != nil {
		return nil, err
	}
	// Added tokens are matched in their normal form, for which the sections so far suffice.
	_, normaliser, err := s.open()
	if err != nil {
		return nil, err
	}
	if err := d.compileAdded(&s, normaliser, v.special); err != nil {
		return nil, err
	}
	d.compilePieces(&s, v.special)
	if err := d.compileMerges(&s, v); err != nil {
		return nil, err
	}
	if v.table, v.tokenizer, err = s.open(); err != nil {
		return nil, err
	}
	return v, nil
}

// listTokens checks the ID and the length of every token, and sets the texts and the special tokens
// of v.
func (d *description) listTokens(v *Vocabulary) error {
	var contents []string // by token
	add := func(content string, token int, text string) error {
		switch {
		case token < 0 || token >= tokensMax:
			return unsupported("the ID %d of the token %.40q", token, content)
		case len(text) > abi.TokenTextBytesMax || len(content) > tokens.KeyBytesMax:
			return unsupported("the length of the token %.40q, %d bytes,", content, len(text))
		}
		for len(contents) <= token {
			contents, v.texts = append(contents, ""), append(v.texts, "")
		}
		if other := contents[token]; other != "" && other != content {
			return damaged("the tokens %.40q and %.40q share the ID %d", other, content, token)
		}
		contents[token], v.texts[token] = content, text
		return nil
	}
	for _, content := range slices.Sorted(maps.Keys(d.pieces)) {
		if err := add(content, d.pieces[content], d.text(content)); err != nil {
			return err
		}
	}
	for _, a := range d.added {
		if token, ok := d.pieces[a.Content]; ok && token != a.ID {
			return damaged("the token %.40q has the IDs %d and %d", a.Content, token, a.ID)
		}
		text := a.Content
		if !d.byteLevel() {
			text = d.text(text)
		}
		if err := add(a.Content, a.ID, text); err != nil {
			return err
		}
		if a.Special {
			v.special[a.Content] = a.ID
		}
	}
	for _, token := range v.special {
		v.texts[token] = ""
	}
	for _, token := range slices.Concat(d.before, d.after) {
		if token < 0 || token >= len(contents) {
			return damaged("the post_processor adds the unknown token %d", token)
		}
	}
	return nil
}

func (d *description) settings() []byte {
	score := 0.0
	if len(d.scores) > 0 {
		score = slices.Min(d.scores) - unknownPenalty
	}
	out := appendUint24([]byte{d.model, d.flags}, d.unknown+1, d.wordMax)
	return binary.LittleEndian.AppendUint64(out, math.Float64bits(score))
}

func (d *description) compileAdded(s *sections, t *tokens.Tokenizer, special map[string]int) error {
	raw, normal := map[string][]byte{}, map[string][]byte{}
	ordinary := false
	for _, a := range d.added {
		_, isSpecial := special[a.Content]
		ordinary = ordinary || !isSpecial
		flags := flag(isSpecial, tokens.AddedSpecial) | flag(a.SingleWord, tokens.AddedSingleWord) |
			flag(a.StripLeft, tokens.AddedStripLeft) | flag(a.StripRight, tokens.AddedStripRight)
		entries, key := raw, a.Content
		if a.Normalized {
			entries, key = normal, t.Normalise(key)
		}
		if len(key) > tokens.KeyBytesMax {
			return unsupported("the length of the normalised token %.40q", a.Content)
		}
		if _, taken := entries[key]; !taken && key != "" {
			entries[key] = append(appendUint24(nil, a.ID), flags)
		}
	}
	// Special tokens matter only where they overlap others.
	if ordinary {
		s[tokens.SectionAddedRaw], s[tokens.SectionAddedNormal] = buildTrie(raw), buildTrie(normal)
	}
	return nil
}

func flag(set bool, bit byte) byte {
	if set {
		return bit
	}
	return 0
}

// compilePieces stores the tokens that the model looks up. It leaves out the special ones, so that
// no text yields them even if the model's own vocabulary lists them.
func (d *description) compilePieces(s *sections, special map[string]int) {
	pieces, continuations := map[string][]byte{}, map[string][]byte{}
	var fallback [256]int
	for content, token := range d.pieces {
		key, ok := d.key(content)
		if _, isSpecial := special[content]; isSpecial || !ok {
			continue
		}
		value := appendUint24(nil, token)
		switch d.model {
		case tokens.ModelBPE:
			if b, ok := fallbackByte(content); ok {
				fallback[b] = token + 1
			}
			if d.flags&tokens.FlagIgnoreMerges == 0 && len([]rune(content)) > 1 {
				continue // Only merges lead to this token.
			}
		case tokens.ModelWordPiece:
			if rest, ok := strings.CutPrefix(key, d.prefix); ok && rest != "" {
				continuations[rest] = value
			}
		case tokens.ModelUnigram:
			value = appendScore(value, d.scores[token])
		}
		pieces[key] = value
	}
	s[tokens.SectionPieces] = buildTrie(pieces)
	s[tokens.SectionContinuations] = buildTrie(continuations)
	if d.byteFallback {
		s[tokens.SectionBytes] = appendUint24(nil, fallback[:]...)
	}
}

// appendScore appends a float64 as the nearest float32 and the difference between their bits, which
// is almost zero for the scores of SentencePiece.
func appendScore(out []byte, score float64) []byte {
	near := float32(score)
	out = binary.LittleEndian.AppendUint32(out, math.Float32bits(near))
	if distance := math.Float64bits(score) - math.Float64bits(float64(near)); distance != 0 {
		out = binary.AppendVarint(out, int64(distance))
	}
	return out
}

// compileMerges stores the merges of BPE, except those that would yield a special token.
func (d *description) compileMerges(s *sections, v *Vocabulary) error {
	type rule struct{ left, right, rank, result int }
	var rules []rule
	for rank, m := range d.merges {
		left, hasLeft := d.pieces[m[0]]
		right, hasRight := d.pieces[m[1]]
		result, hasResult := d.pieces[m[0]+m[1]]
		if !hasLeft || !hasRight || !hasResult {
			return damaged("the merge of %.40q and %.40q needs an unknown token", m[0], m[1])
		}
		if _, isSpecial := v.special[m[0]+m[1]]; !isSpecial {
			rules = append(rules, rule{left, right, rank, result})
		}
	}
	// Of two merges for the same pair, the later one counts.
	slices.SortFunc(rules, func(a, b rule) int {
		return cmp.Or(a.left-b.left, a.right-b.right, b.rank-a.rank)
	})
	rules = slices.CompactFunc(rules, func(a, b rule) bool {
		return a.left == b.left && a.right == b.right
	})
	var index, merges []byte
	for i, r := range rules {
		for len(index)/3 <= r.left {
			index = appendUint24(index, i)
		}
		merges = appendUint24(merges, r.right, r.rank, r.result)
	}
	s[tokens.SectionMergeIndex], s[tokens.SectionMerges] = appendUint24(index, len(rules)), merges
	return nil
}

// open joins the sections into a table and opens it.
func (s *sections) open() ([]byte, *tokens.Tokenizer, error) {
	table := []byte(tokens.Magic)
	for _, section := range s {
		if len(section) > sectionBytesMax {
			return nil, nil, unsupported("a vocabulary that needs %d MiB", len(section)>>20)
		}
		table = append(appendUint24(table, len(section)), section...)
	}
	t, err := tokens.Open(table)
	return table, t, err
}

func appendSteps(out []byte, steps []step) []byte {
	for _, s := range steps {
		out = append(appendUint24(append(out, s.kind), len(s.a)), s.a...)
		out = append(appendUint24(out, len(s.b)), s.b...)
	}
	return out
}

func appendUint24(out []byte, numbers ...int) []byte {
	for _, n := range numbers {
		out = append(out, byte(n), byte(n>>8), byte(n>>16))
	}
	return out
}
