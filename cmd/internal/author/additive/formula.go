package additive

import (
	"fmt"
	"math"

	"github.com/cerberus-host/cerberus/internal/recipe"
)

// A Formula is a public function of a row, which clients compute. As in a recipe, a missing operand
// is NaN, and an infinite result makes clients refuse the row.
type Formula struct {
	// If Op is empty, the formula is the number in Field or, if Field is negative, Number.
	Op       recipe.Operator
	Operands []*Formula
	Field    int
	Number   float64
}

func read(field int) *Formula { return &Formula{Field: field} }

func constant(v float64) *Formula { return &Formula{Field: -1, Number: v} }

func apply(op recipe.Operator, operands ...*Formula) *Formula {
	return &Formula{Op: op, Operands: operands, Field: -1}
}

// refusal is the formula that makes clients refuse a row.
func refusal() *Formula { return constant(math.Inf(1)) }

// At returns the formula's value for a row, as that of a field.
func (f *Formula) At(row []float64) float64 {
	switch v := f.evaluate(row); {
	case math.IsNaN(v):
		return Missing
	case math.IsInf(v, 0):
		return math.Inf(1)
	default:
		return v
	}
}

func (f *Formula) evaluate(row []float64) float64 {
	switch {
	case f.Op != "":
		var x [3]float64
		for i, operand := range f.Operands {
			x[i] = operand.evaluate(row)
		}
		return f.Op.Apply(x[:len(f.Operands)])
	case f.Field < 0:
		return f.Number
	case row[f.Field] == Missing:
		return math.NaN()
	default:
		return row[f.Field]
	}
}

// Product returns the field that is the product or, with [recipe.OpDiv], the quotient of two
// fields, and adds it if the model lacks it. A term must test it only where both have a number.
func (m *Model) Product(op recipe.Operator, a, b int) (int, error) {
	if op == recipe.OpMul && a > b {
		a, b = b, a
	}
	for i, f := range m.Fields {
		if f.Formula != nil && f.Name == m.spell(op, a, b) {
			return i, nil
		}
	}

	const nameMax = 1024
	f := NumberField(m.spell(op, a, b))
	if len(m.Fields) >= FieldsMax || len(f.Name) > nameMax {
		return 0, fmt.Errorf("the model has too many products of columns, such as %.80s", f.Name)
	}

	f.Formula = apply(op, read(a), read(b))
	if op == recipe.OpDiv {
		// 0/0 must not pass for a missing number.
		isZero := apply(recipe.OpEqual, read(b), constant(0))
		f.Formula = apply(recipe.OpIf, isZero, refusal(), f.Formula)
	}
	m.Fields = append(m.Fields, f)
	return len(m.Fields) - 1, nil
}

func (m *Model) spell(op recipe.Operator, a, b int) string {
	second := m.Fields[b].Name
	if m.Fields[b].Formula != nil {
		second = "(" + second + ")"
	}
	return m.Fields[a].Name + " " + string(op) + " " + second
}

// fields calls visit for each field that the formula reads.
func (f *Formula) fields(visit func(int)) {
	if f.Field >= 0 {
		visit(f.Field)
	}
	for _, operand := range f.Operands {
		operand.fields(visit)
	}
}

// Guard returns a formula with the value of result, which refuses the rows that have an unaccepted
// number in a field that result depends on. It returns result itself if there are no such rows.
func (m *Model) Guard(result *Formula) *Formula {
	seen := make(map[int]bool)
	var guard func(field int)
	guard = func(field int) {
		if seen[field] {
			return
		}
		seen[field] = true

		f := &m.Fields[field]
		if f.Formula != nil {
			f.Formula.fields(guard)
		}
		if accepted := f.acceptance(read(field)); accepted != nil {
			result = apply(recipe.OpIf, accepted, result, refusal())
		}
	}

	result.fields(guard)
	return result
}

// acceptance returns the formula that tests whether a field accepts the number x, or nil if it
// accepts all. The schema of a request restricts categories.
func (f *Field) acceptance(x *Formula) *Formula {
	unrestricted := f.Formula == nil && f.Range == Numbers() && f.Per == 0 && f.Codes == nil
	if unrestricted || f.Categories != nil || f.isDigit {
		return nil
	}

	accepted := apply(recipe.OpMin,
		apply(recipe.OpAtMost, constant(f.Range.Low), x),
		apply(recipe.OpAtMost, x, constant(f.Range.High)))
	switch {
	case f.Codes != nil:
		accepted = constant(0)
		for _, code := range f.codesIn(f.Range) {
			accepted = apply(recipe.OpMax, accepted, apply(recipe.OpEqual, x, constant(code)))
		}
	case f.Per > 0:
		steps := apply(recipe.OpRound, apply(recipe.OpMul, x, constant(f.Per)))
		onGrid := apply(recipe.OpEqual, apply(recipe.OpDiv, steps, constant(f.Per)), x)
		accepted = apply(recipe.OpMin, accepted, onGrid)
	}

	if f.Optional {
		accepted = apply(recipe.OpMax, accepted, apply(recipe.OpMissing, x))
	}
	return accepted
}
