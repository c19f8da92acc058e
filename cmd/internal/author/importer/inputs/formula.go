package inputs

import (
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// formulaKind is a kind of [Formula].
type formulaKind int

const (
	formulaConstant formulaKind = iota
	// formulaColumn is the number in a column.
	formulaColumn
	// formulaCode is a number that depends on the category in one column.
	formulaCode
	// formulaText is a text that is constant or depends on the category in one column.
	formulaText
	// formulaPick is the element of a table whose index is the only operand.
	formulaPick
	formulaOperation
)

// Formula is one element of a tensor as a function of a row.
type Formula struct {
	kind formulaKind
	// column is -1 unless the formula reads one itself.
	column int
	// number is a constant, or the code of the categories that codes does not list.
	number float64
	codes  map[string]float64
	// text is nil for a column of free text.
	text     func(category string) string
	table    *[]float32
	op       recipe.Operator
	operands []*Formula
}

// code returns the value of a constant or a code for a category.
func (f *Formula) code(category string) float64 {
	if v, ok := f.codes[category]; ok {
		return v
	}
	return f.number
}

// finite reports whether all values of a constant or a code are finite.
func (f *Formula) finite() bool {
	for _, v := range f.codes {
		if !num.Finite(v) {
			return false
		}
	}
	return num.Finite(f.number)
}

// is reports whether the formula is the constant v.
func (f *Formula) is(v float64) bool { return f.kind == formulaConstant && f.number == v }

// Rounds reports whether a formula, which may be nil, does inexact arithmetic on a column's number.
// Selecting, comparing and rounding to an integer are exact, and so is arithmetic on the results of
// comparisons, which have few values.
func (f *Formula) Rounds() bool {
	if f == nil {
		return false
	}

	continuous := make(map[*Formula]bool)
	for _, g := range inOrder([]*Formula{f}) {
		x := g.operands
		if g.op == recipe.OpIf {
			x = x[1:]
		}

		continuous[g] = g.kind == formulaColumn ||
			slices.ContainsFunc(x, func(x *Formula) bool { return continuous[x] })
		switch g.op {
		case recipe.OpMissing, recipe.OpLess, recipe.OpAtMost, recipe.OpEqual:
			continuous[g] = false
		case recipe.OpIf, recipe.OpSingle, recipe.OpRound, recipe.OpTrunc, recipe.OpFloor, recipe.OpCeil,
			recipe.OpAbs, recipe.OpMin, recipe.OpMax:
		default:
			if continuous[g] && g.kind != formulaColumn && !g.splitsDigits() {
				return true
			}
		}
	}

	return false
}

// Integral reports whether a formula, which may be nil, rounds its result to an integer.
func (f *Formula) Integral() bool {
	rounded := func(g *Formula) bool {
		return slices.Contains(
			[]recipe.Operator{recipe.OpRound, recipe.OpTrunc, recipe.OpFloor, recipe.OpCeil}, g.op)
	}
	return f != nil &&
		(rounded(f) || f.op == recipe.OpIf && rounded(f.operands[1]) && rounded(f.operands[2]))
}

// splitsDigits reports whether a formula is x + x or x - round(x), which are exact.
func (f *Formula) splitsDigits() bool {
	x := f.operands
	return f.op == recipe.OpAdd && x[0] == x[1] ||
		f.op == recipe.OpSub && x[1].op == recipe.OpRound && x[1].operands[0] == x[0]
}

// formulaKey identifies a constant, a pick or an operation.
type formulaKey struct {
	bits     uint64
	table    *[]float32
	op       recipe.Operator
	operands [3]*Formula
}

// Algebra builds formulas. It shares equal ones and folds those that depend on no more than one
// category.
type Algebra struct {
	known   map[formulaKey]*Formula
	singles map[*Formula]*Formula
	// work counts the formulas and codes that were asked for.
	work int
}

// NewAlgebra returns an algebra that knows no formulas yet.
func NewAlgebra() Algebra {
	return Algebra{known: make(map[formulaKey]*Formula), singles: make(map[*Formula]*Formula)}
}

func (a *Algebra) shared(f Formula) *Formula {
	key := formulaKey{bits: math.Float64bits(f.number), table: f.table, op: f.op}
	copy(key.operands[:], f.operands)
	a.work++
	if a.known[key] == nil {
		f.column = -1
		a.known[key] = &f
	}
	return a.known[key]
}

// Constant returns the formula of a number.
func (a *Algebra) Constant(v float64) *Formula { return a.shared(Formula{number: v}) }

func (a *Algebra) pick(table *[]float32, index *Formula) *Formula {
	return a.shared(Formula{kind: formulaPick, table: table, operands: []*Formula{index}})
}

func (a *Algebra) not(x *Formula) *Formula { return a.Apply(recipe.OpEqual, x, a.Constant(0)) }

// Apply returns the formula of an operation on numbers.
//
//nolint:gosec // The operator determines the number of operands.
func (a *Algebra) Apply(op recipe.Operator, x ...*Formula) *Formula {
	if f := a.fold(op, x); f != nil {
		return f
	}
	switch {
	case op == recipe.OpIf && x[0].is(0):
		return x[2]
	case op == recipe.OpIf && x[0].kind == formulaConstant,
		op == recipe.OpAdd && x[0].is(0), op == recipe.OpMul && x[0].is(1):
		return x[1]
	case (op == recipe.OpAdd || op == recipe.OpSub) && x[1].is(0),
		(op == recipe.OpMul || op == recipe.OpDiv || op == recipe.OpPow) && x[1].is(1):
		return x[0]
	case op == recipe.OpEqual && x[0] == x[1]:
		return a.not(a.Apply(recipe.OpMissing, x[0]))
	}
	return a.shared(Formula{kind: formulaOperation, op: op, operands: slices.Clone(x)})
}

// fold computes an operation whose operands are constants or codes of one column. It returns nil
// for others.
func (a *Algebra) fold(op recipe.Operator, x []*Formula) *Formula {
	column := -1
	for _, f := range x {
		if f.kind != formulaConstant && (f.kind != formulaCode || column >= 0 && f.column != column) {
			return nil
		}
		column = max(column, f.column)
	}

	values := make([]float64, len(x))
	for i, f := range x {
		values[i] = f.number
	}

	otherwise := op.Apply(values)
	codes := make(map[string]float64)
	for _, f := range x {
		a.work += len(f.codes)
		for category := range f.codes {
			for i, operand := range x {
				values[i] = operand.code(category)
			}
			if v := op.Apply(values); !num.Identical(v, otherwise) {
				codes[category] = v
			}
		}
	}

	return a.coded(column, codes, otherwise)
}

// coded returns the formula with a number for each category of a column.
func (a *Algebra) coded(column int, codes map[string]float64, otherwise float64) *Formula {
	if len(codes) == 0 {
		return a.Constant(otherwise)
	}
	return &Formula{kind: formulaCode, column: column, codes: codes, number: otherwise}
}

// single returns the formula as a model in float32 computes it, with each result rounded. Only then
// does a value meet a threshold exactly as it does in the model.
func (a *Algebra) single(f *Formula) *Formula {
	if known := a.singles[f]; known != nil {
		return known
	}

	out := f
	switch f.op {
	case recipe.OpSingle, recipe.OpMissing, recipe.OpLess, recipe.OpAtMost, recipe.OpEqual:
	case recipe.OpIf:
		out = a.Apply(f.op, f.operands[0], a.single(f.operands[1]), a.single(f.operands[2]))
	case "":
		if f.kind != formulaPick {
			out = a.Apply(recipe.OpSingle, f)
		}

	default:
		var operands []*Formula
		for _, operand := range f.operands {
			operands = append(operands, a.single(operand))
		}
		out = a.Apply(recipe.OpSingle, a.Apply(f.op, operands...))
	}

	a.singles[f] = out
	return out
}

// inOrder returns the formulas and all their operands in topological order.
func inOrder(roots []*Formula) []*Formula {
	var out []*Formula
	seen := make(map[*Formula]bool)
	var visit func(f *Formula)
	visit = func(f *Formula) {
		if seen[f] {
			return
		}
		seen[f] = true
		for _, operand := range f.operands {
			visit(operand)
		}
		out = append(out, f)
	}

	for _, f := range roots {
		visit(f)
	}

	return out
}

// calculator evaluates formulas for rows.
type calculator struct {
	order []*Formula
	index map[*Formula]int
	// operands has the indexes of each formula's operands, and values its latest result.
	operands [][]int
	values   []float64
}

func newCalculator(roots []*Formula) *calculator {
	c := &calculator{order: inOrder(roots), index: make(map[*Formula]int)}
	for i, f := range c.order {
		c.index[f] = i
		var operands []int
		for _, operand := range f.operands {
			operands = append(operands, c.index[operand])
		}
		c.operands = append(c.operands, operands)
	}

	c.values = make([]float64, len(c.order))
	return c
}

// run evaluates all formulas. If wary is set, a missing operand makes the result missing unless the
// formula tests for that. A comparison is then not simply false.
func (c *calculator) run(row []Cell, wary bool) {
	x := make([]float64, 0, 3)
	for i, f := range c.order {
		x = x[:0]
		for _, at := range c.operands[i] {
			x = append(x, c.values[at])
		}
		switch {
		case f.kind == formulaOperation && wary && f.op != recipe.OpMissing &&
			(math.IsNaN(x[0]) || len(x) == 2 && math.IsNaN(x[1])):
			c.values[i] = math.NaN()
		case f.kind == formulaOperation:
			c.values[i] = f.op.Apply(x)
		case f.kind == formulaPick:
			c.values[i] = recipe.Pick(*f.table, x[0])
		default:
			c.values[i] = f.read(row)
		}
	}
}

// read returns the value of a constant, a column or a code in a row.
func (f *Formula) read(row []Cell) float64 {
	switch f.kind {
	case formulaColumn:
		return row[f.column].Number
	case formulaCode:
		return f.code(row[f.column].Text)
	default:
		return f.number
	}
}

// Input returns the one formula that reads a column.
func (a *Algebra) Input(column int) *Formula {
	key := formulaKey{bits: uint64(column), op: "column"}
	if a.known[key] == nil {
		a.known[key] = &Formula{kind: formulaColumn, column: column}
	}
	return a.known[key]
}
