package unroll

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// ErrConstant is returned if the result does not depend on the input.
var ErrConstant = errors.New("the model's scores do not depend on its inputs")

// A NodeError reports a node that cannot be expressed as layers.
type NodeError struct{ Node *onnx.Node }

// Error implements error.
func (e *NodeError) Error() string {
	return fmt.Sprintf("%s (%s) cannot be computed on encrypted values", e.Node.From, e.Node.Name)
}

// A Tensor has a form for each element, in row-major order.
type Tensor struct {
	Shape []int
	Forms []Form
}

// A Graph is the part of a model to unroll.
type Graph struct {
	Model *onnx.Model
	// Nodes lead from the Given tensors, whose terms refer to an input with Inputs elements and the
	// ID 0, to the tensor Result.
	Nodes  []*onnx.Node
	Given  map[string]Tensor
	Inputs int
	Result string
	// Mix, if not nil, has the weights of a sum that replaces the result, and Plus is its constant.
	Mix  []float64
	Plus float64
}

// A value is a tensor of the graph.
type value struct {
	Tensor
	// fixed is set if the tensor does not depend on the input.
	fixed *onnx.Tensor
	// Each element is the same function of that element of the tensor base. If it is not affine,
	// Forms is nil until it is needed, so that an activation of several nodes becomes one layer.
	base string
}

type unroller struct {
	builder
	Graph

	values map[string]*value
}

// Layers returns the layers from the input to the result. None has more elements than slots.
func (g Graph) Layers(ctx context.Context, slots int) ([]*Layer, error) {
	u := &unroller{builder: builder{name: "input", slots: slots}, Graph: g}
	u.values = make(map[string]*value)
	u.layer(&Layer{Grid: Grid{g.Inputs, 1, 1}}, g.Inputs)
	for name, t := range g.Model.Constants {
		u.values[name] = &value{Tensor: Tensor{Shape: t.Shape}, fixed: t}
	}
	for name, t := range g.Given {
		u.values[name] = &value{Tensor: t, base: name}
	}
	users := make(map[string][]string)
	for _, n := range g.Nodes {
		for _, name := range n.Inputs {
			users[name] = append(users[name], n.Op)
		}
	}
	for _, n := range g.Nodes {
		if u.fail(ctx.Err()); u.err != nil {
			return nil, u.err
		}
		u.name = n.Name
		u.node(n)
		// A residual stream would otherwise repeat the terms of all earlier blocks.
		v, ops := u.values[n.Outputs[0]], users[n.Outputs[0]]
		if u.err == nil && n.Op == "Add" && len(ops) > 1 && slices.Contains(ops, "Add") {
			v.Forms = u.store(gridOf(v.Shape), v.Forms)
		}
	}
	if u.err != nil {
		return nil, u.err
	}
	result := u.tensor(g.Result).Forms
	if len(g.Mix) == len(result) {
		result = u.forms(1, func(int) float64 {
			for i, f := range result {
				u.add(g.Mix[i], f)
			}
			return g.Plus
		})
	}
	u.layer(&Layer{Grid: Grid{len(result), 1, 1}, Arguments: [][]Form{result}}, len(result))
	if mostTerms(result) == 0 {
		u.fail(ErrConstant)
	}
	return live(u.layers), u.err
}

// tensor returns a tensor with its forms.
func (u *unroller) tensor(name string) Tensor {
	v := u.values[name]
	switch {
	case v.Forms != nil:
	case v.fixed != nil:
		v.Forms = u.forms(count(v.Shape), func(i int) float64 { return v.fixed.Values[i] })
	default:
		model, base, user := u.Model, v.base, u.name
		u.name = name
		v.Forms = u.activate(gridOf(v.Shape), nil, func(x []float64) ([]float64, error) {
			out, err := model.Run(map[string]*onnx.Tensor{base: {Shape: []int{1, len(x)}, Values: x}}, name)
			if err != nil {
				return nil, err
			}
			return out[name].Values, nil
		}, u.values[base].Forms)
		v.base, u.name = name, user
	}
	return v.Tensor
}

// fixed returns input i of a node, or nil if it is absent or depends on the input.
func (u *unroller) fixed(n *onnx.Node, i int) *onnx.Tensor {
	if i >= len(n.Inputs) || n.Inputs[i] == "" {
		return nil
	}
	return u.values[n.Inputs[i]].fixed
}

// varying returns the indices of a node's inputs that depend on the input.
func (u *unroller) varying(n *onnx.Node) []int {
	return slices.DeleteFunc(indices(len(n.Inputs)), func(i int) bool {
		return n.Inputs[i] == "" || u.fixed(n, i) != nil
	})
}

