// Command matcher finds the prototype that is nearest to an embedding.
package main

import "github.com/cerberus-host/cerberus/sdk-wasm/go/calc"

func matcher(b *calc.Brain) {
	b.Describe(calc.About{
		Name:        "matcher",
		Version:     "1.0.0",
		IntendedUse: "Finds the nearest of eight prototypes.",
	})

	prototypes := b.Table("prototypes.csv")
	x := calc.Encrypt(b.Array("x", 32, -1, 1, ""))

	var squares []calc.Value
	for _, prototype := range prototypes.Rows() {
		difference := x.Sub(prototype)
		squares = append(squares, difference.Square().Sum())
	}

	decrypted := calc.Join(squares...).Decrypt(0.002)
	distances := decrypted.Sqrt()
	b.LabelSmallest(distances, prototypes.Names())
	b.Answer("distance", distances.Smallest(), "")
}

func init() { calc.Serve(matcher) }

func main() {}
