package convert

import (
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/internal/language/vocabulary"
)

// A splitter tokenises the text of a template, in which special tokens count.
type splitter struct {
	// vocabulary is the guest's, and whole tokenises a conversation as transformers does.
	vocabulary, whole *vocabulary.Vocabulary
	special           map[string]int
	// lengths are the distinct lengths of the special tokens, the longest first.
	lengths []int
}

func newSplitter(v *vocabulary.Vocabulary) (*splitter, error) {
	part, whole, err := v.ForTemplate()
	if err != nil {
		return nil, err
	}
	s := &splitter{vocabulary: part, whole: whole, special: v.Special()}
	delete(s.special, "")
	for text := range s.special {
		s.lengths = append(s.lengths, len(text))
	}
	slices.Sort(s.lengths)
	s.lengths = slices.Compact(s.lengths)
	slices.Reverse(s.lengths)
	return s, nil
}

// Encode tokenises a text as the guest does, without special tokens.
func (s *splitter) Encode(dst []int32, text string) []int32 {
	return append(dst, s.vocabulary.Encode(text)...)
}

func (s *splitter) isSpecial(id int32) bool {
	return slices.Contains(slices.Collect(maps.Values(s.special)), int(id))
}

// nextSpecial returns the bounds of the first special token. Both are len(text) if there is none.
func (s *splitter) nextSpecial(text string) (start, end int) {
	for start := range len(text) {
		for _, n := range s.lengths {
			if n > len(text)-start {
				continue
			}
			if _, ok := s.special[text[start:start+n]]; ok {
				return start, start + n
			}
		}
	}
	return len(text), len(text)
}

// encodeToLastSpecial tokenises text up to its last special token, and returns the remaining text.
func (s *splitter) encodeToLastSpecial(text string) (ids []int32, rest string) {
	for {
		start, end := s.nextSpecial(text)
		if start == end {
			return ids, text
		}
		ids = append(s.Encode(ids, text[:start]), int32(s.special[text[start:end]]))
		text = text[end:]
	}
}

// encode tokenises a text with its special tokens.
func (s *splitter) encode(text string) []int32 { return s.Encode(s.encodeToLastSpecial(text)) }

// withPrefix returns a conversation with the space that the tokeniser adds only at its start.
func (s *splitter) withPrefix(text string) string {
	want := s.whole.Encode(text)
	if !slices.Equal(s.encode(text), want) && slices.Equal(s.encode(" "+text), want) {
		return " " + text
	}
	return text
}