// probe evaluates a node with x in all elements of its varying inputs.
func (u *unroller) probe(n *onnx.Node, x float64) []*onnx.Tensor {
	in := make([]*onnx.Tensor, len(n.Inputs))
	for i, name := range n.Inputs {
		if in[i] = u.fixed(n, i); in[i] == nil && name != "" {
			shape := u.values[name].Shape
			if !u.spend(count(shape)) {
				return nil
			}
			in[i] = &onnx.Tensor{Shape: shape, Values: slices.Repeat([]float64{x}, count(shape))}
		}
	}
	out, err := n.Apply(in)
	u.fail(err)
	return out
}

// node defines the outputs of a node. The evaluator checks its inputs and finds the shapes.
func (u *unroller) node(n *onnx.Node) {
	zero, constant := u.probe(n, 0), len(u.varying(n)) == 0 || n.Op == "Shape" || n.Op == "Size"
	for _, t := range zero {
		if t.Texts != nil || !constant && len(t.Values) == 0 {
			u.fail(&NodeError{n})
		}
		u.spend(len(t.Values) * copyWork)
	}
	if u.err != nil {
		return
	}
	base, curved := u.elementwise(n)
	forms := make([][]Form, len(zero))
	if !constant && !curved {
		if forms = u.operator(n, zero); forms[0] == nil {
			u.fail(&NodeError{n})
			return
		}
	}
	for i, name := range n.Outputs {
		if name == "" {
			continue
		}
		v := &value{Tensor: Tensor{zero[i].Shape, forms[i]}, base: name}
		if u.values[name] = v; constant {
			v.fixed = zero[i]
		} else if base != "" {
			v.base = base
		}
	}
}

// elementwise returns the base of a node's output, if it has another than itself, and reports
// whether the output is a nonlinear function of it.
func (u *unroller) elementwise(n *onnx.Node) (base string, curved bool) {
	curved = n.Kind() == onnx.Curve || n.Op == "Max" || n.Op == "Min"
	if !curved && !slices.Contains([]string{"Add", "Sub", "Mul", "Div", "Neg", "Identity"}, n.Op) {
		return "", false
	}
	for i, name := range n.Inputs {
		v := u.values[name]
		if c := u.Model.Constants[name]; name == "" || c != nil && len(c.Values) == 1 {
			continue
		}
		if v.fixed != nil || base != "" && v.base != base {
			return "", false
		}
		curved = curved || v.Forms == nil || n.Op == "Mul" && base != "" || n.Op == "Div" && i == 1
		base = v.base
	}
	return base, curved
}

// operator returns the forms of a node's outputs. The first is nil if the node is not supported.
// zero has the outputs for zeros.
func (u *unroller) operator(n *onnx.Node, zero []*onnx.Tensor) [][]Form {
	var out []Form
	switch shape := zero[0].Shape; n.Op {
	case "Identity", "Reshape", "Flatten", "Squeeze", "Unsqueeze", "Transpose", "Concat", "Split",
		"Slice", "Gather", "Expand", "Tile", "Pad", "GatherElements", "ArrayFeatureExtractor":
		if n.Kind() == onnx.Linear {
			return u.move(n)
		}
	case "RNN", "GRU", "LSTM":
		return u.recurrent(n)
	case "Add", "Sub", "Sum", "Mean", "Mul", "Max", "Min", "PRelu":
		out = u.arithmetic(n, shape)
	case "MatMul":
		out = u.matMul(n, shape)
	default:
		if slices.Equal(u.varying(n), []int{0}) && n.Int("whole", 0) == 0 {
			out = u.unary(n, zero[0])
		}
	}
	return [][]Form{out}
}

// unary is like operator for a node whose inputs after the first are fixed.
func (u *unroller) unary(n *onnx.Node, zero *onnx.Tensor) []Form {
	switch n.Op {
	case "Neg", "Div", "BatchNormalization":
		x, one := broadcast(u.tensor(n.Inputs[0]), zero.Shape), u.probe(n, 1)
		return u.forms(len(x), func(i int) float64 {
			u.add(one[0].Values[i]-zero.Values[i], x[i])
			return zero.Values[i]
		})
	case "Conv":
		return u.conv(n, zero)
	case "AveragePool", "MaxPool", "GlobalAveragePool", "GlobalMaxPool", "ReduceSum", "ReduceMean",
		"ReduceMax", "ReduceMin":
		return u.pool(n)
	}
	return nil
}
