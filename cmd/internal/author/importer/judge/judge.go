package judge

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/split"
	"github.com/cerberus-host/cerberus/cmd/internal/author/parity"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// Judge compares answers with the reference, and with the correct answers in the table.
type Judge struct {
	Reference
	table  *inputs.Table
	Ending split.Ending
	// Labels are the labels that the Brain answers. They are nil for a regression, and Numbers has
	// the names of its numbers.
	Labels, Numbers []string
	// truth has the index of each row's correct label, or -1 if the model does not know it. right has
	// the correct numbers of a regression. Both are empty if the table has no correct answers.
	truth []int
	right num.Grid
	// agree is the share of rows that must keep their label, and limits has the limit on the error of
	// each number that [Judge.Answered] names.
	agree  float64
	limits []float64
	// Production is nil unless the reference matches scores of the production system.
	Production *parity.Result
	// guessedOrder reports that the labels are those of the rows in sorted order.
	guessedOrder bool
	// Notes and Warnings are for the report.
	Notes, Warnings []string
}

// New determines the Brain's labels or numbers, and their reference. It refuses a model that
// differs from the production system or is implausible on the table, or whose file differs from
// the trained model.
func New(v *split.View, t *inputs.Table, o spec.Options) (*Judge, error) {
	scores := graph.GridOf(v.Values[v.Ending.Scores])
	if slices.Equal(scores.Values[scores.Cols:], scores.Values[:len(scores.Values)-scores.Cols]) {
		return nil, spec.Problem{
			What: "the model gives the same scores for all rows",
			Try: "check that the rows differ in the columns that it uses, and have the units of the " +
				"training data",
		}
	}
	j := &Judge{table: t, Ending: v.Ending, Warnings: slices.Concat(o.Export.Warnings, t.Warnings)}
	j.dropGuessedTruth(v, t, o.Label)
	if err := j.name(v, t, o.Labels); err != nil {
		return nil, err
	}
	file, err := j.referToFile(v.File)
	if err != nil {
		return nil, err
	}
	j.Reference = file
	if len(t.Originals) > 0 {
		j.Reference, err = j.referToColumns(t, file)
		if err != nil {
			return nil, err
		}
	}
	if err := j.findTruth(t); err != nil {
		return nil, err
	}
	j.setLimits(o.Agree, o.MaxError, inputs.HoldOut(len(t.Rows)).Known)
	j.Ending.Mix = nil // The node computes the mix.

	if err := j.checkScores(o); err != nil {
		return nil, err
	}
	if len(t.Originals) > 0 {
		if err := j.faithful(file, v.LostGaps()); err != nil {
			return nil, err
		}
	}
	j.warnOfGuesses(v, t, o.Labels)
	return j, j.checkTargets(t, o)
}

// warnOfGuesses reports the facts that neither the file nor the production system has confirmed.
func (j *Judge) warnOfGuesses(v *split.View, t *inputs.Table, given []string) {
	// Scores confirm the order only if they name all classes but one.
	p := j.Production
	if j.guessedOrder && (p == nil || !p.Named || len(p.Outputs) < len(j.Labels)-1) {
		j.Warnings = append(j.Warnings, "the model does not name its classes, so they were taken in "+
			"sorted order ("+show.List(j.Labels)+"); state the order of training with --labels")
	}

	renumbered := len(given) == 0 && j.renumbered(t)
	if renumbered {
		j.Warnings = append(j.Warnings, fmt.Sprintf("column %q contains %s, but the Brain answers %s; "+
			"name the classes that its numbers stand for with --labels", t.Labels[0],
			show.List(num.Distinct(t.TruthColumn())), show.List(j.Labels)))
	}
	if j.Production != nil {
		return
	}

	if !renumbered { // The shares of different classes say nothing about an offset.
		j.warnOfBias()
	}
	if len(t.Originals) > 0 {
		return
	}
	if v.LostGaps() {
		j.Warnings = append(j.Warnings, lostGaps+"; pass --scores to check these rows")
	}
	if j.truth == nil && j.right.Values == nil && len(t.Client.Inputs) < t.Client.Asked() {
		j.Warnings = append(j.Warnings, "the table has no correct answers and the file no column "+
			"names, so a wrong or missing column goes unnoticed; pass --scores, or "+checkOrder)
	}
}

