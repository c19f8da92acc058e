package importer_test

import (
	"cmp"
	"context"
	"errors"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/internal/learn"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// perceptron adds a network with random weights, hidden layers of the given widths and one output.
// It returns the output's name, and a function that computes it.
func (p *plane) perceptron(
	activation func(string) string, f func(float64) float64, widths ...int,
) (string, func(u, v float64) float64) {
	random, tensor, inputs := learn.NewRandom(7), "X", 2
	numbers := func(n int, size float64) (out []float32) {
		for range n {
			out = append(out, float32(size*(2*random.Float64()-1)))
		}
		return out
	}
	var weights, biases [][]float32
	for i, n := range append(widths, 1) {
		weights = append(weights, numbers(inputs*n, 2.5/math.Sqrt(float64(inputs))))
		biases = append(biases, numbers(n, 0.5))
		if tensor, inputs = p.dense(tensor, weights[i], biases[i]...), n; i < len(widths) {
			tensor = activation(tensor)
		}
	}
	return tensor, func(u, v float64) float64 {
		x := []float64{u, v}
		for i, bias := range biases {
			y := make([]float64, len(bias))
			for r, b := range bias {
				y[r] = float64(b)
				for c, in := range x {
					y[r] += in * float64(weights[i][c*len(bias)+r])
				}
				if i < len(widths) {
					y[r] = f(y[r])
				}
			}
			x = y
		}
		return x[0]
	}
}

func (p *plane) relu(in string) string { return p.op("Relu", in) }

func relu(x float64) float64 { return max(x, 0) }

// reluNetwork returns the options for a ReLU regression, without a limit on its errors.
func reluNetwork(t *testing.T, points [][2]float64, widths ...int) spec.Options {
	p := &plane{}
	out, _ := p.perceptron(p.relu, relu, widths...)
	o := p.options(t, tableOf(points, "", nil), out)
	o.MaxError = 1000
	return o
}

// TestProbabilitiesOfNetworks compares probabilities on a grid of points that are not in the table.
func TestProbabilitiesOfNetworks(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		arguments []any
		f         func(float64) float64
		// reach is the largest coordinate. The table's is 2.
		reach float64
	}{
		"Relu": {f: relu, reach: 3},
		"Tanh": {f: math.Tanh, reach: 1.8},
		"Clip": {[]any{0.0, 3.0}, func(x float64) float64 { return min(relu(x), 3) }, 1.8},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := &plane{}
			logit, want := p.perceptron(func(in string) string {
				return p.op(name, append([]any{in}, c.arguments...)...)
			}, c.f, 12)
			label, probabilities := p.classifier(logit)
			d := converted(t, p.options(t, tableOf(scatter(150), "", nil), label, probabilities))
			for i := range 25 {
				u, v := c.reach*float64(i/5-2)/2, c.reach*float64(i%5-2)/2
				answer := askAt(t, d, u, v)
				if got, _ := answer.Get("1"); math.Abs(got-logistic(want(u, v))) > 0.05 {
					t.Errorf("at %v, %v: got %v, want %v\n%s", u, v, got, logistic(want(u, v)), d.Text())
				}
			}
			if d.Manifest().NeedsRerun() || d.Costs.ProvenBits < 6 {
				t.Errorf("too little is proven:\n%s", d.Text())
			}
		})
	}
}

// TestScaledSquare checks that the squares that the client sends keep their factor.
func TestScaledSquare(t *testing.T) {
	t.Parallel()
	p := &plane{}
	squares := p.op("Mul", p.op("Mul", "X", "X"), 0.25)
	out := p.dense(squares, []float32{4, 8}, 1)
	d := converted(t, p.options(t, tableOf(scatter(60), "", nil), out))
	if got := askAt(t, d, 1, -1.5).Numbers[0].Value; math.Abs(got-6.5) > 1e-3 || d.Kind != "linear" {
		t.Errorf("got %v, want 6.5 from a linear model\n%s", got, d.Text())
	}
}

