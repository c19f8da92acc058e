package main

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/internal/learn"
)

// partialReport holds the cross-validated scores of an exam on partial records.
type partialReport struct {
	Selections []selectionScore `json:"selections"`
	// Bands covers the records with random columns.
	Bands   []bandScore  `json:"bands"`
	Refused refusedScore `json:"refused"`
}

// selectionScore compares the Brain with a regression on the records that the Brain answered.
type selectionScore struct {
	Given      string      `json:"given"`
	Refused    float64     `json:"refused"`
	Brain      learn.Score `json:"brain"`
	Regression learn.Score `json:"regression"`
	// Sensitivity is the share of the ill that the Brain found.
	Sensitivity float64 `json:"sensitivity"`
}

// bandScore describes the answers with a confidence from From to the next tenth.
type bandScore struct {
	From       float64 `json:"from"`
	Confidence float64 `json:"mean_confidence"`
	Accuracy   float64 `json:"accuracy"`
}

// refusedScore names the columns that are refused on their own, and the accuracies that answers
// from one of them could have.
type refusedScore struct {
	Columns    []string `json:"columns"`
	Regression float64  `json:"regression"`
	Prior      float64  `json:"more_frequent_label"`
}

func brainLogit(o outcome) float64      { return o.logit }
func regressionLogit(o outcome) float64 { return o.regression }
func priorLogit(o outcome) float64      { return o.prior }

func (o outcome) confidence() float64 { return 1 / (1 + math.Exp(-math.Abs(o.logit))) }

func filter(outcomes []outcome, keep func(outcome) bool) []outcome {
	return slices.DeleteFunc(slices.Clone(outcomes), func(o outcome) bool { return !keep(o) })
}

func score(outcomes []outcome, logit func(outcome) float64) learn.Score {
	if len(outcomes) == 0 {
		return learn.Score{}
	}

	logits, truth := make([]float64, len(outcomes)), make([]bool, len(outcomes))
	for i, o := range outcomes {
		logits[i], truth[i] = logit(o), o.ill
	}
	return learn.Judge(logits, truth)
}

func scoreSelection(given string, outcomes []outcome) selectionScore {
	answered := filter(outcomes, func(o outcome) bool { return !o.refused })
	ill := filter(answered, func(o outcome) bool { return o.ill })
	return selectionScore{
		Given:       given,
		Refused:     learn.Round6(1 - float64(len(answered))/float64(len(outcomes))),
		Brain:       score(answered, brainLogit),
		Regression:  score(answered, regressionLogit),
		Sensitivity: score(ill, brainLogit).Accuracy,
	}
}

func scoreBands(outcomes []outcome) []bandScore {
	var bands []bandScore
	for tenth := 5; tenth < 10; tenth++ {
		within := filter(outcomes, func(o outcome) bool {
			return !o.refused && min(9, int(10*o.confidence())) == tenth
		})

		mean := 0.0
		for _, o := range within {
			mean += o.confidence() / float64(len(within))
		}
		bands = append(bands, bandScore{
			From:       float64(tenth) / 10,
			Confidence: learn.Round6(mean),
			Accuracy:   score(within, brainLogit).Accuracy,
		})
	}
	return bands
}

// partialTables returns the scores on partial records as Markdown.
func (r *report) partialTables() string {
	var b strings.Builder
	line := func(cells ...string) { b.WriteString("| " + strings.Join(cells, " | ") + " |\n") }
	header := func(cells ...string) {
		b.WriteString("\n")
		line(cells...)
		line(slices.Repeat([]string{"---"}, len(cells))...)
	}
	percent := func(share float64) string { return fmt.Sprintf("%.1f %%", 100*share) }

	header("exam", "given columns", "refused", "accuracy", "of the regression", "ill found",
		"log loss", "of the regression")
	for _, e := range r.Exams {
		for _, s := range e.Partial.Selections {
			line(e.Exam, s.Given, percent(s.Refused), percent(s.Brain.Accuracy),
				percent(s.Regression.Accuracy), percent(s.Sensitivity),
				fmt.Sprintf("%.3f", s.Brain.LogLoss), fmt.Sprintf("%.3f", s.Regression.LogLoss))
		}
	}

	names := []string{"accuracy with random columns"}
	for _, band := range r.Exams[0].Partial.Bands {
		names = append(names, fmt.Sprintf("confidence %.1f to %.1f", band.From, band.From+0.1))
	}
	header(names...)
	for _, e := range r.Exams {
		cells := []string{e.Exam}
		for _, band := range e.Partial.Bands {
			cells = append(cells, percent(band.Accuracy))
		}
		line(cells...)
	}

	header("exam", "columns that are refused on their own", "accuracy of the regression",
		"of the more frequent label")
	for _, e := range r.Exams {
		refused := e.Partial.Refused
		line(e.Exam, selection{columns: refused.Columns}.String(), percent(refused.Regression),
			percent(refused.Prior))
	}
	return b.String()
}
