package importer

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

// graph describes each operator. It uses synthetic rows if the table could not be read.
func (v *view) graph(ctx context.Context) []spec.Operator {
	if v.found == nil && len(v.model.Unknown) == 0 && v.values == nil {
		if other := newView(v.whole); other.look(ctx, inputs.SyntheticTable(v.whole)) == nil {
			v = other
		}
	}
	outputs := graph.AnswerOf(v.model).Outputs()
	if v.found == nil && len(outputs) > 0 {
		v.found = graph.Analyse(v.model, outputs[0], v.shape)
	}
	became := make(map[*onnx.Node]string)
	scores := outputs
	if v.ending.scores != "" {
		scores = []string{v.ending.scores}
	}
	for _, n := range graph.Needed(v.model, scores...) {
		if became[n] = v.found.Becomes(n); v.deep {
			became[n] = acceptDeep(n, became[n])
		}
		if became[n] == spec.BecomesClient { // with all that leads to it
			for _, earlier := range graph.Needed(v.model, n.Inputs...) {
				became[earlier] = spec.BecomesClient
			}
		}
	}
	for _, n := range v.whole.Nodes {
		if !slices.Contains(v.model.Nodes, n) {
			became[n] = spec.BecomesClient
		}
	}
	var out []spec.Operator
	for _, n := range graph.Needed(v.whole, outputs...) {
		o := spec.Operator{Operator: cmp.Or(n.From, n.Op), Name: n.Name}
		becomes := cmp.Or(became[n], spec.BecomesTail)
		if shape := v.shape(n.Outputs[0]); shape != nil && becomes != spec.BecomesNumber {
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

// acceptDeep updates the operators of [view.graph] for a model that was imported with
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
