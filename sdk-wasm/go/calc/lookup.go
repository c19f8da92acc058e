package calc

import (
	"math"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/table"
)

// Lookup returns the row that a [Category] or a whole number names.
//
// For a category, the table must have exactly one row for each value, in any order. If the table is
// secret, the category must be encrypted.
//
// A number is a [Value] that is known to be whole, such as a field declared with [Brain.Whole], its
// sum with an int, or a result of Round. The table must have exactly one row for each whole number
// in its range, and may have others:
//
//	q := b.Table("life.csv").Column("qx").Lookup(age.Add(10))
//
// The number cannot be encrypted. After Decrypt, the stated error covers every row that the
// number's error reaches. For a secret table, Lookup calls Encrypt itself, and returns an encrypted
// row.
func (t Table) Lookup(key any) Value {
	switch key := key.(type) {
	case Category:
		return t.lookupCategory(key)
	case Value:
		return t.use().lookupNumber(key)
	default:
		formula.Fail("Lookup takes a Category, or a Value that is whole; for a fixed name, use Row")
		return Value{}
	}
}

func (t Table) lookupCategory(category Category) Value {
	category.flags.use()
	values := category.field.Values

	for _, name := range t.Names() {
		if !slices.Contains(values, name) {
			t.view.fail("has a row " + strconv.Quote(name) + ", which is not a value of " +
				category.field.Name + "; add the value, or declare the category with t.Names()...")
		}
	}

	rows := make([]Value, len(values))
	for i, value := range values {
		rows[i] = t.Row(value)
	}
	return category.pick(rows)
}

// numbered has the rows that whole numbers name, for all lookups in one table.
type numbered struct {
	rows []Value
	// keys has the name of each row, and sorted has the same in rising order.
	keys, sorted []float64

	// cells has all rows of a public table, and cellKeys the name of the row of each cell. penalty
	// exceeds the difference of any two cells.
	cells, cellKeys, penalty Value
}

func (v *view) lookupNumber(number Value) Value {
	switch place := number.use().Place; {
	case number.Len() != 1:
		formula.Fail("this value has " + strconv.Itoa(number.Len()) + " elements, but one number " +
			"selects a row; look up each with At")
	case place == formula.Encrypted || place == formula.Model:
		formula.Fail("the node cannot select a row by a number; call Lookup before Encrypt and encrypt " +
			"the row, or after Decrypt")
	case v.file.Secret && place != formula.Request:
		formula.Fail("only a number from the request can select a row of a secret table; call Lookup " +
			"before Encrypt, or use Row")
	}

	if v.numbered == nil {
		v.numbered = v.numberedRows()
	}
	n, f := v.numbered, v.formula
	f.Lookups = append(f.Lookups, formula.Lookup{
		Number: number.node, File: v.file.File, Keys: n.sorted, Site: f.Here(),
	})

	// A decrypted number may have an error. One beyond the table is a mistake, which is only found
	// later, and must not cause others first.
	key := number.Round().Max(n.sorted[0]).Min(n.sorted[len(n.sorted)-1])
	if v.file.Secret {
		flags := not(key.Sub(n.keys).Abs().Min(1))
		return Category{flags: Encrypt(flags)}.pick(n.rows)
	}

	// With a penalty on every other row, the selected one is both the smallest and the largest. For a
	// range of keys, each of the two is tight at one end, so their overlap is the hull of the rows.
	penalties := key.Sub(n.cellKeys).Abs().Mul(n.penalty)
	smallest := n.cells.Add(penalties).rowTournament(v.width(), Value.Min)
	largest := n.cells.Sub(penalties).rowTournament(v.width(), Value.Max)
	return smallest.mixtureOf(largest)
}

func (v *view) numberedRows() *numbered {
	n := new(numbered)
	for i, name := range v.file.Content.Names {
		if key, ok := table.Number(name); ok && formula.IsWhole(key) {
			n.rows, n.keys = append(n.rows, v.row(i)), append(n.keys, key)
		}
	}

	if len(n.rows) == 0 {
		v.fail("has no row that is named by a whole number; put the numbers into its first column")
	}
	if count := len(n.rows) * v.width(); count > lengthMax {
		v.fail("is too large: Lookup selects among " + strconv.Itoa(lengthMax) + " numbers, not " +
			strconv.Itoa(count) + "; choose a Column first, or remove rows")
	}

	n.sorted = slices.Sorted(slices.Values(n.keys))
	if v.file.Secret {
		return n
	}

	var cellKeys []float64
	var magnitude float64
	for i, row := range n.rows {
		for _, cell := range row.node.Values {
			cellKeys = append(cellKeys, n.keys[i])
			magnitude = max(magnitude, math.Abs(cell))
		}
	}

	// A whole penalty keeps whole cells whole.
	n.penalty = literal(v.formula, []float64{4*math.Ceil(magnitude) + 1})
	n.cells, n.cellKeys = Join(n.rows...), literal(v.formula, cellKeys)
	return n
}

// rowTournament halves a vector of rows until one row is left. The middle one of an odd number
// plays in both halves.
func (v Value) rowTournament(width int, winner func(Value, any) Value) Value {
	for v.Len() > width {
		half := (v.Len()/width + 1) / 2 * width
		v = winner(v.Slice(0, half), v.Slice(v.Len()-half, v.Len()))
	}
	return v
}
