package fhe

import (
	"errors"
	"math"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"
)

// checkRange compares the range of one polynomial with its values on a fine grid that reaches as
// far beyond [-2, 2] as the range is claimed to hold.
func checkRange(t *testing.T, coeffs []int64, frac int) {
	t.Helper()
	curve := Curve{Frac: frac}
	for _, c := range coeffs {
		curve.Coeffs = append(curve.Coeffs, []int64{c})
	}
	roots, err := newRoots(2 * curveSteps)
	if err != nil {
		t.Fatal(err)
	}
	ranges := curve.ranges(roots)
	centre, radius := ranges[0].centre.float(), ranges[0].radius.float()
	if ranges[0].neg {
		centre = -centre
	}
	const grid, slack = 2048, 0x1p-18
	farthest := 0.0
	for j := range grid + 1 {
		x := 2 * (1 + slack) * math.Cos(math.Pi*float64(j)/grid)
		value, previous, power := float64(coeffs[0]), 2.0, x
		for _, c := range coeffs[1:] {
			value, previous, power = value+float64(c)*power, power, x*power-previous
		}
		farthest = max(farthest, math.Abs(math.Ldexp(value, -frac)-centre))
	}
	if farthest > radius || radius > 1.021*farthest {
		t.Errorf("%v: values lie within %v of the centre, the radius is %v", coeffs, farthest, radius)
	}
}

// TestCurvePeaksBetweenPoints takes polynomials whose extremes lie halfway between two of the
// points at which they are evaluated.
func TestCurvePeaksBetweenPoints(t *testing.T) {
	for degree := 2; degree <= curveDegreeMax; degree++ {
		for j := 0; j < curveSteps; j += 3 {
			peak, coeffs := math.Pi*(float64(j)+0.5)/curveSteps, make([]int64, degree+1)
			for k := 1; k <= degree; k++ {
				coeffs[k] = int64(float64(k*k<<20) * math.Cos(float64(k)*peak))
			}
			checkRange(t, coeffs, 20)
		}
	}
}

func TestRangesOfRandomCurves(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		coeffs, shift := make([]int64, 2+rng.IntN(curveDegreeMax)), rng.IntN(56)
		for k := range coeffs {
			coeffs[k] = int64(rng.Uint64()) >> shift
		}
		checkRange(t, coeffs, rng.IntN(61))
	}
	for _, c := range []int64{math.MinInt64, math.MaxInt64} {
		checkRange(t, []int64{c, c, c, c, c, c, c, c, c}, 0)
	}
}

func TestMalformedCurves(t *testing.T) {
	for name, coeffs := range map[string][][]int64{
		"no rows": nil, "empty rows": {{}, {}}, "uneven rows": {{1, 2}, {1}},
		"no period": {{1, 2, 3}, {1, 2, 3}}, "degree 9": slices.Repeat([][]int64{{1}}, 10),
	} {
		if err := (Curve{Coeffs: coeffs}).check(1); !errors.Is(err, ErrPlan) {
			t.Errorf("%s: error %v", name, err)
		}
	}
	c := &Compiled{Plan: &Plan{Registers: 1}, Curves: []Curve{{Reg: 1, Coeffs: [][]int64{{1}, {1}}}}}
	if _, err := c.curvesByRegister(); !errors.Is(err, ErrPlan) {
		t.Errorf("no such register: error %v", err)
	}
}

// TestRangesAreNotComputedAhead starts the walk of a Plan with many curves. A short Program can
// have so many that their ranges together would exhaust the memory.
func TestRangesAreNotComputedAhead(t *testing.T) {
	p, err := ParamsByName("ckks-14")
	if err != nil {
		t.Fatal(err)
	}
	c, row := &Compiled{Plan: &Plan{Params: p, Registers: 256}}, make([]int64, p.Slots())
	for r := range Reg(c.Plan.Registers) {
		c.Curves = append(c.Curves, Curve{Reg: r, Coeffs: [][]int64{row, row}})
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	if _, err := newNoiseWalk(c, nil, false); err != nil {
		t.Fatal(err)
	}
	runtime.ReadMemStats(&after)
	if bytes := after.TotalAlloc - before.TotalAlloc; bytes > 8<<20 {
		t.Errorf("%d bytes are allocated before the first step", bytes)
	}
}
