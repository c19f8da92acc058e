package bench

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"runtime/debug"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/benchfile"
	"github.com/cerberus-host/cerberus/proofs/identity"
)

// program is something to compile, with numbers to run it on.
type program struct {
	name    string
	graph   *fhe.Program
	model   fhe.Model
	options squeeze.Options
	values  map[string][]float64
	// large programs run once, and their Plans are not in memory at the same time.
	large bool
}

// measureSqueeze compares the Plans of the lossless passes, and those of all, with the baseline:
// counted, run under encryption, and as a prover sees them.
func measureSqueeze(ctx context.Context, b *bench, f *benchfile.Savings) (err error) {
	sandbox, err := runtime.New(ctx, runtime.Config{})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, sandbox.Close(context.WithoutCancel(ctx))) }()
	if b.block {
		if b, err = b.withBlock(ctx); err != nil {
			return err
		}
	}
	questions, err := b.prepare(ctx, sandbox)
	if err != nil {
		return err
	}
	var list []program
	for _, q := range questions {
		p := program{
			name: q.label, model: q.model, options: squeeze.OptionsFor(q.module.Manifest(), q.args),
			large: q.brain == blockBrain,
		}
		if p.graph, err = q.module.RunInfer(ctx, q.args); err != nil {
			return err
		}
		if p.values, err = q.module.RunEncode(ctx, q.args, q.req); err != nil {
			return err
		}
		list = append(list, p)
	}
	samples, err := samplePrograms()
	if err != nil {
		return err
	}
	engine, err := native.New(native.Options{})
	if err != nil {
		return err
	}
	for _, p := range append(list, samples...) {
		row, err := p.measure(ctx, engine)
		if err != nil {
			return fmt.Errorf("%s: %w", p.name, err)
		}
		f.Add(row)
	}
	return nil
}

// squeezedRun is one Plan of a program, ready to run.
type squeezedRun struct {
	options squeeze.Options
	shape   *fhe.Plan
	plan    fhe.LoadedPlan
	secret  *lattigo.SecretKey
	keys    fhe.LoadedKeys
	least   time.Duration
	// squares is the sum of the squared errors of count decrypted values.
	squares float64
	count   int
}

// squeezedRounds is how often each Plan runs at least: single errors vary by some bits.
const squeezedRounds = 8

// largeGCPercent keeps the garbage of large Plans small beside them.
const largeGCPercent = 20

func (p program) measure(ctx context.Context, engine fhe.Engine) (row benchfile.Saving, err error) {
	row.Program = p.name
	want, err := fhe.EvalClear(p.graph, p.model, p.values)
	if err != nil {
		return row, err
	}
	runs := []*squeezedRun{{options: p.options.Baseline()}, {options: p.options.Lossless()}}
	if p.options.Loss != nil {
		runs = append(runs, &squeezedRun{options: p.options})
	}
	if p.large {
		defer debug.SetGCPercent(debug.SetGCPercent(largeGCPercent))
		for _, r := range runs {
			if err := p.runs(ctx, engine, want, 1, r); err != nil {
				return row, err
			}
			*r = squeezedRun{least: r.least, squares: r.squares, count: r.count}
			debug.FreeOSMemory()
		}
	} else if err := p.runs(ctx, engine, want, squeezedRounds, runs...); err != nil {
		return row, err
	}
	// Where no loss is allowed, all passes are the lossless ones.
	base, lossless, all := runs[0], runs[1], runs[len(runs)-1]
	row.WallRatioLossless = float64(lossless.least) / float64(base.least)
	row.WallRatioAll = float64(all.least) / float64(base.least)
	row.ErrorBitsBaseline, row.ErrorBitsLossless = base.errorBits(), lossless.errorBits()
	err = p.count(&row)
	return row, err
}

// runs executes Plans in turns, that often at least; with one round it is that one, whatever time
// is left.
func (p program) runs(
	ctx context.Context, engine fhe.Engine, want map[string][]float64, rounds int,
	runs ...*squeezedRun,
) error {
	for _, r := range runs {
		if err := p.prepare(ctx, engine, r); err != nil {
			return err
		}
	}
	for start, n := time.Now(), 0; n < rounds || rounds > 1 && time.Since(start) < budgetDefault; n++ {
		for _, r := range runs {
			if err := r.execute(ctx, p.values, want); err != nil {
				return err
			}
		}
	}
	return nil
}

// count fills in what follows from the Plans alone, with and without each pass.
func (p program) count(row *benchfile.Saving) error {
	a, err := squeeze.Ablate(p.graph, p.model, p.options)
	if err != nil {
		return err
	}
	committed := func(v squeeze.Variant) (wires int, total int64) {
		s, failure := identity.Build(v.Plan, identity.Options{})
		if err = errors.Join(err, failure); err != nil {
			return 0, 0
		}
		return s.Committed()
	}
	row.StepsBaseline, row.StepsLossless = a.Baseline.Counters.Steps(), a.All.Counters.Steps()
	row.StepsAll = row.StepsLossless
	lossy, err := squeeze.AblateLossy(p.graph, p.model, p.options)
	if err != nil {
		return err
	}
	if lossy != nil {
		row.StepsAll = lossy.All.Counters.Steps()
	}
	row.WiresBaseline, row.CommittedBitsBaseline = committed(a.Baseline)
	row.WiresLossless, row.CommittedBitsLossless = committed(a.All)
	for i, pass := range a.All.Passes {
		_, alone := committed(a.Only[i])
		_, without := committed(a.Without[i])
		row.Passes = append(row.Passes, benchfile.PassSaving{
			Pass: string(pass), StepsAlone: a.Ratio(a.Only[i]), StepsWithout: a.Ratio(a.Without[i]),
			CommittedAlone:   float64(alone) / float64(row.CommittedBitsBaseline),
			CommittedWithout: float64(without) / float64(row.CommittedBitsBaseline),
		})
	}
	return err
}