// renumbered reports whether the table numbers the classes differently from the model, such as 1
// and 2 for 0 and 1. If the number that both use is frequent, the model still seems accurate.
func (j *Judge) renumbered(t *inputs.Table) bool {
	if j.Ending.Least || !integers(j.Labels) {
		return false
	}

	classes := slices.DeleteFunc(num.Distinct(t.TruthColumn()), func(text string) bool {
		return text == ""
	})
	unknown := func(text string) bool { return inputs.FindLabel(text, j.Labels) < 0 }
	return len(classes) <= len(j.Labels) && slices.ContainsFunc(classes, unknown)
}

// dropGuessedTruth ignores a column that was taken for the correct answers of a clustering only
// because the model does not read it. The column stays if it has the model's own clusters.
func (j *Judge) dropGuessedTruth(v *split.View, t *inputs.Table, named []string) {
	if !j.Ending.Least || len(named) > 0 || len(t.Labels) == 0 ||
		slices.Equal(t.TruthColumn(), v.File.Labels) {
		return
	}
	j.Notes = append(j.Notes,
		"the model is a clustering, so "+show.List(t.Labels)+" is not compared with "+
			"its answers; name a column of expected clusters with --label")
	t.Ignored = append(t.Ignored, t.Labels...)
	t.Labels = nil
}

// LostGaps describes the models for which [split.View.LostGaps] is true.
const lostGaps = "the rows have empty cells, which the file's trees all send the same way: " +
	"skl2onnx does not export the direction that a forest has learned, and a model that was " +
	"trained without empty cells has learned none"

// faithful refuses a file whose own outputs miss the limits against the trained model's answers.
func (j *Judge) faithful(file Reference, gaps bool) error {
	rows := num.Sequence(file.Original.Rows)
	a := j.Measure(j.Replies(file, rows), rows)
	if !a.Missed() {
		return nil
	}

	err := a.Refusal(1)
	err.What = "the file does not answer as the trained model does: " + err.What
	err.Try = []string{"check the order and the units of the columns, or export the model again"}
	if gaps {
		err.What += "; " + lostGaps
		err.Try = []string{"train the model with a SimpleImputer"}
	}
	if a.Share < AnotherModel {
		return spec.Problem{What: err.What, Try: err.Try[0]}
	}

	return err
}

// AnotherModel is the [Agreement.Share] below which a file computes another function than the
// trained model, so that looser limits would be bad advice.
const AnotherModel = 0.8

// name decides whether the Brain answers labels or numbers, and names them.
func (j *Judge) name(v *split.View, t *inputs.Table, given []string) error {
	a := graph.AnswerOf(v.Model)
	truth := t.TruthColumn()
	own := j.Ending.Classes
	if own == nil {
		own = a.Names
	}

	if len(given) > 0 && own != nil && !slices.Equal(own, given) && !integers(own) {
		return spec.Problem{
			What: "--labels differs in order or names from the model's own classes, which are " +
				show.List(own),
			Try: "omit --labels",
		}
	}

	classes := len(j.Ending.Numbers(graph.GridOf(v.Values[j.Ending.Scores]).Row(0)))
	if own == nil && len(given) == 0 && (v.Numeric || !classifies(truth, classes, v.File.Numbers)) {
		return j.nameNumbers(a, t, v.File.Numbers.Cols)
	}

	if classes == 1 {
		var both recipe.Line = &recipe.Form{Form: recipe.Margin}
		if Probabilities(v.File.Numbers) {
			both = &recipe.Average{Classes: 1}
		}
		j.Ending.Steps = append(slices.Clone(j.Ending.Steps), both)
		classes = 2
	}

	j.Labels = own
	switch {
	case len(given) > 0:
		j.Labels = given
	case own == nil || standFor(truth, own):
		j.Labels = sortedLabels(truth)
		j.guessedOrder = true
	}

	if len(j.Labels) != classes || len(num.Distinct(j.Labels)) != classes {
		return spec.Problem{
			What: fmt.Sprintf("the model has %d classes, but the labels are %s",
				classes, show.List(j.Labels)),
			Try: fmt.Sprintf("list all %d classes in the model's order with --labels", classes),
		}
	}
	if j.Ending.Alone {
		j.Notes = append(j.Notes, "the Brain answers the label alone, because the file has no "+
			"probabilities that a client could compute from the scores")
	}

	return nil
}

// numbersMax is the most numbers that an answer can have.
const numbersMax = 64

