package recipe

import "strings"

// kind is a type of line: how it is written, and a new one of it.
type kind struct {
	usage string
	make  func() Line
}

// keyword returns the word that names the type: the first that is no name to fill in.
func (k kind) keyword() string {
	words := strings.SplitN(k.usage, " ", 3)
	if words[0] == strings.ToLower(words[0]) {
		return words[0]
	}
	return words[1]
}

// kindsOf returns the types of line of a section.
func kindsOf(s Section) []kind {
	switch s {
	case Encode:
		return encodeKinds
	case Infer:
		return inferKinds[:]
	default:
		return decodeKinds[:]
	}
}

// Keywords returns the word that names a line's type, and then the words that the line chose from
// fixed lists.
func Keywords(l Line) []string {
	c := codec{writing: true}
	l.words(&c)
	return c.keywords
}

// parseLine reads the words of a line; reason says why it cannot.
func parseLine(s Section, words []string) (l Line, reason string) {
	at := 0
	if s == Infer {
		at = 1
	}
	if at >= len(words) {
		return nil, "a line of infer is RESULT, what is done, and with what"
	}
	for _, k := range kindsOf(s) {
		if k.keyword() != words[at] {
			continue
		}
		l := k.make()
		c := codec{list: words}
		l.words(&c)
		switch {
		case c.wrong != "":
			return nil, c.wrong + "; the line is " + k.usage
		case c.at != len(words):
			return nil, "the line is " + k.usage
		}
		return l, ""
	}
	var known []string
	for _, k := range kindsOf(s) {
		known = append(known, k.keyword())
	}
	return nil, `"` + words[at][:min(len(words[at]), 80)] + `" is none of ` + strings.Join(known, ", ")
}
