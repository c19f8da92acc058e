package show

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// List joins the first few names, and counts the others.
func List(names []string) string {
	const shown = 8
	names = slices.Clone(names)
	for i, name := range names {
		names[i] = cmp.Or(name, `""`)
	}
	if len(names) > shown {
		return strings.Join(names[:shown], ", ") + fmt.Sprintf(" and %d more", len(names)-shown)
	}
	return strings.Join(names, ", ")
}

// Quoted is [List] for texts that may be long or unprintable.
func Quoted(names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = fmt.Sprintf("%.40q", name)
	}
	return List(quoted)
}

// Commas returns names as the value of a flag that takes a list.
func Commas(names []string) string {
	var b strings.Builder
	w := csv.NewWriter(&b)
	_ = w.Write(names) // A strings.Builder does not fail.
	w.Flush()
	return strconv.Quote(strings.TrimSuffix(b.String(), "\n"))
}
