package importer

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
		forms(recipe.Softmax),
		forms(recipe.Sigmoid),
		forms(recipe.Sigmoids),
		forms(recipe.Sigmoids, recipe.Shares),
		forms(recipe.LogSoftmax),
		forms(recipe.Margin),
		forms(recipe.Roots),
		forms(recipe.Exp),
		forms(recipe.Positive),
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
	*view
	answer graph.Answer
	want   outputs
}

// findEnding sets the view's ending. Its values must be those of n rows. If the scores are spread
// over several tensors, the view's model gets a tensor that joins them.
func (v *view) findEnding(n int) error {
	t := &tail{view: v, answer: graph.AnswerOf(v.model)}
	var err error
	if t.want, err = outputsOf(t.answer, v.values, n); err != nil {
		return err
	}
	var ok bool
	if v.ending, ok = t.votes(); ok {
		return nil
	}
	if t.answer.Numbers != "" {
		if v.ending, ok = t.search(); ok {
			return t.extend()
		}
	}
	if t.answer.Label != "" {
		t.answer.Numbers, t.want.numbers = "", num.Grid{Rows: n}
		if v.ending, ok = t.search(); ok {
			v.ending.alone = true
			return nil
		}
	}
	if err := graph.Analyse(v.model, t.answer.Outputs()[0], v.shape).Refusal(); err != nil {
		return err
	}
	return spec.Problem{
		What: "the model's outputs do not follow from one list of scores for each row",
		Try:  "export the model with its scores or probabilities as the only output",
	}
}

// search returns an ending that reproduces the outputs. It takes the earliest tensor from which one
// of [endings] does.
func (t *tail) search() (ending, bool) {
	all := cuts(t.model, t.answer.Outputs()...)
	if t.answer.Numbers == "" {
		slices.Reverse(all) // A label alone does not show that an offset is still missing.
	} else if !slices.Contains(all, t.answer.Numbers) {
		all = append(all, t.answer.Numbers)
	}
	weighted := func(tensor string) bool {
		return slices.ContainsFunc(graph.Needed(t.model, tensor), hasWeights)
	}
	if first := slices.IndexFunc(all, weighted); first > 0 && t.answer.Numbers != "" {
		all = all[first:] // Saturated probabilities can follow from the inputs by coincidence.
	}
	bias, lastWins := t.labelBias()
	for _, cut := range all {
		scores, ok := t.rowsOf(cut)
		if !ok || t.answer.Numbers == "" && !computable(t.model, cut) {
			continue
		}
		for _, mix := range [][]float64{{0, 1}, {-1, 1}, nil} {
			if mix != nil && scores.Cols != 2 {
				continue
			}
			for _, steps := range endings() {
				for _, least := range []bool{false, true} {
					e := ending{scores: cut, mix: mix, steps: steps, least: least, bias: bias, lastWins: lastWins}
					if t.fits(t.model, &e, scores) {
						return e, true
					}
				}
			}
		}
		if e, ok := t.platt(cut, scores); ok {
			return e, true
		}
	}
	return ending{}, false
}

// labelBias returns the constant that the file adds to its numbers before it takes the largest as
// the label, or nil. A classifier with a chosen threshold has one. lastWins reports that the last
// of equal sums is taken.
func (t *tail) labelBias() (bias []float64, lastWins bool) {
	made := graph.Producers(t.model)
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

	constant := t.model.Constants[sum.Inputs[1]]
	if numbers != t.answer.Numbers || constant == nil || len(constant.Values) != t.want.numbers.Cols {
		return nil, false
	}
	return constant.Values, choice.Int("select_last_index", 0) == 1
}

