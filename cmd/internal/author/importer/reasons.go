package importer

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/attribution"
	"github.com/cerberus-host/cerberus/cmd/internal/author/sealing"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// A Reason is a named group of the model's columns.
type Reason struct {
	Name    string
	Columns []string
}

// Reasons describes the reasons that a sealed Brain gives with each score.
type Reasons struct {
	about.Reasons
	attribution.Agreement

	// Speedup is the result of [attribution.Forest.Speedup].
	Speedup float64 `json:"imitation_speedup"`
	// Weights is the source of the weights with which the average score is taken: "model",
	// "training rows", "import rows" or "baselines". Unrecorded has the groups for which the model
	// records none.
	Weights    string   `json:"weights"`
	Unrecorded []string `json:"unrecorded_weights,omitempty"`
}

// The values of [Reasons.Weights].
const (
	weightsOfModel    = "model"
	weightsOfTraining = "training rows"
	weightsOfImport   = "import rows"
	// A scorecard with reason codes has a baseline for each term instead of weights.
	weightsOfBaselines = "baselines"
)

// count returns the number of groups. r may be nil.
func (r *Reasons) count() int {
	if r == nil {
		return 0
	}
	return len(r.Groups)
}

// checkReasons refuses reasons for a Brain that cannot have them.
func (o Options) checkReasons(trees bool) error {
	switch {
	case o.Reasons == nil && o.Adverse != "":
		return Problem{"--adverse applies only to reasons", "omit it"}
	case o.Reasons == nil:
	case !o.Sealed:
		return Problem{
			"a public Brain needs no --reason, because clients explain it themselves",
			"add --sealed",
		}
	case !trees:
		return Problem{
			"only trees and scorecards give reasons",
			"omit --reason, or import a linear model as PMML, or with additive=True in Python's export",
		}
	case o.wantsGrid():
		return Problem{"only exact trees give reasons", "omit --grid, --edges and --params"}
	}
	return nil
}

// findReasons gives each leaf of a normalised ensemble an effect for each group of columns.
func (s *sealer) findReasons(ctx context.Context, e *ensemble, t *table) error {
	s.options.Progress("fitting the reasons")
	r := new(Reasons)
	f := new(attribution.Forest)
	if err := r.group(f, e, t.client, s.options.Reasons); err != nil {
		return err
	}
	weights, err := s.adverseScore(r, e.scores(t, s.known))
	if err != nil {
		return err
	}
	for _, from := range e.trees {
		to := make(attribution.Tree, len(from))
		for i, n := range from {
			to[i] = attribution.Node{Column: f.Columns[n.column], Yes: n.yes, Cover: n.cover}
			for k, v := range n.values {
				to[i].Value += float64(weights[k] * e.gains[k] * v)
			}
			if answer, column := n.stepFunction(), n.column; n.values == nil {
				to[i].Test = func(row []float64) bool { return answer.at(row[column]) }
			}
		}
		f.Trees = append(f.Trees, to)
	}

	var rows, known, heldOut [][]float64
	for _, row := range t.rows {
		rows = append(rows, t.client.numbers(row))
	}
	for _, i := range s.known {
		known = append(known, rows[i])
	}
	for _, i := range cut(len(rows)).report {
		heldOut = append(heldOut, rows[i])
	}

	r.weigh(f, t.training, known)
	if err := f.Fit(ctx, known); err != nil {
		return err
	}
	r.FitError = roundUp(f.FitError)
	r.Agreement = f.Agreement(heldOut, r.FitError)
	r.Speedup = f.Speedup(rows)
	e.reasons = r

	for k, fitted := range f.Trees {
		for i, n := range fitted {
			e.trees[k][i].effects = n.Effects
		}
	}
	e.chooseReasonGain()
	return nil
}

// chooseReasonGain sets the gain of the leaves' effects. All groups share it, so that the module
// does not show which of them matter most.
func (e *ensemble) chooseReasonGain() {
	groups := e.reasons.count()
	bounds := make([]float64, 2*groups)
	for _, t := range e.trees {
		largest := make([]float64, len(bounds))
		for _, n := range t {
			for g := 0; g < groups && n.values != nil; g++ {
				largest[2*g] = max(largest[2*g], n.effects[g])
				largest[2*g+1] = max(largest[2*g+1], -n.effects[g])
			}
		}
		addScaled(bounds, 1, largest)
	}
	e.reasons.Gain = sealing.PublicGain(slices.Max(bounds))
}

