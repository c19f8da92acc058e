package ingest

import "strings"

// Notation counts the ways in which the numbers of one column are written. The zero value has seen
// no numbers.
type Notation struct{ point, comma markUses }

// markUses counts the uses of a point or a comma.
type markUses struct {
	// decimal has the numbers that show the mark to be the decimal separator, as 2.5 does. ambiguous
	// has those in which it could also separate thousands, as in 1.100.
	decimal, ambiguous cellCount
	// grouping counts the numbers in which it can only separate thousands, as in 1.100,5.
	grouping int
}

// A cellCount counts cells, and keeps the first for errors.
type cellCount struct {
	n     int
	first *Cell
}

func (c *cellCount) add(cell Cell) {
	if c.n == 0 {
		c.first = new(cell)
		c.first.Text = strings.Clone(cell.Text) // This releases the piece of the file around it.
		c.first.Verbatim = nil
	}
	c.n++
}

// other returns the thousands separator that goes with a decimal separator.
func (d Decimal) other() Decimal {
	if d == '.' {
		return ','
	}
	return '.'
}

func (n *Notation) uses(mark Decimal) *markUses {
	if mark == '.' {
		return &n.point
	}
	return &n.comma
}

// Add counts a cell, if it is the text of a number with a point or a comma.
func (n *Notation) Add(c Cell) {
	if c.Exact {
		return
	}
	r, ok := readNumber(c.Text)
	if !ok || r.decimal == 0 {
		return
	}
	if r.either {
		n.uses(r.decimal).ambiguous.add(c)
		return
	}

	n.uses(r.decimal).decimal.add(c)
	if other := r.decimal.other(); strings.ContainsRune(c.Text, rune(other)) {
		n.uses(other).grouping++
	}
}

// mostUses returns the largest counts of a mark in any column. They approximate numbers of rows, so
// that one wide row weighs no more than a narrow one.
func mostUses(columns []Notation, mark Decimal) (most markUses) {
	for i := range columns {
		u := columns[i].uses(mark)
		if u.decimal.n > most.decimal.n {
			most.decimal = u.decimal
		}
		if u.ambiguous.n > most.ambiguous.n {
			most.ambiguous = u.ambiguous
		}
		most.grouping = max(most.grouping, u.grouping)
	}
	return most
}

// UsualDecimal returns the decimal separator that goes with a table's separator of cells. It
// returns 0 for tabs and for a workbook's sheet, which all locales use.
func UsualDecimal(separator byte, sheet string) Decimal {
	switch {
	case separator == '\t' || sheet != "":
		return 0
	case separator == ';':
		return ','
	}
	return '.'
}

// InferDecimal returns the decimal separator that the numeric columns of a table show, or 0 if they
// show none or both. usual is the result of [UsualDecimal].
//
// The separator changes each ambiguous number by a factor of 1,000, so a few stray cells must not
// choose it. InferDecimal returns an error with [CodeDecimal] if the evidence is too weak:
//
//   - Reading numbers as thousands must satisfy [supportsThousands]. If their mark is the usual
//     decimal separator, no unambiguous cell may share their column either.
//   - Reading them as fractions with an unusual separator takes one unambiguous cell for every 50.
//   - If both separators occur, callers may fall back on the usual point, so it must not be the
//     rarer one.
func InferDecimal(columns []Notation, usual Decimal) (Decimal, error) {
	const fractionsPerCell = 50

	decimal := Decimal('.')
	own, other := mostUses(columns, '.'), mostUses(columns, ',')
	if other.decimal.n > own.decimal.n {
		decimal = ','
		own, other = other, own
	}
	evidence, thousands, fractions := own.decimal, other.ambiguous, own.ambiguous
	contrary := decimal.other() == usual

	switch {
	case other.decimal.n > 0 && contrary && usual == '.' && thousands.n > 0:
		return 0, weakEvidence(thousands, evidence)
	case other.decimal.n > 0 || evidence.n == 0:
		return 0, nil
	case !supportsThousands(own, other, contrary):
		return 0, weakEvidence(thousands, evidence)
	case fractions.n > fractionsPerCell*evidence.n && decimal != usual:
		return 0, weakEvidence(fractions, evidence)
	}

	for i := range columns {
		ambiguous, shown := columns[i].uses(decimal.other()).ambiguous, columns[i].uses(decimal).decimal
		if contrary && ambiguous.n > 0 && shown.n > 0 {
			return 0, weakEvidence(ambiguous, shown)
		}
	}
	return decimal, nil
}

// supportsThousands reports whether enough numbers use one mark for decimals to read the other as
// separating thousands. contrary reports that the other mark is the usual decimal separator, which
// takes more to overrule.
func supportsThousands(own, other markUses, contrary bool) bool {
	thousands := other.ambiguous.n
	if contrary {
		return 2*own.decimal.n > thousands
	}

	support := own.decimal.n + own.ambiguous.n
	common := support >= 5 && 10*support >= thousands
	return 2*support > thousands || common || other.grouping >= 2
}

// weakEvidence returns the error for ambiguous numbers that the other cells do not settle.
func weakEvidence(ambiguous, evidence cellCount) error {
	cell, example := ambiguous.first, evidence.first
	r, _ := readNumber(cell.Text)
	return Coded(CodeDecimal, cell.Errorf("%s can be %s%s or %s.%s, and %.40q in line %d is not enough "+
		"to tell: correct that cell if it is mistyped, or "+
		"set the decimal separator with --decimal, a point or a comma",
		strings.TrimSpace(cell.Text), r.whole, r.fraction, r.whole, r.fraction, example.Text,
		example.Line), "field", cell.Text)
}

// CommonDecimal returns the decimal separator of most numbers in a column, or a point. Unlike
// [InferDecimal] it never fails, so it suits only numbers that are compared with others, where a
// misreading shows.
func CommonDecimal(texts []string) Decimal {
	var n Notation
	for _, text := range texts {
		n.Add(Cell{Text: text})
	}

	if n.comma.decimal.n > 0 &&
		n.comma.decimal.n+n.comma.ambiguous.n > n.point.decimal.n+n.point.ambiguous.n {
		return ','
	}
	return '.'
}
