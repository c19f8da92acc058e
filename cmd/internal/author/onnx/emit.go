package onnx

import (
	"fmt"
	"slices"

	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
)

// source is a node as the file has it, with attributes and the version of its operator.
type source struct {
	*Node
	version int
	proto   *format.NodeProto
	depth   int
}

// rewrite brings a node of a file to the form that the table of operators knows.
type rewrite func(r *reader, s *source) error

// input returns the name of an input, or "" where it was left out.
func (s *source) input(i int) string {
	if i < len(s.Inputs) {
		return s.Inputs[i]
	}
	return ""
}

// output is input for outputs.
func (s *source) output(i int) string {
	if i < len(s.Outputs) {
		return s.Outputs[i]
	}
	return ""
}

// node reads one node of the file.
func (r *reader) node(p *format.NodeProto, depth int) {
	domain := domainOf(p.GetDomain())
	n := &Node{
		Op: p.GetOpType(), From: p.GetOpType(), Name: p.GetName(),
		Inputs: p.GetInput(), Outputs: p.GetOutput(),
	}
	if n.Name == "" && len(n.Outputs) > 0 {
		n.Name = n.Outputs[0]
	}
	for _, name := range n.Inputs {
		if !r.has(name) {
			r.problem("%s: no node produces its input %.80q", n.title(), name)
			return
		}
	}
	if f := r.functions[domain+"."+n.Op]; f != nil {
		r.function(f, n, p, depth)
		return
	}
	var err error
	if n.attributes, err = r.attributesOf(p); err != nil {
		r.problem("%s: %v", n.title(), err)
		return
	}
	s := &source{Node: n, version: r.versions[domain], proto: p, depth: depth}
	key := n.Op
	switch domain {
	case "", classicDomain:
	case microsoftDomain:
		key = microsoftDomain + "." + n.Op
	default:
		r.strange(n, domain)
		return
	}
	if change := r.rewrites[key]; change != nil {
		err = change(r, s)
	} else if _, known := r.table[key]; known {
		err = r.emit(n)
	} else {
		r.strange(n, domain)
	}
	if err != nil {
		r.problem("%s: %v", n.title(), err)
		for _, name := range n.Outputs { // so that what follows can be judged too
			r.types[name] = element{}
		}
	}
}

// strange adds a node that cannot be evaluated.
func (r *reader) strange(n *Node, domain string) {
	if domain != "" {
		n.From = domain + "." + n.Op
	}
	r.unknown = append(r.unknown, n)
	r.add(n)
}

// emit adds a node in its final form. What follows from constants alone is computed at once.
func (r *reader) emit(n *Node) error {
	does, known := r.table[n.Op]
	if !known {
		return fmt.Errorf("operator %q is not implemented", n.Op)
	}
	n.does = does
	most := does.most
	if most == 0 {
		most = len(n.Inputs)
	}
	for len(n.Inputs) > most && n.Inputs[len(n.Inputs)-1] == "" {
		n.Inputs = n.Inputs[:len(n.Inputs)-1]
	}
	if len(n.Inputs) < does.least || len(n.Inputs) > most || len(n.Outputs) == 0 {
		return fmt.Errorf("it has %d inputs and %d outputs", len(n.Inputs), len(n.Outputs))
	}
	fixed := len(n.Inputs) > 0 // Shape without inputs is no constant
	for _, name := range n.Inputs {
		fixed = fixed && (name == "" || r.model.Constants[name] != nil)
	}
	if !fixed {
		if !r.settle(n) {
			r.add(n)
		}
		return nil
	}
	inputs := make([]*Tensor, max(len(n.Inputs), does.most))
	for i, name := range n.Inputs {
		inputs[i] = r.model.Constants[name]
	}
	outputs, err := r.budget.step(n, inputs)
	if err != nil {
		return err
	}
	for i, name := range n.Outputs {
		if name == "" {
			continue
		}
		if i >= len(outputs) {
			return fmt.Errorf("its output %d is not supported", i+1)
		}
		r.model.Constants[name] = outputs[i]
		r.types[name] = r.gives(n)
		r.budget.hold(outputs[i])
	}
	r.budget.sweep()
	return nil
}

func (r *reader) add(n *Node) {
	still := true
	for i, name := range n.Inputs {
		fixed := name == "" || r.still[name] || r.model.Constants[name] != nil
		still = still && fixed
		if i > 0 && !fixed && n.parameters() {
			n.does.kind = Other // an index or an exponent that follows from the rows
		}
	}
	for _, name := range n.Outputs {
		if name != "" {
			r.model.maker[name] = len(r.model.Nodes)
			r.types[name] = r.gives(n)
			r.still[name] = still
		}
	}
	r.model.Nodes = append(r.model.Nodes, n)
}

// parameters reports whether all inputs but the first say how to treat the first.
func (n *Node) parameters() bool {
	switch n.Op {
	case "Add", "Sub", "Sum", "Mean", "Concat":
		return false
	default:
		return n.does.kind == Linear || n.does.kind == Curve
	}
}

// gives returns the type of a node's outputs.
func (r *reader) gives(n *Node) element {
	of := func(i int) element {
		if i < len(n.Inputs) {
			return r.types[n.Inputs[i]]
		}
		return element{}
	}
	switch n.does.gives {
	case asSecond:
		return of(1)
	case numbers:
		return element{wide: of(0).wide}
	case integers:
		return element{Type: Whole}
	case truths:
		return element{Type: Truth}
	case byNode:
		return element{Type: Type(n.Int("to", int(Number)))}
	default:
		return of(0)
	}
}

// op adds a node that the file does not have, and returns the name of its output.
func (r *reader) op(
	s *source, op string, attributes map[string]any, inputs ...string,
) (string, error) {
	n := &Node{Op: op, From: s.From, Name: s.Name, Inputs: inputs, attributes: attributes}
	n.Outputs = []string{r.name(s)}
	return n.Outputs[0], r.emit(n)
}

// name returns a new name for a tensor within a node.
func (r *reader) name(s *source) string {
	for {
		r.made[s.Name]++
		name := fmt.Sprintf("%s/%d", s.Name, r.made[s.Name])
		if !r.has(name) {
			return name
		}
	}
}

// constant adds numbers that the file has as attributes, and returns their name.
func (r *reader) constant(s *source, values []float64, shape ...int) string {
	if shape == nil {
		shape = []int{len(values)}
	}
	name := r.name(s)
	r.model.Constants[name] = &Tensor{Shape: shape, Values: values}
	r.types[name] = element{}
	return name
}

// whole is constant for integers.
func (r *reader) whole(s *source, values []int) string {
	list := make([]float64, len(values))
	for i, v := range values {
		list[i] = float64(v)
	}
	name := r.constant(s, list)
	r.types[name] = element{Type: Whole}
	return name
}

// finish gives the last tensor of a rewritten node the name that the file uses.
func (r *reader) finish(s *source, made, name string) error {
	if name == "" {
		return nil
	}
	last := len(r.model.Nodes) - 1
	if last >= 0 && r.model.maker[made] == last &&
		slices.Equal(r.model.Nodes[last].Outputs, []string{made}) {
		r.model.Nodes[last].Outputs = []string{name}
		r.model.maker[name] = last
		r.types[name], r.still[name] = r.types[made], r.still[made]
		delete(r.model.maker, made)
		delete(r.types, made)
		return nil
	}
	return r.copy(s, made, name)
}

// copy gives a tensor a second name.
func (r *reader) copy(s *source, from, to string) error {
	return r.emit(&Node{
		Op: "Identity", From: s.From, Name: s.Name, Inputs: []string{from}, Outputs: []string{to},
	})
}
