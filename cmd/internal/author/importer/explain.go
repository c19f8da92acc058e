package importer

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// The values of [Operator.Becomes].
const (
	// BecomesClient is done by the client before it encrypts, BecomesTail after it has decrypted.
	BecomesClient = "client"
	BecomesTail   = "tail"
	// BecomesMatrix, BecomesCurve, BecomesProduct and BecomesTrees are computed on encrypted numbers.
	BecomesMatrix  = "matrix"
	BecomesCurve   = "curve"
	BecomesProduct = "product"
	BecomesTrees   = "trees"
	// BecomesNumber is the same for all requests.
	BecomesNumber = "number"
	// BecomesNothing is refused, and BecomesLost depends on a refused operator.
	BecomesNothing = "refused"
	BecomesLost    = "lost"
)

// Operator describes how an operator of the model's file is computed. Becomes has several entries
// if the operator is translated to several nodes.
type Operator struct {
	Operator string   `json:"operator"`
	Name     string   `json:"name"`
	Becomes  []string `json:"becomes"`
	// Width is the number of its values for a row, or 0 if that is unknown.
	Width int `json:"width,omitempty"`
	// Why has the advice for a refused operator.
	Why string `json:"why,omitempty"`
}

// GraphText formats a graph as a table with a line for each operator.
func GraphText(graph []Operator) string {
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(w, "operator\tname\tnumbers\tbecomes")
	for _, o := range graph {
		width := ""
		if o.Width > 0 {
			width = fmt.Sprint(o.Width)
		}
		becomes := strings.Join(o.Becomes, ", ")
		if o.Why != "" {
			becomes += ": " + o.Why
		}
		_, _ = fmt.Fprintf(w, "%.40s\t%.60s\t%s\t%s\n", o.Operator, o.Name, width, becomes)
	}
	_ = w.Flush()
	return b.String()
}

// graph describes each operator. It uses synthetic rows if the table could not be read.
func (v *view) graph(ctx context.Context) []Operator {
	if v.found == nil && len(v.model.Unknown) == 0 && v.values == nil {
		if other := newView(v.whole); other.look(ctx, syntheticTable(v.whole)) == nil {
			v = other
		}
	}
	outputs := answerOf(v.model).outputs()
	if v.found == nil && len(outputs) > 0 {
		v.found = analyse(v.model, outputs[0], v.shape)
	}
	became := make(map[*onnx.Node]string)
	scores := outputs
	if v.ending.scores != "" {
		scores = []string{v.ending.scores}
	}
	for _, n := range needed(v.model, scores...) {
		if became[n] = v.found.became(n); v.deep {
			became[n] = acceptDeep(n, became[n])
		}
		if became[n] == BecomesClient { // with all that leads to it
			for _, earlier := range needed(v.model, n.Inputs...) {
				became[earlier] = BecomesClient
			}
		}
	}
	for _, n := range v.whole.Nodes {
		if !slices.Contains(v.model.Nodes, n) {
			became[n] = BecomesClient
		}
	}
	var out []Operator
	for _, n := range needed(v.whole, outputs...) {
		o := Operator{Operator: cmp.Or(n.From, n.Op), Name: n.Name}
		becomes := cmp.Or(became[n], BecomesTail)
		if shape := v.shape(n.Outputs[0]); shape != nil && becomes != BecomesNumber {
			o.Width = width(shape)
		}
		if becomes == BecomesNothing {
			o.Why = problemOf(n).Try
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

// became returns how a node before the scores is computed.
func (a *analysis) became(n *onnx.Node) string {
	if prepares(n) {
		return BecomesClient
	}
	produces := func(kind stepKind) bool {
		return slices.ContainsFunc(a.steps, func(s step) bool {
			return s.kind == kind && s.out == n.Outputs[0]
		})
	}
	switch f := a.facts[n.Outputs[0]]; {
	case n.Forest != nil:
		return BecomesTrees
	case f.kind == lost && slices.ContainsFunc(n.Inputs, a.isLost):
		return BecomesLost
	case f.kind == lost:
		return BecomesNothing
	case f.kind == fixed:
		return BecomesNumber
	case f.kind == curve || produces(stepCurve):
		return BecomesCurve
	case produces(stepProduct):
		return BecomesProduct
	}
	return BecomesMatrix
}
