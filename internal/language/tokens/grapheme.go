package tokens

// grapheme returns the length of the extended grapheme cluster that begins s, which is not empty.
// The rules are those of Unicode Standard Annex 29.
func (t *Tokenizer) grapheme(s string) int {
	if hasPrefix(s, "\r\n") {
		return 2
	}
	previous, end := t.first(s)
	if previous&Control != 0 || s[0] == '\r' || s[0] == '\n' {
		return end
	}
	state := cluster{}.after(0, previous)
	for end < len(s) {
		class, size := t.first(s[end:])
		if class&Control != 0 || s[end] == '\r' || s[end] == '\n' || !state.joins(previous, class) {
			break
		}
		state, previous = state.after(previous, class), class
		end += size
	}
	return end
}

// A cluster records the sequences with which a grapheme cluster ends so far.
type cluster struct {
	pictograph bool // a pictograph and any extending characters
	joined     bool // the same, and then a zero-width joiner
	consonant  bool // a consonant and any characters that continue a conjunct
	linked     bool // the same, with a linker among them
	halfFlag   bool // an odd number of regional indicators
}

// after returns the state once a character of the given class has followed previous.
func (c cluster) after(previous, class Class) cluster {
	conjunct := c.consonant && class&(Linker|ConjunctExtend) != 0
	return cluster{
		pictograph: class&Pictograph != 0 || c.pictograph && class&Extend != 0,
		joined:     c.pictograph && class&Joiner != 0,
		consonant:  class&Consonant != 0 || conjunct,
		linked:     conjunct && (c.linked || class&Linker != 0),
		halfFlag:   class&Regional != 0 && previous&Regional == 0,
	}
}

// joins reports whether a character of the given class continues the cluster.
func (c cluster) joins(previous, class Class) bool {
	return class&(Extend|Joiner|SpacingMark) != 0 || previous&Prepend != 0 ||
		previous&HangulL != 0 && class&(HangulL|HangulV|HangulLV|HangulLVT) != 0 ||
		previous&(HangulLV|HangulV) != 0 && class&(HangulV|HangulT) != 0 ||
		previous&(HangulLVT|HangulT) != 0 && class&HangulT != 0 ||
		c.linked && class&Consonant != 0 ||
		c.joined && class&Pictograph != 0 ||
		c.halfFlag && class&Regional != 0
}
