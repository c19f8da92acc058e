package rows

import (
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"

	"golang.org/x/text/width"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

// match returns the known value that a text names. It prefers the text itself, then a value that
// differs only in case, spaces and Unicode form, then one with such a display name. A comparison
// that matches several values is skipped. called returns a value's display names, and may be nil.
func match(text string, known []string, called func(value string) []string) (string, bool) {
	return newVocabulary(known, called).match(text)
}

// A vocabulary is [match] for the cells of a column. It folds the known values only once, because
// reading is not padded: a node could otherwise time how many cells are missing or unknown.
type vocabulary struct {
	known []string
	// byValue and byName return the known values for each folded value, and each folded name.
	byValue, byName func() map[string][]string
}

func newVocabulary(known []string, called func(value string) []string) *vocabulary {
	itself := func(value string) []string { return []string{value} }
	return &vocabulary{
		known:   known,
		byValue: sync.OnceValue(func() map[string][]string { return foldedIndex(known, itself) }),
		byName:  sync.OnceValue(func() map[string][]string { return foldedIndex(known, called) }),
	}
}

// foldedIndex lists the values under each of their folded names. called may be nil.
func foldedIndex(values []string, called func(value string) []string) map[string][]string {
	if called == nil {
		return nil
	}

	index := make(map[string][]string, len(values))
	for _, value := range values {
		var names []string
		for _, name := range called(value) {
			if name = foldValue(name); !slices.Contains(names, name) {
				names = append(names, name)
				index[name] = append(index[name], value)
			}
		}
	}
	return index
}

func foldValue(s string) string {
	return strings.Join(strings.Fields(strings.ToLower(width.Fold.String(ingest.Normal(s)))), "")
}

func (v *vocabulary) match(text string) (string, bool) {
	for _, exact := range []string{text, strings.TrimSpace(text)} {
		if slices.Contains(v.known, exact) {
			return exact, true
		}
	}

	folded := foldValue(text)
	if values := v.byValue()[folded]; len(values) == 1 {
		return values[0], true
	}
	if values := v.byName()[folded]; len(values) == 1 {
		return values[0], true
	}
	return "", false
}

// isMissingCategory reports whether a text that is no known category is a program's mark for a
// missing value. Of the marks in a column of numbers, "None", "?" and a dash can also be a real
// answer, so they stay unknown categories, which have a notice.
func isMissingCategory(text string) bool {
	text = strings.TrimSpace(text)
	return ingest.Missing(text) && strings.ContainsFunc(text, unicode.IsLetter) &&
		!strings.EqualFold(text, "none")
}

// only returns the element that satisfies f, if there is exactly one.
func only(list []string, f func(string) bool) (string, bool) {
	i := slices.IndexFunc(list, f)
	if i < 0 || slices.ContainsFunc(list[i+1:], f) {
		return "", false
	}
	return list[i], true
}

// category returns the known value that a cell names or, failing that, equals as a number. It
// returns an error if the choice depends on the decimal separator, and the table does not show it.
func (r *reader) category(c ingest.Cell, words *vocabulary) (value string, ok bool, err error) {
	if value, ok = words.match(c.Text); ok || ingest.Missing(c.Text) {
		return value, ok, nil
	}
	decimal := r.decimalOf(c)
	if c.Exact {
		decimal = '.'
	}
	value, ok, err = matchNumber(c, decimal, words.known)
	if e, is := errors.AsType[*ingest.InputError](err); !is || e.Code != ingest.CodeDecimal {
		return value, ok, nil
	}
	for _, guess := range []ingest.Decimal{'.', ','} {
		if _, fits, _ := matchNumber(c, guess, words.known); fits {
			return "", false, err
		}
	}
	return "", false, nil
}

// matchNumber returns the known value that is the same number as a cell.
//
// A model records its categories as Python prints them, but a table can have another type for the
// same column: 1 for True, 10.0 after a join has added gaps, or 10.00 from a database. Codes that
// only resemble numbers must not match. Those are digits with a leading zero, integers that a
// float64 may have rounded, and a text such as "1.10" unless all known values look like numbers of
// one column.
func matchNumber(c ingest.Cell, decimal ingest.Decimal, known []string) (string, bool, error) {
	v, ok := ingest.Truth(c.Text)
	if !ok {
		var err error
		if v, err = ingest.Number(c.Text, decimal); err != nil || hasLeadingZero(c.Text) {
			return "", false, err
		}
	}
	whole := v == math.Trunc(v)
	if math.Abs(v) >= 1<<53 || !whole && !c.Exact && !allNumbers(known) {
		return "", false, nil
	}
	value, ok := only(known, func(value string) bool {
		w, ok := numberIn(value)
		// A fraction may have been stored with 32 bits on one side.
		return ok && (v == w || !whole && w != math.Trunc(w) && float32(v) == float32(w))
	})
	return value, ok, nil
}

// numberIn returns the number or the Boolean that a known value spells.
func numberIn(value string) (float64, bool) {
	if strings.EqualFold(value, "true") || strings.EqualFold(value, "false") {
		return ingest.Truth(value)
	}
	v, err := strconv.ParseFloat(value, 64)
	// ParseFloat also accepts codes such as "1E5" and "0x1p2", which Python does not print.
	return v, err == nil && !hasLeadingZero(value) && strings.Trim(value, "-+.e0123456789") == ""
}

func hasLeadingZero(text string) bool {
	text = strings.TrimLeft(text, " +-")
	return len(text) > 1 && text[0] == '0' && '0' <= text[1] && text[1] <= '9'
}

// allNumbers reports whether the values could come from one numeric column: they are all floats in
// their shortest form, or all have the same number of decimals.
func allNumbers(known []string) bool {
	shortest, scales := true, make(map[int]bool)
	for _, value := range known {
		if _, ok := numberIn(value); !ok {
			return false
		}
		_, fraction, _ := strings.Cut(value, ".")
		shortest = shortest && (len(fraction) < 2 || !strings.HasSuffix(fraction, "0"))
		scales[len(fraction)] = true
	}
	return shortest || len(scales) == 1
}
