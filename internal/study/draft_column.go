package study

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// errUnsuitable is the usual reason for omitting a column, which needs no explanation of its own.
var errUnsuitable = errors.New("identifiers, free text or constants")

// columns returns the declarations for an example's columns, and the names of those that it omits.
func (d Draft) columns(t *ingest.Table, decimal ingest.Decimal) (list []Column, omitted []string) {
	var unsuitable []string
	seen := make(map[string]bool)

	for i, header := range t.Columns {
		if header.Text == "" {
			continue
		}

		c := Column{Name: abi.Printable(strings.Join(strings.Fields(header.Text), " "), nameBytesMax-3)}
		key := foldName(c.Name)

		var reason error
		switch {
		case key == "":
			reason = errors.New("its name has no letter or digit")
		case seen[key]:
			reason = errors.New("an earlier column has the same name")
		case identifier(c.Name):
			reason = errUnsuitable
		case len(list) == columnsMax-1:
			reason = fmt.Errorf("a draft has at most %d columns", len(list))
		default:
			reason = d.declare(&c, t, i, decimal)
		}

		switch {
		case reason == nil:
			list = append(list, c)
			seen[key] = true
			continue
		case errors.Is(reason, errUnsuitable):
			unsuitable = append(unsuitable, c.Name)
		default:
			d.noticef("Omitted %s: %v.", c.Name, reason)
		}
		omitted = append(omitted, c.Name)
	}

	if unsuitable != nil {
		d.noticef("Omitted as %v: %s.", errUnsuitable, strings.Join(unsuitable, ", "))
	}
	return list, omitted
}

// declare sets the range, the cuts or the values from a column of the example, or returns the
// reason for omitting it. It names the marks that it takes for missing values.
func (d Draft) declare(c *Column, t *ingest.Table, column int, decimal ingest.Decimal) error {
	var cells []ingest.Cell
	var notation ingest.Notation
	absent := make(marks)
	for _, row := range t.Rows {
		switch cell := row[column]; {
		case isTotal(row):
		case missing(cell.Text):
			absent.add(cell.Text)
		default:
			cells = append(cells, cell)
			notation.Add(cell)
		}
	}

	if decimal == 0 { // The example may have both separators. A doubtful column gets the point.
		usual := ingest.UsualDecimal(t.Separator, t.Sheet)
		decimal, _ = ingest.InferDecimal([]ingest.Notation{notation}, usual)
	}
	reason := d.guess(c, cells, cmp.Or(decimal, '.'), len(t.Rows) > madeUpRowsMax)

	if len(absent) > 0 {
		note := absent.note(c.Name)
		if list := absent.declarable(); c.Values != nil && list != nil {
			note += fmt.Sprintf(` If %s is a category, list it in the column's "values".`,
				strings.Join(list, " or "))
		}
		d.noticef("%s", note)
	}
	return reason
}

// guess is [Draft.declare] for the cells that are not missing.
func (d Draft) guess(c *Column, cells []ingest.Cell, decimal ingest.Decimal, omitRare bool) error {
	if len(cells) == 0 {
		return errors.New("it has no values")
	}

	var numbers []float64
	var texts []ingest.Cell
	for _, cell := range cells {
		if cell.Kind != ingest.CellPlain && cell.Kind != ingest.CellPercent {
			return fmt.Errorf("%.40q in line %d is a date, an error or a formula without a result",
				cell.Text, cell.Line)
		}

		mark := decimal
		if cell.Exact {
			mark = '.'
		}
		v, err := ingest.Number(cell.Text, mark)
		if err == nil && math.Abs(v) < magnitudeMax/100 && !hasLeadingZero(cell.Text) {
			numbers = append(numbers, v)
		} else {
			texts = append(texts, cell)
		}
	}

	if texts == nil {
		slices.Sort(numbers)
		reason := d.guessNumbers(c, numbers, omitRare)
		if reason == nil && c.Values == nil {
			d.noticeCodes(c, numbers)
		}
		return d.noticeSpellings(c, cells, recodingKey, reason)
	}

	reason := d.guessValues(c, cells, omitRare)
	if reason != nil && len(numbers) > len(texts) {
		return fmt.Errorf("%.40q in line %d is not a plain number, unlike most of its cells; "+
			"correct the example, or declare the column yourself", texts[0].Text, texts[0].Line)
	}
	return d.noticeSpellings(c, cells, foldValue, reason)
}

