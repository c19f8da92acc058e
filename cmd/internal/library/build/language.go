package build

import (
	"strings"
	"unicode"

	"github.com/cerberus-host/cerberus/library"
)

const (
	// sampleMax is the number of passages from which the language is judged.
	sampleMax = 2000

	// englishWords are frequent in English only. foreignWords are frequent in other languages that
	// use few letters beyond a to z.
	englishWords = "the and of that with this are you from which have it be not or if when by can"
	foreignWords = "der und das ist nicht ein eine mit von zu den sie auf " + // German
		"le les la de des est une pour dans que du et " + // French
		"el los las una para con por del di che il per non della um uma com " + // es, it, pt
		"het een van niet voor zijn och att som og til det er ikke " + // nl, sv, da, no
		"nie jest na sie se je ja ei ve bir " + // pl, cs, fi, tr
		"yang dan untuk dengan ini ang ng mga kwa ya wa" // id, tl, sw
)

// DefaultEncoder returns the multilingual encoder if more passages seem to be in another language
// than in English, and the English one otherwise. Passages without prose, such as code, count for
// neither.
func DefaultEncoder(passages []library.Passage) string {
	votes := map[string]int{}
	for word := range strings.FieldsSeq(englishWords) {
		votes[word] = -1
	}
	for word := range strings.FieldsSeq(foreignWords) {
		votes[word] = 1
	}
	separates := func(r rune) bool { return !unicode.IsLetter(r) }
	foreign := 0
	for i := 0; i < len(passages); i += 1 + len(passages)/sampleMax {
		// Sums are in quarters: four letters beyond ASCII count as one foreign word.
		sum := 0
		for word := range strings.FieldsFuncSeq(strings.ToLower(passages[i].Text), separates) {
			sum += 4 * votes[word]
			for _, r := range word {
				if r > unicode.MaxASCII {
					sum++
				}
			}
		}
		foreign += min(max(sum, -1), 1)
	}
	if foreign > 0 {
		return Multilingual
	}
	return English
}