// weigh gives weights to the trees that record none: those of the training rows or, if there are
// none, those of the import's rows.
func (r *Reasons) weigh(f *attribution.Forest, training, known [][]float64) {
	// A sample misses rare leaves, so each leaf then starts with a part of a row.
	const samplePrior = 0.25

	var groups []int
	if training != nil {
		r.Weights = weightsOfTraining
		groups = f.Weigh(training, 0)
	} else {
		r.Weights = weightsOfImport
		groups = f.Weigh(known, samplePrior)
	}

	if len(groups) == 0 {
		r.Weights = weightsOfModel
	}
	for _, g := range groups {
		r.Unrecorded = append(r.Unrecorded, r.Groups[g])
	}
}

// numbers returns a row with each category replaced by its index.
func (c *client) numbers(row []cell) []float64 {
	out := make([]float64, len(row))
	for i, v := range row {
		out[i] = v.number
		if values := c.columns[i].values; values != nil {
			out[i] = float64(slices.Index(values, v.text))
		}
	}
	return out
}

// reasonNames returns the reason of each column that has one. An engineered column without one
// inherits that of its operands.
func (c *client) reasonNames(reasons []Reason) (map[string]string, error) {
	names := make(map[string]string)
	for _, reason := range reasons {
		for _, name := range reason.Columns {
			switch {
			case !abi.ValidLabel(reason.Name):
				return nil, Problem{
					fmt.Sprintf("the reason %.80q cannot be displayed safely", reason.Name),
					"give it a name of at most 256 bytes without invisible characters",
				}
			case c.columnNamed(name) < 0:
				return nil, Problem{
					fmt.Sprintf("%.80q in the reason %q is no column of the model", name, reason.Name),
					"spell it as the rows do",
				}
			case names[name] != "":
				return nil, Problem{fmt.Sprintf("%q is repeated in the reasons", name), "give it one reason"}
			}
			names[name] = reason.Name
		}
	}
	for _, e := range c.engineered {
		name := c.columns[e.column].name
		if names[name] != "" {
			continue
		}
		for _, operand := range c.readBy(e.root) {
			names[name] = cmp.Or(names[name], names[operand])
			if cmp.Or(names[operand], names[name]) != names[name] {
				return nil, Problem{
					fmt.Sprintf("the formula of %q reads columns of several reasons", name),
					"add it to one reason",
				}
			}
		}
	}
	return names, nil
}

// group assigns the tested columns to their groups. A column that no reason names is its own group.
func (r *Reasons) group(f *attribution.Forest, e *ensemble, c *client, reasons []Reason) error {
	names, err := c.reasonNames(reasons)
	if err != nil {
		return err
	}
	f.Columns, f.GroupOf = sequence(len(c.columns)), slices.Repeat([]int{-1}, len(c.columns))
	for i, col := range c.columns {
		if _, tested := e.reaches[feature{column: i}]; !tested {
			continue
		}
		read := []string{col.name}
		if col.formula != nil {
			read = c.readBy(col.formula)
		}
		for _, name := range read {
			if names[name] == "" {
				names[name] = name
			}
			if names[name] != names[read[0]] {
				return Problem{"a step before the trees combines " + list(read), "give them the same reason"}
			}
		}
		if !slices.Contains(r.Groups, names[read[0]]) {
			r.Groups = append(r.Groups, names[read[0]])
		}
		f.Columns[i] = c.columnNamed(read[0])
		f.GroupOf[f.Columns[i]] = slices.Index(r.Groups, names[read[0]])
	}
	if f.Groups = len(r.Groups); f.Groups+len(e.offset) > forest.ScoresMax {
		return Problem{
			fmt.Sprintf("there are %d reasons, counting each column without one (%s)", f.Groups,
				list(r.Groups)),
			fmt.Sprintf("put the columns into at most %d groups", forest.ScoresMax-len(e.offset)),
		}
	}
	return nil
}

