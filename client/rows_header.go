package client

import (
	"errors"
	"fmt"
	"io"
	"strconv"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// Header describes the columns of a table, so that a program can let its user assign them.
type Header struct {
	Columns []Column
	// Fields are the inputs that a column can feed: the keys of [RowOptions.Columns].
	Fields []string
	// Sheets, Sheet and Encoding are those of [Rows].
	Sheets          []string
	Sheet, Encoding string
}

// Column is a column of a table.
type Column struct {
	// Name is the column's header, and Sample its first cell that is not blank.
	Name, Sample string
	// Field is the input that the column feeds; empty if it stays on this machine.
	Field string
	// Near is an input without a column whose name this one resembles. [Brain.ReadRows] refuses the
	// table until [RowOptions] assigns or ignores the column.
	Near string
}

// ReadHeader returns the columns of a table, even if [Brain.ReadRows] refuses them. Of several
// sheets that fit equally well it reads the first.
func (b *Brain) ReadHeader(r io.Reader, o RowOptions) (*Header, error) {
	raw, options, err := readRowFile(r, o)
	if err != nil {
		return nil, err
	}
	h, err := rows.ReadHeader(raw, b.manifest, b.texts, options)
	if err != nil {
		return nil, invalidInput(err)
	}
	out := &Header{
		Fields: rows.Fields(b.manifest), Sheets: h.Sheets, Sheet: h.Sheet, Encoding: h.Encoding,
	}
	for _, c := range h.Columns {
		out.Columns = append(out.Columns, Column(c))
	}
	return out, nil
}

// InputKinds returns the kinds of a [ProblemInput]. Later versions may add some.
func InputKinds() []string {
	return []string{
		ingest.CodeEncoding, ingest.CodeNotText, ingest.CodeTooLarge, ingest.CodeEmpty,
		ingest.CodeNoHeader, ingest.CodeSyntax, ingest.CodeEncrypted, ingest.CodeOldWorkbook,
		ingest.CodeDamaged, ingest.CodeSheet, ingest.CodeFormula, ingest.CodeErrorCell,
		ingest.CodeNumber, ingest.CodeDecimal, ingest.CodeBlank, ingest.CodeUnclear,
		rows.CodeNearColumn, rows.CodeMissingColumn, rows.CodeDuplicateColumn, rows.CodeUnknownColumn,
		rows.CodeUnknownField, rows.CodeChoice, rows.CodeExtraCells, rows.CodeTotal,
		rows.CodeAttachment, rows.CodeSystemLine, rows.CodeArray, rows.CodeElements,
	}
}

// invalidInput makes the error of a table or a picture a usage error.
func invalidInput(err error) error { return inputProblem(fmt.Errorf("%w: %w", ErrUsage, err)) }

// inputProblem gives an error the [ProblemInput] that it has, if any.
func inputProblem(err error) error {
	e, ok := errors.AsType[*ingest.InputError](err)
	if !ok || e.Code == "" || errors.As(err, new(Problem)) {
		return err
	}
	values := []string{"kind", e.Code, "cell", e.Cell}
	if e.Line > 0 {
		values = append(values, "line", strconv.Itoa(e.Line), "column", strconv.Itoa(e.Column))
	}
	for name, value := range e.Values {
		values = append(values, name, value)
	}
	return base.Explain(err, ProblemInput, values...)
}
