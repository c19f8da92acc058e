package tokens

import "unicode/utf8"

// Hangul syllables are composed by arithmetic; see section 3.12 of the Unicode Standard.
const (
	syllableBase = 0xac00
	leadBase     = 0x1100
	vowelBase    = 0x1161
	trailBase    = 0x11a7 // stands for no trailing consonant
	leads        = 19
	vowels       = 21
	trails       = 28
	syllableEnd  = syllableBase + leads*vowels*trails
)

// canonical returns text in Normalization Form D, or in Form C if composed is set. It stops
// decomposing at limit characters.
func (t *Tokenizer) canonical(text string, composed bool, limit int) string {
	runes := make([]rune, 0, len(text))
	for _, r := range text {
		if len(runes) < limit {
			runes = t.appendDecomposed(runes, r)
		}
	}
	t.orderMarks(runes)
	if composed {
		runes = t.compose(runes)
	}
	return string(runes)
}

func (t *Tokenizer) appendDecomposed(runes []rune, r rune) []rune {
	if r < utf8.RuneSelf {
		return append(runes, r)
	}
	if syllableBase <= r && r < syllableEnd {
		r -= syllableBase
		runes = append(runes, leadBase+r/trails/vowels, vowelBase+r/trails%vowels)
		if r%trails != 0 {
			runes = append(runes, trailBase+r%trails)
		}
		return runes
	}
	if parts, ok := t.trie(SectionDecompositions).get(string(r)); ok {
		return append(runes, []rune(string(parts))...)
	}
	return append(runes, r)
}

func (t *Tokenizer) combining(r rune) int { return int(t.class(r) >> CombiningShift) }

// orderMarks sorts each run of combining marks by class, keeping the order within a class.
func (t *Tokenizer) orderMarks(runes []rune) {
	var marks heap
	for i := 0; i <= len(runes); i++ {
		if i < len(runes) {
			if class := t.combining(runes[i]); class != 0 {
				marks.push(class, i, runes[i])
				continue
			}
		}
		for at := i - len(marks); at < i; at++ {
			_, runes[at] = marks.pop()
		}
	}
}

// compose applies the canonical composition algorithm in place.
func (t *Tokenizer) compose(runes []rune) []rune {
	out := runes[:0]
	starter, previous := -1, 0 // the index of the last starter; the class of the last character
	for _, r := range runes {
		class := t.combining(r)
		if starter >= 0 && r >= utf8.RuneSelf && (starter == len(out)-1 || previous < class) {
			if both, ok := t.composition(out[starter], r); ok {
				out[starter] = both
				continue
			}
		}
		if class == 0 {
			starter = len(out)
		}
		out, previous = append(out, r), class
	}
	return out
}

func (t *Tokenizer) composition(a, b rune) (rune, bool) {
	switch {
	case leadBase <= a && a < leadBase+leads && vowelBase <= b && b < vowelBase+vowels:
		return syllableBase + ((a-leadBase)*vowels+b-vowelBase)*trails, true
	case syllableBase <= a && a < syllableEnd && (a-syllableBase)%trails == 0 &&
		trailBase < b && b < trailBase+trails:
		return a + b - trailBase, true
	}
	both, ok := t.trie(SectionCompositions).get(string(a) + string(b))
	r, _ := utf8.DecodeRune(both)
	return r, ok
}
