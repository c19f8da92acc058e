package importer

import (
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/parity"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// checkScores compares the reference with the scores of the production system, if there are any.
func (j *judge) checkScores(o spec.Options) error {
	if len(o.Scores.Columns) == 0 {
		return nil
	}
	if j.ending.Alone {
		return spec.Problem{
			What: "the model answers only a label, so it has no scores to compare",
			Try:  "omit --scores",
		}
	}

	model, err := j.predictions(o.Export.Classes)
	if err == nil {
		j.production, err = parity.Compare(j.table.Cells, model, o.Scores)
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
func (j *judge) predictions(classes []spec.ExportClass) (parity.Model, error) {
	model := parity.Model{Classifier: true, Margin: j.ending.EndsIn(recipe.Margin)}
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

	names := j.labels
	if names == nil {
		model.Classifier = false
		names = j.numbers
	}
	for c, name := range names {
		values := make([]float64, j.original.Rows)
		for i := range values {
			values[i] = j.original.Row(i)[c]
		}
		model.Outputs = append(model.Outputs, parity.Output{Name: name, Values: values})
	}
	return model, nil
}
