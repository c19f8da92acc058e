package importer

import (
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// ending is what the client does with the scores: from them on, nothing in the model is secret.
type ending struct {
	// scores is the tensor that is computed on encrypted numbers.
	scores string
	// mix, if not nil, makes one number of the scores: their sum, each times a number, plus another.
	mix  []float64
	plus float64
	// forms lead from the scores to the numbers that the model answers.
	forms []string
	// least tells that the smallest number is that of the label.
	least bool
	// near is how near the numbers come to the model's, if they are not the same.
	near float64
	// alone tells that the model's numbers are left out.
	alone bool
}

// endings are the ways from scores to numbers that are tried, the most usual first.
func endings() [][]string {
	return [][]string{
		{},
		{recipe.Softmax},
		{recipe.Sigmoid},
		{recipe.Sigmoids},
		{recipe.Sigmoids, recipe.Shares},
		{recipe.Margin},
		{recipe.Roots},
		{recipe.Exp},
		{recipe.Positive},
	}
}

// cuts returns the tensors that everything behind them follows from, in order.
func cuts(m *onnx.Model, outputs ...string) []string {
	nodes := needed(m, outputs...)
	last := make(map[string]int) // the last node that takes a tensor
	for i, n := range nodes {
		for _, in := range n.Inputs {
			last[in] = i
		}
	}
	for _, o := range outputs {
		last[o] = len(nodes)
	}
	live := make(map[string]bool)
	var out []string
	look := func() {
		for t := range live {
			if len(live) == 1 {
				out = append(out, t)
			}
		}
	}
	for _, in := range m.Inputs {
		live[in.Name] = true
	}
	look()
	for i, n := range nodes {
		for _, t := range n.Outputs {
			if at, used := last[t]; used && at > i {
				live[t] = true
			}
		}
		for _, in := range n.Inputs {
			if last[in] == i {
				delete(live, in)
			}
		}
		look()
	}
	return slices.Compact(out)
}

// apply does with scores what the recipe's line form does.
func apply(form string, x []float64) []float64 {
	sigmoid := func(v float64) float64 { return 1 / (1 + math.Exp(-v)) }
	each := func(f func(float64) float64) []float64 {
		out := make([]float64, len(x))
		for i, v := range x {
			out[i] = f(v)
		}
		return out
	}
	share := func(x []float64) []float64 {
		sum := 0.0
		for _, v := range x {
			sum += v
		}
		for i := range x {
			x[i] /= sum
		}
		return x
	}
	switch form {
	case recipe.Softmax:
		top := slices.Max(x)
		return share(each(func(v float64) float64 { return math.Exp(v - top) }))
	case recipe.Sigmoid:
		return []float64{sigmoid(-x[0]), sigmoid(x[0])}
	case recipe.Sigmoids:
		return each(sigmoid)
	case recipe.Shares:
		return share(each(func(v float64) float64 { return v }))
	case recipe.Margin:
		return []float64{-x[0], x[0]}
	case recipe.Roots:
		return each(func(v float64) float64 { return math.Sqrt(max(0, v)) })
	case recipe.Minus:
		return each(func(v float64) float64 { return -v })
	case recipe.Exp:
		return each(math.Exp)
	case recipe.Positive:
		return each(func(v float64) float64 { return max(0, v) })
	}
	return x
}

func applyAll(forms []string, x []float64) []float64 {
	for _, f := range forms {
		x = apply(f, x)
	}
	return x
}

// answer is what a model promises.
type answer struct {
	// numbers and label are outputs; one of them may be empty.
	numbers, label string
	// names are the labels in the order of the numbers; nil if the file has none.
	names []string
}

// answerOf finds the label and the numbers among a model's outputs.
func answerOf(m *onnx.Model) answer {
	var a answer
	for _, o := range m.Outputs {
		whole := o.Type == onnx.Text || o.Type == onnx.Whole
		switch {
		case whole && a.label == "" && width(o.Shape) == 1:
			a.label = o.Name
		case !whole && a.numbers == "":
			a.numbers, a.names = o.Name, o.Labels
		}
	}
	return a
}

func (a answer) outputs() []string {
	return slices.DeleteFunc([]string{a.numbers, a.label}, func(t string) bool { return t == "" })
}

// findEnding returns the first tensor from which a form leads to what the model answers, on all
// rows. There is always one: the numbers themselves.
func findEnding(m *onnx.Model, a answer, values map[string]*onnx.Tensor) (ending, bool) {
	all := cuts(m, a.outputs()...)
	if a.numbers == "" {
		slices.Reverse(all) // a label alone says nothing of an offset that is still missing
	}
	for _, cut := range all {
		t := values[cut]
		if t == nil || t.Values == nil || len(t.Shape) == 0 || a.numbers == "" && !computable(m, cut) {
			continue
		}
		scores := gridOf(t)
		for _, mix := range [][]float64{{0, 1}, {-1, 1}, nil} {
			if mix != nil && scores.cols != 2 {
				continue
			}
			for _, forms := range endings() {
				e := ending{scores: cut, mix: mix, forms: forms}
				if e.fits(scores, a, values) {
					return e, true
				}
				if e.least = true; a.label != "" && e.fits(scores, a, values) {
					return e, true
				}
			}
		}
		if e, ok := calibrated(cut, scores, a, values); ok {
			return e, true
		}
	}
	if a.numbers == "" || a.label == "" {
		return ending{}, false
	}
	e, ok := findEnding(m, answer{label: a.label, names: a.names}, values)
	e.alone = ok
	return e, ok
}

// computable reports whether nothing before a tensor is of a kind that cannot be computed.
func computable(m *onnx.Model, tensor string) bool {
	return !slices.ContainsFunc(needed(m, tensor), func(n *onnx.Node) bool {
		return n.Kind() == onnx.Other && !prepares(n) && n.Forest == nil
	})
}

// calibrated finds probabilities that are a sigmoid of a score times a number, plus another.
func calibrated(
	cut string, scores grid, a answer, values map[string]*onnx.Tensor,
) (ending, bool) {
	if scores.cols != 1 || a.numbers == "" || gridOf(values[a.numbers]).cols != 2 {
		return ending{}, false
	}
	p := gridOf(values[a.numbers])
	// A line through the logits; sure answers say little of it.
	var all, x, y, xx, xy float64
	for i, s := range scores.v {
		no, yes := p.row(i)[0], p.row(i)[1]
		if w := no * no * yes * yes; w > 0 {
			logit := math.Log(yes / no)
			all, x, y, xx, xy = all+w, x+w*s, y+w*logit, xx+w*s*s, xy+w*s*logit
		}
	}
	factor := (all*xy - x*y) / (all*xx - x*x)
	e := ending{
		scores: cut, forms: []string{recipe.Sigmoid}, mix: []float64{factor}, plus: (y - factor*x) / all,
		near: coupled,
	}
	if !e.fits(scores, answer{numbers: a.numbers}, values) {
		return e, false
	}
	differ := 0 // the library takes the label of the score, not of the probability
	for i := range scores.rows {
		at := e.best(e.numbers(scores.row(i)))
		differ += btoi(a.label != "" && a.names != nil && a.names[at] != textOf(values[a.label], i))
	}
	return e, float64(differ) <= calibratedMax*float64(scores.rows)
}

// calibratedMax is how many rows may have another label than that of their larger probability.
const calibratedMax = 0.01

func gridOf(t *onnx.Tensor) grid { return grid{t.Shape[0], width(t.Shape[1:]), t.Values} }

const (
	// exact is how near a form must come to the model's numbers: both are computed in float64.
	exact = 1e-5
	// coupled is the same for probabilities that a library approaches in steps.
	coupled = 5e-3
)

// numbers returns what the client makes of the scores of one row.
func (e ending) numbers(scores []float64) []float64 {
	if e.mix != nil {
		sum := e.plus
		for i, by := range e.mix {
			sum += by * scores[i]
		}
		scores = []float64{sum}
	}
	if len(e.forms) > 0 && (e.forms[0] == recipe.Sigmoid || e.forms[0] == recipe.Margin) &&
		len(scores) != 1 {
		return nil
	}
	return applyAll(e.forms, scores)
}

// best returns the place of the label among the numbers.
func (e ending) best(numbers []float64) int {
	at := 0
	for i, v := range numbers {
		if v > numbers[at] && !e.least || v < numbers[at] && e.least {
			at = i
		}
	}
	return at
}

func (e ending) fits(scores grid, a answer, values map[string]*onnx.Tensor) bool {
	var want grid
	if a.numbers != "" {
		want = gridOf(values[a.numbers])
	}
	names := a.names
	for i := range scores.rows {
		have := e.numbers(scores.row(i))
		if have == nil {
			return false
		}
		if a.numbers != "" {
			if len(have) == 2 && want.cols == 1 { // the second of two classes stands for both
				have = have[1:]
			}
			if len(have) != want.cols {
				return false
			}
			for j, v := range want.row(i) {
				if !(math.Abs(have[j]-v) <= max(exact, e.near)*max(1, math.Abs(v))) { // also refuses NaN
					return false
				}
			}
		}
		if a.label == "" {
			continue
		}
		full := e.numbers(scores.row(i))
		if len(full) < 2 || names != nil && len(names) != len(full) {
			return false
		}
		if names != nil && names[e.best(full)] != textOf(values[a.label], i) {
			return false
		}
	}
	return true
}

// textOf returns an element of a tensor of labels as text.
func textOf(t *onnx.Tensor, i int) string {
	if t.Texts != nil {
		return t.Texts[i]
	}
	return number(t.Values[i])
}
