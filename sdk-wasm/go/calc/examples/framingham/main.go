// Command framingham is the general cardiovascular risk score of D'Agostino and others, Circulation
// 117 (2008), 743-753.
package main

import "github.com/cerberus-host/cerberus/sdk-wasm/go/calc"

func framingham(b *calc.Brain) {
	b.Describe(calc.About{
		Name:        "framingham",
		Version:     "1.0.0",
		IntendedUse: "Estimates the risk of cardiovascular disease within ten years.",
		LimitsOfUse: "This is not a medical device.",
	})

	weights := []float64{2.32888, 1.20904, -0.70833, 2.76157, 0.06106, 0.52873, 0.69154}
	mean, baseline := 26.1931, 0.95012
	if b.Public("sex", "female", "male") == "male" {
		weights = []float64{3.06117, 1.12370, -0.93263, 1.93303, 0.06578, 0.65451, 0.57367}
		mean, baseline = 23.9802, 0.88936
	}

	age := b.Number("age", 30, 74, "years").Log()
	cholesterol := b.Number("cholesterol", 100, 405, "mg/dl").Log()
	hdl := b.Number("hdl", 10, 100, "mg/dl").Log()
	pressure := b.Number("pressure", 90, 200, "mmHg").Log()
	treated := b.Boolean("treated").Mul(pressure)
	smoker := b.Boolean("smoker")
	diabetes := b.Boolean("diabetes")

	x := calc.Encrypt(age, cholesterol, hdl, pressure, treated, smoker, diabetes)
	hazard := x.Dot(weights).Sub(mean).Exp()
	survival := b.Constant(baseline).Pow(hazard)
	percent := b.Constant(1).Sub(survival).Mul(100)

	risk := percent.Decrypt(0.1)
	b.Answer("risk", risk, "%")
	b.Label(risk, "low", 10, "intermediate", 20, "high")
}

func init() { calc.Serve(framingham) }

func main() {}