// rowsOf returns the values of a tensor that has numbers for each row.
func (t *tail) rowsOf(tensor string) (num.Grid, bool) {
	v := t.values[tensor]
	if v == nil || len(v.Values) == 0 || len(v.Shape) == 0 || v.Shape[0] != t.want.numbers.Rows {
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
func (t *tail) votes() (ending, bool) {
	labelOnly := *t
	labelOnly.answer.Numbers, labelOnly.want.numbers = "", num.Grid{Rows: t.want.numbers.Rows}
	for _, n := range graph.Needed(t.model, t.answer.Label) {
		if classes := n.Int("classes", 0); n.Op == "Votes" && classes > 2 && t.want.labels != nil {
			steps := []recipe.Line{&recipe.Votes{Classes: classes}}
			e := ending{scores: n.Inputs[0], steps: steps, alone: true}
			scores, ok := t.rowsOf(e.scores)
			ok = ok && labelOnly.fits(t.model, &e, scores)
			return e, ok
		}
	}
	return ending{}, false
}

// platt finds the probabilities of a support vector machine with two classes, which are a sigmoid
// of an affine function of its score. The label follows the sign of the score, so it is not always
// that of the larger probability.
func (t *tail) platt(cut string, scores num.Grid) (ending, bool) {
	p := t.want.numbers
	svm := func(n *onnx.Node) bool { return n.From == "SVMClassifier" }
	if scores.Cols != 1 || p.Cols != 2 || !slices.ContainsFunc(t.model.Nodes, svm) {
		return ending{}, false
	}
	// Fit a line to the logits. Those of confident answers are imprecise, and weigh little.
	var all, x, y, xx, xy float64
	for i, s := range scores.Values {
		no, yes := p.Row(i)[0], p.Row(i)[1]
		if w := no * no * yes * yes; w > 0 {
			logit := math.Log(yes / no)
			all, x, y, xx, xy = all+w, x+w*s, y+w*logit, xx+w*s*s, xy+w*s*logit
		}
	}
	factor := (all*xy - x*y) / (all*xx - x*x)
	e := ending{
		scores: cut, steps: forms(recipe.Sigmoid), mix: []float64{factor}, plus: (y - factor*x) / all,
		coupled: true,
	}
	unbiased := e
	atZero := e.numbers([]float64{0})
	e.bias = []float64{atZero[1], atZero[0]}
	if t.fits(t.model, &e, scores) {
		return e, true
	}
	ok := t.fits(t.model, &unbiased, scores)
	return unbiased, ok
}

const (
	// coupled is the same for probabilities that libsvm approximates iteratively.
	coupled = 5e-3
)

// fits reports whether an ending reproduces the outputs of a model, on the rows and on all others.
// It may set the ending's classes.
func (t *tail) fits(m *onnx.Model, e *ending, scores num.Grid) bool {
	var numbers [][]float64
	for i := range scores.Rows {
		numbers = append(numbers, e.numbers(scores.Row(i)))
		if !e.reproduces(numbers[i], t.want.numbers.Row(i), 1) {
			return false
		}
	}
	if t.want.labels == nil {
		return !e.least && t.accounts(m, *e)
	}
	classes := t.classes(*e, numbers)
	if len(classes) < 2 || len(classes) != len(numbers[0]) {
		return false
	}
	for i, row := range numbers {
		if !e.allows(row, classes, t.want.labels[i], 0) {
			return false
		}
	}
	e.classes = classes
	return t.accounts(m, *e)
}

// reproduces reports whether the ending's numbers for a row are those of the model, if it has any.
// The error of a number below unit is relative to unit.
func (e ending) reproduces(numbers, want []float64, unit float64) bool {
	tolerance := num.Tolerance
	if e.coupled {
		tolerance = coupled
	}
	if numbers == nil || e.bias != nil && len(e.bias) != len(numbers) {
		return false
	}
	if len(want) == 1 && len(numbers) == 2 && e.endsIn(recipe.Sigmoid, recipe.Margin) {
		numbers = numbers[1:] // The second of two classes stands for both.
	}
	return len(want) == 0 || slices.EqualFunc(numbers, want, func(have, want float64) bool {
		return have == want || math.Abs(have-want) <= tolerance*max(unit, math.Abs(want)) // false for NaN
	})
}

// allows reports whether a label is the one that the ending picks, or is tied with it up to
// rounding and a further slack.
func (e ending) allows(numbers []float64, classes []string, label string, slack float64) bool {
	at, top := slices.Index(classes, label), e.merit(numbers, e.best(numbers))
	return at >= 0 && top-e.merit(numbers, at) <= num.Tolerance*max(1, math.Abs(top))+slack
}

// classes returns the file's label for each number. If the graph does not show them, they are the
// labels that the file outputs when an ending picks that number.
func (t *tail) classes(e ending, numbers [][]float64) []string {
	if t.answer.Names != nil {
		return t.answer.Names
	}
	names := indices(len(numbers[0]))
	if t.answer.Indexed {
		return names
	}
	for i := range names {
		names[i] = "class " + names[i]
	}
	for i, row := range numbers {
		names[e.best(row)] = t.want.labels[i]
	}
	return names
}
