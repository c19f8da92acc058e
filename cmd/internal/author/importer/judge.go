package importer

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// judge compares answers with those of the original model, and with the truth.
type judge struct {
	ending ending
	// labels are what the Brain answers; nil if it answers numbers, whose names are in numbers.
	labels, numbers []string
	// original has what the model answers to each row: the numbers, and the place of the label.
	original grid
	label    []int
	// truth has the right labels, -1 for one that the model does not know; right has the right
	// numbers.
	truth []int
	right grid
	// note says how the labels got their order, if the file does not say it.
	note string
	// agree is the share of rows that must keep their label, and limits has the limit on the error of
	// each number.
	agree  float64
	limits []float64
}

// answered returns the names of the numbers that the Brain answers, in the model's order.
func (j *judge) answered() []string {
	if j.labels != nil && j.named() {
		return j.labels
	}
	return j.numbers
}

// newJudge finds out what the model answers: labels or numbers.
func newJudge(
	m *onnx.Model, e ending, values map[string]*onnx.Tensor, t *table, o Options,
) (*judge, error) {
	a := answerOf(m)
	scores := gridOf(values[e.scores])
	j := &judge{ending: e, labels: a.names}
	if len(o.Labels) > 0 {
		if a.names != nil && !slices.Equal(a.names, o.Labels) && !codes(a.names) {
			return nil, Problem{
				fmt.Sprintf("--labels differs in order or names from the model's own classes, which are %s",
					list(a.names)), "omit --labels",
			}
		}
		j.labels = o.Labels
	}
	texts := t.column()
	if len(o.Labels) == 0 && stands(texts, a.names) {
		j.labels = []string{}
	}
	if e.alone {
		j.note = "the Brain answers the label alone: the model's probabilities do not follow from its scores in a " +
			"way that a client can do"
	}
	classes := len(e.numbers(scores.row(0)))
	if a.label == "" && a.names == nil && len(o.Labels) == 0 && classifies(texts, classes) {
		j.labels = []string{}
	}
	if j.labels != nil && classes == 1 {
		j.ending.forms = append(slices.Clone(e.forms), recipe.Margin)
		classes = 2
	}
	j.original = newGrid(scores.rows, classes)
	for i := range scores.rows {
		row := j.ending.numbers(scores.row(i))
		copy(j.original.row(i), row)
		j.label = append(j.label, j.ending.best(row))
	}
	if j.labels == nil && a.label == "" {
		return j, j.nameNumbers(a, t)
	}
	if j.labels == nil {
		a.names = j.seenLabels(values[a.label], classes)
		j.labels = a.names
	}
	if len(j.labels) == 0 || len(o.Labels) == 0 && stands(texts, a.names) {
		if err := j.guessOrder(texts, classes); err != nil {
			return nil, err
		}
	}
	if a.names == nil {
		a.names = j.labels
	}
	for i := range j.label {
		if a.label != "" { // it need not be that of the largest number
			if at := slices.Index(a.names, textOf(values[a.label], i)); at >= 0 {
				j.label[i] = at
			}
		}
	}
	return j, j.findTruth(texts, t.labels, classes)
}

// findTruth finds the right answers among the labels.
func (j *judge) findTruth(texts, columns []string, classes int) error {
	if len(j.labels) != classes {
		return Problem{
			What: fmt.Sprintf("the model has %d classes, but there are %d labels: %s",
				classes, len(j.labels),
				list(j.labels)),
			Try: "list all classes in the model's order with --labels",
		}
	}
	for _, text := range texts {
		j.truth = append(j.truth, findLabel(text, j.labels))
	}
	if texts == nil || slices.Max(j.truth) >= 0 {
		return nil
	}
	p := Problem{
		fmt.Sprintf("column %q contains %s, but the model predicts %s",
			columns[0], list(different(texts)),
			list(j.labels)),
		"write the true labels as the model does, or name their column with --label",
	}
	if codes(j.labels) {
		p.Try = "name the classes that these numbers stand for with --labels, or name the target " +
			"column with --label"
	}
	return p
}

// codes reports whether labels are whole numbers.
func codes(labels []string) bool {
	return len(labels) > 0 && !slices.ContainsFunc(labels, func(l string) bool {
		_, err := strconv.Atoi(l)
		return err != nil
	})
}

// different returns the texts that there are, sorted.
func different(texts []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(texts)))
}

// stands reports whether a model answers numbers that stand for the right answers.
func stands(truth, labels []string) bool {
	names := different(truth)
	number := func(name string) bool {
		_, err := ingest.Number(name, '.')
		return err == nil
	}
	return codes(labels) && len(names) == len(labels) && !slices.ContainsFunc(names, number)
}

