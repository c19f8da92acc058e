// Command majority is a Brain that is too deep to run without bootstrapping. Four neighbours on a
// ring adjust their opinions, from -1 to 1, until they agree.
package main

import brain "github.com/cerberus-host/cerberus/sdk-wasm/go"

type majority struct{}

func (majority) Encode(req *brain.Request, enc *brain.Encoder) error {
	for i, key := range []string{"a", "b", "c", "d"} {
		v, _ := req.NumberIn("opinions", key)
		enc.Put("x", i, []float64{v})
	}
	return nil
}

func (majority) Infer(g *brain.Graph) error {
	x := g.Input("x")
	weights := g.Fixed(2, 0.25, 0.5, 0.25)
	sharpen := g.Fixed(1, 0, 1.5, 0, -0.5)
	for range 12 {
		x = brain.Bound(g, x, 1)                                     // may bootstrap
		x = brain.Diagonals(g, x, weights, []int{-1, 0, 1}, 1, 0, 4) // averages neighbours
		x = g.Poly(x, sharpen)                                       // moves towards -1 or 1
	}
	g.Output("y", x)
	return nil
}

func (majority) Decode(res *brain.Result, ans *brain.Answer) error {
	mean := 0.0
	for _, v := range res.Values("y") {
		mean += v / 4
	}
	ans.Number("opinion", mean)
	return nil
}

func init() { brain.Serve(majority{}) }

func main() {}
