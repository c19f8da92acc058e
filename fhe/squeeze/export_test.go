package squeeze

import (
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
)

// Sample returns what the compiler takes for the results of an encrypted run of a Program that is
// compiled without a loss.
func Sample(prog *fhe.Program, inputs map[string][]float64, seed uint64) (
	map[string][]float64, error,
) {
	e, err := plan(prog, fhe.Model{}, Options{})
	if err != nil {
		return nil, err
	}
	values, err := e.sample(fixedPoint(inputs), seed)
	return floats(prog, values), err
}

// EvalExact evaluates a Program as the lossy passes do.
func EvalExact(prog *fhe.Program, inputs map[string][]float64) (map[string][]float64, error) {
	twin := &exactTwin{examples: 1, inputs: fixedPoint(inputs)}
	values, _, _, err := twin.run(prog, twin.start(prog), -1)
	return floats(prog, values), err
}

func fixedPoint(inputs map[string][]float64) map[string][]int64 {
	out := make(map[string][]int64)
	for name, in := range inputs {
		for _, v := range in {
			out[name] = append(out[name], int64(math.Ldexp(v, exactFrac)))
		}
	}
	return out
}

func floats(prog *fhe.Program, outputs [][]int64) map[string][]float64 {
	out := make(map[string][]float64)
	for i, values := range outputs {
		name := prog.Outputs[i].Name
		for _, v := range values {
			out[name] = append(out[name], math.Ldexp(float64(v), -exactFrac))
		}
	}
	return out
}

// CompileLong compiles a long block that keeps so many comparisons in memory.
func CompileLong(prog *fhe.Program, model fhe.Model, v Version, kept int) (*fhe.Compiled, error) {
	r, err := v.rulesFor(prog)
	if err != nil {
		return nil, err
	}
	r.kept = kept

	e, err := forestPlan(prog, model, r, slices.Repeat([]int{1}, len(prog.Outputs)))
	if err != nil {
		return nil, err
	}
	return e.compiled(encode.New())
}
