package main

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/learn"
	"github.com/cerberus-host/cerberus/plugins/emotion/internal/message"
	"github.com/cerberus-host/cerberus/plugins/internal/wordmodel"
	"github.com/cerberus-host/cerberus/plugins/sentiment/features"
)

// report is the content of report.json.
type report struct {
	Dictionary abi.Digest `json:"dictionary"`
	Model      abi.Digest `json:"model"`
	// Frac is the number of fractional bits of the weights.
	Frac int `json:"frac"`
	// Slope is the factor that calibrated the weights: the inverse of the temperature.
	Slope   float64 `json:"slope"`
	HeldOut score   `json:"held_out"`
	Dev     score   `json:"dev"`
}

// A score measures the predictions for rows with one label. A row that the Brain refuses counts as
// wrong, but has no probabilities for LogLoss and CalibrationError.
type score struct {
	Rows     int     `json:"rows"`
	Refused  int     `json:"refused"`
	Accuracy float64 `json:"accuracy"`
	MacroF1  float64 `json:"macro_f1"`
	LogLoss  float64 `json:"log_loss"`
	// CalibrationError is the mean gap between confidence and accuracy, over ten bins of confidence.
	CalibrationError float64      `json:"calibration_error"`
	Labels           []labelScore `json:"labels"`
}

type labelScore struct {
	Label     string  `json:"label"`
	Rows      int     `json:"rows"`
	Precision float64 `json:"precision"`
	Recall    float64 `json:"recall"`
}

// A prediction has the true class of a row, and the model's scores, or nil if it is refused.
type prediction struct {
	class  int
	scores []float64
}

type predictions []prediction

// predict scores the examples that have one label.
func predict(m *wordmodel.Model, examples []wordmodel.Example) (predictions, error) {
	d, err := features.ParseDictionary(m.Dictionary())
	if err != nil {
		return nil, err
	}

	var list predictions
	var texts []string
	for _, e := range examples {
		if len(e.Classes) == 1 {
			list = append(list, prediction{class: e.Classes[0]})
			texts = append(texts, e.Text)
		}
	}

	scores, err := m.Scores(texts)
	if err != nil {
		return nil, err
	}
	for i, text := range texts {
		if message.Check(d, text) == nil {
			list[i].scores = scores[i]
		}
	}
	return list, nil
}

func judgeDev(data string, m *wordmodel.Model) (score, error) {
	dev, err := load(data, "dev.tsv")
	if err != nil {
		return score{}, err
	}
	list, err := predict(m, dev)
	return list.judge(1), err
}

// probabilities returns those of all classes, for the scores times slope.
func (p prediction) probabilities(slope float64) []float64 {
	all := []float64{0}
	for _, s := range p.scores {
		all = append(all, slope*s)
	}
	learn.Softmax(all)
	return all
}

// slope returns the factor for the scores that gives the least log loss, in steps of 0.01.
func (list predictions) slope() float64 {
	best, least := 1.0, math.Inf(1)
	for step := 50; step <= 150; step++ {
		slope := float64(step) / 100
		if loss := list.judge(slope).LogLoss; loss < least {
			best, least = slope, loss
		}
	}
	return best
}

func (list predictions) judge(slope float64) score {
	labels := message.Labels()
	s := score{Rows: len(list)}
	counts := make([]struct{ rows, answered, right float64 }, len(labels))
	var gaps [10]float64

	for _, p := range list {
		counts[p.class].rows++
		if p.scores == nil {
			s.Refused++
			continue
		}

		probabilities := p.probabilities(slope)
		confidence := slices.Max(probabilities)
		answer := slices.Index(probabilities, confidence)
		bin := min(int(confidence*10), len(gaps)-1)

		s.LogLoss -= math.Log(probabilities[p.class])
		counts[answer].answered++
		gaps[bin] += confidence
		if answer == p.class {
			counts[answer].right++
			gaps[bin]--
		}
	}

	for k, c := range counts {
		s.Accuracy += c.right / float64(s.Rows)
		s.MacroF1 += 2 * c.right / (c.rows + c.answered) / float64(len(counts))
		s.Labels = append(s.Labels, labelScore{
			Label: labels[k], Rows: int(c.rows),
			Precision: learn.Round6(c.right / c.answered), Recall: learn.Round6(c.right / c.rows),
		})
	}
	for _, gap := range gaps {
		s.CalibrationError += math.Abs(gap)
	}

	scored := float64(s.Rows - s.Refused)
	s.Accuracy = learn.Round6(s.Accuracy)
	s.MacroF1 = learn.Round6(s.MacroF1)
	s.LogLoss = learn.Round6(s.LogLoss / scored)
	s.CalibrationError = learn.Round6(s.CalibrationError / scored)
	return s
}

// tables returns the scores as Markdown.
func (r *report) tables() string {
	var b strings.Builder
	b.WriteString("| rows with one label | rows | refused | accuracy | macro F1 | calibration error |\n")
	b.WriteString("| --- | ---: | ---: | ---: | ---: | ---: |\n")
	row := func(name string, s score) {
		fmt.Fprintf(&b, "| %s | %d | %d | %.1f %% | %.3f | %.3f |\n", name, s.Rows, s.Refused,
			100*s.Accuracy, s.MacroF1, s.CalibrationError)
	}
	row("held out from training", r.HeldOut)
	row("development", r.Dev)

	b.WriteString("\n| emotion | development rows | precision | recall |\n")
	b.WriteString("| --- | ---: | ---: | ---: |\n")
	for _, l := range r.Dev.Labels {
		fmt.Fprintf(&b, "| %s | %d | %.0f %% | %.0f %% |\n", l.Label, l.Rows, 100*l.Precision,
			100*l.Recall)
	}
	return b.String()
}
