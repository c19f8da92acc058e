// Command fib4 is the index of liver fibrosis of Sterling and others, Hepatology 43 (2006),
// 1317-1325, with the limits of that paper. The node divides by an encrypted value.
package main

import "github.com/cerberus-host/cerberus/sdk-wasm/go/calc"

func fib4(b *calc.Brain) {
	b.Describe(calc.About{
		Name:        "fib4",
		Version:     "1.0.0",
		IntendedUse: "Tests package calc with the FIB-4 index.",
	})

	age := calc.Encrypt(b.Number("age", 18, 80, "years"))
	platelets := calc.Encrypt(b.Number("platelets", 50, 450, "10^9/l"))
	ast := b.Number("ast", 10, 200, "U/l")
	alt := b.Number("alt", 10, 200, "U/l")
	enzymes := calc.Encrypt(ast.Div(alt.Sqrt()))

	index := age.Mul(enzymes).Div(platelets).Decrypt(0.05)
	b.Answer("index", index, "")
	b.Label(index, "low", 1.45, "indeterminate", 3.25, "high")
}

func init() { calc.Serve(fib4) }

func main() {}
