package importer

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/cmd/internal/author/unroll"
)

// unroll returns the layers from the client's vector to the scores.
func (v *view) unroll(ctx context.Context, c *client, slots int) ([]*unroll.Layer, error) {
	g, err := v.deepGraph(v.mapper(ctx, c))
	if err != nil {
		return nil, err
	}
	layers, err := g.Layers(ctx, slots)
	node, unsupported := errors.AsType[*unroll.NodeError](err)
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case unsupported && isRecurrent(node.Node):
		return nil, Problem{err.Error(), "use one sequence of a fixed length for each row"}
	case unsupported:
		return nil, Problems{problemOf(node.Node)}
	case errors.Is(err, unroll.ErrLimit), errors.Is(err, onnx.ErrLimit):
		return nil, Problem{err.Error(), smallerNetwork}
	case errors.Is(err, unroll.ErrConstant):
		return nil, Problem{What: err.Error()}
	case err != nil:
		return nil, Problem{
			fmt.Sprintf("the model cannot be evaluated for a single row: %v", err),
			"export it with a batch size of 1, or a dynamic one",
		}
	}
	return layers, nil
}

func isRecurrent(n *onnx.Node) bool { return n.Op == "RNN" || n.Op == "GRU" || n.Op == "LSTM" }

// deepGraph returns the graph after the encoders and imputers, which the client computes.
func (v *view) deepGraph(m *mapper) (unroll.Graph, error) {
	g := unroll.Graph{
		Model: v.model, Given: make(map[string]unroll.Tensor), Inputs: len(m.client.slots),
		Result: v.ending.scores, Mix: v.ending.mix, Plus: v.ending.plus,
	}
	var given, atoms []string
	for _, s := range v.found.steps[:len(v.found.steps)-1] {
		atoms = append(atoms, s.out)
	}
	want := map[string]bool{g.Result: true}
	for _, n := range slices.Backward(v.model.Nodes) {
		switch {
		case !slices.ContainsFunc(n.Outputs, func(name string) bool { return name != "" && want[name] }):
		case prepares(n) && !v.found.isLost(n.Outputs[0]) &&
			slices.Equal(m.reaching(n.Outputs[0], atoms), []string{clientVector}):
			given = append(given, n.Outputs[0])
		default:
			g.Nodes = append(g.Nodes, n)
			for _, name := range n.Inputs {
				want[name] = true
			}
		}
	}
	slices.Reverse(g.Nodes)
	for _, in := range v.model.Inputs {
		if want[in.Name] {
			given = append(given, in.Name)
		}
	}
	for _, name := range given {
		a, err := m.affine(name, []string{clientVector})
		if err != nil {
			return g, err
		}
		g.Given[name] = a.tensor()
	}
	return g, nil
}

// tensor converts a function of the client's vector.
func (a affineMap) tensor() unroll.Tensor {
	forms := make([]unroll.Form, len(a.offset))
	for i, v := range a.offset {
		forms[i].Constant = v
	}
	for _, p := range a.parts {
		p.each(func(row, col int, w *float64) {
			forms[row].Terms = append(forms[row].Terms, unroll.Term{Index: uint16(col), Weight: float32(*w)})
		})
	}
	return unroll.Tensor{Shape: append([]int{1}, a.shape...), Forms: forms}
}

// acceptDeep updates the operators of [view.graph] for a model that was imported with
// bootstrapping, which computes those that the levelled sets cannot.
func acceptDeep(n *onnx.Node, becomes string) string {
	switch {
	case becomes != BecomesNothing && becomes != BecomesLost:
		return becomes
	case n.Kind() == onnx.Curve || n.Kind() == onnx.Other:
		return BecomesCurve
	case n.Op == "Mul":
		return BecomesProduct
	}
	return BecomesMatrix
}
