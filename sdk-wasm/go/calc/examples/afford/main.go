// Command afford computes the share of an income that housing and loans take.
package main

import "github.com/cerberus-host/cerberus/sdk-wasm/go/calc"

func afford(b *calc.Brain) {
	b.Describe(calc.About{
		Name:        "afford",
		Version:     "1.0.0",
		IntendedUse: "Computes the share of an income that housing and loans take.",
	})

	income := calc.Encrypt(b.Number("income", 2000, 10000, "EUR"))
	rent := calc.Encrypt(b.Number("rent", 0, 2000, "EUR"))
	loans := calc.Encrypt(b.Number("loans", 0, 1500, "EUR"))
	children := calc.Encrypt(b.Number("children", 0, 4, ""))

	allowance := children.Mul(150).Add(600)
	housing := rent.Max(allowance)
	costs := housing.Add(loans)

	share := costs.Div(income).Decrypt(0.02)
	b.Answer("share", share, "")
	b.Label(share, "affordable", 0.4, "too much")
}

func init() { calc.Serve(afford) }

func main() {}
