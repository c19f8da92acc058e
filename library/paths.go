package library

import (
	"path"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/library/embed"
)

// pathWordsMax bounds the words that a path adds to a passage. The last ones say the most.
const pathWordsMax = 12

// WholeWithPath is like [Passage.Whole], but appends to the title the words of the source that the
// title lacks, without the file's extension.
func (p Passage) WholeWithPath() string {
	known := splitWords(strings.ToLower(p.Title))
	var added []string
	for _, word := range splitWords(strings.TrimSuffix(p.Source, path.Ext(p.Source))) {
		lower := strings.ToLower(word)
		if !slices.Contains(known, lower) {
			known = append(known, lower)
			added = append(added, word)
		}
	}

	added = added[max(0, len(added)-pathWordsMax):]
	p.Title = strings.Join(append([]string{p.Title}, added...), " ")
	return p.Whole()
}

// splitWords returns the runs of letters and digits in a text.
func splitWords(text string) []string {
	words := strings.FieldsFunc(text, func(r rune) bool { return embed.Letter(r) == 0 })
	return slices.DeleteFunc(words, func(word string) bool { // Accents alone are no word.
		return !strings.ContainsFunc(word, func(r rune) bool { return embed.Letter(r) > 0 })
	})
}

// indexedText returns the function that gives the text of a passage's vector and terms.
func indexedText(paths bool) func(Passage) string {
	if paths {
		return Passage.WholeWithPath
	}
	return Passage.Whole
}
