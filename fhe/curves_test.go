package fhe_test

import (
	"errors"
	"math"
	"testing"

	"github.com/cerberus-host/cerberus/fhe"
)

// TestEvalCurves compares the clear twin with the definition C_k(2 cos t) = 2 cos kt, on a Program
// that was read back from its text.
func TestEvalCurves(t *testing.T) {
	x := []float64{-2, 0.3, 1.7}
	for _, degree := range []int{2, 4, 8} {
		table := make([]int64, (degree-1)*len(x))
		for i := range table {
			table[i] = int64(i*i%11 - 5)
		}
		prog, err := fhe.ParseProgram(recorded(t, func(s sample) (fhe.NodeID, error) {
			c, _ := s.Constant(table, 1)
			return s.Curves(s.x, c, degree)
		}).Text())
		if err != nil {
			t.Fatal(err)
		}
		got, err := fhe.EvalRequest(prog, fhe.Model{}, map[string][]float64{"x": x}, nil)
		if err != nil {
			t.Fatal(err)
		}
		for i := range x {
			angle := math.Acos(x[i] / 2)
			want := 2 * math.Cos(float64(degree)*angle)
			for k := 1; k < degree; k++ {
				want += float64(table[(k-1)*len(x)+i]) * math.Cos(float64(k)*angle)
			}
			if math.Abs(got["out"][i]-want) > 1e-12 {
				t.Errorf("degree %d, element %d: %v, want %v", degree, i, got["out"][i], want)
			}
		}
	}
}

func TestRequestKeepsCurveBound(t *testing.T) {
	prog := recorded(t, func(s sample) (fhe.NodeID, error) { return s.Curves(s.x, s.three, 2) })
	for _, outside := range []float64{2.000001, -2.000001} {
		inputs := map[string][]float64{"x": {0, 0, outside}}
		if _, err := fhe.EvalRequest(prog, fhe.Model{}, inputs, nil); !errors.Is(err, fhe.ErrRange) {
			t.Errorf("argument %v: error %v", outside, err)
		}
		if _, err := fhe.EvalClear(prog, fhe.Model{}, inputs); err != nil {
			t.Errorf("argument %v: the clear twin returns %v", outside, err)
		}
	}
}

func TestBuilderRefusesCurves(t *testing.T) {
	s := newSample(t)
	six, _ := s.Constant(make([]int64, 6), 0)
	seven, _ := s.Constant(make([]int64, 7*3), 0)
	square, _ := s.Mul(s.x, s.x)
	for name, r := range map[string]refusal{
		"degree 3":        {refused(s.Curves(s.x, six, 3)), fhe.ErrRange},
		"degree 0":        {refused(s.Curves(s.x, s.three, 0)), fhe.ErrRange},
		"table size":      {refused(s.Curves(s.x, six, 4)), fhe.ErrType},
		"encrypted table": {refused(s.Curves(s.x, s.x, 2)), fhe.ErrType},
		"coefficients":    {refused(s.Curves(s.coeffs, s.three, 2)), fhe.ErrType},
		"a fourth level":  {refused(s.Curves(square, seven, 8)), fhe.ErrDepth},
	} {
		r.check(t, name)
	}
}