// column returns the right answers if they are one column.
func (t *table) column() []string {
	if len(t.labels) != 1 {
		return nil
	}
	out := make([]string, len(t.truth))
	for i, row := range t.truth {
		out[i] = row[0]
	}
	return out
}

// classifies reports whether right answers are labels, of which the model tells so many apart.
func classifies(truth []string, classes int) bool {
	names := different(truth)
	if len(names) == 0 {
		return false
	}
	if _, err := ingest.Number(names[0], '.'); err != nil {
		return true
	}
	return len(names) <= max(2, classes) && (classes > 1 || len(names) == 2)
}

// findLabel returns the place of the label that a text means: 1.0 is 1, and case does not count.
func findLabel(text string, labels []string) int {
	if i := slices.Index(labels, text); i >= 0 {
		return i
	}
	v, err := strconv.ParseFloat(text, 64)
	return slices.IndexFunc(labels, func(l string) bool {
		w, other := strconv.ParseFloat(l, 64)
		return err == nil && other == nil && v == w || strings.EqualFold(strings.TrimSpace(l), text)
	})
}

// seenLabels names the classes by what the model answers where the file has no names for them.
func (j *judge) seenLabels(label *onnx.Tensor, classes int) []string {
	out := make([]string, classes)
	for i := range out {
		out[i] = fmt.Sprintf("class %d", i)
	}
	for i, at := range j.label {
		out[at] = textOf(label, i)
	}
	return out
}

// guessOrder takes the right answers for the labels: sorted, as the libraries do that train models.
func (j *judge) guessOrder(truth []string, classes int) error {
	j.labels = different(truth)
	slices.SortStableFunc(j.labels, func(a, b string) int {
		x, errX := strconv.ParseFloat(a, 64)
		y, errY := strconv.ParseFloat(b, 64)
		if errX != nil || errY != nil {
			return 0
		}
		return int(math.Copysign(1, x-y)) * btoi(x != y)
	})
	if len(j.labels) != classes {
		return Problem{
			What: fmt.Sprintf("the model has %d classes, but the rows have %d: %s", classes,
				len(j.labels), list(j.labels)),
			Try: "list all classes in the model's order with --labels",
		}
	}
	j.note = "the file does not name the labels: they are in the order of the alphabet, which the rows " +
		"confirm"
	return nil
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}

// nameNumbers names the numbers that a regression answers.
func (j *judge) nameNumbers(a answer, t *table) error {
	switch n := j.original.cols; {
	case len(t.labels) == n:
		j.numbers = slices.Clone(t.labels)
	case n == 1:
		j.numbers = []string{a.numbers}
	default:
		for i := range n {
			j.numbers = append(j.numbers, fmt.Sprintf("%s %d", a.numbers, i+1))
		}
	}
	if len(t.labels) != j.original.cols {
		return nil
	}
	j.right = newGrid(len(t.truth), len(t.labels))
	for i, row := range t.truth {
		for c, text := range row {
			v, err := ingest.Number(text, '.')
			if err != nil {
				return Problem{
					What: fmt.Sprintf("column %q contains %.80q, but the model predicts numbers",
						t.labels[c], text),
					Try: "name the numeric target column with --label",
				}
			}
			j.right.row(i)[c] = v
		}
	}
	return nil
}

// quality is the accuracy of labels, or R2 of the worst of several numbers; false without the
// truth.
func (j *judge) quality(numbers func(row int) []float64, rows []int) (float64, bool) {
	if j.labels != nil {
		right := 0
		for i, at := range rows {
			if j.truth == nil {
				return 0, false
			}
			right += btoi(j.ending.best(numbers(i)) == j.truth[at])
		}
		return float64(right) / float64(len(rows)), true
	}
	if j.right.v == nil {
		return 0, false
	}
	worst := 1.0
	for c := range j.right.cols {
		mean, off, all := 0.0, 0.0, 0.0
		for _, at := range rows {
			mean += j.right.row(at)[c] / float64(len(rows))
		}
		for i, at := range rows {
			want := j.right.row(at)[c]
			wrong, spread := numbers(i)[c]-want, want-mean
			off += wrong * wrong
			all += spread * spread
		}
		worst = min(worst, 1-off/all)
	}
	return worst, true
}

// surely is how many rows can show that 99 % of all answers stay the same.
const surely = 300

// parts are the rows' places: intervals come from the first, choices from the first two, and the
// report is about the last.
type parts struct{ fit, choose, report []int }

func cut(rows int) parts {
	var p parts
	for i := range rows {
		switch i % 3 {
		case 0:
			p.fit = append(p.fit, i)
		case 1:
			p.choose = append(p.choose, i)
		default:
			p.report = append(p.report, i)
		}
	}
	return p
}
