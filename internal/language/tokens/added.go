package tokens

// cutAdded appends the added tokens that a section finds in text, leftmost and longest first. It
// calls between for each stretch of text around them, with first set if it begins the text.
func (e *encoder) cutAdded(section int, text string, between func(text string, first bool)) {
	added := e.trie(section)
	done := 0     // the end of the text that is encoded
	spaceEnd := 0 // the end of the last run of white space, which is measured only once
	for at := 0; at < len(text) && len(added) > 0; {
		length, value := added.longest(text[at:])
		if length == 0 || len(value) < 4 {
			at++
			continue
		}
		start, flags := at, value[3]
		at += length
		before, _ := e.last(text[:start])
		after, _ := e.first(text[at:])
		if flags&AddedSpecial != 0 || flags&AddedSingleWord != 0 && (before|after)&Word != 0 {
			continue
		}
		if flags&AddedStripLeft != 0 && start > done {
			start = done + len(e.trimRight(text[done:start]))
		}
		if start > done {
			between(text[done:start], done == 0)
		}
		e.out = append(e.out, int32(uint24(value, 0)))
		if done = at; flags&AddedStripRight != 0 {
			if at > spaceEnd {
				spaceEnd = at + e.span(text[at:], Space, Space)
			}
			done = spaceEnd
		}
	}
	if done < len(text) {
		between(text[done:], done == 0)
	}
}
