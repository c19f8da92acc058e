package importer

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/parity"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// Export holds the facts that Python's export knows and an ONNX file cannot express.
type Export struct {
	// Warnings are added to the report.
	Warnings []string `json:"warnings"`
	// Rising names a column of targets that should rise with the model's only number, although that
	// number does not estimate them. Points and ranks are such numbers.
	Rising string `json:"rising"`
	// Classes has the probabilities behind a model's points. The supplied scores are then compared
	// with these.
	Classes []ExportClass `json:"classes"`
}

// An ExportClass names the column with the probabilities of a class.
type ExportClass struct {
	Label  string `json:"label"`
	Column string `json:"column"`
}

// checkColumns returns the columns that only the checks of scores and of the direction read.
func (o Options) checkColumns() []string {
	columns := slices.Clone(o.Scores.Columns)
	if o.Export.Rising != "" {
		columns = append(columns, o.Export.Rising)
	}
	for _, class := range o.Export.Classes {
		columns = append(columns, class.Column)
	}
	return columns
}

// reread reads the table's file up to its last row, as the client of a module does.
func (t *table) reread(m *abi.Manifest, texts *about.Section) (*rows.List, error) {
	options := t.readOptions()
	options.Limit = t.places[len(t.places)-1] + 1
	return rows.Read(t.raw, m, texts, options)
}

// readCells keeps all cells of the table's rows if the checks read some columns. It spells those
// as they are given.
func (t *table) readCells(columns []string) error {
	if len(columns) == 0 {
		return nil
	}
	found, err := t.reread(&abi.Manifest{Request: t.client.request()}, t.client.about("", ""))
	if err != nil {
		return err
	}

	trimmed := func(texts []string) []string {
		out := make([]string, len(found.Columns))
		for i := range min(len(texts), len(out)) {
			out[i] = strings.TrimSpace(texts[i])
		}
		return out
	}
	cells := &parity.Table{Columns: trimmed(found.Columns), Decimal: t.decimal}
	for _, place := range t.places {
		row := parity.Row{Number: place + 1, Cells: trimmed(found.Rows[place].Cells)}
		cells.Rows = append(cells.Rows, row)
	}

	for _, name := range columns {
		if at, _ := ingest.FindColumn(name, cells.Columns, samePlain); at >= 0 {
			cells.Columns[at] = name
		}
	}
	t.cells = cells
	return nil
}

// checkScores compares the reference with the scores of the production system, if there are any.
func (j *judge) checkScores(o Options) error {
	if len(o.Scores.Columns) == 0 {
		return nil
	}
	if j.ending.alone {
		return Problem{"the model answers only a label, so it has no scores to compare", "omit --scores"}
	}

	model, err := j.predictions(o.Export.Classes)
	if err == nil {
		j.production, err = parity.Compare(j.table.cells, model, o.Scores)
	}
	if _, ok := errors.AsType[*parity.MismatchError](err); ok {
		return fmt.Errorf("%w: %w", ErrModel, err)
	}
	if err != nil {
		return Problem{What: err.Error()}
	}
	return nil
}

// predictions returns the numbers that the supplied scores should match.
func (j *judge) predictions(classes []ExportClass) (parity.Model, error) {
	model := parity.Model{Classifier: true, Margin: j.ending.endsIn(recipe.Margin)}
	for _, class := range classes {
		values, err := j.table.cells.Numbers(class.Column)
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
		values := make([]float64, j.original.rows)
		for i := range values {
			values[i] = j.original.row(i)[c]
		}
		model.Outputs = append(model.Outputs, parity.Output{Name: name, Values: values})
	}
	return model, nil
}

// comparedText names the reference, and reports whether production scores confirm it.
func (r *Report) comparedText() string {
	reference := "the ONNX file's outputs"
	switch {
	case r.NumbersReference == ReferenceOriginal:
		reference = "the trained model's predictions"
	case r.Reference == ReferenceOriginal:
		reference = "the trained model's labels"
	case r.Additive != nil:
		reference = r.Additive.reference()
	}

	if r.Scores == nil {
		return "only with " + reference + "; pass --scores to check those against your production system"
	}

	covered, rest := fmt.Sprintf("all %d rows", r.Scores.Rows), ""
	if n := r.Coverage.Uncompared; n > 0 {
		covered = fmt.Sprintf("%d of %d scored rows", r.Scores.Rows, r.Scores.Rows+n)
		rest = "; the others were not compared"
	}
	return fmt.Sprintf("with %s, which match your production scores for %s in %s, to within %s%s",
		reference, commas(r.Scores.Outputs), covered, brief(r.Scores.Largest), rest)
}
