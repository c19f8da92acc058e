// Command ckdepi is the CKD-EPI creatinine equation of Inker and others, New England Journal of
// Medicine 385 (2021), 1737-1749, with the stages of KDIGO. The node takes a maximum, and picks by
// an encrypted category.
package main

import (
	"math"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc"
)

func ckdepi(b *calc.Brain) {
	b.Describe(calc.About{
		Name:        "ckdepi",
		Version:     "1.0.0",
		IntendedUse: "Tests package calc with the CKD-EPI equation of 2021.",
	})

	sex := b.Category("sex", "female", "male").Encrypt()
	age := calc.Encrypt(b.Number("age", 18, 100, "years"))
	creatinine := calc.Encrypt(b.Number("creatinine", 0.4, 10, "mg/dl").Log())

	// In logarithms, the equation is the smaller of two lines that meet at the knot.
	ratio := creatinine.Sub(sex.Pick(math.Log(0.7), math.Log(0.9)))
	above := ratio.Max(0)
	below := ratio.Sub(above)
	kidney := below.Mul(sex.Pick(-0.241, -0.302)).Sub(above.Mul(1.2))
	person := age.Mul(math.Log(0.9938)).Add(sex.Pick(math.Log(1.012), 0))

	rate := kidney.Add(person).Decrypt(0.03).Exp().Mul(142)
	b.Answer("egfr", rate, "ml/min/1.73m2")
	b.Label(rate, "g5", 15, "g4", 30, "g3b", 45, "g3a", 60, "g2", 90, "g1")
}

func init() { calc.Serve(ckdepi) }

func main() {}
