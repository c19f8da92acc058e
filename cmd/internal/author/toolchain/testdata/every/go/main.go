// Command every calls every function of the SDK. The folders beside this one have the same in other
// languages.
package main

import (
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/brainutil"
)

type every struct{}

func outputs() []string {
	return []string{"scaled", "square", "turned", "layer", "pair", "cubic", "series", "dot", "curves"}
}

func (every) Encode(req *brain.Request, enc *brain.Encoder) error {
	note, given := req.Text("note")
	if given {
		enc.Put("s", 1, []float64{float64(len(note)) / 2000, 0.5})
	}
	if level, given := req.Number("level"); given {
		enc.Put("s", 0, []float64{level})
		brainutil.PutKey(enc, "c", 0, 1)
		enc.Put("c", 2, []float64{level})
	}
	if second, given := req.NumberIn("pair", "1"); given {
		on, _ := req.Number("on")
		enc.Put("s", 3, []float64{second * on})
	}
	return nil
}

func (every) Infer(g *brain.Graph) error {
	s, c := g.Input("s"), g.Input("c")
	if g.Arg("mode") == "loud" {
		s = g.Add(s, s)
	}
	half := g.Fixed(3, 0.5, -0.25, 0.0625, 1.5)
	ints := g.Constant(2, 1, -2, 3, 4)
	matrix := g.Model("matrix", 0, 4)
	g.Output("scaled", g.MulPlain(s, half))
	g.Output("square", g.Sum(g.Mul(s, s)))
	g.Output("turned", g.Rotate(g.Neg(s), -1))
	g.Output("layer", g.MatVec(g.Constant(2, 1, 2, 3, 4, 5, 6, 7, 8), s, 2, 4))
	g.Output("pair", g.MatMul(matrix, s, 2, 2, 2))
	fit := brainutil.Approximate(func(x float64) float64 { return 1 / (9 + x) }, -4.1, 4.1, 3)
	fitted := brainutil.Evaluate(g, s, fit)
	fitted = g.Add(fitted, g.Fixed(20, fit.Error, 0, 0, 0))
	g.Output("cubic", g.Sub(g.Add(g.Poly(s, ints), fitted), fitted))
	g.Output("series", g.Chebyshev(s, half, -9, 8, 1))
	g.Output("dot", g.Sub(g.Dot(c, g.Constant(0, 1, 2, 3)), g.Constant(1, 1)))
	g.Output("curves", brain.Curves(g, s, g.Constant(2, 1, 2, 3, 4, 5, 6, 7, 8, -1, -2, -3, -4), 4))
	return nil
}

func (every) Decode(res *brain.Result, ans *brain.Answer) error {
	for _, name := range outputs() {
		total := 0.0
		for i, v := range res.Values(name) {
			total += float64(i+1) * v
		}
		ans.Number(name, total)
	}
	ans.Log("mode " + ans.Arg("mode"))
	ans.Label(ans.Arg("mode"))
	return nil
}

func init() { brain.Serve(every{}) }

func main() {}
