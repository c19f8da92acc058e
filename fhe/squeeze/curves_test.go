package squeeze_test

import (
	"errors"
	"fmt"
	"math"
	"math/bits"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
)

// curves records curves of a degree with coefficients in [-1, 1].
func (r recorder) curves(x fhe.NodeID, degree int) fhe.NodeID {
	r.t.Helper()
	t, err := r.b.Type(x)
	if err != nil {
		r.t.Fatal(err)
	}
	return r.id(r.b.Curves(x, r.constant(7, pattern((degree-1)*t.Length, degree)...), degree))
}

// dense records a layer whose weights are below 2^(7-frac).
func (r recorder) dense(x fhe.NodeID, rows, cols, frac int) fhe.NodeID {
	r.t.Helper()
	product := r.id(r.b.MatVec(r.constant(frac, pattern(rows*cols, rows)...), x, rows, cols))
	return r.id(r.b.Add(product, r.constant(9, pattern(rows, cols)...)))
}

// network records a network with two layers of curves, whose arguments stay in their interval on
// inputs up to 1.
func network(t testing.TB, params string, inputs, first, second int) *fhe.Program {
	t.Helper()
	r := record(t, params)
	h := r.curves(r.dense(r.slots("x", inputs), 30, inputs, 11), first)
	h = r.curves(r.dense(h, 12, 30, 13), second)
	r.output("y", r.dense(h, 3, 12, 10))
	return r.finish()
}

func TestCurves(t *testing.T) {
	for degree, products := range map[int]int{2: 1, 4: 2, 8: 5} {
		t.Run(fmt.Sprint("degree ", degree), func(t *testing.T) {
			r := record(t, "insecure-10-4")
			y := r.curves(r.slots("x", 11), degree)
			r.output("y", y)
			r.output("sum", r.id(r.b.Sum(y))) // wrong unless the padding stays zero
			cost := compute(t, r.finish(), 0x1p-24).Cost()
			if want := bits.TrailingZeros(uint(degree)); cost.Depth != want || cost.Tensors != products {
				t.Errorf("%d levels and %d products, want %d and %d", cost.Depth, cost.Tensors, want,
					products)
			}
		})
	}
}

// TestCurvesWithSpecialCoefficients covers the coefficients that save an operation, and the largest
// ones that are accepted.
func TestCurvesWithSpecialCoefficients(t *testing.T) {
	program := func(c int64, degree int) *fhe.Program {
		r := record(t, "insecure-10-4")
		table := r.constant(60, slices.Repeat([]int64{c}, 3*(degree-1))...)
		r.output("y", r.id(r.b.Curves(r.slots("x", 3), table, degree)))
		return r.finish()
	}
	for _, degree := range []int{2, 4, 8} {
		for _, c := range []int64{0, 1<<60 - 1, 1 - 1<<60} {
			compute(t, program(c, degree), 0x1p-24)
		}
	}
	_, err := squeeze.Compile(program(math.MinInt64, 8), fhe.Model{}, encode.New())
	if !errors.Is(err, fhe.ErrRange) {
		t.Errorf("a coefficient of 64 bits: error %v", err)
	}
}

func TestCurvesNeedVersion5(t *testing.T) {
	prog := network(t, "insecure-10-8", 20, 4, 2)
	for v, want := range map[squeeze.Version]error{
		squeeze.Version4: squeeze.ErrTooOld, squeeze.Version4.Many(): squeeze.ErrTooOld,
		squeeze.Version5: nil, squeeze.Version5.Many(): nil,
	} {
		c, err := squeeze.CompileWith(prog, fhe.Model{}, encode.New(), squeeze.Options{Version: v})
		if !errors.Is(err, want) || err == nil && c.Squeezer != string(v) {
			t.Errorf("%s: error %v, want %v and a Plan of that version", v, err, want)
		}
	}
	level := squeeze.ProgramLevel(prog)
	if !slices.Contains(squeeze.VersionsAt(level), squeeze.Version5) ||
		slices.Contains(squeeze.VersionsAt(level-1), squeeze.Version5) {
		t.Errorf("the Program needs level %d, which is not that of %s", level, squeeze.Version5)
	}
}

// TestLossyPassesKeepCurves checks the integer evaluation of curves, on which the measured loss
// depends, against the clear twin.
func TestLossyPassesKeepCurves(t *testing.T) {
	prog := network(t, "insecure-10-8", 20, 8, 2)
	inputs := randomQuestion(prog, 1)
	want, err := fhe.EvalRequest(prog, fhe.Model{}, inputs, nil)
	if err != nil {
		t.Fatal(err)
	}
	got, err := squeeze.EvalExact(prog, inputs)
	if err != nil {
		t.Fatal(err)
	}
	if d := compare(t, got, want); d > 0x1p-24 {
		t.Errorf("the integer evaluation is off by %g", d)
	}
}

func TestPreview(t *testing.T) {
	prog, opts := network(t, "insecure-10-8", 20, 4, 2), squeeze.Options{RotationKeysMax: 5}
	c, err := squeeze.CompileWith(prog, fhe.Model{}, encode.New(), opts)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := squeeze.Preview(prog, fhe.Model{}, opts)
	if err != nil {
		t.Fatal(err)
	}
	if err := plan.Check(); err != nil || !slices.Equal(plan.Steps, c.Plan.Steps) {
		t.Errorf("the preview has other steps than the Plan, or is invalid: %v", err)
	}
}
