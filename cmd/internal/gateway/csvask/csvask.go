package csvask

import (
	"fmt"
	"io"
	"slices"

	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/spreadsheet"
)

// ByteOrderMark tells spreadsheets that a table is UTF-8.
const ByteOrderMark = spreadsheet.ByteOrderMark

// Answer is the answer to a row, as JSON.
type Answer struct {
	Line int `json:"line"`
	*client.Result

	LabelName string `json:"label_name,omitempty"`
	// Refused says why there is no answer.
	Refused string `json:"refused,omitempty"`
	// Why is the error that Refused is the text of.
	Why error `json:"-"`
	// File is the name of the request's file, if several files were asked about.
	File string `json:"file,omitempty"`
	// Kept are the row's cells that stayed on this machine; Columns has the same by their names.
	Kept    []client.KeptCell `json:"-"`
	Columns map[string]string `json:"columns,omitempty"`
	// Row is the row itself, and Paid its part of the table's cost, even if it has no result.
	Row  client.Row  `json:"-"`
	Paid client.Cost `json:"-"`
	// Controls is that of [client.RowAnswer].
	Controls int `json:"-"`
	// DistinctControls counts the distinct controls of the run, up to and including this row.
	DistinctControls int `json:"-"`
}

// NewAnswer describes the outcome of a table's row, with the label's name in the given words.
func NewAnswer(table *client.Rows, o client.RowAnswer, words about.Words) Answer {
	a := Answer{
		Line: o.Row.Line, File: o.Row.File, Result: o.Result, Why: o.Err, Kept: table.KeptOf(o.Row),
		Columns: make(map[string]string), Row: o.Row, Paid: o.Cost, Controls: o.Controls,
	}
	for _, c := range a.Kept {
		a.Columns[c.Column] = c.Text
	}
	if o.Err != nil {
		a.Refused = o.Err.Error()
	} else if name := words.Named(o.Result.Answer.Label); name != o.Result.Answer.Label {
		a.LabelName = name
	}
	return a
}

// NotAsked returns the answer that says "not asked" for a row.
func NotAsked(row client.Row) Answer {
	return Answer{
		Line: row.Line, File: row.File, Refused: client.ErrNotAsked.Error(), Why: client.ErrNotAsked,
		Row: row,
	}
}

// Complete returns the answers with one that says "not asked" for each further row of the table.
func Complete(table *client.Rows, answers []Answer) []Answer {
	answers = slices.Clone(answers)
	for _, row := range table.List[len(answers):] {
		answers = append(answers, NotAsked(row))
	}
	return answers
}

// Write writes the table's columns and the answers beside them, with the columns that those answers
// need.
func Write(out io.Writer, table *client.Rows, answers []Answer, separator rune) error {
	l := NewLayout(table.Columns, nil)
	var vectors []client.Vector
	for _, a := range answers {
		if a.Result == nil {
			continue
		}
		l.NotGiven = l.NotGiven || a.NotGiven != nil
		l.Notices = l.Notices || len(a.Notices) > 0 || a.ClientOnly != nil
		l.Bounded = l.Bounded || hasStatedError(a.Precision)
		l.EachBounded = l.EachBounded || a.Precision != nil && a.Precision.Formula != ""
		l.Reasons = a.Reasons != nil
		l.Versioned = NamesVersion(a.Attestation.State == client.AttestationMembers, a.Version)
		for _, n := range a.Answer.Numbers {
			if !slices.Contains(l.Numbers, n.Name) {
				l.Numbers = append(l.Numbers, n.Name)
			}
		}
		vectors = a.Answer.Vectors // Every answer of a Brain has the same ones.
	}

	l.Lengths = make(map[string]int)
	for _, v := range vectors {
		l.Numbers, l.Lengths[v.Name] = append(l.Numbers, v.Name), len(v.Values)
	}

	if _, err := out.Write(append(l.Header(separator), l.Rows(answers, separator)...)); err != nil {
		return fmt.Errorf("write output: %w", err)
	}
	return nil
}

// Cell is [spreadsheet.Cell].
func Cell(cell string) string { return spreadsheet.Cell(cell) }
