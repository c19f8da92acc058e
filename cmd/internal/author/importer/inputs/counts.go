package inputs

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// CountWords fills in the counts of each row's texts, and returns the part of the model that takes
// these counts.
func (c *Client) CountWords(m *onnx.Model, rows [][]Cell) (*onnx.Model, error) {
	if len(c.Words) == 0 {
		return m, nil
	}

	var made []onnx.Value
	var names []string
	for _, w := range c.Words {
		texts := make([]string, len(rows))
		for i, row := range rows {
			texts[i] = row[w.Column].Text
		}

		w.findStopWords(texts)
		if err := w.settle(m); err != nil {
			return nil, err
		}

		made = append(made, onnx.Value{Name: w.made, Shape: []int{len(w.Terms)}})
		names = append(names, w.made)
	}

	values, err := m.Run(c.Given(rows), names...)
	if err != nil {
		return nil, fmt.Errorf("count words: %w", err)
	}

	for _, w := range c.Words {
		counts := graph.GridOf(values[w.made])
		if counts.Cols != len(w.Terms) {
			return nil,
				spec.Problem{What: fmt.Sprintf("%s outputs %d term counts, but its vocabulary has %d "+
					"terms", w.node.Name,
					counts.Cols, len(w.Terms))}
		}

		for i, row := range rows {
			row[w.Column].Counts = counts.Row(i)
		}

		c.Columns[w.Column].input = w.made
		c.Columns[w.Column].at = 0
	}

	m = m.From(made...)
	c.Inputs = m.Inputs
	return m, nil
}

// settle finds the steps after the counts that the client computes: the element-wise ones up to a
// norm, or else up to the last one that is not linear.
func (w *Words) settle(m *onnx.Model) error {
	w.made = w.node.Outputs[0]
	before := w.node
	for {
		n := onlyUser(m, before.Outputs[0])
		if n == nil {
			break
		}
		if norm := normOf(n); norm != "" {
			w.Norm, w.made = norm, n.Outputs[0]
			return w.weigh(m, n.Inputs[0])
		}

		switch n.Op {
		case "Log":
			w.repairLog(m, before, n)
			w.made = n.Outputs[0]
		case "Cast":
			w.made = n.Outputs[0]
		case "Identity", "Concat", "Reshape", "Flatten", "Add", "Sub", "Mul", "Div", "Max":
		default:
			return w.weigh(m, w.made)
		}

		before = n
	}

	return w.weigh(m, w.made)
}

// onlyUser returns the node that takes a tensor, if there is only one, its other inputs are
// constants, and it has one output.
func onlyUser(m *onnx.Model, tensor string) (user *onnx.Node) {
	other := func(in string) bool { return in != "" && in != tensor && m.Constants[in] == nil }
	for _, n := range m.Nodes {
		if !slices.Contains(n.Inputs, tensor) {
			continue
		}
		if user != nil || slices.ContainsFunc(n.Inputs, other) || len(n.Outputs) != 1 {
			return nil
		}
		user = n
	}
	return user
}

// repairLog replaces ln(1 + n), which skl2onnx writes for sublinear_tf, by 1 + ln(n).
func (w *Words) repairLog(m *onnx.Model, before, log *onnx.Node) {
	if before.Op != "Add" {
		return
	}

	added := cmp.Or(m.Constants[before.Inputs[1]], m.Constants[before.Inputs[0]])
	if added == nil || slices.ContainsFunc(added.Values, func(v float64) bool { return v != 1 }) {
		return
	}

	log.SetCurve(func(sum float64) float64 { return sublinear(sum - 1) })
	w.notes = append(w.notes, fmt.Sprintf("a term that occurs n times in %q counts 1 + ln(n), as in "+
		"scikit-learn; skl2onnx writes ln(1 + n) into the file", w.field))
}

func sublinear(count float64) float64 {
	if count == 0 {
		return 0
	}
	return 1 + math.Log(count)
}

// normOf returns the norm that a node divides by.
func normOf(n *onnx.Node) string {
	switch {
	case n.Op == "Normalizer":
		return map[string]string{
			"L1": recipe.NormL1, "L2": recipe.NormL2, "MAX": recipe.NormMax,
		}[n.Text("norm", "MAX")]
	case n.Op == "LpNormalization" && n.Int("p", 2) == 2:
		return recipe.NormL2
	case n.Op == "LpNormalization":
		return recipe.NormL1
	}
	return ""
}

// weigh finds the function and the weights that lead from the counts to a tensor. Equal weights are
// left out, since the norm cancels them.
func (w *Words) weigh(m *onnx.Model, to string) error {
	from, n := w.node.Outputs[0], len(w.Terms)
	if to == from {
		return nil
	}

	counts := num.NewGrid(3, n)
	for i := range n {
		counts.Row(0)[i], counts.Row(1)[i] = 1, float64(i+2)
	}

	given := map[string]*onnx.Tensor{from: {Shape: []int{3, n}, Values: counts.Values}}
	values, err := m.Run(given, to)
	if err != nil {
		return err
	}

	out := graph.GridOf(values[to])
	follows := func(f func(count float64) float64) bool {
		if out.Rows != 3 || out.Cols != n {
			return false
		}
		for i, count := range counts.Values {
			weight := out.Values[i%n]
			if !(weight > 0 && math.Abs(out.Values[i]-weight*f(count)) <= num.Tolerance*weight*f(count)) ||
				w.Norm == "" && math.Abs(weight-1) > num.Tolerance {
				return false
			}
		}
		return true
	}

	switch {
	case follows(func(count float64) float64 { return count }):
	case follows(func(count float64) float64 { return min(count, 1) }):
		w.function = recipe.Once
	case follows(sublinear):
		w.function = recipe.Log
	case w.Norm == "":
		w.made = from // the node may be able to compute it
		return nil
	default:
		return spec.Problem{
			What: fmt.Sprintf("the transformation of the counts of %s before normalisation is not supported",
				w.node.Name),
			Try: "use a TfidfVectorizer or a CountVectorizer",
		}
	}

	weights := slices.Clone(out.Row(0))
	first := weights[0]
	for i, v := range weights { // a recipe has room for few digits
		weights[i], _ = strconv.ParseFloat(strconv.FormatFloat(v/first, 'g', 6, 64), 64)
	}

	if w.Norm != "" && slices.Max(weights) != slices.Min(weights) {
		w.Weights = weights
	}
	return nil
}
