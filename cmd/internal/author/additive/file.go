package additive

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/internal/recipe"
)

// A file is a model as Python's export passes it to the import. Both belong to one release, and the
// file is not stored.
type file struct {
	Additive   int         `json:"additive"`
	Source     string      `json:"source"`
	Fields     []fileField `json:"fields"`
	Intercept  float64     `json:"intercept"`
	Terms      []fileTerm  `json:"terms"`
	Parameters int         `json:"parameters"`

	Link     string   `json:"link"`
	Exponent float64  `json:"exponent"`
	Labels   []string `json:"labels"`
	Target   string   `json:"target"`
	// Points, if not nil, replaces the link.
	Points *filePoints `json:"points"`

	// A row has a number, a category or null for each field. Those of Training end with a weight, and
	// those of Checks with the model's number or its probability of the second label.
	Training [][]any `json:"training"`
	Checks   [][]any `json:"checks"`
}

// filePoints is a scale of points, which are Factor times the score plus Constant, within limits.
type filePoints struct {
	Factor   float64 `json:"factor"`
	Constant float64 `json:"constant"`
	Low      float64 `json:"low"`
	High     float64 `json:"high"`
}

type fileField struct {
	Name       string    `json:"name"`
	Categories []string  `json:"categories"`
	Codes      []float64 `json:"codes"`
	Exposure   bool      `json:"exposure"`
}

type fileTerm struct {
	Name string    `json:"name"`
	Root *fileNode `json:"root"`
}

// A fileNode is a branch if it has children. Those of a categorical field have no cuts: the first
// is for unknown categories, and the others follow the field's list.
type fileNode struct {
	Field    int         `json:"field"`
	Cuts     []float64   `json:"cuts"`
	Children []*fileNode `json:"children"`
	Missing  *fileNode   `json:"missing"`

	Value float64 `json:"value"`
	Slope float64 `json:"slope"`
	Log   bool    `json:"log"`
	// The line reads the product or the quotient of Field and this field, if one is set.
	Times *int `json:"times"`
	Over  *int `json:"over"`
	// X and Y are the points of a polyline, which replaces the line.
	X []float64 `json:"x"`
	Y []float64 `json:"y"`
}

// Parse reads a model that Python's export has written.
func Parse(text []byte) (*Model, error) {
	var f file
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&f); err != nil || f.Additive != 1 {
		return nil, errors.Join(
			errors.New("the additive model is damaged, or from another release of the Python package"), err)
	}
	if len(f.Fields) > FieldsMax || len(f.Labels) != 0 && len(f.Labels) != 2 {
		return nil, fmt.Errorf("an additive model has at most %d columns, and two classes", FieldsMax)
	}

	p := &parser{Model: &Model{
		Source: f.Source, Intercepts: []float64{f.Intercept}, Parameters: f.Parameters, Target: f.Target,
		Labels: slices.Concat(f.Labels),
	}}
	for _, field := range f.Fields {
		p.addField(field)
	}
	p.inputs = len(p.Fields)
	for _, t := range f.Terms {
		name := fmt.Sprintf("the term %.200s", t.Name)
		p.Terms = append(p.Terms, Term{Name: name, Root: p.node(t.Root)})
	}
	p.addRows(f)
	if p.err != nil {
		return nil, p.err
	}

	if f.Points == nil {
		return p.Model, p.SetLink(f.Link, f.Exponent)
	}
	p.Rescale(f.Points.Factor, f.Points.Constant)
	p.Clip(f.Points.Low, f.Points.High)
	return p.Model, nil
}

// A parser builds a model from a file, and keeps its first error.
type parser struct {
	*Model

	// inputs is the number of the file's fields, and nodes that of the nodes so far.
	inputs, nodes int
	err           error
}

// require records an error unless ok, and reports whether there is no error so far.
func (p *parser) require(ok bool, problem string) bool {
	if !ok && p.err == nil {
		p.err = errors.New("the additive model is invalid: " + problem)
	}
	return p.err == nil
}

func ascends[T float64 | string](values []T) bool {
	return slices.IsSorted(values) && len(slices.Compact(slices.Clone(values))) == len(values)
}

func (p *parser) addField(from fileField) {
	f := NumberField(from.Name)
	f.Codes = from.Codes
	f.Exposure = from.Exposure
	if from.Categories != nil {
		f = CategoryField(from.Name, from.Categories)
	}

	p.require(ascends(from.Codes) && ascends(from.Categories) && !slices.Contains(from.Categories, ""),
		"categories must be sorted, distinct and not empty")
	p.Fields = append(p.Fields, f)
}

