package native_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/fhetest"
	"github.com/cerberus-host/cerberus/fhe/lattigo/yardstick"
	"github.com/cerberus-host/cerberus/internal/cores"
)

// repeated is how often the longer one of two Plans does an operation that the other does once.
const repeated = 5

// operation is one that Lattigo's evaluator has too, with a Plan that does it a number of times.
type operation struct {
	name string
	// prepare makes the operands, do the operation.
	prepare func(m *fhetest.PlanBuilder, x, y fhe.Reg) (fhe.Reg, fhe.Reg)
	do      func(m *fhetest.PlanBuilder, x, y fhe.Reg) fhe.Reg
	lattigo func(y *yardstick.Yardstick) error
}

func operations(p *fhe.Params) []operation {
	fresh := func(_ *fhetest.PlanBuilder, x, y fhe.Reg) (fhe.Reg, fhe.Reg) { return x, y }
	return []operation{
		{"mulrelin", fresh, func(m *fhetest.PlanBuilder, x, y fhe.Reg) fhe.Reg {
			return m.Unary(fhe.StepRelin, m.Binary(fhe.StepTensor, x, y))
		}, (*yardstick.Yardstick).MulRelin},
		{"rotate", fresh, func(m *fhetest.PlanBuilder, x, _ fhe.Reg) fhe.Reg {
			return m.Rotate(x, fhe.NoReg, p.GaloisElement(1))
		}, (*yardstick.Yardstick).Rotate},
		{"rescale", func(m *fhetest.PlanBuilder, x, y fhe.Reg) (fhe.Reg, fhe.Reg) {
			return m.Unary(fhe.StepRelin, m.Binary(fhe.StepTensor, x, y)), y
		}, func(m *fhetest.PlanBuilder, x, _ fhe.Reg) fhe.Reg {
			return m.Unary(fhe.StepRescale, x)
		}, (*yardstick.Yardstick).Rescale},
	}
}

// plan does the operation count times. All Plans add the same number of results up and rotate the
// sum, so that they differ in the operation alone, on transformed operands.
func (o operation) plan(p *fhe.Params, count int) *fhetest.PlanBuilder {
	m := fhetest.NewPlanBuilder(p, abi.PackSlots)
	half := fhetest.HalfBits(p)
	x, y := o.prepare(m, m.Input(p.MaxLevel(), half), m.Input(p.MaxLevel(), half))
	results := make([]fhe.Reg, count)
	for i := range results {
		results[i] = o.do(m, x, y)
	}
	sum := results[0]
	for i := 1; i < repeated; i++ {
		sum = m.Binary(fhe.StepAdd, sum, results[i%count])
	}
	m.Output(m.Rotate(sum, fhe.NoReg, p.GaloisElement(1)))
	return m
}

// BenchmarkOperations compares operations with those of Lattigo's evaluator. It reports the
// shortest time of each, because neighbours disturb, and their ratio.
func BenchmarkOperations(b *testing.B) {
	for _, name := range []string{"ckks-13", "ckks-14", "ckks-15"} {
		p := named(b, name)
		for _, count := range []int{1, 2} {
			b.Run(fmt.Sprintf("%s/cores=%d", name, count), func(b *testing.B) {
				pool := cores.New(count)
				defer pool.Close()
				lattigo, err := yardstick.New(p)
				if err != nil {
					b.Fatal(err)
				}
				for _, o := range operations(p) {
					b.Run(o.name, func(b *testing.B) {
						o.compare(b, p, newEngine(b, "", pool), lattigo)
					})
				}
			})
		}
	}
}

// BenchmarkKernels runs a Plan of five multiplications with relinearisation and one rotation, with
// the transforms of its inputs and its output.
func BenchmarkKernels(b *testing.B) {
	b.Run("MulRelin", func(b *testing.B) {
		p := named(b, "ckks-13")
		run := runner(b, newEngine(b, "", nil), operations(p)[0].plan(p, repeated))
		for b.Loop() {
			if _, err := run(); err != nil {
				b.Fatal(err)
			}
		}
	})
}

// compare times one operation in both ways.
func (o operation) compare(b *testing.B, p *fhe.Params, e fhe.Engine, y *yardstick.Yardstick) {
	once, often := runner(b, e, o.plan(p, 1)), runner(b, e, o.plan(p, repeated))
	var short, long, lattigo shortest
	for b.Loop() {
		short.time(b, func() error { _, err := once(); return err })
		long.time(b, func() error { _, err := often(); return err })
		lattigo.time(b, func() error { return o.lattigo(y) })
	}
	each := (long.best - short.best) / (repeated - 1)
	b.ReportMetric(float64(each.Microseconds()), "µs/step")
	b.ReportMetric(float64(lattigo.best.Microseconds()), "µs/lattigo")
	b.ReportMetric(float64(lattigo.best)/float64(each), "ratio")
}

// shortest keeps the shortest time of many.
type shortest struct{ best time.Duration }

func (s *shortest) time(b *testing.B, f func() error) {
	start := time.Now()
	if err := f(); err != nil {
		b.Fatal(err)
	}
	if d := time.Since(start); s.best == 0 || d < s.best {
		s.best = d
	}
}

// runner loads a Plan and returns what runs it.
func runner(t testing.TB, e fhe.Engine, m *fhetest.PlanBuilder) func() ([]fhe.Ciphertext, error) {
	t.Helper()
	ctx := context.Background()
	if err := m.Plan.Check(); err != nil {
		t.Fatal(err)
	}
	plan, err := e.LoadPlan(ctx, m.Compiled())
	if err != nil {
		t.Fatal(err)
	}
	keys, inputs := operands(t, e, m.Plan)
	return func() ([]fhe.Ciphertext, error) {
		return plan.Run(ctx, keys, inputs, fhe.RunOptions{})
	}
}

// operands makes keys and inputs for a Plan.
func operands(t testing.TB, e fhe.Engine, p *fhe.Plan) (fhe.LoadedKeys, []fhe.Ciphertext) {
	t.Helper()
	set, err := fhetest.UniformKeys(p.Params, p.KeyNeed())
	if err != nil {
		t.Fatal(err)
	}
	keys, err := e.LoadKeys(context.Background(), set)
	if err != nil {
		t.Fatal(err)
	}
	inputs, err := fhetest.UniformInputs(p, 1)
	if err != nil {
		t.Fatal(err)
	}
	return keys, inputs
}