// nameNumbers names the n numbers of a regression.
func (j *Judge) nameNumbers(a graph.Answer, t *inputs.Table, n int) error {
	if n > numbersMax {
		return spec.Problem{
			What: fmt.Sprintf("the model outputs %d numbers, but an answer has at most %d", n, numbersMax),
			Try:  "if they are the scores of classes, list those with --labels",
		}
	}
	if e := &j.Ending; n == 1 && e.EndsIn(recipe.Sigmoid) { // There is no first class.
		e.Steps = slices.Concat(e.Steps[:len(e.Steps)-1], split.Forms(recipe.Sigmoids))
	}

	switch {
	case len(t.Labels) == n:
		j.Numbers = slices.Clone(t.Labels)
		for i, name := range j.Numbers {
			if name == "label" || name == "text" { // An answer reserves these names.
				j.Numbers[i] = "predicted_" + name
			}
		}
	case n == 1:
		j.Numbers = []string{a.Numbers}
	default:
		for i := range n {
			j.Numbers = append(j.Numbers, fmt.Sprintf("%s %d", a.Numbers, i+1))
		}
	}

	return nil
}

// findTruth reads the correct answers.
func (j *Judge) findTruth(t *inputs.Table) (err error) {
	if j.Labels == nil {
		if len(t.Labels) == len(j.Numbers) {
			j.right, err = t.NumbersIn(t.Truth, t.Labels, 0)
		}
		return err
	}

	texts := t.TruthColumn()
	for _, text := range texts {
		j.truth = append(j.truth, inputs.FindLabel(text, j.Labels))
	}

	if texts == nil || slices.Max(j.truth) >= 0 {
		return nil
	}

	for i, text := range texts { // The table may number the classes that --labels names.
		j.truth[i] = j.findClass(text)
	}

	if slices.Max(j.truth) >= 0 {
		return nil
	}

	p := spec.Problem{
		What: fmt.Sprintf("column %q contains %s, but the model predicts %s",
			t.Labels[0], show.List(num.Distinct(texts)), show.List(j.Labels)),
		Try: "write the correct labels as the model does, or name their column with --label",
	}

	if integers(j.Labels) && len(num.Distinct(texts)) <= len(j.Labels) {
		p.Try = "name the classes that these numbers stand for with --labels"
	}
	return p
}

// Probabilities reports whether all numbers lie between 0 and 1, up to rounding.
func Probabilities(numbers num.Grid) bool {
	return !slices.ContainsFunc(numbers.Values, func(v float64) bool {
		return v < -num.Tolerance || v > 1+num.Tolerance
	})
}

// integers reports whether labels are integers.
func integers(labels []string) bool {
	return len(labels) > 0 && !slices.ContainsFunc(labels, func(l string) bool {
		_, err := strconv.Atoi(l)
		return err != nil
	})
}

// standFor reports whether a model's labels are integers that stand for the names in the table.
func standFor(truth, labels []string) bool {
	names := num.Distinct(truth)
	number := func(name string) bool {
		_, err := ingest.Number(name, '.')
		return err == nil
	}
	return integers(labels) && len(names) == len(labels) && !slices.ContainsFunc(names, number)
}

// classifies reports whether a model without a label is a classifier, given the correct answers and
// its own numbers. A single number that predicts two values is a regression, and not a logit.
func classifies(truth []string, classes int, numbers num.Grid) bool {
	names := num.Distinct(truth)
	if len(names) == 0 {
		return false
	}

	want := make([]float64, len(truth))
	errs := make([]float64, len(truth))
	for i, text := range truth {
		var err error
		want[i], err = inputs.ParseNumber(text)
		if err != nil {
			return classes > 1 || len(names) == 2
		}
		errs[i] = numbers.Row(i)[0] - want[i]
	}

	if classes > 1 {
		return len(names) <= classes
	}
	return len(names) == 2 && explained(errs, want) <= 0
}

// sortedLabels returns the distinct labels in the order in which training libraries number them.
func sortedLabels(truth []string) []string {
	labels := num.Distinct(truth)
	slices.SortStableFunc(labels, func(a, b string) int {
		x, errX := strconv.ParseFloat(a, 64)
		y, errY := strconv.ParseFloat(b, 64)
		if errX != nil || errY != nil {
			return 0
		}
		return cmp.Compare(x, y)
	})
	return labels
}

// SuggestsIntegers reports whether a regression answers points, or integers for most rows.
func (j *Judge) SuggestsIntegers() bool {
	integers := 0
	for _, v := range j.Original.Values {
		integers += num.Bit(v == math.Round(v))
	}
	return j.Labels == nil &&
		(2*integers > len(j.Original.Values) || slices.Contains(j.Numbers, "points"))
}