// noticeCodes names the numbers that may stand for a missing value.
func (d Draft) noticeCodes(c *Column, numbers []float64) {
	var codes missingCodes
	for _, v := range numbers {
		codes.add(v)
	}

	if note := codes.note(c.Name); note != "" {
		d.noticef("%s", note)
	}
}

// noticeSpellings names the frequent spellings that fold merges, if the column has few values. It
// returns the reason for omitting the column, which it corrects if that merge is the cause.
func (d Draft) noticeSpellings(
	c *Column, cells []ingest.Cell, fold func(string) string, reason error,
) error {
	found, values := make(spellings), make(map[string]bool)
	for _, cell := range cells {
		value := fold(cell.Text)
		found.add(cell.Text, value)
		values[value] = true
		if len(values) > privateValuesMax {
			return reason
		}
	}

	note := found.note(c.Name, 1) // A made-up example may have one row of each.
	if note == "" {
		return reason
	}

	d.noticef("%s", note)
	if reason != nil && (len(values) == 1 || len(c.Values) == 1) {
		return errors.New("its spellings count as one value; if they differ, declare the column yourself")
	}
	return reason
}

// guessNumbers declares a column that has only some sorted numbers.
func (d Draft) guessNumbers(c *Column, numbers []float64, omitRare bool) error {
	distinct := slices.Compact(slices.Clone(numbers))
	switch {
	case slices.Equal(distinct, []float64{0, 1}):
		c.Values = []string{"0", "1"}
		return nil

	case d.Epsilon == 0:
		c.Range = []float64{0 - roundBound(-distinct[0]), roundBound(distinct[len(distinct)-1])}
		if c.Range[1]-c.Range[0] < widthMin {
			return errUnsuitable
		}
		return nil

	case len(distinct) == 1:
		return errUnsuitable

	case len(distinct) > privateValuesMax || len(distinct) > len(numbers)/2:
		c.Cuts = spreadCuts(numbers)
		return nil

	case omitRare && len(common(numbers)) < len(distinct):
		// Cuts put the rare numbers into groups without publishing them.
		c.Cuts = commonCuts(numbers)
		return nil
	}

	for _, v := range distinct {
		c.Values = append(c.Values, formatNumber(v))
	}
	cells := make([]ingest.Cell, len(numbers))
	for i, v := range numbers {
		cells[i].Text = formatNumber(v)
	}
	return d.guessValues(c, cells, omitRare)
}

// guessValues sets the values of a choice, in their alphabetical order unless c has them already.
func (d Draft) guessValues(c *Column, cells []ingest.Cell, omitRare bool) error {
	most := draftValuesMax
	if d.Epsilon > 0 {
		most = privateValuesMax
	}

	spellings, rows := make(map[string]string), make(map[string]int)
	for _, cell := range cells {
		key := foldValue(cell.Text)
		spellings[key] = cmp.Or(spellings[key], strings.TrimSpace(cell.Text))
		rows[key]++
		if len(spellings) > max(2, len(cells)/2) {
			return errUnsuitable
		}
	}
	if len(spellings) > most {
		return fmt.Errorf("it has %d values, and a draft lists at most %d; merge some, or declare the "+
			"column yourself", len(spellings), most)
	}

	for _, cell := range cells {
		if text := spellings[foldValue(cell.Text)]; !printable(text, nameBytesMax) {
			return fmt.Errorf("%.40q in line %d has hidden characters or more than %d bytes, so it "+
				"cannot be a value", text, cell.Line, nameBytesMax)
		}
	}

	if c.Values == nil {
		for _, key := range slices.Sorted(maps.Keys(spellings)) {
			c.Values = append(c.Values, spellings[key])
		}
	}

	var rare []string
	c.Values = slices.DeleteFunc(c.Values, func(value string) bool {
		isRare := omitRare && rows[foldValue(value)] < groupMin
		if isRare {
			rare = append(rare, fmt.Sprintf("%q", value))
		}
		return isRare
	})
	if rare != nil {
		d.noticef("In %s, these values are omitted, because they have fewer than %d rows and the file "+
			"is public: %s. Translate them with --value, or add those that identify no one.", c.Name,
			groupMin, strings.Join(rare, ", "))
	}

	if len(c.Values) < 2 {
		return errors.New("it has fewer than two values that a draft can list")
	}
	return nil
}
