// Package impute estimates the values that a medical record lacks from those that it has.
//
// It treats the elements of an exam's vector as jointly normal, and replaces the missing ones with
// their conditional means. The network would take these estimates for measurements and be too
// sure, so the vector is then moved towards a neutral record, which lowers the logit.
//
// The confidence cannot be lowered in decode instead, because a detached task is decoded without
// its request.
//
// The package is compiled into the guest, so it must not import fmt, reflect or os. Products are
// converted to float64 to prevent fused multiply-add, so that the training program computes the
// same on every machine as the guest.
package impute

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/plugins/medical/features"
)

const (
	// ShareMin is the least share of the logit's variance that the given values must explain. In
	// cross-validation, a regression on columns below it is no better than always answering the more
	// frequent label.
	ShareMin = 0.03
	// noise is the variance of the error assumed in a given element. It keeps nearly equal columns,
	// such as radius and perimeter, from amplifying a rounded value.
	noise = 0.02
	// advised is the number of columns that a refusal names.
	advised = 3
)

// A Model describes the training vectors of an exam. Its slices have one entry for each element
// that the exam's columns use.
type Model struct {
	Mean       []float64
	Covariance [][]float64
	// Gradient is that of the network's logit at Mean.
	Gradient []float64
	// Neutral is a vector whose logit is zero.
	Neutral []float64
}

// A ThinError refuses a record whose values explain less than [ShareMin].
type ThinError struct {
	// Add names the columns that say most on their own.
	Add []string
}

func (e *ThinError) Error() string {
	return `the given values say too little for an answer: add "` + strings.Join(e.Add, `" or "`) + `"`
}

// Vector is like [features.Exam.Vector], but estimates the missing values. It returns the same
// vector for a complete record. The error may also be a *[ThinError].
func (m *Model) Vector(
	exam *features.Exam, value func(column string) (float64, bool),
) ([]float64, error) {
	var given []string
	x, err := exam.Vector(func(column string) (float64, bool) {
		v, ok := value(column)
		if ok {
			given = append(given, column)
		}
		return v, ok
	})
	if err != nil {
		return nil, err
	}

	// A complete record takes no shortcut: clients calibrate their time and gas budgets on one.
	b := m.prior()
	total := b.variance(m.Gradient)
	for i, column := range elementColumns(exam) {
		if slices.Contains(given, column) {
			b.observe(i, x[i])
		}
	}

	unexplained := b.variance(m.Gradient)
	if unexplained > (1-ShareMin)*total {
		return nil, &ThinError{Add: m.strongest(exam)}
	}

	// MacKay's approximation: if a logit is normal with mean z and variance v, its sigmoid averages
	// about sigmoid(z / sqrt(1 + v*pi/8)). The network is nearly linear, so moving the vector
	// towards Neutral divides the logit in this way.
	pull := 1 - 1/math.Sqrt(1+float64(unexplained*(math.Pi/8)))
	for i, estimate := range b.mean {
		if !b.given[i] {
			x[i] = estimate
		}
		x[i] += float64(pull * (m.Neutral[i] - x[i]))
		x[i] = max(-features.Bound, min(features.Bound, x[i]))
	}
	return x, nil
}

// strongest returns the columns that explain most on their own.
func (m *Model) strongest(exam *features.Exam) []string {
	elements := elementColumns(exam)
	unexplained := make(map[string]float64)
	var names []string
	for _, c := range exam.Columns {
		b := m.prior()
		for i, column := range elements {
			if column == c.Name {
				b.observe(i, 0) // The variance does not depend on the value.
			}
		}
		unexplained[c.Name] = b.variance(m.Gradient)
		names = append(names, c.Name)
	}

	slices.SortStableFunc(names, func(a, b string) int {
		return cmp.Compare(unexplained[a], unexplained[b])
	})
	return names[:min(advised, len(names))]
}

// elementColumns returns the name of the column of each element.
func elementColumns(exam *features.Exam) []string {
	var names []string
	for _, c := range exam.Columns {
		for range c.Elements() {
			names = append(names, c.Name)
		}
	}
	return names
}

// A belief is the normal distribution of a vector, conditional on its given elements. Only the
// entries of the other elements are kept up to date.
type belief struct {
	mean       []float64
	covariance [][]float64
	given      []bool
}

func (m *Model) prior() *belief {
	b := &belief{mean: slices.Clone(m.Mean), given: make([]bool, len(m.Mean))}
	for _, row := range m.Covariance {
		b.covariance = append(b.covariance, slices.Clone(row))
	}
	return b
}

// observe conditions on the value of one element, as the update step of a Kalman filter does.
func (b *belief) observe(element int, value float64) {
	b.given[element] = true
	observed := b.covariance[element]
	residual := value - b.mean[element]

	for i, row := range b.covariance {
		if b.given[i] {
			continue
		}

		gain := observed[i] / (observed[element] + noise)
		b.mean[i] += float64(gain * residual)
		for k, c := range observed {
			row[k] -= float64(gain * c)
		}
	}
}

// variance returns the variance that the missing elements leave in a weighted sum.
func (b *belief) variance(weights []float64) float64 {
	sum := 0.0
	for i, row := range b.covariance {
		if b.given[i] {
			continue
		}

		for k, c := range row {
			if !b.given[k] {
				sum += float64(weights[i] * weights[k] * c)
			}
		}
	}
	return max(0, sum)
}
