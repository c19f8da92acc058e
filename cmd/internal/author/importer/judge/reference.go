package judge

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

// Reference has the answers that a Brain should give.
type Reference struct {
	// Original has the numbers of each row, and Label the index of its label.
	Original num.Grid
	Label    []int
	// Trained reports that the numbers are the trained model's rather than the file's.
	Trained bool
}

// referToFile returns the file's outputs as a reference.
func (j *Judge) referToFile(file split.Outputs) (Reference, error) {
	r := Reference{Original: j.bothClasses(file.Numbers)}
	if j.Labels == nil {
		return r, nil
	}
	if j.Ending.Alone {
		r.Original = num.NewGrid(file.Numbers.Rows, len(j.Labels))
	}

	for i := range r.Original.Rows {
		numbers := r.Original.Row(i)
		at := j.Ending.Best(numbers)
		if file.Labels != nil {
			own := slices.Index(j.Ending.Classes, file.Labels[i])
			if own < 0 {
				return r, spec.Problem{
					What: fmt.Sprintf("the model answers %.80q, which is none of its classes", file.Labels[i]),
					Try:  "export the model with its scores or probabilities as the only output",
				}
			}

			// Rounding decides a tie in the file, but not in the library that trained the model.
			top := j.Ending.Merit(numbers, at)
			if j.Ending.Alone || math.Abs(j.Ending.Merit(numbers, own)-top) > split.Tie*math.Abs(top) {
				at = own
			}
		}

		if j.Ending.Alone {
			numbers[at] = 1
		}

		r.Label = append(r.Label, at)
	}

	return r, nil
}

// bothClasses adds the first of two classes to numbers that have only the second.
func (j *Judge) bothClasses(numbers num.Grid) num.Grid {
	if len(j.Labels) != 2 || numbers.Cols != 1 {
		return numbers
	}

	sum := 1.0
	if j.Ending.EndsIn(recipe.Margin) {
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
func (j *Judge) referToColumns(t *inputs.Table, file Reference) (Reference, error) {
	r := Reference{Original: file.Original}
	names := t.Originals
	complete := func(n int) bool { return n == file.Original.Cols || n == 1 && len(j.Labels) == 2 }
	first := 0
	if j.Labels != nil && (len(names) == 1 || complete(len(names)-1)) {
		for _, row := range t.Original {
			r.Label = append(r.Label, j.findClass(row[0]))
		}
		if at := slices.Index(r.Label, -1); at < 0 {
			first = 1
		} else if _, err := ingest.Number(t.Original[at][0], '.'); err != nil || !complete(len(names)) {
			return r, spec.Problem{
				What: fmt.Sprintf("column %q contains %.80q, but the model predicts %s",
					names[0], t.Original[at][0], show.List(j.Labels)),
				Try: "write the trained model's labels as the model names them",
			}
		}
	}

	if first == 1 && (len(names) == 1 || j.Ending.Alone) {
		return r, nil
	}

	if !complete(len(names)-first) || j.Ending.Alone {
		return r, spec.Problem{
			What: fmt.Sprintf("--original names %s, but the model answers %s",
				show.Count(len(names), "column"),
				show.Count(file.Original.Cols, "number")),
			Try: "name the column of its label, if it has one, and then all its numbers or none",
		}
	}

	numbers, err := t.NumbersIn(t.Original, names, first)
	r.Original = j.bothClasses(numbers)
	r.Trained = true
	if first == 0 && j.Labels != nil {
		r.Label = nil
		for i := range r.Original.Rows {
			r.Label = append(r.Label, j.Ending.Best(r.Original.Row(i)))
		}
	}

	return r, err
}

// findClass returns the index of the class that a text names, by the file's label or by the
// Brain's. It returns -1 if there is none.
func (j *Judge) findClass(text string) int {
	if at := inputs.FindLabel(text, j.Ending.Classes); at >= 0 {
		return at
	}
	if at := inputs.FindLabel(text, j.Labels); at >= 0 || j.Ending.Classes != nil {
		return at
	}
	return inputs.FindLabel(text, split.Indices(len(j.Labels)))
}
