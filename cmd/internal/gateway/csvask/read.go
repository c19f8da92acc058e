package csvask

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// OrderAdvice is the advice for a file that should be a result, but is none.
const OrderAdvice = "give the rows first, and then this model's result for them"

// A Recorded is an answer that was read from a result. A row without an answer has no numbers.
type Recorded struct {
	// Module and Label are empty if the result lacks their columns.
	Module, Label string
	Numbers       map[string]float64
	// IDs has a cell for each identifier that was named to [Read], which may be empty.
	IDs []string
	// Reasons has the cells of the main reasons, up to the last that has a column.
	Reasons []string
}

// ReasonColumn returns the name of the column for a main reason, counted from 0.
func ReasonColumn(i int) string { return "reason " + strconv.Itoa(i+1) }

// ReadsColumn reports whether [Read] may need a column for the named identifiers and numbers.
func ReadsColumn(column string, ids, names []string) bool {
	own := []string{"line", "module", "answer", "attestation", "label", "proof"}
	for i := range client.MainReasonsMax {
		own = append(own, ReasonColumn(i))
	}
	return slices.ContainsFunc(slices.Concat(own, ids, names), func(name string) bool {
		return resultColumn([]string{column}, name) == 0 || ingest.SameColumn(column, name)
	})
}

// Read yields the answers in a result of this program or of the Python package, with the named
// numbers. It ends with an error if fewer than least of them have a column. ids names the columns
// that identify the rows.
func Read(in *ingest.Rows, ids, names []string, least int) iter.Seq2[Recorded, error] {
	return func(yield func(Recorded, error) bool) {
		r := &resultReader{names: names, columns: make(map[string]int)}
		for row, err := range in.All() {
			var answer Recorded
			if len(r.header) != len(in.Columns) { // JSON Lines can gain columns.
				r.header, r.columns = ingest.Texts(in.Columns), make(map[string]int)
			}
			if err == nil {
				answer, err = r.read(row)
			}
			for _, id := range ids {
				answer.IDs = append(answer.IDs, r.cell(row, id).Text)
			}
			if !yield(answer, err) || err != nil {
				return
			}
		}
		absent := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
			return resultColumn(ingest.Texts(in.Columns), name) >= 0
		})
		if len(absent) > 0 && len(names)-len(absent) < least {
			yield(Recorded{}, fmt.Errorf("they have no column %q; %s", absent[0], OrderAdvice))
		}
	}
}

type resultReader struct {
	names, header []string
	// columns caches the results of [resultReader.column].
	columns map[string]int
	// line is that of the previous row.
	line int
}

// column returns the index of one of the result's own columns, or -1. Databases respell names, as
// in REASON_1. That of a number must be exact, because a similar column may have the true outcome.
func (r *resultReader) column(name string) int {
	if i, ok := r.columns[name]; ok {
		return i
	}

	i := resultColumn(r.header, name)
	if i < 0 && name != "module" && !slices.Contains(r.names, name) {
		i, _ = ingest.FindColumn(name, r.header) // An ambiguous name counts as absent.
	}
	r.columns[name] = i
	return i
}

// reasons returns the value of [Recorded.Reasons].
func (r *resultReader) reasons(row []ingest.Cell) []string {
	cells := make([]string, client.MainReasonsMax)
	n := 0
	for i := range cells {
		if name := ReasonColumn(i); r.column(name) >= 0 {
			cells[i] = r.cell(row, name).Text
			n = i + 1
		}
	}
	return cells[:n]
}

// cell returns a row's cell in one of the result's own columns, which is empty if there is none.
func (r *resultReader) cell(row []ingest.Cell, name string) ingest.Cell {
	i := r.column(name)
	if i < 0 || i >= len(row) {
		return ingest.Cell{}
	}
	return row[i]
}

func (r *resultReader) read(row []ingest.Cell) (Recorded, error) {
	a := Recorded{Module: r.cell(row, "module").Text, Numbers: make(map[string]float64)}
	a.Label = r.cell(row, "answer").Text
	a.Reasons = r.reasons(row)
	// In any other table, the columns "line" and "label" could be the user's own.
	if slices.Contains(r.header, "attestation") {
		line, err := strconv.Atoi(r.cell(row, "line").Text)
		if err == nil && line < r.line {
			return a, errors.New("they are not in the order of their rows; sort them by line")
		}
		r.line = line
	} else if slices.Contains(r.header, "proof") {
		a.Label = cmp.Or(r.cell(row, "label").Text, a.Label)
	}
	for _, name := range r.names {
		if cell := r.cell(row, name); cell.Text != "" {
			v, err := strconv.ParseFloat(strings.Replace(cell.Text, ",", ".", 1), 64)
			if a.Numbers[name] = v; err != nil || math.IsNaN(v) || math.IsInf(v, 0) {
				return a, cell.Errorf("%s is not a score", cell.Shown())
			}
		}
	}
	return a, nil
}

// resultColumn returns the index of one of a result's own columns, or -1. If a copied column has
// the same name, the result's has a suffix.
func resultColumn(header []string, name string) int {
	index := func(name string) int {
		return max(slices.Index(header, name), slices.Index(header, Cell(name)))
	}
	if i := index(name + " (2)"); i >= 0 {
		return i
	}
	return index(name)
}
