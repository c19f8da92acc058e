package native_test

import (
	"math/rand/v2"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/fhetest"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/fhe/rns"
	"github.com/cerberus-host/cerberus/internal/cores"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// TestFusedLayout compares Plans with the reference that the compiler of forests does not make,
// with plain and with tiled sums.
func TestFusedLayout(t *testing.T) {
	slowtest.Heavy(t)
	set, _ := rns.NamedPrimes(abi.ParamsForest)
	set.Name, set.LogN = "insecure-forest", 10
	p, err := fhe.NewParams(set)
	if err != nil {
		t.Fatal(err)
	}
	pool := cores.New(3)
	defer pool.Close()
	m := fhetest.NewPlanBuilder(p, abi.PackSlots)
	x := narrowProduct(t, m, m.Input(3, 10), false, 512, rand.New(rand.NewPCG(1, 1)))
	x = m.Unary(fhe.StepExtend, m.Do(fhe.Step{Op: fhe.StepMulInt, A: x, Int: 3}))
	m.Output(m.Unary(fhe.StepModDown, m.RotateExtended(x, fhe.NoReg, 5)))
	plans := []*fhetest.PlanBuilder{m, tiledPlanIn(t, p, 5, 1)}
	for seed := range uint64(slowtest.Or(8, 60)) {
		plans = append(plans, randomPlan(t, p, seed))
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
