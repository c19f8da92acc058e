package list

import (
	"fmt"
	"slices"
	"strings"
)

const (
	// partyKeys is the number of keys of a question under the rule [Party].
	partyKeys = 16
	// partyEntriesPerKey bounds the entries of a blocking key, which many names can share.
	partyEntriesPerKey = 64
	// pairedWordsMax is the number of a name's words whose pairs become keys.
	pairedWordsMax = 6
)

// wordKind classifies a word by how well it identifies a party, the best first.
type wordKind uint8

const (
	distinctive wordKind = iota
	generic              // a word such as "trading" or "sheikh"
	particle             // a word such as "al" or "van", or an initial
	formal               // a title or a legal form
)

type word struct {
	text string
	kind wordKind
}

// partyName is the name of a person or an organisation.
//
// The OPRF finds only equal keys, so matching has two steps, as in record linkage. Blocking keys,
// of which a variation leaves at least one unchanged, find the candidates. The client then scores
// the name that each candidate stores.
type partyName struct {
	// form is the normal form under the rule [Name].
	form string
	// words are in their natural order. At least one is distinctive.
	words []word
}

func parseParty(text string) (*partyName, error) {
	words, err := nameWords(text)
	if err != nil {
		return nil, err
	}
	// The limit bounds the work of scoring. Decomposition triples the bytes of Hangul.
	n := &partyName{form: sortedWords(words)}
	if len(strings.TrimSpace(text)) > ValueBytesMax || len(n.form) > 3*ValueBytesMax {
		return nil, fmt.Errorf("%w: the name is longer than %d bytes", ErrKey, ValueBytesMax)
	}
	best := formal
	for _, w := range words {
		for _, part := range splitAffixes(romanise(w)) {
			kind := kindOf(part)
			n.words, best = append(n.words, word{part, kind}), min(best, kind)
		}
	}
	for i, w := range n.words {
		if w.kind == best {
			n.words[i].kind = distinctive
		}
	}
	return n, nil
}

// texts returns the words whose kinds are in a range.
func (n *partyName) texts(from, to wordKind) (texts []string) {
	for _, w := range n.words {
		if w.kind >= from && w.kind <= to {
			texts = append(texts, w.text)
		}
	}
	return texts
}

// commonForms returns the keys that entries and questions derive in the same way.
func (n *partyName) commonForms() []string {
	// The sorted letters survive joined words and swapped letters.
	joined := strings.Join(n.texts(distinctive, particle), "")
	forms := []string{
		"name " + n.form, "letters " + anagram(joined), "sounds " + anagram(sound(joined)),
	}
	// A typing error leaves one end of its word unchanged.
	main := n.texts(distinctive, distinctive)
	first, last := main[0], main[len(main)-1]
	if len(main) == 1 {
		return slices.Concat(forms, endForms("", first, 3), []string{"word " + stem(first)})
	}
	return slices.Concat(forms, endForms(stem(first), last, 2), endForms(stem(last), first, 2))
}

// pairForms returns a key for each pair of words, which survives added and omitted words. The pairs
// of the most distinctive words come first.
func (n *partyName) pairForms() (forms []string) {
	words := n.texts(distinctive, distinctive)
	if last := len(words) - 1; last > 1 {
		words = slices.Concat(words[:1], words[last:], words[1:last])
	}
	words = append(words, n.texts(generic, generic)...)
	for i, a := range words[:min(len(words), pairedWordsMax)] {
		for _, b := range words[:i] {
			forms = append(forms, "pair "+sortedWords([]string{stem(a), stem(b)}))
		}
	}
	return forms
}

// initialForm returns the key that "M. Quessard" shares with "Milo Quessard".
func initialForm(given, surname string) string {
	return "initial " + string([]rune(given)[0]) + " " + stem(surname)
}

func (n *partyName) entryForms() []string {
	joined := strings.Join(n.texts(distinctive, formal), "") // "AcmeInc" keeps its legal form.
	forms := append(n.commonForms(), "letters "+anagram(joined))
	if main := n.texts(distinctive, distinctive); len(main) > 1 {
		forms = append(forms, initialForm(main[0], main[len(main)-1]))
	}
	return append(forms, n.pairForms()...)
}

func (n *partyName) questionForms() []string {
	forms, main := n.commonForms(), n.texts(distinctive, distinctive)
	if i := slices.IndexFunc(n.words, word.isInitial); i >= 0 && len(main) == 1 {
		forms = append(forms, initialForm(n.words[i].text, main[0]))
	}
	forms = append(forms, n.pairForms()...)
	for _, w := range main { // The other words may be a misspelt or an unknown legal form.
		forms = append(forms, "word "+stem(w))
	}
	return forms
}

// caveat names a reason for which this name can miss its entry, or returns "".
func (n *partyName) caveat() Caveat {
	texts := n.texts(distinctive, formal)
	switch {
	case strings.ContainsFunc(strings.Join(texts, ""), func(r rune) bool {
		return classOf(r) != classLatin && classOf(r) != classDigit
	}):
		return OtherScript
	case len(texts) == 1:
		return SingleWord
	}
	return ""
}

func (w word) isInitial() bool { return len(w.text) == 1 && w.kind == particle }

// stem returns the sound of a word without an Arabic article, which may be joined to it or not.
func stem(w string) string {
	if len(w) >= 5 && (w[:2] == "al" || w[:2] == "el") {
		w = w[2:]
	}
	return sound(w)
}

// endForms returns two keys that combine another word with the first and last letters of a word.
func endForms(other, w string, letters int) []string {
	r := []rune(w)
	letters = min(letters, len(r))
	return []string{
		"prefix " + other + " " + string(r[:letters]),
		"suffix " + other + " " + string(r[len(r)-letters:]),
	}
}

func anagram(text string) string { return string(slices.Sorted(slices.Values([]rune(text)))) }