func (p *parser) node(from *fileNode) *Node {
	p.nodes++
	if from == nil || !p.require(p.nodes <= 2*LeavesMax, "it has too many bands") ||
		!p.require(from.Field >= 0 && from.Field < p.inputs, "a node has no field") {
		return nil
	}
	if from.Children == nil {
		return p.leaf(from)
	}

	cuts := from.Cuts
	if f := p.Fields[from.Field]; f.Categories != nil {
		cuts = f.Codes[:len(f.Categories)]
	}
	if !p.require(len(from.Children) == len(cuts)+1 && ascends(cuts), "a branch has invalid cuts") {
		return nil
	}

	n := &Node{Field: from.Field, Cuts: append([]float64{Missing}, cuts...)}
	for _, child := range append([]*fileNode{from.Missing}, from.Children...) {
		n.Children = append(n.Children, p.node(child))
	}
	return n
}

// leaf returns a leaf behind the branches that keep the undefined numbers from its part.
func (p *parser) leaf(from *fileNode) *Node {
	if from.Slope == 0 && from.X == nil {
		return &Node{Value: from.Value}
	}

	part := Part{Field: from.Field, Slope: from.Slope, Log: from.Log}
	operands := []int{from.Field}
	if other, op := from.operand(); other != nil &&
		p.require(*other >= 0 && *other < p.inputs, "a product has no field") {
		operands = append(operands, *other)
		part.Field, p.err = p.Product(op, from.Field, *other)
	}

	defined := Numbers()
	if from.Log {
		defined.Low = Above(0)
	}
	if from.X != nil && p.require(len(from.X) == len(from.Y) && len(from.X) > 0 && ascends(from.X),
		"a curve has invalid points") {
		part.Curve = polyline(from.X, from.Y)
		defined = Interval{from.X[0], from.X[len(from.X)-1]}
	}

	n := &Node{Value: from.Value, Parts: []Part{part}}
	n = &Node{
		Field: part.Field, Cuts: []float64{Below(defined.Low), defined.High},
		Children: []*Node{nil, n, nil},
	}
	for _, field := range operands {
		p.require(p.Fields[field].Categories == nil, "a line reads a category")
		n = &Node{Field: field, Cuts: []float64{Missing}, Children: []*Node{nil, n}}
	}
	return n
}

// operand returns the second field of a line's product or quotient, or nil.
func (n *fileNode) operand() (*int, recipe.Operator) {
	if n.Over != nil {
		return n.Over, recipe.OpDiv
	}
	return n.Times, recipe.OpMul
}

// polyline returns the function that interpolates linearly between some points.
func polyline(xs, ys []float64) func(float64) float64 {
	return func(x float64) float64 {
		i, found := slices.BinarySearch(xs, x)
		if found || i == 0 || i == len(xs) {
			return ys[min(i, len(ys)-1)]
		}
		share := (x - xs[i-1]) / (xs[i] - xs[i-1])
		return ys[i-1] + float64(share*(ys[i]-ys[i-1]))
	}
}

func (p *parser) addRows(f file) {
	for _, cells := range f.Training {
		row, weight := p.row(cells)
		p.require(weight >= 0, "a weight is negative")
		p.Training = append(p.Training, Sample{row, weight})
	}

	const tolerance, floor = 1e-6, 1e-7
	largest := 0.0
	for _, cells := range f.Checks {
		row, want := p.row(cells)
		largest = max(largest, math.Abs(want))
		c := Check{Name: fmt.Sprintf("the row %.400s", fmt.Sprint(cells)), Row: row, Tolerance: tolerance}
		c.Want = []float64{want}
		if len(f.Labels) > 0 {
			c.Want = []float64{math.NaN(), want}
		}
		p.Checks = append(p.Checks, c)
	}
	for i := range p.Checks {
		p.Checks[i].Floor = floor * largest
	}
}

// row returns the values of a row in the file, and the number that follows them.
func (p *parser) row(cells []any) (row []float64, last float64) {
	if !p.require(len(cells) == p.inputs+1, "a row has too few or too many cells") {
		return nil, 0
	}

	row = make([]float64, len(p.Fields))
	for i, cell := range cells[:p.inputs] {
		switch v := cell.(type) {
		case float64:
			row[i] = v
		case string:
			row[i] = p.Fields[i].Category(v)
		default:
			row[i] = Missing
		}
	}

	last, ok := cells[p.inputs].(float64)
	p.require(ok, "a row does not end with a number")
	return row, last
}
