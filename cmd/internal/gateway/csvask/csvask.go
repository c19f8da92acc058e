package csvask

import (
	"cmp"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/runtime"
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
}

// An Outcome is the result of a row, or the reason why the row has none.
type Outcome struct {
	Result  *client.Result
	Refused error
}

// Ask asks about row i of a table. It returns an error if the failure is not up to the row.
func Ask(ctx context.Context, brain *client.Brain, table *client.Rows, i int) (Outcome, error) {
	row := table.List[i]
	if row.Err != nil {
		return Outcome{Refused: row.Err}, nil //nolint:nilerr // The table goes on.
	}
	result, err := brain.AskRow(ctx, table, i)
	var refused error
	// After a task nothing more may run: it would delay the next row, and so tell the node.
	switch {
	case err == nil:
		return Outcome{Result: result}, nil
	case errors.Is(err, client.ErrNoAnswer) || errors.As(err, new(*runtime.RunError)):
		refused = err
	case brain.Sealed(): // the members did not answer, and there is no model to try here
	case brain.Manifest().Bootstraps() && !errors.Is(err, client.ErrUsage):
		// The table also ends at a refused row, which a failing node could otherwise detect.
	default: // If there is no answer without a node either, it is up to the row.
		_, refused = brain.Plain(ctx, row.Request)
	}
	// A row that was refused before a cancellation must not hide the answers behind it.
	if refused == nil || ctx.Err() != nil && (table.Ahead() == 0 || errors.Is(refused, ctx.Err())) {
		return Outcome{}, err
	}
	return Outcome{Refused: refused}, nil
}

// Answer returns the outcome of row i of a table, with the label's name in the given words.
func (o Outcome) Answer(table *client.Rows, i int, words about.Words) Answer {
	row := table.List[i]
	a := Answer{
		Line: row.Line, File: row.File, Result: o.Result, Why: o.Refused, Kept: table.Kept(i),
		Columns: make(map[string]string),
	}
	for _, c := range a.Kept {
		a.Columns[c.Column] = c.Text
	}
	if o.Refused != nil {
		a.Refused = o.Refused.Error()
	} else if name := words.Named(o.Result.Answer.Label); name != o.Result.Answer.Label {
		a.LabelName = name
	}
	return a
}

// Complete returns the answers with one that says "not asked" for each further row of the table.
func Complete(table *client.Rows, answers []Answer) []Answer {
	answers = slices.Clone(answers)
	for _, row := range table.List[len(answers):] {
		answers = append(answers, Answer{
			Line: row.Line, File: row.File, Refused: client.ErrNotAsked.Error(),
		})
	}
	return answers
}

// Write writes the columns that were read, and the answers beside them, with separator between the
// cells. With semicolons decimals have a comma: countries that write the one write the other.
func Write(out io.Writer, table *client.Rows, answers []Answer, separator rune) error {
	numbers := numbersOf(answers)
	if _, err := io.WriteString(out, ByteOrderMark); err != nil {
		return fmt.Errorf("write output: %w", err)
	}
	w := csv.NewWriter(out)
	w.Comma = separator
	trailing := []string{"attestation", "refused"}
	incomplete := slices.ContainsFunc(answers, func(a Answer) bool { return notGiven(a) != "" })
	if incomplete {
		trailing = append(trailing, "not given")
	}
	noticed := slices.ContainsFunc(answers, func(a Answer) bool { return notices(a) != "" })
	if noticed {
		trailing = append(trailing, "notices")
	}
	bounded := slices.ContainsFunc(answers, isBounded)
	if bounded {
		trailing = append(trailing, "stated error")
	}
	rows := [][]string{header(table.Columns, numbers, trailing)}
	for i, a := range answers {
		row := append([]string{strconv.Itoa(a.Line)}, rowTexts(table.List[i], separator)...)
		if a.Result == nil {
			row = append(row, make([]string, 2+len(numbers))...)
		} else {
			// A regression has no label, and its number has the name of the label's column.
			row = append(row, cmp.Or(Cell(a.Answer.Label), numberCell(a, "answer", separator)))
			for _, name := range numbers {
				row = append(row, numberCell(a, name, separator))
			}
			row = append(row, a.Attestation.String())
		}
		if row = append(row, Cell(a.Refused)); incomplete {
			row = append(row, notGiven(a))
		}
		if noticed {
			row = append(row, notices(a))
		}
		if bounded {
			row = append(row, statedError(a, separator))
		}
		rows = append(rows, row)
	}
	if err := w.WriteAll(rows); err != nil {
		return fmt.Errorf("write output: %w", err)
	}
	return nil
}

// numberCell returns the cell for a number of an answer, which is empty if the answer lacks it.
func numberCell(a Answer, name string, separator rune) string {
	v, ok := a.Answer.Get(name)
	if !ok {
		return ""
	}
	return formatNumber(v, separator)
}

// isBounded reports whether an answer is one whose error grows with its row's distance from the
// usual ones.
func isBounded(a Answer) bool {
	return a.Result != nil && a.Precision != nil && a.Precision.Model == client.ModelBounded
}

// statedError returns the cell with the largest stated error among an answer's numbers.
func statedError(a Answer, separator rune) string {
	if !isBounded(a) || len(a.Precision.Numbers) == 0 {
		return ""
	}
	return formatNumber(slices.Max(slices.Collect(maps.Values(a.Precision.Numbers))), separator)
}

func formatNumber(v float64, separator rune) string {
	cell := strconv.FormatFloat(v, 'f', -1, 64)
	if separator == ';' {
		cell = strings.Replace(cell, ".", ",", 1)
	}
	return cell
}

// notGiven returns the cell that counts and names the values that a row lacks.
func notGiven(a Answer) string {
	if a.Result == nil || a.NotGiven == nil {
		return ""
	}
	n := a.NotGiven
	return fmt.Sprintf("%d of %d: %s", len(n.Names), n.Of, strings.Join(n.Names, ", "))
}

// notices returns the cell with a row's notices.
func notices(a Answer) string {
	if a.Result == nil {
		return ""
	}
	return Cell(strings.Join(a.Notices, "; "))
}

// rowTexts returns the cells of a row, with the numbers of a workbook written as the answers' are.
func rowTexts(row client.Row, separator rune) []string {
	cells := cellTexts(row.Cells)
	for i, numeric := range row.Numeric {
		if numeric && separator == ';' {
			cells[i] = strings.Replace(cells[i], ".", ",", 1)
		}
	}
	return cells
}

// numbersOf returns the names of all numbers that the answers have.
func numbersOf(answers []Answer) (names []string) {
	for _, a := range answers {
		if a.Result == nil {
			continue
		}
		for _, n := range a.Answer.Numbers {
			if !slices.Contains(names, n.Name) {
				names = append(names, n.Name)
			}
		}
	}
	return names
}

func cellTexts(cells []string) []string {
	out := make([]string, len(cells))
	for i, c := range cells {
		out[i] = Cell(c)
	}
	return out
}

// Cell is [spreadsheet.Cell].
func Cell(cell string) string { return spreadsheet.Cell(cell) }
