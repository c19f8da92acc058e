package study

import (
	"errors"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

// deferredMax bounds the numbers that wait for the decimal separator.
const deferredMax = 1 << 20

// errAmbiguous is returned for a number that depends on a decimal separator not yet known.
var errAmbiguous = errors.New("ambiguous number")

// missing reports whether a cell has no value. Stata and SAS write a point, and databases \N.
func missing(text string) bool {
	switch strings.ToLower(strings.TrimSpace(text)) {
	case ".", `\n`, "--", "n.a.", "<na>", "missing", "unknown":
		return true
	}
	return ingest.Missing(text)
}

// cell reads a cell of a declared column.
func (r *reader) cell(column int, cell ingest.Cell) (v float64, present bool, err error) {
	c, written := &r.table.study.Columns[column], cell.Text
	if to, ok := r.recoded(column, cell); ok {
		cell.Text, cell.Kind, cell.Exact = to, ingest.CellPlain, false
	}
	defer func() {
		if !present && err == nil {
			r.absent[column].add(cell.Text)
		}
	}()
	switch {
	case cell.Kind == ingest.CellFormula:
		return 0, false, cell.Errorf("%s: the formula has no saved result: open the workbook in a "+
			"spreadsheet, recalculate it and save it", c.Name)
	case cell.Kind == ingest.CellError && !missing(cell.Text):
		return 0, false, cell.Errorf("%s: the cell has the error %.20q: correct or clear it",
			c.Name, cell.Text)
	case c.Range == nil && c.Cuts == nil:
		i, err := r.choice(column, cell)
		if err == nil && i >= 0 {
			r.spellings[column].add(written, c.Values[i])
		}
		return float64(i), i >= 0, err
	case missing(cell.Text):
		return 0, false, nil
	case cell.Kind == ingest.CellDate:
		return 0, false, cell.Errorf("%s: the cell is a date or a time: format it as a number, and "+
			"check its value", c.Name)
	}
	r.numbers.notations[column].Add(cell)
	v, err = r.numbers.read(cell)
	if errors.Is(err, errAmbiguous) {
		if len(r.deferred) < deferredMax {
			cell.Text = strings.Clone(cell.Text) // releases the piece of the file around it
			r.deferred = append(r.deferred, deferredCell{cell, column, r.table.Rows})
			return 0, true, nil
		}
		if err := r.numbers.settle(r.rows); err != nil {
			return 0, false, err
		}
		v, err = ingest.Number(cell.Text, r.numbers.decimal)
	}
	if err != nil && c.Range != nil && c.Range[1] == 1 {
		if indicator, ok := truth(cell.Text); ok {
			v, err = indicator, nil
		}
	}
	if err != nil {
		return 0, false, cell.Errorf("%s: %.40q: %v; clear the cell if the value is missing",
			c.Name, cell.Text, err)
	}
	r.codes[column].add(v)
	return v, true, c.checkRange(cell, v)
}

func (c *Column) checkRange(cell ingest.Cell, v float64) error {
	if c.Range != nil && (v < c.Range[0] || v > c.Range[1]) {
		return cell.Errorf("%s: %.40s is outside the study's range of %s to %s: correct it, or clear "+
			"the cell to leave the row out", c.Name, strconv.FormatFloat(v, 'g', 15, 64),
			formatNumber(c.Range[0]), formatNumber(c.Range[1]))
	}
	return nil
}

// numberReader reads numbers, and learns the decimal separator from those that show it.
type numberReader struct {
	decimal ingest.Decimal
	// given reports that the user chose the separator.
	given bool
	// mixed reports that the table uses both separators.
	mixed bool
	// ambiguous is the first number that depends on the separator.
	ambiguous *ingest.Cell
	// ambiguousComma reports that one of those numbers has a comma.
	ambiguousComma bool
	// notations has the notation of each declared column.
	notations []ingest.Notation
}

func (n *numberReader) read(cell ingest.Cell) (float64, error) {
	v, point, ok := plainNumber(cell.Text)
	if cell.Exact {
		if v, err := strconv.ParseFloat(cell.Text, 64); err == nil && finite(v) {
			return v, nil
		}
	}
	switch {
	case ok && point == 0:
		return v, nil
	case ok && point != len(".000"):
		n.learn('.')
		return v, nil
	case ok && n.decimal == '.' && (n.given || n.ambiguous != nil):
		return v, nil
	}
	v, err := ingest.Number(cell.Text, 0)
	if e, ok := errors.AsType[*ingest.InputError](err); !ok || e.Code != ingest.CodeDecimal {
		n.learn(ingest.DecimalOf(cell.Text))
		return v, err
	}
	if n.ambiguous == nil {
		n.ambiguous = new(cell)
	}
	hasComma := strings.Contains(cell.Text, ",")
	n.ambiguousComma = n.ambiguousComma || hasComma

	// A stray cell may have set the separator, so a reading as thousands waits for the whole table.
	if n.decimal == 0 || !n.given && hasComma != (n.decimal == ',') {
		return 0, errAmbiguous
	}
	return ingest.Number(cell.Text, n.decimal)
}

func (n *numberReader) learn(d ingest.Decimal) {
	if n.decimal == 0 {
		n.decimal = d
	}
	n.mixed = n.mixed || d != 0 && d != n.decimal
}

// settle decides the separator for the ambiguous numbers, or returns an error at the first of them.
func (n *numberReader) settle(rows *ingest.Rows) error {
	if n.given || n.ambiguous == nil {
		return nil
	}
	// A locale with points between thousands has no commas between cells.
	usual := ingest.UsualDecimal(rows.Separator, rows.Sheet)
	if n.decimal == 0 && usual == '.' && !n.ambiguousComma {
		n.decimal = '.'
	}
	if n.decimal == 0 || n.mixed {
		_, err := ingest.Number(n.ambiguous.Text, 0)
		return ingest.Coded(ingest.CodeDecimal, n.ambiguous.Errorf("%v", err))
	}
	return nil
}

// finish is settle for the whole table. It also refuses a separator that too few cells show.
func (n *numberReader) finish(rows *ingest.Rows) error {
	if err := n.settle(rows); err != nil || n.given {
		return err
	}
	_, err := ingest.InferDecimal(n.notations, ingest.UsualDecimal(rows.Separator, rows.Sheet))
	return err
}

// plainNumber is the fast path for digits with an optional sign and point. point is the length of
// the text from the point on, or 0 if it has none.
func plainNumber(text string) (v float64, point int, ok bool) {
	for i := range len(text) {
		if c := text[i]; c == '.' {
			point = len(text) - i
		} else if (c < '0' || c > '9') && (c != '-' || i > 0) {
			return 0, 0, false
		}
	}
	v, err := strconv.ParseFloat(text, 64)
	return v, point, err == nil
}
