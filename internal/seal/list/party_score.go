package list

import (
	"cmp"
	"slices"
	"strings"
)

// PartyThreshold is the default for the least similarity of a match under the rule [Party].
const PartyThreshold = 85

const (
	// similarLetters has the pairs of letters that can sound the same, each in alphabetical order.
	similarLetters = "ck cq cs gk gq kq dt bp fv vw sz ij jy uv uw"
	// nearThreshold is the least similarity that causes the caveat [NearMatch].
	nearThreshold = 75
	// editCost is the cost of an edit. One that is common in transliterations costs half of it.
	editCost = 2
	// joinedWordsMax bounds the words that are compared with a single one.
	joinedWordsMax = 8
)

// span is a run of adjacent words, written together. Its kind is that of its most distinctive word.
type span struct {
	from, to int
	letters  []rune
	kind     wordKind
}

// link joins a span of the asked name with a similar one of the listed name.
type link struct {
	spans         [2]*span
	letters, cost int
}

func (n *partyName) spans() (spans []*span) {
	for from := range n.words {
		s := span{from: from, to: from, kind: formal}
		for _, w := range n.words[from:min(from+joinedWordsMax, len(n.words))] {
			s = span{from, s.to + 1, slices.Concat(s.letters, []rune(w.text)), min(s.kind, w.kind)}
			spans = append(spans, new(s))
		}
	}
	return spans
}

// distance returns the cost of reading one span as another, and whether that is plausible.
func (s *span) distance(t *span) (cost int, ok bool) {
	a, b := s.letters, t.letters
	if len(a) > len(b) {
		a, b = b, a
	}
	limit := max(2*len(b)/3, min(len(b)-1, editCost))
	switch {
	case slices.Equal(a, b):
		return 0, true
	case min(s.to-s.from, t.to-t.from) > 1:
		return 0, false
	case max(s.to-s.from, t.to-t.from) > 1:
		limit = min((len(a)+2)/3, editCost+1)
	case len(a) >= 4 && len(b) > len(a)+2 && slices.Equal(a, b[:len(a)]): // "Alex" for "Alexander"
		return editCost + 1, true
	}
	if len(b)-len(a) > limit {
		return 0, false
	}
	cost = spellingCost(a, b, limit)
	return cost, cost <= limit
}

// links returns all plausible links between two names, the best first.
func links(asked, listed *partyName) (all []link) {
	others := listed.spans()
	for _, a := range asked.spans() {
		for _, b := range others {
			if cost, ok := a.distance(b); ok {
				all = append(all, link{[2]*span{a, b}, max(len(a.letters), len(b.letters)), cost})
			}
		}
	}
	slices.SortStableFunc(all, func(x, y link) int {
		return cmp.Compare(y.letters-2*y.cost, x.letters-2*x.cost)
	})
	return all
}

// alignment describes how the words of two names correspond.
type alignment struct {
	// letters and cost are the sums of the links, and shared counts their words by kind.
	letters, cost int
	shared        [formal + 1]int
	// sameStart reports that the first words of the names are linked.
	sameStart bool
	// rest has each name's words that are in no link.
	rest [2][]word
}

func align(asked, listed *partyName) *alignment {
	a := &alignment{rest: [2][]word{slices.Clone(asked.words), slices.Clone(listed.words)}}
	for _, l := range links(asked, listed) {
		x, y := a.rest[0][l.spans[0].from:l.spans[0].to], a.rest[1][l.spans[1].from:l.spans[1].to]
		if slices.Contains(x, word{}) || slices.Contains(y, word{}) {
			continue
		}
		// A misspelt or joined word has lost its kind, so the other side describes the link.
		words := y
		if len(x) > len(y) || len(x) == len(y) && l.spans[0].kind > l.spans[1].kind {
			words = x
		}
		for _, w := range words {
			a.shared[w.kind]++
			a.letters += min(len([]rune(w.text)), [...]int{l.letters, 3, 1, 0}[w.kind])
		}
		a.cost += l.cost
		a.sameStart = a.sameStart || l.spans[0].from == 0 && l.spans[1].from == 0
		clear(x)
		clear(y)
	}
	for side := range a.rest {
		a.rest[side] = slices.DeleteFunc(a.rest[side], func(w word) bool { return w == word{} })
	}
	return a
}

