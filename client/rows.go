package client

import (
	"fmt"
	"io"
	"strings"

	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// RowOptions say how [Brain.ReadRows] reads a table.
type RowOptions struct {
	// Label is the name of the column with the right answers; empty means "label". The table needs
	// none to be asked about.
	Label string
	// Original is the name of a column with the answers of another model, such as that which the
	// Brain was made of; empty means none.
	Original string
	// Ignore names columns that the Brain is not to get, although they could be meant for it.
	Ignore []string
	// Decimal is what stands before decimals, "." or ","; empty means what the table shows.
	Decimal string
	// Limit is how many rows are wanted; 0 means all.
	Limit int
	// Together has [Brain.AskRow] and [Brain.EvalRows] ask about as many rows in one task as the Brain
	// has room for.
	Together bool
}

// Rows is a table, each row of which is a request of a Brain.
type Rows struct {
	// Columns are the names of all columns, Ignored those of which the Brain gets nothing.
	Columns, Ignored []string
	List             []Row

	// label is the name of the column with the right answers, original that of the other model's;
	// they are empty if there is none.
	label, original string
	together        bool
	// ahead has answers to rows that [Brain.AskRow] was not asked about yet.
	ahead map[int]rowReply
}

// Requests counts the rows that are requests.
func (r *Rows) Requests() (n int) {
	for _, row := range r.List {
		if row.Err == nil {
			n++
		}
	}
	return n
}

// Row is a row of a table.
type Row struct {
	// Line is where it is in the file.
	Line int
	// Cells are the texts under the columns.
	Cells []string
	// Request is for [Brain.Ask].
	Request []byte
	// Label is the right answer as the table has it, Original that of the other model.
	Label, Original string
	// Err says why the row is no request; nil if it is one.
	Err error
}

// ReadRows reads a table: what spreadsheets save as CSV, with commas, semicolons or tabs, or rows
// in JSON, one a line or in an array. Its columns are the fields of a request, and the keys of
// fields that hold several numbers, by the manifest's names or those that [Brain.About] has. What
// is wrong with the table as a whole is an error; a row that is no request says so itself.
func (b *Brain) ReadRows(r io.Reader, o RowOptions) (*Rows, error) {
	options := rows.Options{
		Label: o.Label, Original: o.Original, Ignore: o.Ignore, Limit: o.Limit,
	}
	switch o.Decimal {
	case "":
	case ".", ",":
		options.Decimal = ingest.Decimal(o.Decimal[0])
	default:
		return nil, fmt.Errorf("%w: the decimal separator is a point or a comma, not %.20q",
			ErrUsage, o.Decimal)
	}
	raw, err := io.ReadAll(io.LimitReader(r, tableBytesMax+1))
	if err != nil {
		return nil, fmt.Errorf("read rows: %w", err)
	}
	if len(raw) > tableBytesMax {
		return nil, fmt.Errorf("%w: the table has more than %d MiB: split it", ErrUsage,
			tableBytesMax>>20)
	}
	list, err := rows.Read(raw, b.manifest, b.texts, options)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUsage, err)
	}
	out := &Rows{
		Columns: list.Columns, Ignored: list.Ignored, original: o.Original, together: o.Together,
		ahead: make(map[int]rowReply),
	}
	if list.Labelled {
		out.label = "label"
		if o.Label != "" {
			out.label = o.Label
		}
	}
	for _, row := range list.Rows {
		if row.Err == nil {
			_, _, row.Err = b.parse(row.Request)
		}
		out.List = append(out.List, Row(row))
	}
	return out, nil
}

// IsTable reports whether a file is a table for [Brain.ReadRows], and not one request: whether it
// has several objects in JSON, or names columns that the Brain takes above other lines.
func (b *Brain) IsTable(file []byte) bool { return rows.IsTable(file, b.manifest, b.texts) }

// tableBytesMax bounds a file of rows, which may be UTF-16.
const tableBytesMax = 2 * ingest.TableBytesMax

// labels returns the right answers by the Brain's names for them. It refuses a table without any,
// and labels that the Brain does not have: no answer could be right.
func (b *Brain) labels(table *Rows) ([]string, error) {
	if table.label == "" {
		return nil, fmt.Errorf("%w: no column has the expected answers; the columns are %s: name one "+
			"with --label", ErrUsage, strings.Join(table.Columns, ", "))
	}
	out := make([]string, len(table.List))
	for i, row := range table.List {
		if row.Err != nil {
			continue
		}
		if strings.TrimSpace(row.Label) == "" {
			return nil, fmt.Errorf("%w: line %d: the row lacks a request or its label",
				ErrUsage, row.Line)
		}
		var err error
		if out[i], err = b.labelOf(row, row.Label); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// labelOf returns the Brain's name for a label that a row has.
func (b *Brain) labelOf(row Row, text string) (string, error) {
	label, known := rows.Label(text, b.manifest, b.texts)
	if !known {
		return "", fmt.Errorf("%w: line %d: the Brain has no label %.80q; it has %s", ErrUsage,
			row.Line, text, strings.Join(b.manifest.Answer.Labels, ", "))
	}
	return label, nil
}

// originals returns the answers of the other model; a row can have none.
func (b *Brain) originals(table *Rows) ([]string, error) {
	out := make([]string, len(table.List))
	for i, row := range table.List {
		if table.original == "" || row.Err != nil || strings.TrimSpace(row.Original) == "" {
			continue
		}
		var err error
		if out[i], err = b.labelOf(row, row.Original); err != nil {
			return nil, err
		}
	}
	return out, nil
}
