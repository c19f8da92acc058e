package tokens

import "unicode/utf8"

// A normalised text is cut at growthMax times its original size, plus growthSlack bytes. No real
// normaliser gets there (U+FDFA grows the most, elevenfold), but a chain of replacements could
// otherwise grow exponentially.
const (
	growthMax   = 16
	growthSlack = 64
)

// Normalise returns text as the table's normalisers leave it.
func (t *Tokenizer) Normalise(text string) string {
	limit := growthMax*len(text) + growthSlack
	for _, s := range t.normalisers {
		if text == "" {
			break
		}
		switch s.kind {
		case NormaliseNFD, NormaliseNFC:
			text = t.canonical(text, s.kind == NormaliseNFC, limit)
		case NormalisePrepend:
			text = string(s.a) + text
		case NormaliseStripLeft:
			text = text[t.span(text, Space, Space):]
		case NormaliseStripRight:
			text = t.trimRight(text)
		default:
			text = t.rewrite(s, text, limit)
		}
		text = text[:min(len(text), limit)]
	}
	return text
}

// rewrite applies a step that replaces parts of text from left to right. It stops once the result
// has limit bytes.
func (t *Tokenizer) rewrite(s step, text string, limit int) string {
	out := make([]byte, 0, len(text))
	for text != "" && len(out) < limit {
		size := 0
		switch s.kind {
		case NormaliseCharacterMap:
			size = t.grapheme(text)
			out = characterMap{units: s.a, texts: s.b}.appendGrapheme(out, text[:size])
		case NormaliseReplace, NormaliseSpaceRuns:
			if size = s.match(text); size > 0 {
				out = append(out, s.b...)
			} else {
				out, size = append(out, text[0]), 1
			}
		default:
			_, size = utf8.DecodeRuneInString(text)
			out = t.appendCharacter(out, s.kind, text[:size])
		}
		text = text[size:]
	}
	return string(out)
}

// match returns the length of the prefix of text that a replacing step replaces, or 0.
func (s step) match(text string) int {
	n := len(s.a)
	if s.kind == NormaliseReplace {
		if n <= min(len(text), KeyBytesMax) && text[:n] == string(s.a) {
			return n
		}
		return 0
	}
	if !hasPrefix(text, "  ") {
		return 0
	}
	n = 2
	for n < len(text) && text[n] == ' ' {
		n++
	}
	return n
}

// appendCharacter appends the result of a normaliser that looks at single characters.
func (t *Tokenizer) appendCharacter(out []byte, kind byte, character string) []byte {
	if kind == NormaliseLowercase {
		if lower, ok := t.trie(SectionLowercase).get(character); ok {
			return append(out, lower...)
		}
		return append(out, character...)
	}
	switch class, _ := t.first(character); {
	case kind == NormaliseClean && class&Unprintable != 0,
		kind == NormaliseAccents && class&Accent != 0:
		return out
	case kind == NormaliseClean && class&Space != 0:
		return append(out, ' ')
	case kind == NormaliseIdeographs && class&Ideograph != 0:
		return append(append(append(out, ' '), character...), ' ')
	}
	return append(out, character...)
}
