package tokens

// category holds the properties that patterns tell apart. A character has at most one of them.
const category = Letter | Number | Space

// matchGPT2 returns the length of the match of this pattern at the start of s:
//
//	's|'t|'re|'ve|'m|'ll|'d| ?\p{L}+| ?\p{N}+| ?[^\s\p{L}\p{N}]+|\s+(?!\S)|\s+
func (t *Tokenizer) matchGPT2(s string) int {
	if n := contraction(s, false); n > 0 {
		return n
	}
	start := 0
	if len(s) > 1 && s[0] == ' ' {
		start = 1
	}
	if class, _ := t.first(s[start:]); class&Space == 0 {
		return start + t.span(s[start:], category, class&category)
	}
	return t.matchSpace(s, t.span(s, Space, Space))
}

// matchLlama3 returns the length of the match of this pattern at the start of s, where 3 stands for
// digitsMax:
//
//	(?i:'s|'t|'re|'ve|'m|'ll|'d)|[^\r\n\p{L}\p{N}]?\p{L}+|\p{N}{1,3}|
//	 ?[^\s\p{L}\p{N}]+[\r\n]*|\s*[\r\n]+|\s+(?!\S)|\s+
func (t *Tokenizer) matchLlama3(s string, digitsMax int) int {
	if n := contraction(s, true); n > 0 {
		return n
	}
	class, n := t.first(s)
	second, size := t.first(s[n:])
	switch {
	case class&Number != 0:
		for ; digitsMax > 1 && second&Number != 0; digitsMax-- {
			n += size
			second, size = t.first(s[n:])
		}
		return n
	case class&Letter != 0 || second&Letter != 0 && !isNewline(s[0]):
		return n + t.span(s[n:], Letter, Letter)
	case class&Space == 0 || s[0] == ' ' && size > 0 && second&category == 0:
		n += t.span(s[n:], category, 0)
		for n < len(s) && isNewline(s[n]) {
			n++
		}
		return n
	}
	run := t.span(s, Space, Space)
	for end := run; end > 0; end-- {
		if isNewline(s[end-1]) {
			return end
		}
	}
	return t.matchSpace(s, run)
}

// matchSpace matches \s+(?!\S)|\s+, given the length of the white space that begins s. The result
// is positive even if a damaged table makes that length 0.
func (t *Tokenizer) matchSpace(s string, run int) int {
	if _, size := t.last(s[:run]); run < len(s) && run > size {
		return run - size
	}
	return max(run, 1)
}

// contraction matches 's|'t|'re|'ve|'m|'ll|'d, in any case if fold is set. It returns 0 if there is
// no match.
func contraction(s string, fold bool) int {
	if s[0] != '\'' {
		return 0
	}
	if longS := "'ſ"; fold && hasPrefix(s, longS) {
		return len(longS)
	}
	var letters [2]byte
	copy(letters[:], s[1:])
	for i, b := range letters {
		if fold && 'A' <= b && b <= 'Z' {
			letters[i] += 'a' - 'A'
		}
	}
	switch letters[0] {
	case 's', 't', 'm', 'd':
		return 2
	}
	switch string(letters[:]) {
	case "re", "ve", "ll":
		return 3
	}
	return 0
}

func isNewline(b byte) bool { return b == '\r' || b == '\n' }
