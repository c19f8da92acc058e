package importer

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
	root *formula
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
func (t *table) parseFormulas(texts []string, header *ingest.Table) error {
	c := t.client
	p := &formulaParser{algebra: newAlgebra(), table: t, header: header}
	for _, text := range texts {
		name, _, _ := strings.Cut(text, "=")
		p.results = append(p.results, strings.TrimSpace(name))
	}
	for i, text := range texts {
		_, source, _ := strings.Cut(text, "=")
		name, at := p.results[i], c.columnNamed(p.results[i])
		switch {
		case len(text) > formulaBytesMax || slices.Index(p.results, name) < i:
			return spec.Problem{
				What: fmt.Sprintf("the formula for %.80q is repeated or too long", name),
				Try:  fmt.Sprintf("give each column one formula of at most %d bytes", formulaBytesMax),
			}
		case columnIn(header, name) < 0 || at >= 0 && !c.columns[at].numeric():
			return spec.Problem{
				What: fmt.Sprintf("the rows have no column of numbers %.80q to check its formula with", name),
				Try:  "add the column as it was computed for training",
			}
		case at < 0 || !c.columns[at].asked():
			continue
		}
		expression, err := parser.ParseExpr(source)
		if p.err = err; err == nil {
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

// columnNamed returns the index of one of the table's columns, or -1.
func (c *client) columnNamed(name string) int {
	return slices.IndexFunc(c.columns, func(col column) bool {
		return col.formula == nil && col.name == name
	})
}

// A formulaParser translates expressions in Go's syntax. It keeps its first error.
type formulaParser struct {
	algebra
	table  *table
	header *ingest.Table
	// results names the columns that have formulas.
	results []string
	err     error
}

func (p *formulaParser) fail(err error) *formula {
	p.err = cmp.Or(p.err, err)
	return p.constant(0)
}

func (p *formulaParser) parse(e ast.Expr) *formula {
	if name := nameIn(e); name == "nan" {
		return p.constant(math.NaN())
	} else if name != "" {
		return &formula{kind: formulaColumn, column: p.input(name, false)}
	}
	switch e := e.(type) {
	case *ast.ParenExpr:
		return p.parse(e.X)
	case *ast.BasicLit:
		if v, err := strconv.ParseFloat(e.Value, 64); err == nil {
			return p.constant(v)
		}
	case *ast.UnaryExpr:
		if e.Op == token.NOT {
			return p.not(p.parse(e.X))
		}
		if e.Op == token.SUB {
			return p.apply(recipe.OpSub, p.constant(0), p.parse(e.X))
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

func (p *formulaParser) call(name string, args ...ast.Expr) *formula {
	aliases := map[string]string{"where": "if", "==": "=", "&&": "min", "||": "max"}
	op := recipe.Operator(cmp.Or(aliases[name], name))
	if len(args) == 0 || op.Operands() != len(args) {
		return p.fail(fmt.Errorf("there is no operator %q with %s", name,
			show.Count(len(args), "operand")))
	}
	var x []*formula
	for _, arg := range args {
		operand := p.parse(arg)
		if name == "&&" || name == "||" {
			operand = p.not(p.not(operand))
		}
		x = append(x, operand)
	}
	return p.apply(op, x...)
}

func (p *formulaParser) binary(op string, x, y ast.Expr) *formula {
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
	if col := &p.table.client.columns[at]; p.err == nil && !slices.Contains(col.trained(), category) {
		if !col.open || category == "" || category == col.values[0] {
			return p.fail(fmt.Errorf("%q has no category %q", col.name, category))
		}
		col.values = append(col.values, category)
	}
	return p.coded(at, map[string]float64{category: 1}, 0)
}

// input returns the index of a column that a formula reads, and adds it if the model lacks it.
func (p *formulaParser) input(name string, categorical bool) int {
	t, c := p.table, p.table.client
	if slices.Contains(p.results, name) {
		p.fail(fmt.Errorf("%q has a formula too, which must be written out here", name))
	} else if columnIn(p.header, name) < 0 || !abi.ValidLabel(name) || slices.Contains(t.labels,
		name) {
		p.fail(fmt.Errorf("the rows have no input column %q", name))
	}
	if p.err != nil {
		return 0
	}
	at := c.columnNamed(name)
	if at < 0 {
		at, c.columns = len(c.columns), append(c.columns, column{name: name, use: columnUnused})
		t.ignored = slices.DeleteFunc(t.ignored, func(other string) bool { return other == name })
	}
	col := &c.columns[at]
	if col.use == columnUnused {
		if col.use, col.operand = columnRead, true; categorical && len(col.values) == 0 {
			col.values, col.absent = []string{"?"}, "?"
			col.open, col.invented, col.unlisted = true, true, true
			col.empty = slices.ContainsFunc(cellsOf(p.header, name), ingest.Missing)
		}
	}
	if col.text || col.numeric() == categorical {
		p.fail(errors.New("only a column of categories can be compared with a text, as in " +
			`job == "fixed", and it has no other use`))
	}
	return at
}

// engineer compares each formula with its column in all rows, and removes that column from the
// request.
func (t *table) engineer() error {
	const tolerance = 1e-6 // It admits columns of 32-bit floats.
	for i, e := range t.client.engineered {
		col, calc := &t.client.columns[e.column], newCalculator([]*formula{e.root})
		for r, row := range t.rows {
			calc.run(row, false)
			got, want := calc.values[len(calc.values)-1], row[e.column].number
			if num.Identical(got, want) || math.IsNaN(got) && want == col.missingNumber() {
				continue
			}
			if e.inexact = true; !(math.Abs(got-want) <= tolerance*max(math.Abs(want), tolerance)) {
				return spec.Problem{
					What: fmt.Sprintf("the formula %q gives %v in row %d, but the column has %v", e.text, got,
						t.places[r]+1, want),
					Try: "write the formula of training, with its special cases, as in where(b == 0, nan, a / b)",
				}
			}
		}
		t.requireOperands(calc)
		t.refuseSentinels(e)
		col.alias, t.engineered = "e"+strconv.Itoa(i+1), append(t.engineered, col.name)
	}
	return nil
}

// requireOperands makes clients refuse a missing number that only formulas read, if a comparison
// would take it for false. Gaps in the rows show that the model was trained with that result.
func (t *table) requireOperands(calc *calculator) {
	for i := range t.client.columns {
		col, gap := &t.client.columns[i], func(row []cell) bool { return math.IsNaN(row[i].number) }
		if !col.operand || !col.numeric() || slices.ContainsFunc(t.rows, gap) {
			continue
		}
		for _, row := range t.rows {
			row = slices.Clone(row)
			row[i].number = math.NaN()
			calc.run(row, false)
			plain := calc.values[len(calc.values)-1]
			calc.run(row, true)
			col.empty = col.empty && num.Identical(plain, calc.values[len(calc.values)-1])
		}
	}
}

// refuseSentinels makes a formula infinite where an operand is the sentinel of an imputer, unless a
// row has that case. Training may have computed with the sentinel, or with a missing value.
func (t *table) refuseSentinels(e *engineering) {
	a := newAlgebra()
	for _, x := range inOrder([]*formula{e.root}) {
		if x.kind != formulaColumn {
			continue
		}
		v, ok := t.client.columns[x.column].sentinel()
		if ok && !slices.ContainsFunc(t.rows, func(row []cell) bool { return x.read(row) == v }) {
			e.root = a.apply(recipe.OpIf, a.apply(recipe.OpEqual, x, a.constant(v)),
				a.constant(math.Inf(1)), e.root)
		}
	}
}

// engineeredLines returns the lines that compute the engineered columns. A number that a client
// would refuse in a request becomes infinity, which it refuses too.
func (c *client) engineeredLines() []recipe.Line {
	w := &formulaWriter{columns: c.columns, prefix: "w", names: make(map[*formula]string)}
	for _, e := range c.engineered {
		col, f, a := &c.columns[e.column], e.root, newAlgebra()
		if r := c.describe(col).Range; r.Min != nil && !r.Advisory && !col.banded {
			outside := a.apply(recipe.OpMax, a.apply(recipe.OpLess, f, a.constant(col.low)),
				a.apply(recipe.OpLess, a.constant(col.high), f))
			f = a.apply(recipe.OpIf, outside, a.constant(math.Inf(1)), f)
		}
		if v, ok := col.sentinel(); ok {
			f = a.apply(recipe.OpIf, a.apply(recipe.OpMissing, f), a.constant(v), f)
		}
		// The product gives a formula of a single term a line of its own.
		f = &formula{
			column: -1, kind: formulaOperation, op: recipe.OpMul, operands: []*formula{f, a.constant(1)},
		}
		w.names[f] = col.alias
		w.write(inOrder([]*formula{f}))
	}
	return w.lines
}

// inexactFormulas returns the formulas that reproduce their columns only up to rounding.
func (c *client) inexactFormulas() (texts []string) {
	for _, e := range c.engineered {
		if e.inexact {
			texts = append(texts, e.text)
		}
	}
	return texts
}
