package tokens

import "unicode/utf8"

// mergeBytes is the size of an entry of [SectionMerges].
const mergeBytes = 9

// A symbol is a token of a word that is being merged, in a doubly linked list.
type symbol struct {
	token          int32 // -1 once it is merged into its predecessor
	previous, next int32
}

// bpe appends the tokens of a word by byte-pair encoding: it applies the merge of the lowest rank,
// leftmost first, until none is left.
func (e *encoder) bpe(word string) {
	if e.flags&FlagIgnoreMerges != 0 {
		if value, ok := e.trie(SectionPieces).get(word); ok {
			e.out = append(e.out, int32(uint24(value, 0)))
			return
		}
	}
	e.spell(word)
	symbols := e.symbols
	for i := range symbols {
		e.propose(i)
	}
	for len(e.queue) > 0 {
		i, proposed := e.queue.pop()
		if _, result := e.merge(i); result != proposed {
			continue // One of the two symbols has changed since.
		}
		left := &symbols[i]
		right := &symbols[left.next]
		left.token, left.next, right.token = proposed, right.next, -1
		if int(left.next) < len(symbols) {
			symbols[left.next].previous = int32(i)
		}
		e.propose(int(left.previous))
		e.propose(i)
	}
	for _, s := range symbols {
		if s.token >= 0 {
			e.out = append(e.out, s.token)
		}
	}
}

// spell sets e.symbols to the tokens of the word's single characters or bytes.
func (e *encoder) spell(word string) {
	e.symbols = e.symbols[:0]
	// As in the tokenizers library, an unknown token is held back until the next known character,
	// even past characters that fall back to bytes.
	pending := false
	for word != "" {
		size := 1
		if e.flags&FlagByteLevel == 0 {
			_, size = utf8.DecodeRuneInString(word)
		}
		if value, ok := e.trie(SectionPieces).get(word[:size]); ok {
			if pending {
				e.addSymbol(e.unknown)
			}
			e.addSymbol(int32(uint24(value, 0)))
			pending = false
		} else if !e.spellBytes(word[:size]) && e.unknown >= 0 {
			if pending && e.flags&FlagFuseUnknown == 0 {
				e.addSymbol(e.unknown)
			}
			pending = true
		}
		word = word[size:]
	}
	if pending {
		e.addSymbol(e.unknown)
	}
}

// spellBytes adds the fallback tokens for the bytes of a character if all of them have one.
func (e *encoder) spellBytes(character string) bool {
	before := len(e.symbols)
	for i := range len(character) {
		token := uint24(e.sections[SectionBytes], 3*int(character[i])) - 1
		if token < 0 {
			e.symbols = e.symbols[:before]
			return false
		}
		e.addSymbol(int32(token))
	}
	return true
}

func (e *encoder) addSymbol(token int32) {
	i := int32(len(e.symbols))
	e.symbols = append(e.symbols, symbol{token: token, previous: i - 1, next: i + 1})
}

// propose queues the merge of symbol i with its successor, if there is one.
func (e *encoder) propose(i int) {
	if rank, result := e.merge(i); result >= 0 {
		e.queue.push(rank, i, result)
	}
}

// merge looks up the merge of symbol i with its successor. The result is -1 if there is none.
func (e *encoder) merge(i int) (rank int, result int32) {
	if i < 0 || e.symbols[i].token < 0 || int(e.symbols[i].next) == len(e.symbols) {
		return 0, -1
	}
	left, right := int(e.symbols[i].token), int(e.symbols[e.symbols[i].next].token)
	index, merges := e.sections[SectionMergeIndex], e.sections[SectionMerges]
	for low, high := uint24(index, 3*left), uint24(index, 3*left+3); low < high; {
		middle := (low + high) / 2
		switch at := middle * mergeBytes; {
		case uint24(merges, at) < right:
			low = middle + 1
		case uint24(merges, at) > right:
			high = middle
		default:
			return uint24(merges, at+3), int32(uint24(merges, at+6))
		}
	}
	return 0, -1
}
