package follow_test

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/recipe/sample"
)

// sphere answers (C_4(v) + 3 C_3(v) + 2 C_2(v) + C_1(v)) / t, where v = 2.5 (x - 1) t and t is the
// factor of the sphere.
func sphere() sample.Brain {
	return sample.Brain{
		Manifest: `{
  "manifest": 1, "name": "sphere", "version": "1.0.0", "task": "regress", "params": "ckks-13",
  "request": [{"name": "x", "type": "number"}],
  "inputs": [
    {"name": "v", "packing": "slots", "length": 1, "bound": 1},
    {"name": "t", "packing": "slots", "length": 1, "bound": 1}
  ],
  "outputs": [{"name": "out", "length": 1, "bound": 16}, {"name": "sum", "length": 1, "bound": 1}],
  "model": {"file": "model.bin", "tensors": [
    {"name": "table", "type": "f32", "offset": 0, "shape": [3]}
  ]},
  "answer": {"numbers": ["y"]}, "tolerance_bits": 6, "intended_use": "Tests."
}`,
		//nolint:dupword // The recipe squares t.
		Recipe: `cerberus recipe 1
encode
vector v 1
vector t 1
number v 0 0 x ""
sphere v t 1.25 1 2
infer
v input v
t input t
y curves table 3 4 v
out output y
tt times t t
sum output tt
decode
scores out 1
over sum 1 0
numbers "y"
`,
		Weights: []float32{1, 2, 3},
	}
}

func TestSphereAndCurves(t *testing.T) {
	bench := bench(t, sphere())
	for _, c := range []struct {
		request   string
		v, factor float64
	}{
		{`{"x": 1.375}`, 0.75, 0.8}, // x is outside the input's bound.
		{`{"x": -7}`, -1, 0.05},     // The factor is reduced to keep v within it.
	} {
		v := c.v
		want := (v*v*v*v - 4*v*v + 2 + 3*(v*v*v-3*v) + 2*(v*v-2) + v) / c.factor
		answer := bench.Ask(c.request)
		if y, _ := answer.Get("y"); !near(y, want) {
			t.Errorf("%s: got %v, want %v", c.request, y, want)
		}
	}
	for _, request := range []string{`{"x": 130}`, `{"x": -1e308}`} {
		if _, err := bench.Trace([]byte(request)); err == nil ||
			!strings.Contains(err.Error(), "check their units") {
			t.Errorf("%s: error %v", request, err)
		}
	}
}
