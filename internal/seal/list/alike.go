package list

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// alikeKeys is the number of keys of a question under the rule [Alike].
const alikeKeys = 4

// sounds returns the consonant classes of the words of a name, without particles such as "van"
// unless the name has no other words.
func sounds(words []string) []string {
	var result []string
	for _, w := range words {
		switch w {
		case "al", "el", "bin", "ben", "ibn", "de", "del", "la", "van", "von":
		default:
			result = append(result, sound(w))
		}
	}
	if len(result) == 0 {
		return words
	}
	return result
}

// sound reduces a word of Latin letters to its classes of consonants, after an "a" if it begins
// with a vowel. It returns other words unchanged.
func sound(word string) string {
	if strings.ContainsFunc(word, func(r rune) bool { return classOf(r) != classLatin }) {
		return word
	}
	const vowels = "aeiouyə"
	first, _ := utf8.DecodeRuneInString(word)
	// The replacements apply one after the other, each to the result of the last.
	for pair := range slices.Chunk([]string{
		"sch", "s", "tch", "s", "sh", "s", "ch", "s", "zh", "j", "dj", "j", "kh", "k", "gh", "k",
		"ph", "f", "th", "t", "dh", "t", "ts", "s", "x", "ks",
	}, 2) {
		word = strings.ReplaceAll(word, pair[0], pair[1])
	}
	var classes []rune
	if strings.ContainsRune(vowels, first) {
		classes = append(classes, 'a')
	}
	for _, r := range word {
		if i := strings.IndexRune("cqgzdpvw", r); i >= 0 {
			r = rune("kkkstbff"[i])
		}
		if r != 'h' && !strings.ContainsRune(vowels, r) {
			classes = append(classes, r)
		}
	}
	if len(classes) == 0 {
		return string(first)
	}
	return string(slices.Compact(classes))
}

// alikeName has the words of a name under the rule [Alike], in their natural order.
type alikeName []string

// entryForms leaves out each word in turn, if there are at least three.
func (n alikeName) entryForms() []string {
	words := sounds(n)
	forms := []string{sortedWords(words)}
	for i := 0; len(words) >= 3 && i < len(words); i++ {
		forms = append(forms, sortedWords(slices.Concat(words[:i], words[i+1:])))
	}
	return forms
}

// questionForms returns at most four of the entry's forms. Of a longer name it leaves out the
// second word or one of the last two, as middle names and second surnames often are.
func (n alikeName) questionForms() []string {
	words := sounds(n)
	if len(words) < alikeKeys {
		return n.entryForms()
	}
	forms := []string{sortedWords(words)}
	for _, i := range []int{1, len(words) - 2, len(words) - 1} {
		forms = append(forms, sortedWords(slices.Concat(words[:i], words[i+1:])))
	}
	return forms
}

func (n alikeName) similarity(text string) (percent int, ok bool) {
	listed, _ := nameWords(text) // An invalid name has no words, and is the least similar.
	return similarity(n, listed), true
}

// similarity returns the percentage of letters that need no edit to turn one name into the other,
// with the words in their order or sorted. It is 100 only for names with the same words.
func similarity(a, b []string) int {
	percent := func(x, y string) int {
		letters := max(utf8.RuneCountInString(x), utf8.RuneCountInString(y), 1)
		return 100 * (letters - editDistance([]rune(x), []rune(y))) / letters
	}
	if sortedWords(a) == sortedWords(b) {
		return 100
	}
	return min(99, max(percent(sortedWords(a), sortedWords(b)),
		percent(strings.Join(a, " "), strings.Join(b, " "))))
}

// editDistance returns the Levenshtein distance of two texts.
func editDistance(a, b []rune) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i, x := range a {
		diagonal := row[0]
		row[0] = i + 1
		for j, y := range b {
			if x != y {
				diagonal++
			}
			diagonal, row[j+1] = row[j+1], min(diagonal, row[j]+1, row[j+1]+1)
		}
	}
	return row[len(b)]
}
