package importer

import (
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/split"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// reference has the answers that a Brain should give.
type reference struct {
	// original has the numbers of each row, and label the index of its label.
	original num.Grid
	label    []int
	// trained reports that the numbers are the trained model's rather than the file's.
	trained bool
}

// referToFile returns the file's outputs as a reference.
func (j *judge) referToFile(file split.Outputs) (reference, error) {
	r := reference{original: j.bothClasses(file.Numbers)}
	if j.labels == nil {
		return r, nil
	}
	if j.ending.Alone {
		r.original = num.NewGrid(file.Numbers.Rows, len(j.labels))
	}
	for i := range r.original.Rows {
		numbers := r.original.Row(i)
		at := j.ending.Best(numbers)
		if file.Labels != nil {
			own := slices.Index(j.ending.Classes, file.Labels[i])
			if own < 0 {
				return r, spec.Problem{
					What: fmt.Sprintf("the model answers %.80q, which is none of its classes", file.Labels[i]),
					Try:  "export the model with its scores or probabilities as the only output",
				}
			}
			// Rounding decides a tie in the file, but not in the library that trained the model.
			top := j.ending.Merit(numbers, at)
			if j.ending.Alone || math.Abs(j.ending.Merit(numbers, own)-top) > split.Tie*math.Abs(top) {
				at = own
			}
		}
		if j.ending.Alone {
			numbers[at] = 1
		}
		r.label = append(r.label, at)
	}
	return r, nil
}

// bothClasses adds the first of two classes to numbers that have only the second.
func (j *judge) bothClasses(numbers num.Grid) num.Grid {
	if len(j.labels) != 2 || numbers.Cols != 1 {
		return numbers
	}
	sum := 1.0
	if j.ending.EndsIn(recipe.Margin) {
		sum = 0
	}
	both := num.NewGrid(numbers.Rows, 2)
	for i, v := range numbers.Values {
		both.Values[2*i], both.Values[2*i+1] = sum-v, v
	}
	return both
}

// referToColumns returns the reference in the columns of [spec.Options.Original]. If they have only
// the label, the numbers remain those of the file.
func (j *judge) referToColumns(t *inputs.Table, file reference) (reference, error) {
	r, names := reference{original: file.original}, t.Originals
	complete := func(n int) bool { return n == file.original.Cols || n == 1 && len(j.labels) == 2 }
	first := 0
	if j.labels != nil && (len(names) == 1 || complete(len(names)-1)) {
		for _, row := range t.Original {
			r.label = append(r.label, j.findClass(row[0]))
		}
		if at := slices.Index(r.label, -1); at < 0 {
			first = 1
		} else if _, err := ingest.Number(t.Original[at][0], '.'); err != nil || !complete(len(names)) {
			return r, spec.Problem{
				What: fmt.Sprintf("column %q contains %.80q, but the model predicts %s", names[0],
					t.Original[at][0], show.List(j.labels)),
				Try: "write the trained model's labels as the model names them",
			}
		}
	}
	if first == 1 && (len(names) == 1 || j.ending.Alone) {
		return r, nil
	}
	if !complete(len(names)-first) || j.ending.Alone {
		return r, spec.Problem{
			What: fmt.Sprintf("--original names %s, but the model answers %s",
				show.Count(len(names), "column"),
				show.Count(file.original.Cols, "number")),
			Try: "name the column of its label, if it has one, and then all its numbers or none",
		}
	}
	numbers, err := t.NumbersIn(t.Original, names, first)
	r.original, r.trained = j.bothClasses(numbers), true
	if first == 0 && j.labels != nil {
		r.label = nil
		for i := range r.original.Rows {
			r.label = append(r.label, j.ending.Best(r.original.Row(i)))
		}
	}
	return r, err
}

// findClass returns the index of the class that a text names, by the file's label or by the
// Brain's. It returns -1 if there is none.
func (j *judge) findClass(text string) int {
	if at := inputs.FindLabel(text, j.ending.Classes); at >= 0 {
		return at
	}
	if at := inputs.FindLabel(text, j.labels); at >= 0 || j.ending.Classes != nil {
		return at
	}
	return inputs.FindLabel(text, split.Indices(len(j.labels)))
}
