package study

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

// spellingsMax bounds the cached texts of a choice.
const spellingsMax = 4 * valuesMax

// A matcher finds the declared value that a text stands for. Its time for a text does not grow with
// the values, so a study's owner cannot make rows with an undeclared value slow to read.
type matcher struct {
	// folded has the index of each value, by [foldValue].
	folded map[string]int
	// numbers, truths and initials have the index of the only value with that meaning, or -1.
	numbers, truths, initials map[float64]int
	// negatives has the values for which marks of a missing value can also stand.
	negatives map[string]string
	// spellings caches the index for each text that was read.
	spellings map[string]int
}

func newMatcher(c *Column) *matcher {
	m := &matcher{
		folded: map[string]int{}, spellings: map[string]int{}, negatives: map[string]string{},
		numbers: map[float64]int{}, truths: map[float64]int{}, initials: map[float64]int{},
	}
	add := func(meanings map[float64]int, meaning float64, index int) {
		if _, taken := meanings[meaning]; taken {
			index = -1
		}
		meanings[meaning] = index
	}

	for i, value := range slices.Backward(c.Values) {
		m.folded[foldValue(value)] = i
		if c.Cuts != nil {
			m.folded[foldValue(c.Band(i))] = i
		}
		if v, err := ingest.Number(value, 0); err == nil {
			add(m.numbers, v, i)
		}
		if v, ok := truth(value); ok {
			add(m.truths, v, i)
		}
		if first, _ := utf8.DecodeRuneInString(foldValue(value)); unicode.IsLetter(first) {
			add(m.initials, float64(first), i)
		}
	}

	for _, mark := range []string{"-", "–", "—", "none"} {
		m.negatives[mark] = c.negative(mark)
	}
	return m
}

// find returns the index of the value that text spells, or -1.
func (m *matcher) find(text string) int {
	if i, ok := m.folded[foldValue(text)]; ok {
		return i
	}
	return -1
}

// synonym returns the index of the only value that text can stand for, or -1: the same number, the
// same truth value, or the value that begins with a single letter. sameNumber reports the first.
func (m *matcher) synonym(text string) (index int, sameNumber bool) {
	if v, err := ingest.Number(text, 0); err == nil {
		if i, ok := m.numbers[v]; ok && i >= 0 {
			return i, true
		}
	}
	if v, known := truth(text); known {
		if i, ok := m.truths[v]; ok && i >= 0 {
			return i, false
		}
	}
	if letters := []rune(foldValue(text)); len(letters) == 1 {
		if i, ok := m.initials[float64(letters[0])]; ok {
			return i, false
		}
	}
	return -1, false
}

// match returns the index of a text's value, or -1 if it is missing. It reports false if the text
// is no value, or could be either a value or missing.
func (r *reader) match(column int, text string) (int, bool) {
	c, m := &r.table.study.Columns[column], r.matchers[column]
	i, cached := m.spellings[text]
	if cached {
		return i, true
	}

	i = m.find(text)
	if i < 0 {
		i = m.find(strings.TrimSuffix(text, "."))
	}
	if i < 0 && m.negatives[foldValue(text)] != "" {
		return -1, false
	}

	hasRoom := len(m.spellings) < spellingsMax
	if i < 0 && !missing(text) {
		var sameNumber bool
		i, sameNumber = m.synonym(text)
		if i < 0 {
			return -1, false
		}

		// The same number is a guess only if a leading zero suggests a code.
		guessed := !sameNumber || hasLeadingZero(text) || hasLeadingZero(c.Values[i])
		if guessed && hasRoom {
			r.notef("In %s, %.40q is read as %q.", c.Name, text, c.Values[i])
		}
	}

	if hasRoom {
		m.spellings[strings.Clone(text)] = i
	}
	return i, true
}

// choice is [reader.match] with an error that explains a failure.
func (r *reader) choice(column int, cell ingest.Cell) (int, error) {
	i, ok := r.match(column, cell.Text)
	if ok {
		return i, nil
	}

	c := &r.table.study.Columns[column]
	if meant := c.negative(cell.Text); meant != "" {
		return 0, cell.Errorf("%s: %q can mean %q or a missing value: pass --value %q or --value %q",
			c.Name, cell.Text, meant, c.Name+":"+cell.Text+"="+meant, c.Name+":"+cell.Text+"=")
	}
	return 0, cell.Errorf("%s: %.40q is not one of %s: correct it, translate it with --value, "+
		"or clear the cell to leave the row out", c.Name, cell.Text, ingest.List(c.Values))
}

// hasLeadingZero reports whether a text is a code such as 010.
func hasLeadingZero(text string) bool {
	text = strings.TrimSpace(text)
	return len(text) > 1 && text[0] == '0' && strings.Trim(text, "0123456789") == ""
}

// truth reads the spellings of yes as 1, and those of no as 0.
func truth(text string) (float64, bool) {
	switch foldValue(text) {
	case "yes", "y", "1", "1.0":
		return 1, true
	case "no", "n", "0", "0.0":
		return 0, true
	}
	return ingest.Truth(text)
}
