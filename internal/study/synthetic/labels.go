package synthetic

import (
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/internal/spreadsheet"
	"github.com/cerberus-host/cerberus/internal/study"
)

// A Change is a label that the table writes differently from the study, because a spreadsheet would
// take it for a formula.
type Change struct {
	Column string `json:"column"`
	// Value is empty if the label is the column's name.
	Value   string `json:"value,omitempty"`
	Written string `json:"written"`
	// Guarded is set if the label has gained an apostrophe, so that it matches no real row. Otherwise
	// it is the same band in another notation.
	Guarded bool `json:"guarded"`
}

// label sets the texts for the table's names and values, and records the changes.
func (t *Table) label(s *study.Study) {
	names := make([]string, len(t.Columns))
	for j, c := range t.Columns {
		names[j] = c.Name
	}

	for _, c := range t.Columns {
		name := guard(c.Name, names)
		t.header = append(t.header, name)
		if name != c.Name {
			t.Changes = append(t.Changes, Change{Column: c.Name, Written: name, Guarded: true})
		}

		t.labels = append(t.labels, t.labelValues(s.Column(c.Name), len(c.Values)))
	}
}

// labelValues returns the texts for a column's n values. The text for [study.Missing] is empty.
func (t *Table) labelValues(c *study.Column, n int) []string {
	labels := make([]string, n)
	for level, value := range c.Values {
		if c.Cuts != nil {
			labels[level] = c.Band(level)
		} else {
			labels[level] = guard(value, c.Values)
		}

		if labels[level] != value {
			t.Changes = append(t.Changes, Change{c.Name, value, labels[level], c.Cuts == nil})
		}
	}
	return labels
}

// guard returns a text that is no formula, and that differs from the other texts of its list.
func guard(text string, list []string) string {
	// Without an operand, signs such as the + and +/- of a laboratory test compute nothing.
	if strings.Trim(text, "+-/") == "" {
		return text
	}

	guarded := spreadsheet.Cell(text)
	for guarded != text && slices.Contains(list, guarded) {
		guarded = "'" + guarded
	}
	return guarded
}