// TestSquaredReLU checks that an activation that only scales as a square can have a higher degree.
func TestSquaredReLU(t *testing.T) {
	t.Parallel()
	p := &plane{}
	hidden := p.relu(p.dense("X", []float32{1, 1, 1, -1}, 0.5, 0))
	out := p.dense(p.op("Mul", hidden, hidden), []float32{1, 2}, 0)
	o := p.options(t, tableOf(scatter(60), "", nil), out)
	o.Degree, o.MaxError = 4, 1000
	if d := converted(t, o); len(d.Degrees) != 1 || d.Degrees[0] != 4 {
		t.Errorf("got the degrees %v, want [4]", d.Degrees)
	}
}

// TestOutliers asks a ReLU network far outside the table.
func TestOutliers(t *testing.T) {
	t.Parallel()
	p := &plane{}
	d := converted(t, p.options(t, tableOf(scatter(60), "", nil), p.diamond()))
	if got := askAt(t, d, 30, -20).Numbers[0].Value; math.Abs(got/diamondAt(30, -20)-1) > 0.05 {
		t.Errorf("got %v, want %v", got, diamondAt(30, -20))
	}
}

func TestNetworkIgnoresHeldOutRows(t *testing.T) {
	t.Parallel()
	points := scatter(60)
	want := converted(t, reluNetwork(t, points, 4)).Source()
	for i := 2; i < len(points); i += 3 {
		points[i][0] *= 1.5
	}
	if converted(t, reluNetwork(t, points, 4)).Source() != want {
		t.Error("other held-out rows give another Brain")
	}
}

func TestDegreeAndParams(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		degree       int
		params, want string
	}{
		{1, "", "ckks-13"},
		{2, "", "ckks-13"},
		{5, "", "ckks-14"},
		{4, "ckks-14m32", "ckks-14m32"},
		{63, "", "ckks-15"},
		{0, "ckks-13", "ckks-13"},
	} {
		o := reluNetwork(t, scatter(60), 4)
		o.Degree, o.Params = c.degree, c.params
		d := converted(t, o)
		if d.Costs.Params != c.want || !slices.Equal(d.Degrees, []int{cmp.Or(o.Degree, 2)}) {
			t.Errorf("--degree %d --params %q:\n%s", o.Degree, c.params, d.Text())
		}
	}
}

// TestEarlyRefusals checks that a refusal names its cause before anything is fitted, and that its
// advice works.
func TestEarlyRefusals(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		layers, degree int
		params, want   string
	}{
		{9, 0, "", "needs 19 levels, but at most 17 are available; use fewer hidden layers"},
		{3, 27, "", "needs 19 levels, but at most 17 are available; omit --degree"},
		{1, 64, "", "--degree is at most 63; omit --degree"},
		{2, 0, "ckks-13", "5 levels do not fit ckks-13; omit --params"},
	} {
		o := reluNetwork(t, scatter(30), slices.Repeat([]int{3}, c.layers)...)
		o.Degree, o.Params = c.degree, c.params
		o.Progress = func(text string) {
			if strings.HasPrefix(text, "fitting") {
				t.Errorf("%q came after %q", c.want, text)
			}
		}
		_, err := importer.Import(t.Context(), o)
		wantRefusal(t, err, c.want)
		if o.Degree, o.Params = 0, ""; c.layers < 3 {
			converted(t, o)
		}
	}
}

// TestBackwardNetwork imports a network whose precision only the backward walk proves.
func TestBackwardNetwork(t *testing.T) {
	t.Parallel()
	o := reluNetwork(t, scatter(30), 4, 4, 4, 4)
	o.Degree = 8
	d := converted(t, o)
	if m := d.Manifest(); m.NeedsRerun() || m.ToleranceBits != 6 || !d.Proof().Marginal ||
		!strings.Contains(d.Text(), "cluster level 9") {
		t.Errorf("check %q with %d bits:\n%s", m.CheckedBy, m.ToleranceBits, d.Text())
	}
}

