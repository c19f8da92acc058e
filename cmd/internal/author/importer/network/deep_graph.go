package network

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/split"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/cmd/internal/author/unroll"
)

// unrollLayers returns the layers from the client's vector to the scores.
func unrollLayers(
	ctx context.Context, v *split.View, c *inputs.Client, slots int,
) ([]*unroll.Layer, error) {
	g, err := deepGraph(v, v.Mapper(ctx, c))
	if err != nil {
		return nil, err
	}

	layers, err := g.Layers(ctx, slots)
	node, unsupported := errors.AsType[*unroll.NodeError](err)
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case unsupported && graph.IsRecurrent(node.Node):
		return nil, spec.Problem{
			What: err.Error(),
			Try:  "use one sequence of a fixed length for each row",
		}

	case unsupported:
		return nil, spec.Problems{graph.ProblemOf(node.Node)}
	case errors.Is(err, unroll.ErrLimit), errors.Is(err, onnx.ErrLimit):
		return nil, spec.Problem{What: err.Error(), Try: smallerNetwork}
	case errors.Is(err, unroll.ErrConstant):
		return nil, spec.Problem{What: err.Error()}
	case err != nil:
		return nil, spec.Problem{
			What: fmt.Sprintf("the model cannot be evaluated for a single row: %v", err),
			Try:  "export it with a batch size of 1, or a dynamic one",
		}
	}

	return layers, nil
}

// deepGraph returns the graph after the encoders and imputers, which the client computes.
func deepGraph(v *split.View, m *split.Mapper) (unroll.Graph, error) {
	g := unroll.Graph{
		Model: v.Model, Given: make(map[string]unroll.Tensor), Inputs: len(m.Client.Slots),
		Result: v.Ending.Scores, Mix: v.Ending.Mix, Plus: v.Ending.Plus,
	}

	var given, atoms []string
	for _, s := range v.Analysis.Steps[:len(v.Analysis.Steps)-1] {
		atoms = append(atoms, s.Out)
	}

	want := map[string]bool{g.Result: true}
	for _, n := range slices.Backward(v.Model.Nodes) {
		switch {
		case !slices.ContainsFunc(n.Outputs, func(name string) bool { return name != "" && want[name] }):
		case graph.Prepares(n) && !v.Analysis.IsLost(n.Outputs[0]) &&
			slices.Equal(m.Reaching(n.Outputs[0], atoms), []string{split.ClientVector}):
			given = append(given, n.Outputs[0])
		default:
			g.Nodes = append(g.Nodes, n)
			for _, name := range n.Inputs {
				want[name] = true
			}
		}
	}

	slices.Reverse(g.Nodes)
	for _, in := range v.Model.Inputs {
		if want[in.Name] {
			given = append(given, in.Name)
		}
	}

	for _, name := range given {
		a, err := m.Affine(name, []string{split.ClientVector})
		if err != nil {
			return g, err
		}
		g.Given[name] = unrolledTensor(a)
	}

	return g, nil
}

// unrolledTensor converts a function of the client's vector.
func unrolledTensor(a num.Affine) unroll.Tensor {
	forms := make([]unroll.Form, len(a.Offset))
	for i, v := range a.Offset {
		forms[i].Constant = v
	}

	for _, p := range a.Parts {
		p.Each(func(row, col int, w *float64) {
			forms[row].Terms = append(forms[row].Terms, unroll.Term{Index: uint16(col), Weight: float32(*w)})
		})
	}

	return unroll.Tensor{Shape: append([]int{1}, a.Shape...), Forms: forms}
}
