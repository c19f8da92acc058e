package importer

import (
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// kind is what a tensor of the graph is to the importer.
type tensorKind int

const (
	// affine in the atoms: one matrix for each, and one vector.
	affine tensorKind = iota
	// curve: one function of each element of its base.
	curve
	// fixed is the same for all requests, as the number of rows is.
	fixed
	// lost: it follows from something that cannot be computed on encrypted numbers.
	lost
)

// fact is what is known of a tensor. An affine tensor has a base, too, if each element follows from
// one of the base's alone: so a curve that the file writes in several steps is found.
type fact struct {
	kind tensorKind
	base string
}

// stepKind is a kind of [step].
type stepKind int

const (
	// stepCurve makes an atom of a curve, stepProduct of the product of two atoms.
	stepCurve stepKind = iota
	stepProduct
	// stepScores is the last: what the client gets.
	stepScores
)

// step is a computation that one matrix cannot do.
type step struct {
	kind stepKind
	// out is the tensor that it makes; args are those that it needs, which are affine.
	out  string
	args []string
}

// analysis sorts the tensors between the client's numbers and the scores.
type analysis struct {
	model    *onnx.Model
	shape    func(tensor string) []int
	facts    map[string]fact
	steps    []step
	problems []Problem
}

// analyse looks at the part of the graph that makes the scores.
func analyse(m *onnx.Model, scores string, shape func(string) []int) *analysis {
	a := &analysis{model: m, shape: shape, facts: make(map[string]fact)}
	for _, in := range m.Inputs {
		a.facts[in.Name] = fact{affine, in.Name}
	}
	for _, n := range needed(m, scores) {
		f := a.node(n)
		for _, out := range n.Outputs {
			a.facts[out] = fact{f.kind, out}
			if f.base != "" {
				a.facts[out] = f
			}
		}
	}
	a.atom(scores)
	a.steps = append(a.steps, step{kind: stepScores, out: scores, args: []string{scores}})
	return a
}

// needed returns the nodes that a tensor follows from, in order.
func needed(m *onnx.Model, tensors ...string) []*onnx.Node {
	want := make(map[string]bool)
	for _, t := range tensors {
		want[t] = true
	}
	var out []*onnx.Node
	for _, n := range slices.Backward(m.Nodes) {
		if !slices.ContainsFunc(n.Outputs, func(t string) bool { return want[t] }) {
			continue
		}
		out = append(out, n)
		for _, in := range n.Inputs {
			want[in] = true
		}
	}
	slices.Reverse(out)
	return out
}

// atom makes sure that a tensor can be used in a matrix.
func (a *analysis) atom(tensor string) {
	f := a.facts[tensor]
	if f.kind != curve {
		return
	}
	a.facts[tensor] = fact{affine, tensor}
	a.steps = append(a.steps, step{kind: stepCurve, out: tensor, args: []string{f.base}})
}

// node finds out what a node's outputs are. An empty base means the output itself.
func (a *analysis) node(n *onnx.Node) fact {
	var varying []string // what depends on the request
	single := true       // all constants are one number
	for _, in := range n.Inputs {
		if c := a.model.Constants[in]; c != nil {
			single = single && len(c.Values) == 1
		} else if in != "" && a.facts[in].kind != fixed {
			varying = append(varying, in)
		}
	}
	if len(varying) == 0 {
		return fact{kind: fixed}
	}
	if slices.ContainsFunc(varying, a.isLost) {
		return fact{kind: lost}
	}
	base := a.facts[varying[0]].base
	same := !slices.ContainsFunc(varying, func(in string) bool { return a.facts[in].base != base })
	curved := slices.ContainsFunc(varying, func(in string) bool { return a.facts[in].kind == curve })
	each := single && same && a.elementwise(n, varying)
	switch kind := n.Kind(); {
	case kind == onnx.Curve && len(varying) == 1 && single:
		return fact{curve, base}
	case each && (curved || len(varying) > 1 && kind == onnx.Product || divides(n, varying[0])):
		return fact{curve, base}
	case each && kind != onnx.Other:
		return fact{affine, base}
	case n.Forest != nil:
		return fact{kind: affine} // search.lowerTrees looks at it
	case kind == onnx.Linear || kind == onnx.Product && len(varying) == 1 && !divides(n, varying[0]) ||
		prepares(n):
		for _, in := range varying {
			a.atom(in)
		}
		return fact{kind: affine}
	case n.Op == "Mul" && len(varying) == 2:
		return a.product(n, varying)
	}
	a.problems = append(a.problems, problemOf(n))
	return fact{kind: lost}
}

func (a *analysis) isLost(tensor string) bool { return a.facts[tensor].kind == lost }

// elementwise reports whether each element of a node's output follows from that at the same place.
func (a *analysis) elementwise(n *onnx.Node, varying []string) bool {
	if !slices.Contains([]string{"Add", "Sub", "Mul", "Div", "Neg", "Identity", "Cast", "Sum", "Pow"},
		n.Op) && n.Kind() != onnx.Curve {
		return false
	}
	out := a.shape(n.Outputs[0])
	for _, in := range varying {
		if !slices.Equal(a.shape(in), out) {
			return false
		}
	}
	return true
}

// divides reports whether a tensor is what a node divides by.
func divides(n *onnx.Node, tensor string) bool {
	return n.Op == "Div" && n.Inputs[1] == tensor
}

// prepares reports whether a node belongs to what the client does before it encrypts.
func prepares(n *onnx.Node) bool {
	return slices.Contains([]string{"OneHotEncoder", "LabelEncoder", "Imputer"}, n.Op)
}

func (a *analysis) product(n *onnx.Node, varying []string) fact {
	if !slices.Equal(a.shape(varying[0]), a.shape(varying[1])) {
		a.problems = append(a.problems, problemOr(n, Problem{
			"it multiplies encrypted tensors of different shapes", "expand both to the same shape",
		}))
		return fact{kind: lost}
	}
	for _, in := range varying {
		a.atom(in)
	}
	out := n.Outputs[0]
	a.steps = append(a.steps, step{kind: stepProduct, out: out, args: varying})
	return fact{affine, out}
}
