package judge

import (
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/parity"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// checkScores compares the reference with the scores of the production system, if there are any.
func (j *Judge) checkScores(o spec.Options) error {
	if len(o.Scores.Columns) == 0 {
		return nil
	}
	if j.Ending.Alone {
		return spec.Problem{
			What: "the model answers only a label, so it has no scores to compare",
			Try:  "omit --scores",
		}
	}

	model, err := j.predictions(o.Export.Classes)
	if err == nil {
		j.Production, err = parity.Compare(j.table.Cells, model, o.Scores)
	}
	if _, ok := errors.AsType[*parity.MismatchError](err); ok {
		return fmt.Errorf("%w: %w", spec.ErrModel, err)
	}
	if err != nil {
		return spec.Problem{What: err.Error()}
	}
	return nil
}

// predictions returns the numbers that the supplied scores should match.
func (j *Judge) predictions(classes []spec.ExportClass) (parity.Model, error) {
	model := parity.Model{Classifier: true, Margin: j.Ending.EndsIn(recipe.Margin)}
	for _, class := range classes {
		values, err := j.table.Cells.Numbers(class.Column)
		if err != nil {
			return model, err
		}
		model.Outputs = append(model.Outputs, parity.Output{Name: class.Label, Values: values})
	}
	if model.Outputs != nil {
		return model, nil
	}

	names := j.Labels
	if names == nil {
		model.Classifier = false
		names = j.Numbers
	}
	for c, name := range names {
		values := make([]float64, j.Original.Rows)
		for i := range values {
			values[i] = j.Original.Row(i)[c]
		}
		model.Outputs = append(model.Outputs, parity.Output{Name: name, Values: values})
	}
	return model, nil
}
