package native_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/fhetest"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/internal/cores"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// narrowProduct multiplies by a random narrow constant, some of whose coefficients are extreme.
func narrowProduct(
	t *testing.T, m *fhetest.PlanBuilder, x fhe.Reg, extended bool, period int, rng *rand.Rand,
) fhe.Reg {
	t.Helper()
	c := fhe.PlanConstant{
		Arrangement: []fhe.Arrangement{fhe.ArrangeSlots, fhe.ArrangeComplex}[rng.IntN(2)],
		Period:      period, Level: m.Level(x), Scale: fhe.ScaleOfBits(10), Narrow: true,
		Extended: extended, Values: abi.SumDigest(nil),
	}
	const most = 1<<fhe.NarrowBits - 1
	_, length := c.Shape(m.Plan.Params)
	poly := fhe.NewPoly(length, 1)
	for i := range length {
		poly.Limbs[0][i] = uint64(min(most, max(-most, rng.Int64N(4*most)-2*most)))
	}
	var err error
	if c.Encoded, err = c.EncodedDigest(m.Plan.Params, poly); err != nil {
		t.Fatal(err)
	}
	m.Plan.Constants, m.Encoded = append(m.Plan.Constants, c), append(m.Encoded, poly)
	return m.Do(fhe.Step{Op: fhe.StepMulConst, A: x, Const: len(m.Encoded) - 1})
}

// tiledPlan returns a linear map with ragged giant steps. Some baby steps are extended, and some
// are computed only between the giant steps.
func tiledPlan(t *testing.T, level int, seed uint64) *fhetest.PlanBuilder {
	t.Helper()
	return tiledPlanIn(t, named(t, "insecure-10b"), level, seed)
}

func tiledPlanIn(t *testing.T, p *fhe.Params, level int, seed uint64) *fhetest.PlanBuilder {
	t.Helper()
	m := fhetest.NewPlanBuilder(p, abi.PackSlots)
	rng, x := rand.New(rand.NewPCG(seed, 1)), m.Input(level, 10)
	digits := m.Unary(fhe.StepDecompose, x)
	babies := [2][]fhe.Reg{{x, m.Rotate(x, digits, 5)}, {m.RotateExtended(x, digits, 5)}}
	add := func(sum, term fhe.Reg) fhe.Reg {
		if sum == fhe.NoReg {
			return term
		}
		return m.Binary(fhe.StepAdd, sum, term)
	}
	total := fhe.NoReg
	for giant, counts := range [][2]int{{1, 3}, {2, 0}, {0, 9}, {1, 8}, {9, 1}, {1, 2}} {
		if giant == 3 {
			babies[1] = append(babies[1], m.RotateExtended(babies[0][1], fhe.NoReg, 5))
		}
		sum, logPeriods := fhe.NoReg, []int{10, 6}[giant%2]
		for kind, count := range counts {
			for k := range count {
				baby := babies[kind][k%len(babies[kind])]
				sum = add(sum, narrowProduct(t, m, baby, kind == 1, 1<<rng.IntN(logPeriods), rng))
			}
			if kind == 0 && count > 0 {
				sum = m.Unary(fhe.StepExtend, sum)
			}
		}
		total = m.RotateExtended(add(total, sum), fhe.NoReg, 5)
	}
	y := m.Unary(fhe.StepModDown, total)
	m.Output(m.Unary(fhe.StepRelin, m.Binary(fhe.StepTensor, y, x)))
	return m
}

// TestTiledLayout compares with the reference, for digits of one prime and of an odd and an even
// number of them.
func TestTiledLayout(t *testing.T) {
	pool := cores.New(3)
	defer pool.Close()
	plans := []*fhetest.PlanBuilder{tiledPlan(t, 0, 1), tiledPlan(t, 10, 2), tiledPlan(t, 22, 3)}
	for seed := range uint64(slowtest.Or(0, 30)) {
		plans = append(plans, randomPlan(t, named(t, "insecure-10b"), seed), tiledPlan(t, int(seed), 4))
	}
	for i, m := range plans {
		want, err := runner(t, lattigo.New(), m)()
		if err != nil {
			t.Fatal(err)
		}
		for _, path := range kernel.Paths() {
			got, err := runner(t, newEngine(t, path, []*cores.Pool{nil, pool}[i%2]), m)()
			if err != nil || !sameResults(got, want) {
				t.Errorf("Plan %d has other results on the path %s; error %v", i, path, err)
			}
		}
	}
}

func TestTiledPlansHaveRates(t *testing.T) {
	plan, now := tiledPlan(t, 2, 0).Plan, time.Duration(0)
	rates, err := native.NewRates(kernel.Paths()[0], plan.Params, func() time.Duration {
		now += time.Millisecond
		return now
	})
	if err != nil {
		t.Fatal(err)
	}
	if took, err := rates.Predict(plan); err != nil || took == 0 {
		t.Errorf("predicted %v; error %v", took, err)
	}
}
