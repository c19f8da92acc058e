package split

import (
	"cmp"
	"context"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// Operators describes each operator. It uses synthetic rows if the table could not be read.
func (v *View) Operators(ctx context.Context) []spec.Operator {
	if v.Analysis == nil && len(v.Model.Unknown) == 0 && v.Values == nil {
		if other := NewView(v.Whole); other.look(ctx, inputs.SyntheticTable(v.Whole)) == nil {
			v = other
		}
	}

	outputs := graph.AnswerOf(v.Model).Outputs()
	if v.Analysis == nil && len(outputs) > 0 {
		v.Analysis = graph.Analyse(v.Model, outputs[0], v.Shape)
	}

	became := make(map[*onnx.Node]string)
	scores := outputs
	if v.Ending.Scores != "" {
		scores = []string{v.Ending.Scores}
	}

	for _, n := range graph.Needed(v.Model, scores...) {
		became[n] = v.Analysis.Becomes(n)
		if v.Bootstrapped {
			became[n] = acceptDeep(n, became[n])
		}
		if became[n] == spec.BecomesClient { // with all that leads to it
			for _, earlier := range graph.Needed(v.Model, n.Inputs...) {
				became[earlier] = spec.BecomesClient
			}
		}
	}

	for _, n := range v.Whole.Nodes {
		if !slices.Contains(v.Model.Nodes, n) {
			became[n] = spec.BecomesClient
		}
	}

	var out []spec.Operator
	for _, n := range graph.Needed(v.Whole, outputs...) {
		o := spec.Operator{Operator: cmp.Or(n.From, n.Op), Name: n.Name}
		becomes := cmp.Or(became[n], spec.BecomesTail)
		if shape := v.Shape(n.Outputs[0]); shape != nil && becomes != spec.BecomesNumber {
			o.Width = num.Width(shape)
		}
		if becomes == spec.BecomesNothing {
			o.Why = graph.ProblemOf(n).Try
		}

		last := len(out) - 1
		if last >= 0 && out[last].Name == o.Name && out[last].Operator == o.Operator {
			o.Becomes, o.Why = out[last].Becomes, cmp.Or(out[last].Why, o.Why)
			out = out[:last]
		}
		if !slices.Contains(o.Becomes, becomes) {
			o.Becomes = append(o.Becomes, becomes)
		}

		out = append(out, o)
	}

	return out
}

// acceptDeep updates the operators of [View.Operators] for a model that was imported with
// bootstrapping, which computes those that the levelled sets cannot.
func acceptDeep(n *onnx.Node, becomes string) string {
	switch {
	case becomes != spec.BecomesNothing && becomes != spec.BecomesLost:
		return becomes
	case n.Kind() == onnx.Curve || n.Kind() == onnx.Other:
		return spec.BecomesCurve
	case n.Op == "Mul":
		return spec.BecomesProduct
	}
	return spec.BecomesMatrix
}
