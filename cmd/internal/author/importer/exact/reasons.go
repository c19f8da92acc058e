package exact

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/attribution"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/ensemble"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// findReasons gives each leaf of a normalised ensemble an effect for each group of columns.
func (s *sealer) findReasons(ctx context.Context, e *ensemble.Ensemble, t *inputs.Table) error {
	s.Options.Progress("fitting the reasons")
	r := new(report.Reasons)
	f := new(attribution.Forest)
	if err := groupColumns(r, f, e, t.Client, s.Options.Reasons); err != nil {
		return err
	}
	weights, err := s.adverseScore(r, e.Scores(t, s.Known))
	if err != nil {
		return err
	}
	for _, from := range e.Trees {
		to := make(attribution.Tree, len(from))
		for i, n := range from {
			to[i] = attribution.Node{Column: f.Columns[n.Column], Yes: n.Yes, Cover: n.Cover}
			for k, v := range n.Values {
				to[i].Value += float64(weights[k] * e.Gains[k] * v)
			}
			if answer, column := stepFunctionOf(&n.Question), n.Column; n.Values == nil {
				to[i].Test = func(row []float64) bool { return answer.at(row[column]) }
			}
		}
		f.Trees = append(f.Trees, to)
	}

	var rows, known, heldOut [][]float64
	for _, row := range t.Rows {
		rows = append(rows, t.Client.Numbers(row))
	}
	for _, i := range s.Known {
		known = append(known, rows[i])
	}
	for _, i := range inputs.HoldOut(len(rows)).HeldOut {
		heldOut = append(heldOut, rows[i])
	}

	weighTrees(r, f, t.Training, known)
	if err := f.Fit(ctx, known); err != nil {
		return err
	}
	r.FitError = num.RoundUp(f.FitError)
	r.Agreement = f.Agreement(heldOut, r.FitError)
	r.Speedup = f.Speedup(rows)
	e.Reasons = r

	for k, fitted := range f.Trees {
		for i, n := range fitted {
			e.Trees[k][i].Effects = n.Effects
		}
	}
	e.ChooseReasonGain()
	return nil
}

// weighTrees gives weights to the trees that record none: those of the training rows or, if there
// are none, those of the import's rows.
func weighTrees(r *report.Reasons, f *attribution.Forest, training, known [][]float64) {
	// A sample misses rare leaves, so each leaf then starts with a part of a row.
	const samplePrior = 0.25

	var groups []int
	if training != nil {
		r.Weights = report.WeightsOfTraining
		groups = f.Weigh(training, 0)
	} else {
		r.Weights = report.WeightsOfImport
		groups = f.Weigh(known, samplePrior)
	}

	if len(groups) == 0 {
		r.Weights = report.WeightsOfModel
	}
	for _, g := range groups {
		r.Unrecorded = append(r.Unrecorded, r.Groups[g])
	}
}

// groupColumns assigns the tested columns to their groups. A column that no reason names is its own
// group.
func groupColumns(
	r *report.Reasons, f *attribution.Forest, e *ensemble.Ensemble, c *inputs.Client,
	reasons []spec.Reason,
) error {
	names, err := c.ReasonNames(reasons)
	if err != nil {
		return err
	}

	f.Columns, f.GroupOf = num.Sequence(len(c.Columns)), slices.Repeat([]int{-1}, len(c.Columns))
	for i, col := range c.Columns {
		if _, tested := e.Reaches[ensemble.Feature{Column: i}]; !tested {
			continue
		}

		read := []string{col.Name}
		if col.Formula != nil {
			read = c.ReadBy(col.Formula)
		}

		for _, name := range read {
			if names[name] == "" {
				names[name] = name
			}
			if names[name] != names[read[0]] {
				return spec.Problem{
					What: "a step before the trees combines " + show.List(read), Try: "give them the same reason",
				}
			}
		}

		if !slices.Contains(r.Groups, names[read[0]]) {
			r.Groups = append(r.Groups, names[read[0]])
		}

		f.Columns[i] = c.ColumnNamed(read[0])
		f.GroupOf[f.Columns[i]] = slices.Index(r.Groups, names[read[0]])
	}

	f.Groups = len(r.Groups)
	if f.Groups+len(e.Offset) > forest.ScoresMax {
		return spec.Problem{
			What: fmt.Sprintf("there are %d reasons, counting each column without one (%s)",
				f.Groups, show.List(r.Groups)),
			Try: fmt.Sprintf("put the columns into at most %d groups", forest.ScoresMax-len(e.Offset)),
		}
	}
	return nil
}

// adverseScore sets the target of the reasons, and returns the weights of the sum of scores that
// they divide. A weight is the mean slope of the adverse number in that score over the rows, so a
// single score gets a sign, and the folds of a mean get about equal shares.
func (s *sealer) adverseScore(r *report.Reasons, scores num.Grid) ([]float64, error) {
	j := s.Judge
	adverse := s.Options.Adverse
	target := inputs.FindLabel(adverse, j.Labels)
	sign := 1.0
	switch {
	case len(j.Numbers) > 1:
		return nil, spec.Problem{
			What: "reasons explain a single number",
			Try:  "train one model for each target",
		}

	case j.Labels == nil && (adverse == "" || adverse == "high" || adverse == "low"):
		target, r.Target, r.Low = 0, j.Numbers[0], adverse == "low"
		sign = float64(1 - 2*num.Bit(r.Low))
	case j.Labels == nil:
		return nil, spec.Problem{What: "--adverse names no direction", Try: "set it to high or low"}
	case adverse == "" && len(j.Labels) == 2 && slices.Contains([]string{"0", "False"}, j.Labels[0]):
		target, r.Target = 1, j.Labels[1]
	case adverse == "" || target < 0:
		return nil, spec.Problem{
			What: "reasons need the label of a refusal",
			Try:  "set --adverse to one of " + show.List(j.Labels),
		}

	default:
		r.Target = j.Labels[target]
	}

	curved := func(line recipe.Line) bool {
		step, ok := line.(*recipe.Apply)
		return !ok || step.Function != recipe.ApplyClip
	}

	r.Scale = "score"
	if len(j.Ending.Steps) == 1 && j.Ending.EndsIn(recipe.Sigmoid) {
		r.Scale = "log-odds"
	} else if j.Labels == nil && !slices.ContainsFunc(j.Ending.Steps, curved) {
		r.Scale = "number"
	}

	weights := make([]float64, scores.Cols)
	total := 0.0
	for k := range weights {
		weights[k] = j.Ending.Slope(scores, k, target)
		total += math.Abs(weights[k])
	}

	if total == 0 || !num.Finite(total) {
		return nil, spec.Problem{
			What: "the answer hardly changes in these rows",
			Try:  "provide more varied rows",
		}
	}

	for k, w := range weights { // Rounding removes the machine's own exponential function.
		weights[k] = math.Round(1024*sign*w/total) / 1024
	}

	return weights, nil
}