// adverseScore sets the target of the reasons, and returns the weights of the sum of scores that
// they divide. A weight is the mean slope of the adverse number in that score over the rows, so a
// single score gets a sign, and the folds of a mean get about equal shares.
func (s *sealer) adverseScore(r *Reasons, scores grid) ([]float64, error) {
	j, adverse := s.judge, s.options.Adverse
	target, sign := findLabel(adverse, j.labels), 1.0
	switch {
	case len(j.numbers) > 1:
		return nil, Problem{"reasons explain a single number", "train one model for each target"}
	case j.labels == nil && (adverse == "" || adverse == "high" || adverse == "low"):
		target, r.Target, r.Low = 0, j.numbers[0], adverse == "low"
		sign = float64(1 - 2*btoi(r.Low))
	case j.labels == nil:
		return nil, Problem{"--adverse names no direction", "set it to high or low"}
	case adverse == "" && len(j.labels) == 2 && slices.Contains([]string{"0", "False"}, j.labels[0]):
		target, r.Target = 1, j.labels[1]
	case adverse == "" || target < 0:
		return nil, Problem{
			"reasons need the label of a refusal",
			"set --adverse to one of " + list(j.labels),
		}
	default:
		r.Target = j.labels[target]
	}
	curved := func(line recipe.Line) bool {
		step, ok := line.(*recipe.Apply)
		return !ok || step.Function != recipe.ApplyClip
	}
	if r.Scale = "score"; len(j.ending.steps) == 1 && j.ending.endsIn(recipe.Sigmoid) {
		r.Scale = "log-odds"
	} else if j.labels == nil && !slices.ContainsFunc(j.ending.steps, curved) {
		r.Scale = "number"
	}
	weights, total := make([]float64, scores.cols), 0.0
	for k := range weights {
		weights[k] = j.ending.slope(scores, k, target)
		total += math.Abs(weights[k])
	}
	if total == 0 || !finite(total) {
		return nil, Problem{"the answer hardly changes in these rows", "provide more varied rows"}
	}
	for k, w := range weights { // Rounding removes the machine's own exponential function.
		weights[k] = math.Round(1024*sign*w/total) / 1024
	}
	return weights, nil
}

// slope returns the ratio of a number's change to that of score k, if each row gets that score from
// the next row.
func (e ending) slope(scores grid, k, number int) float64 {
	rise, run := 0.0, 0x1p-500
	for i := range scores.rows - 1 {
		row, moved := scores.row(i), slices.Clone(scores.row(i))
		moved[k] = scores.row(i + 1)[k]
		rise += math.Copysign(1, moved[k]-row[k]) * (e.numbers(moved)[number] - e.numbers(row)[number])
		run += math.Abs(moved[k] - row[k])
	}
	return rise / run
}

// warnings returns the report's warnings about the reasons.
func (r *Reasons) warnings() (out []string) {
	if r.Weights == weightsOfImport {
		out = append(out, fmt.Sprintf("the model records no training weights for %s, so the import's "+
			"rows stand in for the average row, and another import can give other reasons; pass the "+
			"rows of training with --training-rows", quoteNames(r.Unrecorded)))
	}

	const manyUnexplained = 0.1
	if r.Unexplained > manyUnexplained && r.FitError > 0 {
		out = append(out, fmt.Sprintf("%s of the most adverse rows get no reason, because no effect "+
			"exceeds the error of the fit; shallower trees have a smaller error", percent(r.Unexplained)))
	}
	return out
}

// text writes the report's lines on the reasons.
func (r *Reasons) text(line func(label, format string, args ...any)) {
	target := fmt.Sprintf("%q", r.Target)
	if r.Low {
		target = "low " + target
	}
	if r.Weights == weightsOfBaselines {
		line("reasons", "for %s: the scorecard's own codes %s, ranked by their distance from its "+
			"baselines. Every answer has them, which makes the model easier to copy; --no-reason-codes "+
			"omits them", target, strings.Join(r.Groups, "; "))
		return
	}
	line("reasons", "for %s: %s. In the %d most adverse held-out rows, TreeSHAP's first reason comes "+
		"first in %s, and first or second in %s", target, strings.Join(r.Groups, "; "), r.Rows,
		percent(r.First), percent(r.FirstTwo))

	var places []string
	for i, p := range r.Places {
		places = append(places, fmt.Sprintf("reason %d in %d of %d", i+1, p.Same, p.Named))
	}
	line("", "the list of up to four reasons is TreeSHAP's in %s of those rows, and lacks only its "+
		"end in another %s; it agrees on %s", percent(r.SameList), percent(r.ShorterList),
		strings.Join(places, ", "))
	line("", "%s of them get a reason with the wrong sign, which TreeSHAP counts in their favour, "+
		"and %s get none", percent(r.WrongSign), percent(r.Unexplained))
	line("", "a reason must exceed the error of the fit, %s; effects differ from TreeSHAP's by up to "+
		"%s; the weights come from the %s", brief(r.FitError), brief(r.LargestError), r.Weights)
	line("", "every answer has them, so an honest buyer imitates the model with about %.2g times "+
		"fewer answers; to charge for them, publish this Brain beside one without reasons", r.Speedup)
}
