package ingest

import (
	"fmt"
	"slices"
	"strings"

	"golang.org/x/text/width"
)

// FoldColumn maps column names that differ only in case, character width, spaces and the marks
// "_", "-" and "." to the same string.
func FoldColumn(name string) string {
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune(" _-.\u00a0\t\n", r) {
			return -1
		}
		return r
	}, strings.ToLower(width.Fold.String(name)))
}

// SameColumn reports whether two names are equal under [FoldColumn].
func SameColumn(a, b string) bool { return FoldColumn(a) == FoldColumn(b) }

// An AmbiguousColumnError reports that two columns match a name equally well.
type AmbiguousColumnError struct {
	Name string
	// First and Second are the indexes of the columns.
	First, Second int
}

// Error implements error.
func (e *AmbiguousColumnError) Error() string {
	return fmt.Sprintf("columns %d and %d both match the name %.80q: rename one", e.First+1,
		e.Second+1, e.Name)
}

// FindColumn returns the index of the column with a name, or -1 if there is none. It tries the
// exact name, then each of the caller's rules, then [SameColumn], and stops at the first that
// matches. If that matches several columns, it returns -1 and an [*AmbiguousColumnError].
func FindColumn(
	name string, columns []string, rules ...func(name, column string) bool,
) (int, error) {
	type rule = func(name, column string) bool
	exact := func(name, column string) bool { return name == column }
	for _, same := range slices.Concat([]rule{exact}, rules, []rule{SameColumn}) {
		matches := func(column string) bool { return same(name, column) }
		first := slices.IndexFunc(columns, matches)
		if first < 0 {
			continue
		}
		if next := slices.IndexFunc(columns[first+1:], matches); next >= 0 {
			return -1, &AmbiguousColumnError{Name: name, First: first, Second: first + 1 + next}
		}
		return first, nil
	}
	return -1, nil
}

// HasColumn reports whether [FindColumn] finds at least one column.
func HasColumn(name string, columns []string, rules ...func(name, column string) bool) bool {
	i, err := FindColumn(name, columns, rules...)
	return i >= 0 || err != nil
}

// Texts returns the text of each cell.
func Texts(cells []Cell) []string {
	texts := make([]string, len(cells))
	for i, c := range cells {
		texts[i] = c.Text
	}
	return texts
}
