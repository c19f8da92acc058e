package tokens

import "unicode/utf8"

// wordPiece appends the tokens of a word by taking the longest known piece again and again. A word
// that is too long, or that has an unknown part, becomes one unknown token.
func (e *encoder) wordPiece(word string) {
	before := len(e.out)
	if utf8.RuneCountInString(word) <= e.wordMax {
		for pieces := e.trie(SectionPieces); word != ""; pieces = e.trie(SectionContinuations) {
			length, value := pieces.longest(word)
			if length == 0 {
				break
			}
			e.out, word = append(e.out, int32(uint24(value, 0))), word[length:]
		}
	}
	if word != "" {
		e.out = append(e.out[:before], e.unknown)
	}
}
