package graph

import (
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// tensorKind says how a tensor depends on the request.
type tensorKind int

const (
	// An affine tensor is a sum of a matrix product for each atom, and a constant. The atoms are the
	// client's vector and the results of the steps.
	affine tensorKind = iota
	// A curve is one function of each element of its base.
	curve
	// A fixed tensor is the same for all requests, as the number of rows is.
	fixed
	// A lost tensor depends on an operator that cannot be computed on encrypted numbers.
	lost
)

// fact describes a tensor. An affine tensor has a base too, if each of its elements depends on one
// element of the base. That finds an activation that the file writes as several operators.
type fact struct {
	kind tensorKind
	base string
}

// StepKind is a kind of [Step].
type StepKind int

const (
	// StepCurve makes an atom of a curve.
	StepCurve StepKind = iota
	// StepProduct makes an atom of the product of two atoms.
	StepProduct
	// StepScores is the last step, whose result the client decrypts.
	StepScores
)

// Step is a computation that one matrix cannot do.
type Step struct {
	Kind StepKind
	// Out is the step's result, and Args are its arguments, which are affine.
	Out  string
	Args []string
}

// Analysis classifies the tensors between the client's vector and the scores.
type Analysis struct {
	model *onnx.Model
	shape func(tensor string) []int
	facts map[string]fact
	Steps []Step
	// refused has the nodes that cannot be computed on encrypted values.
	refused []unsupported
}

// Analyse classifies the part of the graph that computes the scores.
func Analyse(m *onnx.Model, scores string, shape func(string) []int) *Analysis {
	a := &Analysis{model: m, shape: shape, facts: make(map[string]fact)}
	for _, in := range m.Inputs {
		a.facts[in.Name] = fact{affine, in.Name}
	}

	for _, n := range Needed(m, scores) {
		f := a.node(n)
		for _, out := range n.Outputs {
			a.facts[out] = fact{f.kind, out}
			if f.base != "" {
				a.facts[out] = f
			}
		}
	}

	a.atom(scores)
	a.Steps = append(a.Steps, Step{Kind: StepScores, Out: scores, Args: []string{scores}})
	return a
}

// Refusal returns the problems of the operators that a node cannot compute, or nil.
func (a *Analysis) Refusal() error {
	if len(a.refused) == 0 {
		return nil
	}
	return grouped(a.refused)
}

// atom adds the step that computes a curve, so that a matrix can take its result.
func (a *Analysis) atom(tensor string) {
	f := a.facts[tensor]
	if f.kind != curve {
		return
	}
	a.facts[tensor] = fact{affine, tensor}
	a.Steps = append(a.Steps, Step{Kind: StepCurve, Out: tensor, Args: []string{f.base}})
}

// node classifies a node's outputs. An empty base means the output itself.
func (a *Analysis) node(n *onnx.Node) fact {
	var varying []string // the inputs that depend on the request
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
	if slices.ContainsFunc(varying, a.IsLost) {
		return fact{kind: lost}
	}

	base := a.facts[varying[0]].base
	same := !slices.ContainsFunc(varying, func(in string) bool { return a.facts[in].base != base })
	curved := slices.ContainsFunc(varying, func(in string) bool { return a.facts[in].kind == curve })
	each := single && same && a.elementwise(n, varying)
	switch kind := n.Kind(); {
	case kind == onnx.Curve && len(varying) == 1 && single:
		return fact{curve, base}
	case each && (curved || len(varying) > 1 && kind == onnx.Product || Divides(n, varying[0])):
		return fact{curve, base}
	case each && kind != onnx.Other:
		return fact{affine, base}
	case n.Forest != nil:
		return fact{kind: affine} // Package ensemble reads the trees.
	case kind == onnx.Linear || kind == onnx.Product && len(varying) == 1 && !Divides(n, varying[0]) ||
		Prepares(n) && (Categories(n) != nil || n.Op == "Imputer" && math.IsNaN(n.Float("missing", 0))):
		for _, in := range varying {
			a.atom(in)
		}
		return fact{kind: affine}

	case n.Op == "Mul" && len(varying) == 2:
		return a.product(n, varying)
	}

	a.refused = append(a.refused, uncomputable(n))
	return fact{kind: lost}
}

// IsLost reports whether a tensor depends on an operator that cannot be computed on encrypted
// numbers.
func (a *Analysis) IsLost(tensor string) bool { return a.facts[tensor].kind == lost }

// elementwise reports whether each element of a node's output depends only on the elements of its
// inputs with the same index.
func (a *Analysis) elementwise(n *onnx.Node, varying []string) bool {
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

func (a *Analysis) product(n *onnx.Node, varying []string) fact {
	if !slices.Equal(a.shape(varying[0]), a.shape(varying[1])) {
		a.refused = append(a.refused, unsupported{n, spec.Problem{
			What: "it multiplies encrypted tensors of different shapes",
			Try:  "expand both to the same shape",
		}})
		return fact{kind: lost}
	}

	for _, in := range varying {
		a.atom(in)
	}

	out := n.Outputs[0]
	a.Steps = append(a.Steps, Step{Kind: StepProduct, Out: out, Args: varying})
	return fact{affine, out}
}

// Becomes returns how a node before the scores is computed.
func (a *Analysis) Becomes(n *onnx.Node) string {
	if Prepares(n) {
		return spec.BecomesClient
	}

	produces := func(kind StepKind) bool {
		return slices.ContainsFunc(a.Steps, func(s Step) bool {
			return s.Kind == kind && s.Out == n.Outputs[0]
		})
	}

	switch f := a.facts[n.Outputs[0]]; {
	case n.Forest != nil:
		return spec.BecomesTrees
	case f.kind == lost && slices.ContainsFunc(n.Inputs, a.IsLost):
		return spec.BecomesLost
	case f.kind == lost:
		return spec.BecomesNothing
	case f.kind == fixed:
		return spec.BecomesNumber
	case f.kind == curve || produces(StepCurve):
		return spec.BecomesCurve
	case produces(StepProduct):
		return spec.BecomesProduct
	}

	return spec.BecomesMatrix
}
