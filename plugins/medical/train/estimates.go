package main

import (
	"math"

	"github.com/cerberus-host/cerberus/internal/learn"
	"github.com/cerberus-host/cerberus/plugins/medical/features"
	"github.com/cerberus-host/cerberus/plugins/medical/internal/impute"
)

// learnEstimates fits the model that estimates missing values for a calibrated net.
//
// Its numbers have four decimals. That hides the last bits of the net, which depend on the machine.
func learnEstimates(
	exam *features.Exam, net *learn.Net, patients []patient,
) (*impute.Model, error) {
	rows, err := vectors(exam, patients)
	if err != nil {
		return nil, err
	}
	var ill, healthy [][]float64
	for i, p := range patients {
		if p.ill {
			ill = append(ill, rows[i])
		} else {
			healthy = append(healthy, rows[i])
		}
	}

	mean := meanOf(rows)
	elements := 0
	for _, c := range exam.Columns {
		elements += c.Elements()
	}
	m := &impute.Model{
		Mean:     fourDecimals(mean[:elements]),
		Gradient: fourDecimals(gradient(net, mean)[:elements]),
		Neutral:  fourDecimals(neutral(net, meanOf(healthy), meanOf(ill))[:elements]),
	}
	for i := range elements {
		m.Covariance = append(m.Covariance, fourDecimals(covariances(rows, mean, i)[:elements]))
	}
	return m, nil
}

func meanOf(rows [][]float64) []float64 {
	mean := make([]float64, features.Length)
	for _, x := range rows {
		for i, v := range x {
			mean[i] += v / float64(len(rows))
		}
	}
	return mean
}

// covariances returns those of one element with all elements.
func covariances(rows [][]float64, mean []float64, element int) []float64 {
	out := make([]float64, len(mean))
	for _, x := range rows {
		for i, v := range x {
			out[i] += (x[element] - mean[element]) * (v - mean[i]) / float64(len(rows)-1)
		}
	}
	return out
}

// gradient returns that of the net's logit at x.
func gradient(net *learn.Net, x []float64) []float64 {
	out := make([]float64, net.Dim)
	for u := range net.Units {
		weights := net.In[u*net.Dim : (u+1)*net.Dim]
		t := learn.Dot(weights, x) + net.Offset[u]
		slope := net.Out[u] * (1 + float64(2*net.Curve*t))
		for i, w := range weights {
			out[i] += float64(slope * w)
		}
	}
	return out
}

// neutral bisects the line from a healthy to an ill vector for the point whose logit is zero.
func neutral(net *learn.Net, healthy, ill []float64) []float64 {
	for range 40 {
		middle := meanOf([][]float64{healthy, ill})
		if net.Score(middle) > 0 {
			ill = middle
		} else {
			healthy = middle
		}
	}
	return ill
}

func fourDecimals(values []float64) []float64 {
	out := make([]float64, len(values))
	for i, v := range values {
		// The integer has no negative zero.
		out[i] = float64(int64(math.Round(v*impute.Scale))) / impute.Scale
	}
	return out
}
