package importer

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// countWords gives each row what the client makes of its texts, and returns the model from there
// on.
func (c *client) countWords(m *onnx.Model, rows [][]cell) (*onnx.Model, error) {
	if len(c.words) == 0 {
		return m, nil
	}
	var made []onnx.Value
	var names []string
	for _, w := range c.words {
		if err := w.settle(m); err != nil {
			return nil, err
		}
		made = append(made, onnx.Value{Name: w.made, Shape: []int{len(w.terms)}})
		names = append(names, w.made, w.node.Outputs[0])
	}
	values, err := m.Run(c.given(rows), names...)
	if err != nil {
		return nil, fmt.Errorf("count words: %w", err)
	}
	for _, w := range c.words {
		counts := gridOf(values[w.made])
		if counts.cols != len(w.terms) {
			return nil, Problem{What: fmt.Sprintf("%s outputs %d term counts, but its vocabulary has %d "+
				"terms", w.node.Name,
				counts.cols, len(w.terms))}
		}
		if w.log {
			counts = w.sublinear(gridOf(values[w.node.Outputs[0]]))
		}
		for i, row := range rows {
			row[w.column].counts = counts.row(i)
		}
		c.columns[w.column].input, c.columns[w.column].at = w.made, 0
	}
	m = m.From(made...)
	c.inputs = m.Inputs
	return m, nil
}

// settle finds out what follows from the counts alone up to where they are divided by their norm.
func (w *words) settle(m *onnx.Model) error {
	w.made = w.node.Outputs[0]
	follows := map[string]bool{w.made: true}
	for _, n := range m.Nodes {
		if slices.ContainsFunc(n.Inputs, func(in string) bool {
			return in != "" && !follows[in] && m.Constants[in] == nil
		}) || !slices.ContainsFunc(n.Inputs, func(in string) bool { return follows[in] }) {
			continue
		}
		if norm := normOf(n); norm != "" {
			w.norm, w.made = norm, n.Outputs[0]
			return w.weigh(m, n.Inputs[0])
		}
		for _, out := range n.Outputs {
			follows[out] = true
		}
	}
	return nil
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

// weigh finds out by what each count is multiplied on the way to a tensor. The same for all needs
// no weights, as the norm takes it out.
func (w *words) weigh(m *onnx.Model, to string) error {
	from, n := w.node.Outputs[0], len(w.terms)
	if to == from {
		return nil
	}
	t := &onnx.Tensor{Shape: []int{2, n}, Values: make([]float64, 2*n)}
	for i := range n {
		t.Values[i], t.Values[n+i] = 1, float64(i+2)
	}
	values, err := m.Run(map[string]*onnx.Tensor{from: t}, to)
	if err != nil {
		return err
	}
	out := gridOf(values[to])
	follows := func(f func(count float64) float64) bool {
		for i, v := range out.row(0) {
			want := v * f(float64(i+2)) / f(1)
			if out.cols != n || !(v > 0) || math.Abs(out.row(1)[i]-want) > exact*want {
				return false
			}
		}
		return true
	}
	// skl2onnx writes ln(1 + n) where scikit-learn has 1 + ln(n).
	w.log = follows(math.Log1p) || follows(func(n float64) float64 { return 1 + math.Log(n) })
	if !w.log && !follows(func(n float64) float64 { return n }) {
		return Problem{
			fmt.Sprintf("the transformation of the counts of %s before normalisation is not supported",
				w.node.Name), "use a TfidfVectorizer or a CountVectorizer",
		}
	}
	weights := out.row(0)
	first := weights[0]
	for i, v := range weights { // a recipe has room for few digits
		weights[i], _ = strconv.ParseFloat(strconv.FormatFloat(v/first, 'g', 6, 64), 64)
	}
	if slices.Max(weights) != slices.Min(weights) {
		w.weights = weights
	}
	return nil
}

// sublinear does with counts what the lines of a recipe do.
func (w *words) sublinear(counts grid) grid {
	out := newGrid(counts.rows, counts.cols)
	for i := range out.rows {
		sum, row := 0.0, out.row(i)
		for c, v := range counts.row(i) {
			if v == 0 {
				continue
			}
			row[c] = 1 + math.Log(v)
			if w.weights != nil {
				row[c] *= w.weights[c]
			}
			switch w.norm {
			case recipe.NormL1:
				sum += row[c]
			case recipe.NormL2:
				sum = math.Hypot(sum, row[c])
			default:
				sum = max(sum, row[c])
			}
		}
		for c := range row {
			row[c] /= max(sum, 0x1p-100)
		}
	}
	return out
}
