package main

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/internal/learn"
	"github.com/cerberus-host/cerberus/plugins/medical/features"
	"github.com/cerberus-host/cerberus/plugins/medical/internal/impute"
)

// A selection says which columns the held-out records keep: the named ones, or else count random
// ones, drawn several times in each fold.
type selection struct {
	columns []string
	count   int
	draws   int
}

func (s selection) String() string {
	if s.columns == nil {
		return fmt.Sprintf("%d at random", s.count)
	}
	return "`" + strings.Join(s.columns, "`, `") + "`"
}

// sets returns the sets of columns for one fold.
func (s selection) sets(all []string, random *learn.Random) [][]string {
	if s.columns != nil {
		return [][]string{s.columns}
	}

	sets := make([][]string, s.draws)
	for i := range sets {
		order := slices.Clone(all)
		random.Shuffle(len(order), func(a, b int) { order[a], order[b] = order[b], order[a] })
		sets[i] = order[:s.count]
	}
	return sets
}

// An outcome is the result for one held-out record.
type outcome struct {
	ill     bool
	refused bool
	// logit is the Brain's. regression is that of a logistic regression on only the given columns, and
	// prior that of a model without any.
	logit, regression, prior float64
}

// judgePartial cross-validates the Brain on records that lack columns. The folds' nets must be
// calibrated.
func judgePartial(s *source, columns []string, folds []fold, draws int) (partialReport, error) {
	var r partialReport
	for i := range folds {
		f := &folds[i]
		var err error
		if f.estimates, err = learnEstimates(&f.exam, f.net, f.known); err != nil {
			return r, err
		}
	}

	var selections []selection
	for _, example := range s.examples {
		selections = append(selections, selection{columns: example})
	}
	for _, count := range []int{1, 3, 8} {
		selections = append(selections, selection{count: count, draws: draws})
	}

	random := learn.NewRandom(1)
	var drawn []outcome
	for _, chosen := range selections {
		outcomes, err := tryFolds(folds, chosen, columns, random)
		if err != nil {
			return r, err
		}
		r.Selections = append(r.Selections, scoreSelection(chosen.String(), outcomes))
		if chosen.columns == nil {
			drawn = append(drawn, outcomes...)
		}
	}

	complete, err := tryFolds(folds, selection{columns: columns}, columns, random)
	if err != nil {
		return r, err
	}
	r.Selections = append(r.Selections, scoreSelection("all", complete))
	r.Bands = scoreBands(drawn)
	return r, nil
}

// judgeRefusals finds the columns that the shipped model refuses on their own, and cross-validates
// what a regression makes of each. The folds' own refusals would be a biased sample: a fold refuses
// a column more often if the rows that show its worth are held out.
func judgeRefusals(exam *features.Exam, shipped *impute.Model, folds []fold) (refusedScore, error) {
	var r refusedScore
	var outcomes []outcome
	for _, c := range exam.Columns {
		_, err := shipped.Vector(exam, func(name string) (float64, bool) {
			return c.Missing, name == c.Name
		})
		if !errors.As(err, new(*impute.ThinError)) {
			continue
		}

		more, err := tryFolds(folds, selection{columns: []string{c.Name}}, nil, nil)
		if err != nil {
			return r, err
		}
		r.Columns = append(r.Columns, c.Name)
		outcomes = append(outcomes, more...)
	}

	r.Regression = score(outcomes, regressionLogit).Accuracy
	r.Prior = score(outcomes, priorLogit).Accuracy
	return r, nil
}

func tryFolds(
	folds []fold, chosen selection, all []string, random *learn.Random,
) ([]outcome, error) {
	var outcomes []outcome
	for i := range folds {
		for _, given := range chosen.sets(all, random) {
			more, err := folds[i].try(given)
			if err != nil {
				return nil, err
			}
			outcomes = append(outcomes, more...)
		}
	}
	return outcomes, nil
}

// try asks about the fold's held-out patients with only the given columns.
func (f *fold) try(given []string) ([]outcome, error) {
	regression, err := f.regress(given)
	if err != nil {
		return nil, err
	}
	ill := 0.0
	for _, p := range f.known {
		if p.ill {
			ill++
		}
	}
	prior := math.Log(ill / (float64(len(f.known)) - ill))

	outcomes := make([]outcome, len(f.held))
	for i, p := range f.held {
		o := &outcomes[i]
		*o = outcome{ill: p.ill, regression: regression[i], prior: prior}

		x, err := f.estimates.Vector(&f.exam, func(name string) (float64, bool) {
			v, ok := p.values[name]
			return v, ok && slices.Contains(given, name)
		})
		switch {
		case errors.As(err, new(*impute.ThinError)) || errors.Is(err, features.ErrEmpty):
			o.refused = true
		case err != nil:
			return nil, err
		default:
			o.logit = f.net.Score(x)
		}
	}
	return outcomes, nil
}

// regress trains a logistic regression on only the given columns, with scikit-learn's default
// penalty, and returns its logits for the held-out patients.
func (f *fold) regress(given []string) ([]float64, error) {
	var indices []int32
	first := 0
	for _, c := range f.exam.Columns {
		if slices.Contains(given, c.Name) {
			for k := range c.Elements() {
				indices = append(indices, int32(first+k))
			}
		}
		first += c.Elements()
	}

	rows := make([]learn.Sparse, len(f.vectors))
	for i, x := range f.vectors {
		rows[i] = learn.Sparse{Index: indices, Value: make([]float64, len(indices))}
		for k, element := range indices {
			rows[i].Value[k] = x[element]
		}
	}
	known, held := rows[:len(f.known)], rows[len(f.known):]

	task := learn.Logistic{Rows: known, Labels: labels(f.known), Dim: features.Length, C: 1}
	weights, err := task.Fit()
	if err != nil {
		return nil, err
	}

	logits := make([]float64, len(held))
	for i, row := range held {
		logits[i] = row.Dot(weights) + weights[features.Length]
	}
	return logits, nil
}
