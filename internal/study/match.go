package study

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/width"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

// foldName maps names that differ only in case, width, spaces and punctuation to the same string.
func foldName(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) || strings.ContainsRune("_-.:*?()[]", r) {
			return -1
		}
		return r
	}, foldValue(name))
}

func sameName(a, b string) bool { return foldName(a) == foldName(b) }

// foldValue maps values that differ only in case, width and spaces to the same string.
func foldValue(text string) string {
	return strings.Join(strings.Fields(strings.ToLower(width.Fold.String(ingest.Normal(text)))), "")
}

// find returns the index of the value that text spells, or -1.
func (c *Column) find(text string) int {
	text = foldValue(text)
	return slices.IndexFunc(c.Values, func(value string) bool { return foldValue(value) == text })
}

// Band returns the label of a group of cuts in a synthetic table. That is its value, except that a
// spreadsheet would take "-2 to <1" for a formula, so this becomes "[-2, 1)".
func (c *Column) Band(group int) string {
	if !strings.HasPrefix(c.Values[group], "-") {
		return c.Values[group]
	}
	return "[" + formatNumber(c.Cuts[group-1]) + ", " + formatNumber(c.Cuts[group]) + ")"
}

// group returns the index of the group of cuts that contains v.
func (c *Column) group(v float64) int {
	i, found := slices.BinarySearch(c.Cuts, v)
	if found {
		i++
	}
	return i
}
