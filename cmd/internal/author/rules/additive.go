package rules

import (
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/additive"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// Additive returns the rules of a file as an additive model, whose inputs are the file's columns.
func Additive(raw []byte) (*additive.Model, error) {
	if len(raw) > BytesMax {
		return nil, fmt.Errorf("a rules file has at most %d MB", BytesMax>>20)
	}
	text, err := ingest.Text(raw)
	if err != nil {
		return nil, err
	}
	f, err := parse([]byte(text))
	if err != nil {
		return nil, err
	}

	trees, err := f.compile(func(string) (*onnx.Model, error) {
		return nil, errors.New(`a rule with "onnx" needs a Brain of your own; see ` +
			"docs/offer/write-by-hand.md")
	})
	if err != nil {
		return nil, err
	}

	if f.AnswerBits != abi.AnswerBitsMax {
		f.warnf(`the import ignores "answer_bits", which applies only to a Brain with your own code`)
	}

	m := &additive.Model{
		Source: "rules", Intercepts: []float64{0}, Target: "result", Parameters: 1,
		Points: len(f.Sum) > 0, Warnings: f.warnings,
	}
	for _, c := range f.Columns {
		m.Fields = append(m.Fields, c.field())
	}
	for i, t := range trees {
		m.Terms = append(m.Terms, additive.Term{Name: fmt.Sprint("rule ", i+1), Root: f.term(m, t)})
	}

	if len(f.Product) > 0 {
		return m, m.SetLink("log", 0)
	}
	return m, nil
}

// field returns the field that accepts the column's values.
func (c *column) field() additive.Field {
	f := additive.Field{
		Name: c.Name, Range: additive.Interval{Low: c.Min, High: c.Max}, Per: c.Scale(),
	}
	if len(c.Values) > 0 {
		f = additive.CategoryField(c.Name, c.Values)
		f.Range.Low = additive.Other + 1
	}
	f.Optional = c.Optional
	return f
}

// term converts a tree whose sets have one threshold, and counts its parameters.
func (f *file) term(m *additive.Model, n *node) *additive.Node {
	if n.set == nil {
		return &additive.Node{Value: n.low}
	}
	m.Parameters++

	c, key := f.Columns[n.column], n.set[0]
	no, yes := f.term(m, n.no), f.term(m, n.yes)
	branch := &additive.Node{
		Field: n.column, Cuts: []float64{additive.Missing}, Children: []*additive.Node{no, yes},
	}
	switch {
	case key == 0:
		return branch
	case len(c.Values) == 0:
		branch.Cuts[0] = c.value(key)
		return branch
	}

	// The field numbers its categories in sorted order.
	branch.Cuts, branch.Children = nil, []*additive.Node{no}
	for i, name := range m.Fields[n.column].Categories {
		child := no
		if c.keys[name] > key {
			child = yes
		}
		if last := branch.Children[len(branch.Children)-1]; child != last {
			branch.Cuts = append(branch.Cuts, float64(i))
			branch.Children = append(branch.Children, child)
		}
	}
	return branch
}
