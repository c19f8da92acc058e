// Command rounding has a constant that no binary fraction holds, a root near 0 and a maximum. All
// three run on the node, where they lose most accuracy.
package main

import "github.com/cerberus-host/cerberus/sdk-wasm/go/calc"

func rounding(b *calc.Brain) {
	b.Describe(calc.About{
		Name:        "rounding",
		Version:     "1.0.0",
		IntendedUse: "Tests that the stated error covers constants and series.",
	})

	x := calc.Encrypt(b.Array("x", 5, 0, 100, ""))
	b.Answer("mean", x.Mean().Decrypt(0.05), "")
	b.Answer("root", x.At(0).Sqrt().Decrypt(0.3), "")
	b.Answer("max", x.At(0).Max(x.At(1)).Decrypt(3), "")
}

func init() { calc.Serve(rounding) }

func main() {}
