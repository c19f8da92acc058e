package split

import (
	"maps"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// endings returns the usual steps from scores to numbers, in the order in which they are tried.
func endings() [][]recipe.Line {
	return [][]recipe.Line{
		nil,
		Forms(recipe.Softmax),
		Forms(recipe.Sigmoid),
		Forms(recipe.Sigmoids),
		Forms(recipe.Sigmoids, recipe.Shares),
		Forms(recipe.LogSoftmax),
		Forms(recipe.Margin),
		Forms(recipe.Roots),
		Forms(recipe.Exp),
		Forms(recipe.Positive),
	}
}

// cuts returns, in order, the tensors through which all paths to the outputs lead.
func cuts(m *onnx.Model, outputs ...string) []string {
	nodes := graph.Needed(m, outputs...)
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
		if len(live) == 1 {
			out = slices.AppendSeq(out, maps.Keys(live))
		}
	}

	for _, in := range m.Inputs {
		if _, used := last[in.Name]; used {
			live[in.Name] = true
		}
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

// tail searches for the ending of a model. It tests candidates against the model's outputs for the
// rows, and then against its graph.
type tail struct {
	*View
	answer graph.Answer
	want   Outputs
}

// findEnding sets the view's ending. Its values must be those of n rows. If the scores are spread
// over several tensors, the view's model gets a tensor that joins them.
func (v *View) findEnding(n int) error {
	t := &tail{View: v, answer: graph.AnswerOf(v.Model)}
	var err error
	t.want, err = outputsOf(t.answer, v.Values, n)
	if err != nil {
		return err
	}

	var ok bool
	v.Ending, ok = t.votes()
	if ok {
		return nil
	}

	if t.answer.Numbers != "" {
		v.Ending, ok = t.search()
		if ok {
			return t.extend()
		}
	}

	if t.answer.Label != "" {
		t.answer.Numbers = ""
		t.want.Numbers = num.Grid{Rows: n}
		v.Ending, ok = t.search()
		if ok {
			v.Ending.Alone = true
			return nil
		}
	}

	if err := graph.Analyse(v.Model, t.answer.Outputs()[0], v.Shape).Refusal(); err != nil {
		return err
	}

	return spec.Problem{
		What: "the model's outputs do not follow from one list of scores for each row",
		Try:  "export the model with its scores or probabilities as the only output",
	}
}

// search returns an ending that reproduces the outputs. It takes the earliest tensor from which one
// of [endings] does.
func (t *tail) search() (Ending, bool) {
	all := cuts(t.Model, t.answer.Outputs()...)
	if t.answer.Numbers == "" {
		slices.Reverse(all) // A label alone does not show that an offset is still missing.
	} else if !slices.Contains(all, t.answer.Numbers) {
		all = append(all, t.answer.Numbers)
	}

	weighted := func(tensor string) bool {
		return slices.ContainsFunc(graph.Needed(t.Model, tensor), hasWeights)
	}
	if first := slices.IndexFunc(all, weighted); first > 0 && t.answer.Numbers != "" {
		all = all[first:] // Saturated probabilities can follow from the inputs by coincidence.
	}

	bias, lastWins := t.labelBias()
	for _, cut := range all {
		scores, ok := t.rowsOf(cut)
		if !ok || t.answer.Numbers == "" && !computable(t.Model, cut) {
			continue
		}

		for _, mix := range [][]float64{{0, 1}, {-1, 1}, nil} {
			if mix != nil && scores.Cols != 2 {
				continue
			}
			for _, steps := range endings() {
				for _, least := range []bool{false, true} {
					e := Ending{Scores: cut, Mix: mix, Steps: steps, Least: least, Bias: bias, lastWins: lastWins}
					if t.fits(t.Model, &e, scores) {
						return e, true
					}
				}
			}
		}

		if e, ok := t.platt(cut, scores); ok {
			return e, true
		}
	}

	return Ending{}, false
}

// labelBias returns the constant that the file adds to its numbers before it takes the largest as
// the label, or nil. A classifier with a chosen threshold has one. lastWins reports that the last
// of equal sums is taken.
func (t *tail) labelBias() (bias []float64, lastWins bool) {
	made := graph.Producers(t.Model)
	choice := made[t.answer.Label]
	if choice != nil && choice.Op == "Gather" {
		choice = made[choice.Inputs[1]]
	}
	if choice == nil || choice.Op != "ArgMax" {
		return nil, false
	}

	sum := made[choice.Inputs[0]]
	if sum == nil || sum.Op != "Add" {
		return nil, false
	}
	numbers := sum.Inputs[0]
	if n := made[numbers]; numbers != t.answer.Numbers && n != nil &&
		(n.Op == "Cast" || n.Op == "Identity") {
		numbers = n.Inputs[0]
	}

	constant := t.Model.Constants[sum.Inputs[1]]
	if numbers != t.answer.Numbers || constant == nil || len(constant.Values) != t.want.Numbers.Cols {
		return nil, false
	}
	return constant.Values, choice.Int("select_last_index", 0) == 1
}

// rowsOf returns the values of a tensor that has numbers for each row.
func (t *tail) rowsOf(tensor string) (num.Grid, bool) {
	v := t.Values[tensor]
	if v == nil || len(v.Values) == 0 || len(v.Shape) == 0 || v.Shape[0] != t.want.Numbers.Rows {
		return num.Grid{}, false
	}
	return graph.GridOf(v), true
}

// computable reports whether the client or the node can compute every operator before a tensor.
func computable(m *onnx.Model, tensor string) bool {
	return !slices.ContainsFunc(graph.Needed(m, tensor), func(n *onnx.Node) bool {
		return n.Kind() == onnx.Other && !graph.Prepares(n) && n.Forest == nil
	})
}

// votes finds the label of a support vector machine with more than two classes, which has a score
// for each pair of them.
func (t *tail) votes() (Ending, bool) {
	labelOnly := *t
	labelOnly.answer.Numbers, labelOnly.want.Numbers = "", num.Grid{Rows: t.want.Numbers.Rows}
	for _, n := range graph.Needed(t.Model, t.answer.Label) {
		if classes := n.Int("classes", 0); n.Op == "Votes" && classes > 2 && t.want.Labels != nil {
			steps := []recipe.Line{&recipe.Votes{Classes: classes}}
			e := Ending{Scores: n.Inputs[0], Steps: steps, Alone: true}
			scores, ok := t.rowsOf(e.Scores)
			ok = ok && labelOnly.fits(t.Model, &e, scores)
			return e, ok
		}
	}

	return Ending{}, false
}

// platt finds the probabilities of a support vector machine with two classes, which are a sigmoid
// of an affine function of its score. The label follows the sign of the score, so it is not always
// that of the larger probability.
func (t *tail) platt(cut string, scores num.Grid) (Ending, bool) {
	p := t.want.Numbers
	svm := func(n *onnx.Node) bool { return n.From == "SVMClassifier" }
	if scores.Cols != 1 || p.Cols != 2 || !slices.ContainsFunc(t.Model.Nodes, svm) {
		return Ending{}, false
	}

	// Fit a line to the logits. Those of confident answers are imprecise, and weigh little.
	var all, x, y, xx, xy float64
	for i, s := range scores.Values {
		no := p.Row(i)[0]
		yes := p.Row(i)[1]
		if w := no * no * yes * yes; w > 0 {
			logit := math.Log(yes / no)
			all += w
			x += w * s
			y += w * logit
			xx += w * s * s
			xy += w * s * logit
		}
	}

	factor := (all*xy - x*y) / (all*xx - x*x)
	e := Ending{
		Scores: cut, Steps: Forms(recipe.Sigmoid), Mix: []float64{factor}, Plus: (y - factor*x) / all,
		coupled: true,
	}

	unbiased := e
	atZero := e.Numbers([]float64{0})
	e.Bias = []float64{atZero[1], atZero[0]}
	if t.fits(t.Model, &e, scores) {
		return e, true
	}

	ok := t.fits(t.Model, &unbiased, scores)
	return unbiased, ok
}

const (
	// coupled is the same for probabilities that libsvm approximates iteratively.
	coupled = 5e-3
)

// fits reports whether an ending reproduces the outputs of a model, on the rows and on all others.
// It may set the ending's classes.
func (t *tail) fits(m *onnx.Model, e *Ending, scores num.Grid) bool {
	var numbers [][]float64
	for i := range scores.Rows {
		numbers = append(numbers, e.Numbers(scores.Row(i)))
		if !e.reproduces(numbers[i], t.want.Numbers.Row(i), 1) {
			return false
		}
	}

	if t.want.Labels == nil {
		return !e.Least && t.accounts(m, *e)
	}

	classes := t.classes(*e, numbers)
	if len(classes) < 2 || len(classes) != len(numbers[0]) {
		return false
	}

	for i, row := range numbers {
		if !e.allows(row, classes, t.want.Labels[i], 0) {
			return false
		}
	}

	e.Classes = classes
	return t.accounts(m, *e)
}

// reproduces reports whether the ending's numbers for a row are those of the model, if it has any.
// The error of a number below unit is relative to unit.
func (e Ending) reproduces(numbers, want []float64, unit float64) bool {
	tolerance := num.Tolerance
	if e.coupled {
		tolerance = coupled
	}
	if numbers == nil || e.Bias != nil && len(e.Bias) != len(numbers) {
		return false
	}
	if len(want) == 1 && len(numbers) == 2 && e.EndsIn(recipe.Sigmoid, recipe.Margin) {
		numbers = numbers[1:] // The second of two classes stands for both.
	}

	return len(want) == 0 || slices.EqualFunc(numbers, want, func(have, want float64) bool {
		return have == want || math.Abs(have-want) <= tolerance*max(unit, math.Abs(want)) // false for NaN
	})
}

// allows reports whether a label is the one that the ending picks, or is tied with it up to
// rounding and a further slack.
func (e Ending) allows(numbers []float64, classes []string, label string, slack float64) bool {
	at := slices.Index(classes, label)
	top := e.Merit(numbers, e.Best(numbers))
	return at >= 0 && top-e.Merit(numbers, at) <= num.Tolerance*max(1, math.Abs(top))+slack
}

// classes returns the file's label for each number. If the graph does not show them, they are the
// labels that the file outputs when an ending picks that number.
func (t *tail) classes(e Ending, numbers [][]float64) []string {
	if t.answer.Names != nil {
		return t.answer.Names
	}

	names := Indices(len(numbers[0]))
	if t.answer.Indexed {
		return names
	}

	for i := range names {
		names[i] = "class " + names[i]
	}

	for i, row := range numbers {
		names[e.Best(row)] = t.want.Labels[i]
	}

	return names
}
