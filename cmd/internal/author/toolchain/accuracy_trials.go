package toolchain

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// vectors holds the inputs or the outputs of a Program by name.
type vectors = map[string][]float64

// A trial has the errors of a Program on inputs that a client would accept.
type trial struct {
	inputs vectors
	// plain has the outputs of the Program, and meant those with unrounded constants.
	plain, meant vectors
	// rounding has the distance between the two for each output.
	rounding map[string]float64
	// fits has, for each fit, how far its largest error would move each output.
	fits []map[string]float64
}

// fitting returns how far all fits can move an output.
func (t *trial) fitting(output string) (sum float64) {
	for _, effect := range t.fits {
		sum += effect[output]
	}
	return sum
}

func (t *trial) total(output string) float64 { return t.rounding[output] + t.fitting(output) }

// runTrials measures the errors in each direction, at the largest size that a client accepts and at
// half of it.
func (a *accuracy) runTrials(ctx context.Context) (trials []*trial, _ error) {
	// The sizes fall from the inputs' bounds to a millionth of them.
	const shrink, sizes = 0.8, 62

	twin, err := fhe.NewTwin(a.program, a.model)
	if err != nil {
		return nil, err
	}
	outputs := a.manifest.OutputsFor(a.args)

	for _, direction := range a.directions() {
		for step := 0; step < sizes && ctx.Err() == nil; step++ {
			inputs := scaled(direction, math.Pow(shrink, float64(step)))
			plain, err := twin.EvalWithin(inputs, outputs, 0)
			if err != nil {
				continue
			}
			trials = append(trials, a.measure(inputs, plain))

			inputs = scaled(inputs, 0.5)
			if plain, err = twin.EvalWithin(inputs, outputs, 0); err == nil {
				trials = append(trials, a.measure(inputs, plain))
			}
			break
		}
	}

	if len(trials) == 0 {
		return nil, errors.New("all trial inputs leave the Program's intervals or its outputs' bounds")
	}
	return trials, ctx.Err()
}

// measure returns the errors on some inputs.
func (a *accuracy) measure(inputs, plain vectors) *trial {
	t := &trial{inputs: inputs, plain: plain, meant: plain}
	if len(a.constants) > 0 {
		t.meant = a.evaluate(a.refined(a.constants, abi.FracBitsMax), t)
	}
	t.rounding = distances(t.meant, plain)

	for _, f := range a.fits {
		t.fits = append(t.fits, distances(a.evaluate(a.shifted(f), t), plain))
	}
	return t
}

// directions returns inputs that reach their bounds, with various signs. They are the same in every
// build.
func (a *accuracy) directions() (list []vectors) {
	const scatteredRounds, rowsMax = 4, 16

	add := func(element func(i int) float64) {
		direction := make(vectors)
		for _, in := range a.manifest.InputsFor(a.args) {
			direction[in.Name] = make([]float64, in.Length)
			for i := range in.Length {
				direction[in.Name][i] = float64(in.Bound) * element(i)
			}
		}
		list = append(list, direction)
	}

	add(func(int) float64 { return 1 })
	add(func(int) float64 { return -1 })

	// The fractions of the squares times the golden ratio are spread evenly between 0 and 1.
	k := 0.0
	scattered := func(int) float64 {
		k++
		return math.Mod(k*k*math.Phi, 1)
	}
	for range scatteredRounds {
		add(scattered)
		add(func(i int) float64 { return 2*scattered(i) - 1 })
		add(func(i int) float64 { return math.Copysign(1, scattered(i)-0.5) })
	}

	// In a product with a constant, the errors add up if the input has their signs.
	for _, row := range a.roughestRows(rowsMax) {
		add(func(i int) float64 { return math.Copysign(1, row[i%len(row)]) })
	}
	return list
}

// roughestRows returns the rounding errors of up to limit constants or rows of matrices, largest
// first.
func (a *accuracy) roughestRows(limit int) (rows [][]float64) {
	for _, c := range a.constants {
		errs := numbersOf(a.program.Nodes[c.id])
		for i, v := range c.meant {
			errs[i] -= v
		}

		width := len(errs)
		for _, n := range a.program.Nodes {
			if n.Op == fhe.NodeMatVec && int(n.A) == c.id {
				width = n.Cols
			}
		}
		rows = slices.AppendSeq(rows, slices.Chunk(errs, width))
	}

	size := func(row []float64) (sum float64) {
		for _, e := range row {
			sum += math.Abs(e)
		}
		return sum
	}
	slices.SortStableFunc(rows, func(r, s []float64) int { return cmp.Compare(size(s), size(r)) })
	return rows[:min(len(rows), limit)]
}

// refined returns the Program in which some constants have at least frac fractional bits, as far as
// they fit.
func (a *accuracy) refined(constants []roundedConstant, frac int) *fhe.Program {
	p := *a.program
	p.Nodes = slices.Clone(p.Nodes)
	for _, c := range constants {
		if frac > p.Nodes[c.id].Frac {
			setNumbers(&p.Nodes[c.id], c.meant, frac)
		}
	}
	return &p
}

// shifted returns the Program in which one series is raised by the error of its fit.
func (a *accuracy) shifted(f fittedSeries) *fhe.Program {
	p := *a.program
	series := p.Nodes[f.id]
	constant := p.Nodes[series.B]

	// Every call of the SDKs makes its own constant, so no other series shares this one.
	coefficients := numbersOf(constant)
	coefficients[0] += f.error
	setNumbers(&constant, coefficients, abi.FracBitsMax)

	p.Nodes = slices.Clone(p.Nodes)
	p.Nodes[series.B] = constant
	return &p
}

// setNumbers rounds numbers into a constant, to frac fractional bits or as many as fit.
func setNumbers(n *fhe.Node, numbers []float64, frac int) {
	const mantissaBits = 62

	_, exponent := math.Frexp(max(slices.Max(numbers), -slices.Min(numbers)))
	n.Frac = max(0, min(frac, mantissaBits-exponent))

	n.Values = make([]int64, len(numbers))
	for i, v := range numbers {
		n.Values[i] = int64(math.RoundToEven(math.Ldexp(v, n.Frac)))
	}
}

// evaluate returns the outputs of a variant of the Program. The Program itself has accepted the
// trial's inputs, and a variant that does not is no evidence of an error.
func (a *accuracy) evaluate(p *fhe.Program, t *trial) vectors {
	outputs, err := fhe.EvalClear(p, a.model, t.inputs)
	if err != nil {
		return t.plain
	}
	return outputs
}

func scaled(v vectors, factor float64) vectors {
	out := make(vectors, len(v))
	for name, values := range v {
		out[name] = make([]float64, len(values))
		for i, x := range values {
			out[name][i] = x * factor
		}
	}
	return out
}

func distances(v, w vectors) map[string]float64 {
	out := make(map[string]float64, len(v))
	for name := range v {
		out[name] = distance(v[name], w[name])
	}
	return out
}

// distance returns the largest difference of two elements, which is infinite if one is NaN.
func distance(v, w []float64) (largest float64) {
	for i := range v {
		largest = max(largest, math.Abs(v[i]-w[i]))
	}
	if math.IsNaN(largest) {
		return math.Inf(1)
	}
	return largest
}