// TestUnprovenNetwork imports a network that is too deep for any proven precision.
func TestUnprovenNetwork(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	o := reluNetwork(t, scatter(30), 24, 24, 24, 24)
	o.Degree = 8
	d := converted(t, o)
	if m := d.Manifest(); !m.NeedsRerun() || m.ToleranceBits != 0 || d.Costs.ProvenBits > 0 ||
		!strings.Contains(d.Text(), "rerun") {
		t.Errorf("check %q with %d bits:\n%s", m.CheckedBy, m.ToleranceBits, d.Text())
	}
}

func TestKeyBudget(t *testing.T) {
	t.Parallel()
	o := reluNetwork(t, scatter(30), 64)
	o.Degree = 2
	// Without a budget, the sum over 64 units alone has 6 rotation keys.
	if d := converted(t, o); d.Manifest().RotationKeysMax < 1 || d.Manifest().RotationKeysMax > 5 {
		t.Errorf("a budget of %d keys", d.Manifest().RotationKeysMax)
	}
}

func TestMaxPool(t *testing.T) {
	t.Parallel()
	p := &plane{}
	hidden := p.relu(p.dense("X", []float32{1, 0.8, 0, 0.1, 0, 0.1, 1, 0.7}, 0, 0.2, 0, 0.1))
	pooled := p.op("MaxPool", p.op("Reshape", hidden, []int64{-1, 1, 4}), wholes("kernel_shape", 2),
		wholes("strides", 2))
	out := p.dense(p.op("Reshape", pooled, []int64{-1, 2}), []float32{3, -2}, 1)
	o := p.options(t, tableOf(scatter(150), "", nil), out)
	_, err := importer.Convert(t.Context(), o)
	wantRefusal(t, err, "MaxPool")

	o.Pool = spec.PoolAverage
	d := converted(t, o)
	// The maximum gives 6.4 at this point, and the average without a refit 5.83.
	got := askAt(t, d, 1.8, -1.5).Numbers[0].Value
	if math.Abs(got-6.4) > 0.25 || !strings.Contains(d.Text(), "another model") {
		t.Errorf("got %v, want 6.4 and a note:\n%s", got, d.Text())
	}
}

// TestCancelledSearch cancels the import of a network in each of its phases.
func TestCancelledSearch(t *testing.T) {
	t.Parallel()
	o := reluNetwork(t, scatter(30), 4)
	o.Degree = 2
	for _, phase := range []string{"reading the weights", "generating", "fitting", "compiling"} {
		ctx, cancel := context.WithCancel(t.Context())
		o.Progress = func(text string) {
			if ctx.Err() != nil {
				t.Errorf("%q follows the cancellation at %q", text, phase)
			}
			if strings.HasPrefix(text, phase) {
				cancel()
			}
		}
		if _, err := importer.Import(ctx, o); !errors.Is(err, context.Canceled) {
			t.Errorf("cancelled at %q: got %v", phase, err)
		}
		cancel()
	}
}

// TestNetworkFigures holds trained networks to their costs with the default flags.
func TestNetworkFigures(t *testing.T) {
	slowtest.Only(t)
	shared := cmp.Or(os.Getenv(sharedVariable), "../../../../../shared")
	if _, err := os.Stat(shared); err != nil {
		t.Skipf("%s has no models; set %s", shared, sharedVariable)
	}
	for dir, keyBytes := range map[string]int64{
		"cases/models2/mnist-ffnn": 50e6, "models/spam-mlp": 13e6, "models/spam-mlp-deep": 35e6,
	} {
		d := converted(t, spec.Options{
			Model: filepath.Join(shared, dir, "model.onnx"), Data: filepath.Join(shared, dir, "rows.csv"),
			Agree: spec.DefaultAgree,
		})
		const lostMax = 0.00301 // one of 333 rows
		if d.Costs.KeyBytes > keyBytes || d.Costs.ProvenBits < 6 || *d.Original-*d.Imported > lostMax {
			t.Errorf("%s:\n%s", dir, d.Text())
		}
	}
}
