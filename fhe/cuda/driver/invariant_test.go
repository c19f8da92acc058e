//go:build linux

package driver

import (
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/known"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/fhe/rns"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/forest/foresttest"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// invariantSteps is a case with every step of the conjugate-invariant ring. Its rescale and its
// digit of one prime meet the residues around q/2, where their signs change.
func invariantSteps(p *fhe.Params, _ int) (known.Case, error) {
	const level = 3
	b := known.NewPlanBuilder(p, abi.PackSlots)
	x, y := b.Input(level, 46), b.Input(level, 46)
	k, values := fhe.PlanConstant{
		Arrangement: fhe.ArrangeSlots, Period: 1, Narrow: true, Level: 1, Scale: b.Scale(x),
	}, []int64{-3}
	poly := must(encode.New().EncodeConstant(p, k, values))
	k.Values, k.Encoded = fhe.ConstantDigest(values), must(k.EncodedDigest(p, poly))
	b.Plan.Constants, b.Encoded = []fhe.PlanConstant{k}, []fhe.Poly{poly}
	product := b.Binary(fhe.StepTensor, x, y)
	b.Output(b.Unary(fhe.StepRelin, product))
	b.Output(b.Unary(fhe.StepRelin, b.Unary(fhe.StepNeg, b.Unary(fhe.StepRescale, product))))
	z := b.Do(fhe.Step{Op: fhe.StepDrop, A: b.Binary(fhe.StepSub, x, y), Level: 1})
	z = b.Do(fhe.Step{Op: fhe.StepMulInt, A: b.Binary(fhe.StepAdd, z, z), Int: 1 - 1<<62})
	b.Output(b.Unary(fhe.StepMulConst, b.Unary(fhe.StepAddConst, z)))
	b.Output(y)
	c := must(known.NewCase("steps", b, 0))
	half, one := p.Q(level)/2, c.Inputs[1].C[1].Limbs[level]
	copy(c.Inputs[0].C[1].Limbs[level], []uint64{half - 1, half, half + 1})
	clear(one)
	one[0] = 1
	return c, nil
}

// forestCase returns a Plan of a random forest, with uniform operands.
func forestCase(p *fhe.Params, o foresttest.Options, v squeeze.Version) known.Case {
	prog, model, err := foresttest.New(o, 1).Program(p)
	c := must(squeeze.CompileWith(must(prog, err), model, encode.New(), squeeze.Options{Version: v}))
	return known.Case{
		Compiled: c, Inputs: must(known.UniformInputs(c.Plan, 0)),
		Keys: must(known.UniformKeys(c.Plan.Params, c.Plan.KeyNeed())),
	}
}

// smallForestSet returns the primes of forests on the smallest ring.
func smallForestSet() rns.PrimeSet {
	set := must(rns.NamedPrimes(abi.ParamsForest))
	set.Name, set.LogN = "insecure-forest", 10
	return set
}

func fewTrees() foresttest.Options {
	return foresttest.Options{
		Trees: 2, Leaves: 3, Scores: 1, Height: 2, Columns: 1, Bits: []int{6}, Lanes: 16, Rows: 16,
	}
}

func forestWorkloads(name string, v squeeze.Version) []workload {
	return planWorkloads(name, smallForestSet(), func(p *fhe.Params, _ int) (known.Case, error) {
		return forestCase(p, fewTrees(), v), nil
	})
}

// TestInvariant runs every step of the ring of long blocks, and the Plan of one.
func TestInvariant(t *testing.T) {
	name := forest.LongParams
	if testing.Short() {
		name = "insecure-10r31d"
	}
	for _, w := range slices.Concat(forestWorkloads("long", squeeze.VersionLong2),
		forestWorkloads("seven levels", squeeze.VersionLong),
		planWorkloads("steps", must(rns.NamedPrimes(name)), invariantSteps)) {
		if err := w.run(t, OpenTest(t, w.arithmetic)); err != nil {
			t.Errorf("%s: %v", w.name, err)
		}
	}
}

// BenchmarkSealedTable times the three Plans of a forest, with the copies to and from the device,
// and compares their results with the CPU's.
func BenchmarkSealedTable(b *testing.B) {
	p, o := must(fhe.ParamsByName(abi.ParamsForest)), foresttest.Options{
		Trees: 100, Leaves: 16, Scores: 1, Height: 6, Columns: 16, Bits: []int{8}, Lanes: 128, Rows: 1024,
	}
	if testing.Short() {
		p, o = must(fhe.NewParams(smallForestSet())), fewTrees()
	}
	for _, tt := range []struct {
		name    string
		version squeeze.Version
		rows    int
	}{
		{"row", squeeze.VersionForest, 1},
		{"block", squeeze.VersionBlock, o.Rows},
		{"long", squeeze.VersionLong2, p.N()},
	} {
		b.Run(tt.name, func(b *testing.B) {
			ctx, e, c := b.Context(), OpenTest(b, ""), forestCase(p, o, tt.version)
			e.device.secret = true
			plan, keys := must(e.LoadPlan(ctx, c.Compiled)), must(e.LoadKeys(ctx, c.Keys))
			defer plan.(*loadedPlan).Close()
			defer keys.(*loadedKeys).Close()
			want := must(c.Execute(ctx, must(native.New(native.Options{})), fhe.RunOptions{}))
			if !slices.EqualFunc(must(plan.Run(ctx, keys, c.Inputs, fhe.RunOptions{})), want, sameLimbs) {
				b.Fatal(errDiffers)
			}
			for b.Loop() {
				must(plan.Run(ctx, keys, c.Inputs, fhe.RunOptions{}))
			}
			b.ReportMetric(float64(tt.rows*b.N)/b.Elapsed().Seconds(), "rows/s")
			b.ReportMetric(float64(e.device.allocated.Load()/1e6), "MB")
		})
	}
}
