package native_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/fhetest"
	"github.com/cerberus-host/cerberus/fhe/known"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/internal/cores"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

func sure[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// ringPlan writes Plans of the conjugate-invariant ring.
type ringPlan struct {
	*fhetest.PlanBuilder

	rng *rand.Rand
}

func newRingPlan(name string, seed uint64) ringPlan {
	p := sure(fhe.ParamsByName(name))
	return ringPlan{fhetest.NewPlanBuilder(p, abi.PackSlots), rand.New(rand.NewPCG(seed, 0))}
}

// times multiplies by a random integer. The builder does not learn the new scale, so the result
// must be the second operand of a sum, unless the scale stays.
func (m ringPlan) times(x fhe.Reg, scale fhe.Scale) fhe.Reg {
	by := []int64{0, 1<<62 - 1, 1 - 1<<62, m.rng.Int64N(1 << 23), -m.rng.Int64N(1 << 62)}
	r := m.Do(fhe.Step{Op: fhe.StepMulInt, A: x, Int: by[m.rng.IntN(len(by))]})
	m.Plan.Steps[len(m.Plan.Steps)-1].Scale = scale
	return r
}

func (m ringPlan) drop(x fhe.Reg, level int) fhe.Reg {
	if m.Level(x) == level {
		return x
	}
	return m.Do(fhe.Step{Op: fhe.StepDrop, A: x, Level: level})
}

func (m ringPlan) withConstant(op fhe.StepOp, x fhe.Reg, scale fhe.Scale) fhe.Reg {
	p, values := m.Plan.Params, []int64{m.rng.Int64N(9) - 4}
	c := fhe.PlanConstant{
		Arrangement: fhe.ArrangeSlots, Period: 1, Narrow: true, Level: m.Level(x), Scale: scale,
	}
	poly := sure(encode.New().EncodeConstant(p, c, values))
	c.Values, c.Encoded = fhe.ConstantDigest(values), sure(c.EncodedDigest(p, poly))
	m.Plan.Constants, m.Encoded = append(m.Plan.Constants, c), append(m.Encoded, poly)
	return m.Do(fhe.Step{Op: op, A: x, Const: len(m.Encoded) - 1})
}

func (m ringPlan) product(x, y fhe.Reg) fhe.Reg {
	return m.Unary(fhe.StepRelin, m.Binary(fhe.StepTensor, x, y))
}

// compare has the steps that combine two digits of a comparison.
func (m ringPlan) compare(x, y, z fhe.Reg) fhe.Reg {
	difference, linear := m.Binary(fhe.StepSub, x, y), m.times(y, m.Scale(x).Mul(m.Scale(z)))
	return m.Unary(fhe.StepRescale, m.Binary(fhe.StepAdd, m.product(difference, z), linear))
}

// pattern has steps that the engine fuses, or similar ones that it must not fuse.
func (m ringPlan) pattern(kind int, x, y fhe.Reg) fhe.Reg {
	add := func(a, b fhe.Reg) fhe.Reg { return m.Binary(fhe.StepAdd, a, b) }
	rescale := func(a fhe.Reg) fhe.Reg { return m.Unary(fhe.StepRescale, a) }
	switch scale := m.Scale(x); kind {
	case 0:
		return m.compare(m.Unary(fhe.StepNeg, x), x, y)
	case 1:
		return rescale(m.product(x, y))
	case 2:
		return rescale(add(m.product(x, y), m.product(y, x)))
	case 3:
		z := m.product(x, y)
		return rescale(add(z, z))
	case 4:
		z := m.product(x, x)
		return add(rescale(z), rescale(z))
	case 5:
		z := add(m.product(x, y), m.times(x, scale.Mul(m.Scale(y))))
		return add(rescale(z), rescale(z))
	case 6:
		z := add(m.Binary(fhe.StepTensor, x, y), m.Binary(fhe.StepTensor, y, x))
		if m.Plan.Params.TransformedInputs() { // Its P is too small for the other order.
			return rescale(m.Unary(fhe.StepRelin, z))
		}
		return m.Unary(fhe.StepRelin, rescale(z))
	case 7:
		z := m.withConstant(fhe.StepMulConst, x, fhe.ScaleOfBits(0))
		return add(z, m.withConstant(fhe.StepAddConst, x, scale))
	case 8:
		z := m.times(x, scale)
		return add(add(z, z), add(m.times(x, scale), m.times(y, scale)))
	default:
		for range m.rng.IntN(40) {
			x = add(x, m.times(y, scale))
		}
		return x
	}
}

// randomRingPlan has every pattern, inputs that are unread or only dropped, and an input as output.
func randomRingPlan(name string, seed uint64) *fhetest.PlanBuilder {
	m := newRingPlan(name, seed)
	first := m.Vector(6*m.Plan.Params.N(), m.Plan.Params.MaxLevel(), 31)
	m.Output(first + 1)
	live := []fhe.Reg{first + 2, first + 3, m.drop(first+5, 6), m.Input(4, 31)}
	for _, kind := range m.rng.Perm(10) {
		x, y := live[m.rng.IntN(len(live))], live[m.rng.IntN(len(live))]
		level := min(m.Level(x), m.Level(y), 1+m.rng.IntN(12))
		z := m.pattern(kind, m.drop(x, level), m.drop(y, level))
		if m.Level(z) > 0 {
			live = append(live, z)
		}
		m.Output(m.Unary(fhe.StepNeg, z))
	}
	return m.PlanBuilder
}

// forestPlan resembles a long block. It compares the inputs of each column, and then sums products
// of the results.
func forestPlan(name string, columns, trees int) *fhetest.PlanBuilder {
	m := newRingPlan(name, 0)
	first := m.Vector(6*columns*m.Plan.Params.N(), 5, 31)
	var tests []fhe.Reg
	for x := first; x < first+fhe.Reg(6*columns); x += 6 {
		z := m.compare(m.compare(x, x+1, x+2), m.compare(x+1, x+3, x+2), m.compare(x+3, x+4, x))
		tests = append(tests, m.drop(z, 2))
	}
	pick := func() fhe.Reg { return tests[m.rng.IntN(len(tests))] }
	var total fhe.Reg
	for i := range trees {
		path, leaves := m.compare(pick(), pick(), pick()), m.drop(pick(), 1)
		for range 2 {
			leaves = m.Binary(fhe.StepAdd, leaves, m.times(m.drop(pick(), 1), m.Scale(leaves)))
		}
		if tree := m.Binary(fhe.StepTensor, path, leaves); i == 0 {
			total = tree
		} else {
			total = m.Binary(fhe.StepAdd, total, tree)
		}
	}
	m.Output(m.Unary(fhe.StepRescale, m.Unary(fhe.StepRelin, total)))
	return m.PlanBuilder
}

// disk counts the bytes that are read from its files, and fails once it is broken.
type disk struct {
	read   atomic.Int64
	broken bool
}

type diskFile struct {
	*disk
	data []byte
}

func (f diskFile) ReadAt(p []byte, at int64) (int, error) {
	if f.read.Add(int64(len(p))); f.broken {
		return 0, io.ErrClosedPipe
	}
	return bytes.NewReader(f.data).ReadAt(p, at)
}

// store returns options that read seeded inputs from the disk, and the same inputs parsed.
func (d *disk) store(p *fhe.Plan) (opts fhe.RunOptions, parsed []fhe.Ciphertext) {
	var blobs []*io.SectionReader
	for i, in := range p.Inputs {
		blob := sure(fhe.AppendInputHeader(nil, p.Params, in, [32]byte{byte(i)}))
		moduli := p.Params.Moduli(in.Level)
		for k := range uint64(in.Count) {
			blob = sure(fhe.AppendPoly(blob, sure(known.UniformPoly(p.Params.N(), moduli, k)), moduli))
		}
		parsed = append(parsed, sure(fhe.ParseInput(p.Params, in, blob))...)
		blobs = append(blobs, io.NewSectionReader(diskFile{d, blob}, 0, int64(len(blob))))
	}
	opts.Inputs = sure(fhe.NewInputReader(context.Background(), p, blobs))
	d.read.Store(0)
	return opts, parsed
}

func ringCase(m *fhetest.PlanBuilder) known.Case {
	keys := sure(known.UniformKeys(m.Plan.Params, m.Plan.KeyNeed()))
	return known.Case{Compiled: m.Compiled(), Keys: keys}
}

// TestInvariantEngines compares all paths with the reference engine, which fuses nothing.
func TestInvariantEngines(t *testing.T) {
	pool := cores.New(8)
	defer pool.Close()
	reference := lattigo.New()
	engines := map[string]fhe.Engine{"reference": reference}
	for _, path := range kernel.Paths() {
		for _, pool := range []*cores.Pool{nil, pool} {
			engines[fmt.Sprint(path, " on ", pool.Cores())] = newEngine(t, path, pool)
		}
	}
	names := slices.Repeat([]string{"insecure-10r31", "insecure-10r31d"}, slowtest.Or(2, 20))
	if slowtest.Asked() {
		names = append(names, "ckks-14r31", "ckks-14r31d")
	}
	for seed, name := range names {
		m := randomRingPlan(name, uint64(seed))
		c := ringCase(m)
		opts, parsed := new(disk).store(m.Plan)
		c.Inputs = parsed
		want := sure(c.Execute(t.Context(), reference, fhe.RunOptions{}))
		stored := c
		stored.Inputs = nil
		for engine, e := range engines {
			if !sameResults(sure(stored.Execute(t.Context(), e, opts)), want) {
				t.Errorf("%s has other results for Plan %d", engine, seed)
			}
			if seed < 2 && !sameResults(sure(c.Execute(t.Context(), e, fhe.RunOptions{})), want) {
				t.Errorf("%s has other results for Plan %d with parsed inputs", engine, seed)
			}
		}
	}
}

func TestInvariantKnownAnswers(t *testing.T) {
	for _, name := range []string{"ckks-14r31", "ckks-14r31d"} {
		if err := known.Check(t.Context(), newEngine(t, "", nil), named(t, name)); err != nil {
			t.Error(err)
		}
	}
}

// TestInvariantMemory checks that a run holds few inputs at a time, as its Plan's cost says.
func TestInvariantMemory(t *testing.T) {
	const columns, limb = 40, 8 << 10
	m, d, e := forestPlan("insecure-10r31", columns, 60), new(disk), newEngine(t, "", nil)
	peak, run := m.Plan.Cost().Peak, sure(e.RunBytes(m.Plan))
	if expanded := int64(columns * 5 * 12 * limb); run > expanded/6 || run < peak || run > peak*5/4 {
		t.Errorf("a run takes %d bytes, its Plan states %d, and its inputs have %d", run, peak, expanded)
	}
	opts, _ := d.store(m.Plan)
	plan := sure(e.LoadPlan(t.Context(), m.Compiled()))
	keys := sure(e.LoadKeys(t.Context(), ringCase(m).Keys))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	opts.Progress = func(int) { cancel() }
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err := plan.Run(ctx, keys, nil, opts)
	runtime.ReadMemStats(&after)
	want := 2 * int64(fhe.PolyBytes(1<<10, m.Plan.Params.Moduli(5)))
	if !errors.Is(err, context.Canceled) || d.read.Load() != want {
		t.Errorf("the first step read %d bytes, want %d; error %v", d.read.Load(), want, err)
	}
	if left := int64(after.TotalAlloc - before.TotalAlloc); runtime.GOOS == "linux" && left > run/4 {
		t.Errorf("a cancelled run of %d bytes left %d as garbage", run, left)
	}
}

func TestInvariantDroppedInput(t *testing.T) {
	m, d := newRingPlan("insecure-10r31", 0), new(disk)
	m.Output(m.drop(m.Input(7, 31), 0))
	opts, _ := d.store(m.Plan)
	sure(ringCase(m.PlanBuilder).Execute(t.Context(), newEngine(t, "", nil), opts))
	if got, want := d.read.Load(), int64(1024*50/8); got != want {
		t.Errorf("read %d bytes, want the %d of one limb", got, want)
	}
}

func TestInvariantRefusals(t *testing.T) {
	pool := cores.New(2)
	defer pool.Close()
	m, other, d := newRingPlan("insecure-10r31", 0), newRingPlan("insecure-10r31", 0), new(disk)
	m.Output(m.Input(1, 31))
	other.Input(1, 30)
	opts, _ := d.store(m.Plan)
	foreign, _ := d.store(other.Plan)
	d.broken = true
	for _, e := range []fhe.Engine{lattigo.New(), newEngine(t, "", nil), newEngine(t, "", pool)} {
		for want, opts := range map[error]fhe.RunOptions{
			io.ErrClosedPipe:   opts,
			fhe.ErrOperand:     foreign,
			fhe.ErrUnsupported: {Inputs: opts.Inputs, Recorder: new(fhetest.Tape)},
		} {
			if _, err := ringCase(m.PlanBuilder).Execute(t.Context(), e, opts); !errors.Is(err, want) {
				t.Errorf("%s: got %v, want %v", e.Name(), err, want)
			}
		}
	}
	if _, err := newEngine(t, "", nil).NewTape(m.Plan); !errors.Is(err, fhe.ErrUnsupported) {
		t.Errorf("NewTape: %v", err)
	}
}

// TestInvariantParallelism checks that the longest path of the graph leaves work for eight cores.
func TestInvariantParallelism(t *testing.T) {
	nodes := steppers(t, forestPlan("insecure-10r31", 10, 60), 8)().Nodes
	depth := make([]int, len(nodes))
	for i, node := range nodes {
		for _, before := range node.After {
			depth[i] = max(depth[i], depth[before]+1)
		}
	}
	if longest := slices.Max(depth); 16*longest > len(nodes) {
		t.Errorf("a path of %d among %d tasks", longest, len(nodes))
	}
}

func BenchmarkInvariant(b *testing.B) {
	pool := cores.New(0)
	defer pool.Close()
	m, e := forestPlan("ckks-14r31", 10, 20), newEngine(b, "", pool)
	opts, _ := new(disk).store(m.Plan)
	plan := sure(e.LoadPlan(b.Context(), m.Compiled()))
	keys := sure(e.LoadKeys(b.Context(), ringCase(m).Keys))
	for b.Loop() {
		sure(plan.Run(b.Context(), keys, nil, opts))
	}
}
