// Command cohorts has the Pooled Cohort Equations of Goff and others, Circulation 129 (2014),
// S49-S73, table A. The node computes all four equations, and picks by an encrypted category.
package main

import (
	"math"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc"
)

func cohorts(b *calc.Brain) {
	b.Describe(calc.About{
		Name:        "cohorts",
		Version:     "1.0.0",
		IntendedUse: "Tests package calc with the Pooled Cohort Equations.",
	})

	weights := b.Table("weights.csv")
	group := b.Category("group", weights.Names()...).Encrypt()
	age := b.Number("age", 40, 79, "years").Log()
	cholesterol := b.Number("cholesterol", 130, 320, "mg/dl").Log()
	hdl := b.Number("hdl", 20, 100, "mg/dl").Log()
	pressure := b.Number("pressure", 90, 200, "mmHg").Log()
	treated := b.Boolean("treated").Mul(pressure)
	untreated := pressure.Sub(treated)
	smoker := b.Boolean("smoker")

	x := calc.Encrypt(age, age.Square(), cholesterol, age.Mul(cholesterol), hdl, age.Mul(hdl),
		treated, age.Mul(treated), untreated, age.Mul(untreated), smoker, age.Mul(smoker),
		b.Boolean("diabetes"))

	means := []float64{-29.18, 86.61, 61.18, 19.54}
	baselines := []float64{0.9665, 0.9533, 0.9144, 0.8954}
	var sums []any
	for i, row := range weights.Rows() {
		sum := x.Dot(row).Add(math.Log(-math.Log(baselines[i])) - means[i])

		// The terms cancel each other, which their ranges do not show.
		sums = append(sums, sum.Require(-10, 3))
	}

	hazard := group.Pick(sums...).Exp()
	survival := hazard.Neg().Exp()

	risk := b.Constant(1).Sub(survival).Mul(100).Decrypt(0.25)
	b.Answer("risk", risk, "%")
	b.Label(risk, "low", 5, "borderline", 7.5, "intermediate", 20, "high")
}

func init() { calc.Serve(cohorts) }

func main() {}
