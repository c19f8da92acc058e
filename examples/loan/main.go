// Command loan is a Brain that rates a loan by the share of an income that monthly costs take.
package main

import "github.com/cerberus-host/cerberus/sdk-wasm/go/calc"

func loan(b *calc.Brain) {
	b.Describe(calc.About{Name: "loan", Version: "1.0.0", IntendedUse: "Rates a loan."})
	income := calc.Encrypt(b.Number("income", 2000, 10000, "EUR"))
	costs := calc.Encrypt(b.Number("costs", 0, 3000, "EUR"))

	// The server computes this on numbers that it cannot read. Costs count as at least 600.
	share := costs.Max(600).Div(income).Decrypt(0.01)
	b.Answer("share", share, "")
	b.Label(share, "affordable", 0.4, "too much")
}

func init() { calc.Serve(loan) }

func main() {}
