// Command option prices a European call by Black and Scholes, Journal of Political Economy 81
// (1973), 637-654, with the dividend yield of Merton, Bell Journal of Economics and Management
// Science 4 (1973), 141-183. It has an optional field and a Map, and uses the request after
// Decrypt.
package main

import (
	"math"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc"
)

func option(b *calc.Brain) {
	b.Describe(calc.About{
		Name:        "option",
		Version:     "1.0.0",
		IntendedUse: "Tests package calc with the formula of Black and Scholes.",
	})

	spot := b.Number("spot", 80, 120, "EUR")
	strike := b.Number("strike", 80, 120, "EUR")
	years := b.Number("years", 0.25, 2, "years")
	volatility := b.Number("volatility", 0.15, 0.6, "")
	rate := b.Number("rate", 0, 0.08, "")
	dividend := b.Number("dividend", 0, 0.05, "")
	b.Default("dividend", 0)

	share := spot.Mul(dividend.Mul(years).Neg().Exp())
	bond := strike.Mul(rate.Mul(years).Neg().Exp())
	deviation := volatility.Mul(years.Sqrt())

	moneyness := calc.Encrypt(share.Div(bond).Log().Div(deviation))
	half := calc.Encrypt(deviation.Div(2))
	d := calc.Join(moneyness.Add(half), moneyness.Sub(half))
	normal := d.Map(func(x float64) float64 { return math.Erfc(-x/math.Sqrt2) / 2 })

	chances := normal.Decrypt(0.002)
	b.Answer("price", share.Mul(chances.At(0)).Sub(bond.Mul(chances.At(1))), "EUR")
	b.Answer("exercise", chances.At(1), "")
}

func init() { calc.Serve(option) }

func main() {}
