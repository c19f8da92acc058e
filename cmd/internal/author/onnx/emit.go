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
	n := &Node{
		Op: p.GetOpType(), From: p.GetOpType(), Name: p.GetName(),
		Inputs: p.GetInput(), Outputs: p.GetOutput(),
	}
	if n.Name == "" && len(n.Outputs) > 0 {
		n.Name = n.Outputs[0]
	}
	if slices.ContainsFunc(n.Inputs, func(name string) bool { return r.lost[name] }) {
		r.lose(n) // the cause has been reported
		return
	}
	if err := r.translate(n, p, depth); err != nil {
		r.problem("%s: %v", n.title(), err)
		r.lose(n)
	}
}

// lose records that a node could not be read.
func (r *reader) lose(n *Node) {
	for _, name := range n.Outputs {
		if name != "" {
			r.types[name], r.lost[name] = element{}, true
		}
	}
}

// translate adds the nodes that stand for a node of the file.
func (r *reader) translate(n *Node, p *format.NodeProto, depth int) (err error) {
	for _, name := range n.Inputs {
		if !r.has(name) {
			return fmt.Errorf("no node produces its input %.80q", name)
		}
	}
	domain := domainOf(p.GetDomain())
	if f := r.functions[domain+"."+n.Op]; f != nil {
		return r.function(f, n, p, depth)
	}
	if n.attributes, err = r.attributesOf(p); err != nil {
		return err
	}
	key := n.Op
	if domain != "" && domain != classicDomain {
		key = domain + "." + n.Op
	}
	change := r.rewrites[key]
	if _, known := r.table[key]; !known && change == nil {
		r.addUnknown(n, domain)
		return nil
	}
	version, latest := r.versions[domain], latestVersion(domain)
	if version > latest {
		return fmt.Errorf("it is from version %d of its operator set, and the latest supported "+
			"version is %d: export the model for that one (skl2onnx: target_opset; torch: opset_version)",
			version, latest)
	}
	if err := r.checkAttributes(n); err != nil {
		return err
	}
	r.checkAttributeValues(n, p)
	if change == nil {
		return r.emit(n)
	}
	return change(r, &source{Node: n, version: version, proto: p, depth: depth})
}

// addUnknown adds a node that cannot be evaluated.
func (r *reader) addUnknown(n *Node, domain string) {
	if domain != "" {
		n.From = domain + "." + n.Op
	}
	r.unknown = append(r.unknown, n)
	r.add(n)
}

// emit adds a node in its final form, or folds it if all its inputs are constants.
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
	outputs, err := r.model.perform(r.budget, task{Node: n}, func(v variant) *Tensor {
		return r.model.Constants[v.name]
	})
	if err != nil {
		return err
	}
	for i, name := range n.Outputs {
		if name == "" {
			continue
		}
		r.model.Constants[name] = outputs[i]
		r.types[name] = r.gives(n, i)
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
	for i, name := range n.Outputs {
		if name != "" {
			r.model.maker[name] = len(r.model.Nodes)
			r.types[name] = r.gives(n, i)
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

// gives returns the type of one of a node's outputs.
func (r *reader) gives(n *Node, output int) element {
	if n.Op == "TopK" && output == 1 {
		return element{Type: Whole}
	}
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
		return element{Type: Type(n.Int("to", int(Number))), wide: n.Int("wide", 0) == 1}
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
	name := r.constant(s, converted[float64](values))
	r.types[name] = element{Type: Whole}
	return name
}

// finish gives the last tensor of a rewritten node the name that the file uses.
func (r *reader) finish(s *source, made, name string) error {
	if name == "" {
		return nil
	}
	last := len(r.model.Nodes) - 1
	if last >= 0 && r.model.maker[made] == last && !slices.Contains(s.Inputs, made) &&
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
