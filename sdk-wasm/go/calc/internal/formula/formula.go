// Package formula holds what one run of an author's function has declared: the request's fields,
// the graph of operations and the answer. It evaluates that graph on numbers and on ranges, and
// knows nothing of encryption beyond the place of each value.
package formula

import (
	"slices"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

// A Formula is the record of one run, for one combination of public arguments.
type Formula struct {
	Name, Version, IntendedUse, LimitsOfUse string

	Fields []*Field
	// Nodes come after their operands.
	Nodes   []*Node
	Numbers []Number
	// Label is nil for an answer that has only numbers.
	Label *Label
	// Tables has the files that were read, each once.
	Tables []*Table
	// Lookups has the rows that are selected by a number.
	Lookups []Lookup

	// Locate makes every declaration remember the author's line, which clients do not need.
	Locate bool
	// Site is where the author passed the function to this package.
	Site Site
}

// A Place says who can know a value.
type Place uint8

// The places. A value that depends on several takes the last of them.
const (
	// Constant is a public number.
	Constant Place = iota
	// Model is computed from secret tables alone, which happens during the build.
	Model
	// Request is computed by the client from the request.
	Request
	// Decrypted is computed by the client from the node's result.
	Decrypted
	// Encrypted is computed by the node.
	Encrypted
)

// A Node is a vector that results from one operation.
type Node struct {
	Formula *Formula
	// ID is the index in the formula's nodes.
	ID       int
	Op       Op
	Operands []*Node
	Length   int
	Place    Place
	// Secret reports that the value depends on a secret table.
	Secret bool
	// mapped reports that an operand depends on a Map, whose range is only sampled.
	mapped bool
	Site   Site

	Values []float64
	Field  *Field
	// Table is where the Values of a Literal come from, if it is a row. Start is then the index of
	// the first among the table's numbers.
	Table *Table
	// Limits is the range of a Require, or the declared range of a secret Literal.
	Limits interval.Interval
	Start  int
	// Accuracy is the largest error that a Decrypt allows.
	Accuracy float64
	Function func(float64) float64
}

// Append completes a node, whose operation, operands, length and place are set, and adds it.
func (f *Formula) Append(n *Node) *Node { return f.AppendAt(n, f.Here()) }

// AppendAt is like [Formula.Append] for a site that is known, since finding one is slow.
func (f *Formula) AppendAt(n *Node, site Site) *Node {
	n.Formula = f
	n.ID = len(f.Nodes)
	n.Site = site
	for _, operand := range n.Operands {
		n.Secret = n.Secret || operand.Secret
		n.mapped = n.mapped || operand.mapped || operand.Op == Map
	}

	f.Nodes = append(f.Nodes, n)
	return n
}

// Field returns the field of that name, or nil.
func (f *Formula) Field(name string) *Field {
	for _, field := range f.Fields {
		if field.Name == name {
			return field
		}
	}
	return nil
}

// Answers returns the nodes that the answer is made of.
func (f *Formula) Answers() []*Node {
	var nodes []*Node
	for _, number := range f.Numbers {
		nodes = append(nodes, number.Node)
	}
	if f.Label != nil {
		nodes = append(nodes, f.Label.Node)
	}
	return nodes
}

// Reach returns the nodes that some roots depend on, in order and with the roots. It does not look
// beyond a node for which stop, if it is not nil, is true.
func (f *Formula) Reach(roots []*Node, stop func(*Node) bool) []*Node {
	needed := make([]bool, len(f.Nodes))
	for _, root := range roots {
		needed[root.ID] = true
	}

	for id := len(f.Nodes) - 1; id >= 0; id-- {
		if n := f.Nodes[id]; needed[id] && (stop == nil || !stop(n)) {
			for _, operand := range n.Operands {
				needed[operand.ID] = true
			}
		}
	}
	return f.Select(func(n *Node) bool { return needed[n.ID] })
}

// Keep drops all nodes that are in none of the lists, and numbers the others anew. A node that
// loses an operand loses all, so an evaluation must supply its value. The formula can then only be
// evaluated.
func (f *Formula) Keep(lists ...[]*Node) {
	kept := make([]bool, len(f.Nodes))
	for _, nodes := range lists {
		for _, n := range nodes {
			kept[n.ID] = true
		}
	}

	f.Nodes = f.Select(func(n *Node) bool { return kept[n.ID] })
	for _, n := range f.Nodes {
		if slices.ContainsFunc(n.Operands, func(operand *Node) bool { return !kept[operand.ID] }) {
			n.Operands = nil
		}
	}

	for id, n := range f.Nodes {
		n.ID = id
	}
	f.Tables, f.Lookups = nil, nil
}

// Select returns the nodes that meet a condition, in order.
func (f *Formula) Select(condition func(*Node) bool) []*Node {
	var nodes []*Node
	for _, n := range f.Nodes {
		if condition(n) {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// Sampled reports whether the answer's error rests on samples of a function. A function of the
// request alone does not count, because the client computes it exactly, and checks the range of
// whatever it encrypts or can require.
func (f *Formula) Sampled() bool {
	isMap := func(n *Node) bool { return n.Op == Map && n.Place != Constant }
	for _, n := range f.Reach(f.Answers(), nil) {
		if isMap(n) && n.Place != Request {
			return true
		}
	}

	unchecked := f.Select(func(n *Node) bool { return n.Op == Require && n.Secret })
	isEncrypt := func(n *Node) bool { return n.Op == Encrypt }
	return slices.ContainsFunc(f.Reach(unchecked, isEncrypt), isMap)
}

// IsScalarConstant reports whether the node is one public number.
func (n *Node) IsScalarConstant() bool { return n.Place == Constant && n.Length == 1 }