func (p program) prepare(ctx context.Context, engine fhe.Engine, r *squeezedRun) error {
	compiled, err := squeeze.CompileWith(p.graph, p.model, encode.New(), r.options)
	if err != nil {
		return err
	}
	plan := compiled.Plan
	r.shape = plan
	if r.plan, err = engine.LoadPlan(ctx, compiled); err != nil {
		return err
	}
	// The Plan's parameter set need not be the Program's.
	if r.secret, err = lattigo.GenerateSecret(plan.Params, rand.Reader); err != nil {
		return err
	}
	if !plan.KeyNeed().IsEmpty() {
		keys, err := lattigo.GenerateKeysFor(ctx, r.secret, plan.KeyNeed(), rand.Reader, nil)
		if err != nil {
			return err
		}
		if r.keys, err = engine.LoadKeys(ctx, keys); err != nil {
			return err
		}
	}
	return nil
}

// execute encrypts anew, measures the run, and decrypts.
func (r *squeezedRun) execute(ctx context.Context, values, want map[string][]float64) error {
	var inputs, outputs []fhe.Ciphertext
	for _, in := range r.shape.Inputs {
		cts, err := lattigo.EncryptVector(r.secret, in, values[in.Name], rand.Reader)
		if err != nil {
			return err
		}
		inputs = append(inputs, cts...)
	}
	took, err := worked(func() (err error) {
		outputs, err = fhe.Execute(ctx, r.plan, r.keys, inputs, fhe.RunOptions{})
		return err
	})
	if err != nil {
		return err
	}
	if r.least == 0 || took < r.least {
		r.least = took
	}
	for i, out := range r.shape.Outputs {
		got, err := lattigo.DecryptVector(r.secret, out, outputs[i])
		if err != nil {
			return err
		}
		for k, x := range want[out.Name] {
			r.squares += (got[k] - x) * (got[k] - x)
			r.count++
		}
	}
	return nil
}

// errorBits returns the precision of the decrypted values.
func (r *squeezedRun) errorBits() float64 {
	return -math.Log2(max(r.squares/float64(r.count), math.SmallestNonzeroFloat64)) / 2
}

// samplePrograms are shapes that the Brains that ship do not have, with numbers that look
// irregular.
func samplePrograms() ([]program, error) {
	const size, most = 64, 4
	input := abi.Input{Name: "x", Packing: abi.PackSlots, Length: size, Bound: 1}
	series := func(b *fhe.Builder, x fhe.NodeID, degree int) (fhe.NodeID, error) {
		c, err := b.Constant(irregular(degree+1), sampleFrac)
		if err != nil {
			return 0, err
		}
		return b.Chebyshev(x, c, -most, most, 0)
	}
	dense := func(b *fhe.Builder, x fhe.NodeID, rows int) (fhe.NodeID, error) {
		m, err := b.Constant(irregular(rows*size), sampleFrac)
		if err != nil {
			return 0, err
		}
		return b.MatVec(m, x, rows, size)
	}
	var out []program
	for _, s := range []struct {
		name   string
		record func(b *fhe.Builder, x fhe.NodeID) (fhe.NodeID, error)
	}{
		{"matrix 64 x 64", func(b *fhe.Builder, x fhe.NodeID) (fhe.NodeID, error) {
			return dense(b, x, size)
		}},
		{"polynomial of degree 27", func(b *fhe.Builder, x fhe.NodeID) (fhe.NodeID, error) {
			return series(b, x, 27)
		}},
		{"network 64-64-10", func(b *fhe.Builder, x fhe.NodeID) (fhe.NodeID, error) {
			h, err := dense(b, x, size)
			if err == nil {
				h, err = series(b, h, 7)
			}
			if err != nil {
				return 0, err
			}
			return dense(b, h, 10)
		}},
	} {
		params, err := fhe.ParamsByName("ckks-14")
		if err != nil {
			return nil, err
		}
		b := fhe.NewBuilder(params)
		x, err := b.Input(input)
		if err == nil {
			x, err = s.record(b, x)
		}
		if err == nil {
			err = b.Output("y", x)
		}
		if err != nil {
			return nil, err
		}
		p := program{name: s.name, values: map[string][]float64{}}
		p.model, p.options.Loss = sampleAllowance(size)
		for _, v := range irregular(size) {
			p.values["x"] = append(p.values["x"], math.Ldexp(float64(v), -sampleFrac))
		}
		if p.graph, err = b.Finish(); err != nil {
			return nil, err
		}
		out = append(out, p)
	}
	return out, nil
}

// sampleAllowance lets the lossy passes change an output by 2^-8 on examples like the vector that
// is computed with. The model holds nothing but these.
func sampleAllowance(size int) (fhe.Model, *squeeze.Allowance) {
	const examples, bits = 8, 8
	blob := make([]byte, 0, examples*size)
	for _, v := range irregular(cap(blob)) {
		blob = append(blob, byte(int8(v)))
	}
	model := fhe.ReadModel(blob)
	return model, &squeeze.Allowance{Bits: bits, Examples: map[string]fhe.ModelRange{"x": {
		Digest: model.Digest(), Type: abi.Int8, Count: len(blob), Frac: sampleFrac,
	}}}
}

// sampleFrac are the fractional bits of irregular numbers, which lie between -1/8 and 1/8.
const sampleFrac = 10

func irregular(count int) []int64 {
	out := make([]int64, count)
	x := uint32(1)
	for i := range out {
		x = x*1664525 + 1013904223
		out[i] = int64(x>>24) - 128
	}
	return out
}