// similarity is 100 for the same words. Otherwise it is the percentage of the linked letters that
// need no edit, less a penalty for the other words.
func (n *partyName) similarity(text string) (percent int, ok bool) {
	listed, err := parseParty(text)
	if err != nil || listed.form == n.form {
		return 100, err == nil
	}
	a := align(n, listed)
	letters := a.letters
	if letters >= 5 { // One typing error is always tolerated, except in the shortest names.
		letters = max(letters, 8)
	}
	percent = min(99, 100-100*a.cost/(editCost*max(letters, 1))-a.penalty())
	return percent, a.letters > 0 && percent > 0
}

// penalty returns the points that the unlinked words cost.
func (a *alignment) penalty() (points int) {
	var rest [2][formal + 1]int
	shared := a.shared[distinctive] + a.shared[generic]
	for side, words := range a.rest {
		for _, w := range words {
			if shared == 1 && a.letters >= 9 && len(w.text) <= 3 { // perhaps an unknown legal form
				w.kind = max(w.kind, generic)
			}
			rest[side][w.kind]++
		}
		// An initial stands for the other name's first remaining word.
		i := slices.IndexFunc(words, word.isInitial)
		j := slices.IndexFunc(a.rest[1-side], func(w word) bool { return w.kind == distinctive })
		if i >= 0 && j >= 0 && words[i].text[0] == a.rest[1-side][j].text[0] &&
			(side == 0 || rest[side][formal] == 0) { // not the "y" of "Ramirez y Cia"
			shared++
		}
	}
	if a.shared[distinctive] >= 2 && rest[1][distinctive] > 0 {
		rest[0][generic] = 0 // An added "President" does not contradict an omitted surname.
	}
	asked, listed := rest[0][distinctive]+rest[0][generic], rest[1][distinctive]+rest[1][generic]
	conflicts, extra := min(asked, listed), max(asked, listed)-min(asked, listed)
	points = min(rest[0][particle]+rest[1][particle], 2)
	switch {
	case rest[0][distinctive]+rest[1][distinctive] == 0 && conflicts == 0:
		return points + min(3*extra, 9)
	case a.shared[distinctive] == 0 || shared < 2:
		return points + 25 + 10*conflicts + 5*extra
	// Two common words are part of many longer names, so they must be spelt almost alike.
	case shared == 2 && extra > 0 && a.sameStart:
		return 20*conflicts + min(9+extra, 12)
	case shared == 2 && extra > 0:
		return 20*conflicts + min(12+extra, 15)
	case a.shared[distinctive] < 3:
		return points + 20*conflicts + min(4*extra, 6)
	}
	return points + 10*conflicts + min(4*extra, 6)
}

// spellingCost returns the weighted Damerau-Levenshtein distance of two words, or a larger number
// than limit if it exceeds that.
func spellingCost(a, b []rune, limit int) int {
	n := len(b) + 1
	rows := make([]int, 3*n)
	before, above, row := rows[:n], rows[n:2*n], rows[2*n:]
	for j := range b {
		above[j+1] = above[j] + omissionCost(b, j)
	}
	for i, x := range a {
		omitted := omissionCost(a, i)
		row[0] = above[0] + omitted
		for j, y := range b {
			row[j+1] = min(above[j]+replacementCost(x, y), above[j+1]+omitted, row[j]+omissionCost(b, j))
			if i > 0 && j > 0 && x == b[j-1] && y == a[i-1] {
				row[j+1] = min(row[j+1], before[j-1]+editCost)
			}
		}
		if slices.Min(row) > limit {
			return limit + 1
		}
		before, above, row = above, row, before
	}
	return above[len(b)]
}

// omissionCost is low for an "h", a doubled letter, and a vowel next to another.
func omissionCost(w []rune, i int) int {
	if i > 0 && (w[i] == 'h' || w[i] == w[i-1] && w[i] >= 'a') ||
		isVowel(w[i]) && (i > 0 && isVowel(w[i-1]) || i+1 < len(w) && isVowel(w[i+1])) {
		return editCost / 2
	}
	return editCost
}

// replacementCost is low between vowels, and between consonants that can sound the same.
func replacementCost(x, y rune) int {
	switch {
	case x == y:
		return 0
	case isVowel(x) && isVowel(y), x >= 'a' && y >= 'a' && max(x, y) <= 'z' &&
		strings.Contains(similarLetters, string([]byte{byte(min(x, y)), byte(max(x, y))})):
		return editCost / 2
	}
	return editCost
}

func isVowel(r rune) bool {
	return r == 'a' || r == 'e' || r == 'i' || r == 'o' || r == 'u' || r == 'y'
}
