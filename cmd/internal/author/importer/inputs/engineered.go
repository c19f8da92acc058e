package inputs

import (
	"cmp"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// An engineering is the public formula by which clients compute one of the model's inputs. The rest
// of the importer treats that input as a column of the table, so the steps after it stay secret.
type engineering struct {
	column int
	// text is the author's NAME=EXPRESSION.
	text string
	root *Formula
	// inexact is set if the table's numbers differ from the formula's by rounding.
	inexact bool
}

const (
	formulaBytesMax = 1024
	formulaSyntax   = "use columns, numbers, + - * /, comparisons, && || !, and abs, log, exp, " +
		"sqrt, floor, ceil, round, pow, min, max, missing and where; put a name in `backquotes` if it " +
		"has spaces or is a keyword, such as type or default"
)

// parseFormulas reads [spec.Options.Formulas], and adds the columns that they need to the request.
func (t *Table) parseFormulas(texts []string, header *ingest.Table) error {
	c := t.Client
	p := &formulaParser{Algebra: NewAlgebra(), table: t, header: header}
	for _, text := range texts {
		name, _, _ := strings.Cut(text, "=")
		p.results = append(p.results, strings.TrimSpace(name))
	}

	for i, text := range texts {
		_, source, _ := strings.Cut(text, "=")
		name, at := p.results[i], c.ColumnNamed(p.results[i])
		switch {
		case len(text) > formulaBytesMax || slices.Index(p.results, name) < i:
			return spec.Problem{
				What: fmt.Sprintf("the formula for %.80q is repeated or too long", name),
				Try:  fmt.Sprintf("give each column one formula of at most %d bytes", formulaBytesMax),
			}
		case columnIn(header, name) < 0 || at >= 0 && !c.Columns[at].Numeric():
			return spec.Problem{
				What: fmt.Sprintf("the rows have no column of numbers %.80q to check its formula with", name),
				Try:  "add the column as it was computed for training",
			}
		case at < 0 || !c.Columns[at].asked():
			continue
		}

		expression, err := parser.ParseExpr(source)
		p.err = err
		if err == nil {
			c.engineered = append(c.engineered,
				&engineering{column: at, text: text, root: p.parse(expression)})
		}

		if p.err != nil {
			return spec.Problem{
				What: fmt.Sprintf("the formula %q is invalid: %v", text, p.err),
				Try:  formulaSyntax,
			}
		}
	}

	return nil
}

// ColumnNamed returns the index of one of the table's columns, or -1.
func (c *Client) ColumnNamed(name string) int {
	return slices.IndexFunc(c.Columns, func(col Column) bool {
		return col.Formula == nil && col.Name == name
	})
}

// A formulaParser translates expressions in Go's syntax. It keeps its first error.
type formulaParser struct {
	Algebra
	table  *Table
	header *ingest.Table
	// results names the columns that have formulas.
	results []string
	err     error
}

func (p *formulaParser) fail(err error) *Formula {
	p.err = cmp.Or(p.err, err)
	return p.Constant(0)
}

func (p *formulaParser) parse(e ast.Expr) *Formula {
	if name := nameIn(e); name == "nan" {
		return p.Constant(math.NaN())
	} else if name != "" {
		return &Formula{kind: formulaColumn, column: p.input(name, false)}
	}
	switch e := e.(type) {
	case *ast.ParenExpr:
		return p.parse(e.X)
	case *ast.BasicLit:
		if v, err := strconv.ParseFloat(e.Value, 64); err == nil {
			return p.Constant(v)
		}

	case *ast.UnaryExpr:
		if e.Op == token.NOT {
			return p.not(p.parse(e.X))
		}
		if e.Op == token.SUB {
			return p.Apply(recipe.OpSub, p.Constant(0), p.parse(e.X))
		}

	case *ast.BinaryExpr:
		return p.binary(e.Op.String(), e.X, e.Y)
	case *ast.CallExpr:
		return p.call(nameIn(e.Fun), e.Args...)
	}
	return p.fail(fmt.Errorf("unexpected term at character %d", e.Pos()))
}

// nameIn returns the name that an identifier or a backquoted string spells, or else "".
func nameIn(e ast.Expr) string {
	if l, ok := e.(*ast.BasicLit); ok && l.Value[0] == '`' {
		return strings.Trim(l.Value, "`")
	} else if id, ok := e.(*ast.Ident); ok {
		return id.Name
	}
	return ""
}

func (p *formulaParser) call(name string, args ...ast.Expr) *Formula {
	aliases := map[string]string{"where": "if", "==": "=", "&&": "min", "||": "max"}
	op := recipe.Operator(cmp.Or(aliases[name], name))
	if len(args) == 0 || op.Operands() != len(args) {
		return p.fail(fmt.Errorf("there is no operator %q with %s", name,
			show.Count(len(args), "operand")))
	}

	var x []*Formula
	for _, arg := range args {
		operand := p.parse(arg)
		if name == "&&" || name == "||" {
			operand = p.not(p.not(operand))
		}
		x = append(x, operand)
	}

	return p.Apply(op, x...)
}

func (p *formulaParser) binary(op string, x, y ast.Expr) *Formula {
	l, ok := y.(*ast.BasicLit)
	switch {
	case op == "!=":
		return p.not(p.binary("==", x, y))
	case op == ">" || op == ">=":
		return p.call("<"+op[1:], y, x)
	case op != "==" || !ok || l.Value[0] != '"':
		return p.call(op, x, y)
	}

	category, _ := strconv.Unquote(l.Value) // The parser has checked it.
	at := p.input(nameIn(x), true)
	if col := &p.table.Client.Columns[at]; p.err == nil && !slices.Contains(col.trained(), category) {
		if !col.open || category == "" || category == col.Values[0] {
			return p.fail(fmt.Errorf("%q has no category %q", col.Name, category))
		}
		col.Values = append(col.Values, category)
	}
	return p.coded(at, map[string]float64{category: 1}, 0)
}

// input returns the index of a column that a formula reads, and adds it if the model lacks it.
func (p *formulaParser) input(name string, categorical bool) int {
	t := p.table
	c := p.table.Client
	if slices.Contains(p.results, name) {
		p.fail(fmt.Errorf("%q has a formula too, which must be written out here", name))
	} else if columnIn(p.header, name) < 0 || !abi.ValidLabel(name) || slices.Contains(t.Labels,
		name) {
		p.fail(fmt.Errorf("the rows have no input column %q", name))
	}

	if p.err != nil {
		return 0
	}

	at := c.ColumnNamed(name)
	if at < 0 {
		at, c.Columns = len(c.Columns), append(c.Columns, Column{Name: name, Use: ColumnUnused})
		t.Ignored = slices.DeleteFunc(t.Ignored, func(other string) bool { return other == name })
	}

	col := &c.Columns[at]
	if col.Use == ColumnUnused {
		col.Use = ColumnRead
		col.operand = true
		if categorical && len(col.Values) == 0 {
			col.Values = []string{"?"}
			col.Absent = "?"
			col.open = true
			col.invented = true
			col.unlisted = true
			col.Empty = slices.ContainsFunc(cellsOf(p.header, name), ingest.Missing)
		}
	}

	if col.Text || col.Numeric() == categorical {
		p.fail(errors.New("only a column of categories can be compared with a text, as in " +
			`job == "fixed", and it has no other use`))
	}
	return at
}

// engineer compares each formula with its column in all rows, and removes that column from the
// request.
func (t *Table) engineer() error {
	const tolerance = 1e-6 // It admits columns of 32-bit floats.
	for i, e := range t.Client.engineered {
		col := &t.Client.Columns[e.column]
		calc := newCalculator([]*Formula{e.root})
		for r, row := range t.Rows {
			calc.run(row, false)
			got := calc.values[len(calc.values)-1]
			want := row[e.column].Number
			if num.Identical(got, want) || math.IsNaN(got) && want == col.MissingNumber() {
				continue
			}

			e.inexact = true
			if !(math.Abs(got-want) <= tolerance*max(math.Abs(want), tolerance)) {
				return spec.Problem{
					What: fmt.Sprintf("the formula %q gives %v in row %d, but the column has %v",
						e.text, got, t.Places[r]+1, want),
					Try: "write the formula of training, with its special cases, as in where(b == 0, nan, a / b)",
				}
			}
		}

		t.requireOperands(calc)
		t.refuseSentinels(e)
		col.alias, t.engineered = "e"+strconv.Itoa(i+1), append(t.engineered, col.Name)
	}
	return nil
}

// requireOperands makes clients refuse a missing number that only formulas read, if a comparison
// would take it for false. Gaps in the rows show that the model was trained with that result.
func (t *Table) requireOperands(calc *calculator) {
	for i := range t.Client.Columns {
		col := &t.Client.Columns[i]
		gap := func(row []Cell) bool { return math.IsNaN(row[i].Number) }
		if !col.operand || !col.Numeric() || slices.ContainsFunc(t.Rows, gap) {
			continue
		}

		for _, row := range t.Rows {
			row = slices.Clone(row)
			row[i].Number = math.NaN()
			calc.run(row, false)
			plain := calc.values[len(calc.values)-1]
			calc.run(row, true)
			col.Empty = col.Empty && num.Identical(plain, calc.values[len(calc.values)-1])
		}
	}
}

// refuseSentinels makes a formula infinite where an operand is the sentinel of an imputer, unless a
// row has that case. Training may have computed with the sentinel, or with a missing value.
func (t *Table) refuseSentinels(e *engineering) {
	a := NewAlgebra()
	for _, x := range inOrder([]*Formula{e.root}) {
		if x.kind != formulaColumn {
			continue
		}
		v, ok := t.Client.Columns[x.column].Sentinel()
		if ok && !slices.ContainsFunc(t.Rows, func(row []Cell) bool { return x.read(row) == v }) {
			e.root = a.Apply(recipe.OpIf, a.Apply(recipe.OpEqual, x, a.Constant(v)),
				a.Constant(math.Inf(1)), e.root)
		}
	}
}

// engineeredLines returns the lines that compute the engineered columns. A number that a client
// would refuse in a request becomes infinity, which it refuses too.
func (c *Client) engineeredLines() []recipe.Line {
	w := &formulaWriter{columns: c.Columns, prefix: "w", names: make(map[*Formula]string)}
	for _, e := range c.engineered {
		col := &c.Columns[e.column]
		f := e.root
		a := NewAlgebra()
		if r := c.describe(col).Range; r.Min != nil && !r.Advisory && !col.Banded {
			outside := a.Apply(recipe.OpMax, a.Apply(recipe.OpLess, f, a.Constant(col.Low)),
				a.Apply(recipe.OpLess, a.Constant(col.High), f))
			f = a.Apply(recipe.OpIf, outside, a.Constant(math.Inf(1)), f)
		}

		if v, ok := col.Sentinel(); ok {
			f = a.Apply(recipe.OpIf, a.Apply(recipe.OpMissing, f), a.Constant(v), f)
		}

		// The product gives a formula of a single term a line of its own.
		f = &Formula{
			column: -1, kind: formulaOperation, op: recipe.OpMul, operands: []*Formula{f, a.Constant(1)},
		}
		w.names[f] = col.alias
		w.write(inOrder([]*Formula{f}))
	}
	return w.lines
}

// InexactFormulas returns the formulas that reproduce their columns only up to rounding.
func (c *Client) InexactFormulas() (texts []string) {
	for _, e := range c.engineered {
		if e.inexact {
			texts = append(texts, e.text)
		}
	}
	return texts
}
