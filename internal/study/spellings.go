package study

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

// spellings counts the texts of a choice, to find the categories that a study takes for one, such
// as the genotypes AA and Aa, or the diagnoses 250.1 and 250.10.
type spellings map[spelling]int

// A spelling is a cell's text, and the value that it counts as.
type spelling struct{ text, value string }

func (s spellings) add(text, value string) {
	key := spelling{strings.TrimSpace(text), value}
	if s[key] == 0 && (len(s) == spellingsMax || len(key.text) > nameBytesMax) {
		return
	}

	key.text = strings.Clone(key.text) // releases the piece of the file around it
	s[key]++
}

// note returns the sentences about the frequent spellings that count as one value, or "". A
// frequent spelling has at least rowsMin rows.
func (s spellings) note(column string, rowsMin int) string {
	// Texts that differ in more than their spelling were merged on purpose, or have their own note.
	groups := make(map[spelling]marks)
	for key, rows := range s {
		group := spelling{recodingKey(key.text), key.value}
		if groups[group] == nil {
			groups[group] = make(marks)
		}
		groups[group][key.text] = rows
	}

	var merged []string
	remedy := `list each in the column's "values"`
	for key, group := range groups {
		if !hasRivals(group, rowsMin) {
			continue
		}

		merged = append(merged, group.String())
		if _, err := ingest.Number(key.text, '.'); err != nil {
			remedy = `list a new name for each in the column's "values", and translate each with --value`
		}
	}
	if merged == nil {
		return ""
	}

	slices.Sort(merged)
	return fmt.Sprintf("In %s, these spellings count as one value: %s. If they differ in meaning, %s.",
		column, strings.Join(merged, "; so do "), remedy)
}

// hasRivals reports whether several spellings are too frequent to be typing errors. The limit is
// the square root of the commonest one's rows, which suits a made-up example. It is capped,
// because a large table can have a rare variant that matters.
func hasRivals(group marks, rowsMin int) bool {
	const limitMax = 20
	most := int64(min(slices.Max(slices.Collect(maps.Values(group))), limitMax*limitMax))

	frequent := make(map[string]bool)
	for text, rows := range group {
		if rows >= rowsMin && int64(rows)*int64(rows) >= most {
			// Programs write 1 as 1.0 in a column that has gaps.
			frequent[strings.TrimSuffix(strings.TrimSuffix(text, ".0"), ",0")] = true
		}
	}
	return len(frequent) > 1
}
