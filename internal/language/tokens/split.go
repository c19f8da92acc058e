package tokens

// split passes a text that is not empty through the splitters, and appends the tokens of the words
// that result. first is set if nothing precedes the text.
func (e *encoder) split(splitters []step, text string, first bool) {
	if len(splitters) == 0 {
		e.word(text)
		return
	}
	kind := splitters[0].kind
	for text = e.decorate(kind, text, first); text != ""; first = false {
		if kind == SplitWhitespace {
			if text = text[e.span(text, Space, Space):]; text == "" {
				return
			}
		}
		n := e.wordLength(kind, text)
		e.split(splitters[1:], text[:n], first)
		text = text[n:]
	}
}

// decorate applies the splitters that change a text instead of cutting it.
func (t *Tokenizer) decorate(kind byte, text string, first bool) string {
	switch {
	case kind == SplitMarkSpaces:
		replace := step{kind: NormaliseReplace, a: []byte(" "), b: []byte(SpaceMark)}
		return t.rewrite(replace, text, len(SpaceMark)*len(text))
	case kind == SplitPrefixSpace && text[0] != ' ':
		return " " + text
	case (kind == SplitPrefixMark || kind == SplitPrefixFirst && first) && !hasPrefix(text, SpaceMark):
		return SpaceMark + text
	}
	return text
}

// wordLength returns the length of the first word of s. Neither is empty.
func (t *Tokenizer) wordLength(kind byte, s string) int {
	switch kind {
	case SplitGPT2:
		return t.matchGPT2(s)
	case SplitQwen2:
		return t.matchLlama3(s, 1)
	case SplitLlama3:
		return t.matchLlama3(s, 3)
	case SplitDigits:
		return t.isolate(s, Digit)
	case SplitPunctuation:
		return t.isolate(s, Punctuation)
	case SplitDigitRuns:
		class, _ := t.first(s)
		return t.span(s, Digit, class&Digit)
	case SplitWhitespace:
		return t.span(s, Space, 0)
	case SplitMarks:
		for i := 1; i < len(s); i++ {
			if hasPrefix(s[i:], SpaceMark) {
				return i
			}
		}
	}
	return len(s)
}

// isolate returns the length of the first character of s if it has the property, and otherwise the
// length of the text before the first one that has.
func (t *Tokenizer) isolate(s string, property Class) int {
	if class, size := t.first(s); class&property != 0 {
		return size
	}
	return t.span(s, property, 0)
}
