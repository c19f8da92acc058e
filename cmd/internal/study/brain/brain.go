// Package brain turns a regression of a study into a Brain.
//
// It writes the fit as an ONNX model and passes it to the importer, with rows that it makes up
// within the study's ranges. The Brain's requests have the study's columns, in their own units.
package brain

import (
	"bytes"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/internal/learn"
	"github.com/cerberus-host/cerberus/internal/study"
)

// purposeBytesMax bounds the part of a Brain's summary that is its study's purpose.
const purposeBytesMax = 300

// A Model is a regression that can become a Brain.
type Model struct {
	study *study.Study
	// calibrated reports that the intercept is that of one table.
	calibrated bool
	purpose    string
	result     *study.Result
	outcome    *study.Column
	intercept  float64
	predictors []predictor
}

// A predictor is a column with its coefficients: one for a number, and otherwise one for each
// value. That of the first value is zero.
type predictor struct {
	*study.Column

	weights []float64
}

// Choose returns the regression with a number, counted from 1 among all analyses. For 0 it returns
// the study's only regression, or else its only one with an intercept. If calibrating is set, it
// prefers the only one with an intercept for each site, and the caller must call [Model.Calibrate].
func Choose(s *study.Study, results *study.Results, number int, calibrating bool) (*Model, error) {
	var numbers, preferred []int
	for i, a := range results.Analyses {
		if a.Fit != nil {
			numbers = append(numbers, i+1)
		}
		if a.Fit != nil && a.Fit.BySite == calibrating {
			preferred = append(preferred, i+1)
		}
	}
	if number == 0 && len(numbers) == 1 {
		number = numbers[0]
	} else if number == 0 && len(preferred) == 1 {
		number = preferred[0]
	}
	if s.Private() {
		return nil, errors.New("a private study has no regression: train a model on its --synthetic " +
			"table, and import that")
	}
	if len(numbers) == 0 {
		return nil, errors.New("a Brain needs a linear or logistic regression, and the study has none")
	}
	if !slices.Contains(numbers, number) {
		return nil, fmt.Errorf("choose a regression for the Brain with --analysis, one of %v", numbers)
	}
	result := &results.Analyses[number-1]
	switch {
	case result.Fit.Problem != "":
		return nil, fmt.Errorf("analysis %d has no estimate for a Brain: %s", number, result.Fit.Problem)
	case result.Fit.Omitted != nil || result.Fit.Separated != nil:
		return nil, fmt.Errorf("analysis %d cannot become a Brain: some values have no coefficient (%s)",
			number, strings.Join(slices.Concat(result.Fit.Omitted, result.Fit.Separated), "; "))
	case result.Fit.BySite && !calibrating:
		return nil, fmt.Errorf(`analysis %d cannot become a Brain: with "by_site" it has no intercept; `+
			`fit one to your own rows with --calibrate TABLE`, number)
	}
	return newModel(s, result), nil
}

func newModel(s *study.Study, result *study.Result) *Model {
	m := &Model{study: s, purpose: s.Purpose, result: result, outcome: s.Column(result.Outcome)}
	for _, name := range result.Columns {
		column := s.Column(name)
		coefficients := make([]float64, max(1, len(column.Values)))
		m.predictors = append(m.predictors, predictor{column, coefficients})
	}
	for _, t := range result.Fit.Terms {
		if t.Column == "" {
			m.intercept = t.Value
			continue
		}
		p := m.predictors[slices.Index(result.Columns, t.Column)]
		p.weights[max(0, slices.Index(p.Values, t.Level))] = t.Value
	}
	return m
}

// Calibrate replaces the intercept by the one that suits a table.
func (m *Model) Calibrate(table io.Reader, o study.ReadOptions) (*study.Calibration, error) {
	c, err := m.study.Calibrate(m.result, table, o)
	if err != nil {
		return nil, err
	}
	m.intercept, m.calibrated = c.Intercept, true
	return c, nil
}

func (m *Model) logistic() bool { return m.result.Kind == study.Logistic }

func (m *Model) intendedUse(studyID string) string {
	article := "a"
	if m.result.Fit.Approximate {
		article = "an approximate"
	}
	source := fmt.Sprintf("Gives the answers of %s %s regression from the study %s.", article,
		m.result.Kind, studyID)
	if m.calibrated {
		source += " Its intercept is fitted to one site's rows."
	}

	purpose := abi.Printable(strings.TrimSpace(m.purpose), purposeBytesMax)
	if purpose == "" {
		return source
	}
	if strings.TrimRight(purpose, ".?!。") == purpose {
		purpose += "."
	}
	return purpose + " " + source
}

// Import writes the Brain. Of o it needs Name, Out and Compiler; studyID names the study in the
// Brain's manifest. The importer refuses a Brain whose answers differ from those of the
// coefficients.
func (m *Model) Import(
	ctx context.Context, studyID string, o spec.Options,
) (_ *report.Report, err error) {
	graph, err := m.onnx()
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "cerberus-study-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	o.Model, o.Data = filepath.Join(dir, "model.onnx"), filepath.Join(dir, "rows.csv")
	err = errors.Join(os.WriteFile(o.Model, graph, 0o600), os.WriteFile(o.Data, m.rows(), 0o600))
	if err != nil {
		return nil, err
	}
	o.Agree, o.Columns, o.Original = spec.DefaultAgree, m.result.Columns, []string{m.outcome.Name}
	o.IntendedUse = m.intendedUse(studyID)
	if m.logistic() {
		o.Labels = m.outcome.Values
	}
	o.Ranges = make(map[string][2]float64)
	for _, p := range m.predictors {
		if p.Cuts != nil {
			o.Ranges[p.Name] = [2]float64{math.Inf(-1), math.Inf(1)}
		} else if p.Range != nil {
			o.Ranges[p.Name] = [2]float64(p.Range)
		}
	}
	return importer.Import(ctx, o)
}

// madeUpRows is the number of rows on which the importer compares the Brain with the coefficients.
const madeUpRows = 600

// rows returns a table of made-up requests. The outcome's column has the model's prediction, which
// is a probability if the model is logistic.
func (m *Model) rows() []byte {
	table := [][]string{append(slices.Clone(m.result.Columns), m.outcome.Name)}
	random := learn.NewRandom(1)
	for range madeUpRows {
		var row []string
		score := m.intercept
		for _, p := range m.predictors {
			cell, term := p.sample(random.Float64())
			row, score = append(row, cell), score+term
		}
		if m.logistic() {
			score = 1 / (1 + math.Exp(-score))
		}
		table = append(table, append(row, decimal(score)))
	}
	var b bytes.Buffer
	_ = csv.NewWriter(&b).WriteAll(table) // A buffer accepts every write.
	return b.Bytes()
}

// sample maps a number in [0, 1) to a cell of the column, and returns the cell's term of the score.
func (p predictor) sample(u float64) (cell string, term float64) {
	if len(p.Values) == 0 {
		x := p.Range[0] + float64(u*(p.Range[1]-p.Range[0]))
		return decimal(x), float64(x * p.weights[0])
	}
	level := int(u * float64(len(p.Values)))
	switch {
	case p.Cuts == nil:
		cell = p.Values[level]
	case level == 0:
		cell = decimal(p.Cuts[0] - max(1, math.Abs(p.Cuts[0])))
	default:
		cell = decimal(p.Cuts[level-1]) // A cut belongs to the value above it.
	}
	return cell, p.weights[level]
}

// decimal writes a number with an exponent, so that no reader takes 1.234 for a thousands group.
func decimal(v float64) string { return strconv.FormatFloat(v, 'e', -1, 64) }
