package additive

import (
	"fmt"
	"math"

	"github.com/cerberus-host/cerberus/internal/recipe"
)

// SetLink sets the steps of a model with one score to the inverse of a link, which is named as in
// PMML. exponent is that of the link "power". If the model has labels, the inverse must be the
// probability of the second.
func (m *Model) SetLink(link string, exponent float64) error {
	exp := &recipe.Form{Form: recipe.Exp}
	minus := &recipe.Form{Form: recipe.Minus}
	complement := &recipe.Apply{Function: recipe.ApplyAffine, Numbers: []float64{-1, 1}}

	switch {
	case link == "identity", link == "power" && exponent == 1:
		m.Steps = nil
	case link == "log", link == "power" && exponent == 0:
		m.Steps = []recipe.Line{exp}
	case link == "power":
		m.Steps = []recipe.Line{
			&recipe.Apply{Function: recipe.ApplyPower, Numbers: []float64{1 / exponent}},
		}
	case link == "logit" && m.Labels != nil:
		m.Steps = []recipe.Line{&recipe.Form{Form: recipe.Sigmoid}}
		return nil
	case link == "logit":
		m.Steps = []recipe.Line{&recipe.Form{Form: recipe.Sigmoids}}
	case link == "cloglog":
		m.Steps = []recipe.Line{exp, minus, exp, complement}
	case link == "loglog":
		m.Steps = []recipe.Line{minus, exp, minus, exp}
	default:
		return fmt.Errorf("the link %.40q is not supported; fit the model with logit, log, identity, "+
			"power, cloglog or loglog", link)
	}

	if m.Labels != nil {
		m.Clip(0, 1)
		m.Steps = append(m.Steps, &recipe.Average{Classes: 1})
	}
	return nil
}

// Clip limits the model's number to a public range.
func (m *Model) Clip(low, high float64) {
	m.Steps = append(m.Steps, &recipe.Apply{
		Function: recipe.ApplyClip,
		Numbers:  []float64{max(low, -math.MaxFloat32), min(high, math.MaxFloat32)},
	})
}

// Transform replaces the model's number v with factor*v + constant. The two numbers stay secret if
// the link lets the terms absorb them.
func (m *Model) Transform(factor, constant float64) {
	var form string
	if len(m.Steps) == 1 {
		if only, ok := m.Steps[0].(*recipe.Form); ok {
			form = only.Form
		}
	}

	switch {
	case factor == 1 && constant == 0:
	case len(m.Steps) == 0:
		m.Rescale(factor, constant)
	case form == recipe.Exp && factor > 0 && constant == 0:
		m.Intercepts[0] += Log(factor)
	default:
		m.Steps = append(m.Steps,
			&recipe.Apply{Function: recipe.ApplyAffine, Numbers: []float64{factor, constant}})
	}
}

// Log is [math.Log] with the same result on every machine. It sums the series of artanh.
func Log(v float64) float64 {
	if !(v > 0) || math.IsInf(v, 0) {
		return math.Log(v)
	}

	part, exponent := math.Frexp(v)
	z := (part - 1) / (part + 1)
	sum := 0.0
	for k := 35.0; k > 0; k -= 2 {
		sum = 2/k + float64(z*z*sum)
	}
	return float64(z*sum) + float64(float64(exponent)*math.Ln2)
}

// Exp is [math.Exp] with the same result on every machine. It sums the Taylor series.
func Exp(v float64) float64 {
	const overflow = 750
	if !(math.Abs(v) < overflow) {
		return math.Exp(v)
	}

	halvings := math.Round(v / math.Ln2)
	rest := v - float64(halvings*math.Ln2)
	sum := 1.0
	for k := 16.0; k > 0; k-- {
		sum = 1 + float64(rest/k*sum)
	}
	return math.Ldexp(sum, int(halvings))
}

// Pow is [math.Pow] with the same result on every machine.
func Pow(base, exponent float64) float64 {
	if base <= 0 || exponent == math.Trunc(exponent) || math.Abs(exponent) == 0.5 {
		return math.Pow(base, exponent) // These cases need only exactly rounded operations.
	}
	return Exp(exponent * Log(base))
}
