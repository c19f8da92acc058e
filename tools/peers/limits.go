package main

import (
	"context"
	"time"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/known"
	"github.com/cerberus-host/cerberus/fhe/lattigo/yardstick"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/internal/benchfile"
	"github.com/cerberus-host/cerberus/tools/peers/peak"
)

const (
	residueBytes = 8
	// ratesPerBudget is how many rates are measured in the time of one operation.
	ratesPerBudget = 4
)

// work is the arithmetic and the memory traffic that an operation cannot avoid.
type work struct {
	// transforms and products count residues, as a [kernel.Tally] does.
	transforms, products int64
	bytes                int64
}

// instructions counts the vector instructions of the butterflies and products, of the kinds that
// [peak.Arithmetic] runs. The generators in fhe/native/kernel/asm emit these:
//
//   - AVX2: a butterfly has four products and four sums or roundings (field.times, plus, minus),
//     and a term of an inner product has two of each (accumulator.add).
//   - IFMA: a butterfly has three products (forward.butterflies), and a term has two, for its low
//     and its high half. Sums run on other units.
func (w work) instructions(path kernel.Path, logN int) int64 {
	butterflies := w.transforms * int64(logN) / 2
	if path == kernel.IFMA {
		return (3*butterflies + 2*w.products) / 8
	}
	return (8*butterflies + 4*w.products) / 4
}

// transformWork is the work of one NTT, which reads the limb and as many twiddle factors, and
// writes the result.
func transformWork(p *fhe.Params) work {
	return work{transforms: int64(p.N()), bytes: 3 * residueBytes * int64(p.N())}
}

// operationWork is the work that one more operation adds to a Plan. The bytes are those of a
// rotation, which reads a ciphertext and a key, and writes a ciphertext.
func operationWork(op yardstick.Operation, p *fhe.Params) (work, error) {
	once, err := native.Count(op.Plan(p, 1).Plan)
	if err != nil {
		return work{}, err
	}
	often, err := native.Count(op.Plan(p, 1+yardstick.Repeats).Plan)
	if err != nil {
		return work{}, err
	}
	limbs := 4*p.QCount() + 2*p.Digits(p.MaxLevel())*(p.QCount()+p.PCount())
	return work{
		transforms: (often.Transforms() - once.Transforms()) / yardstick.Repeats,
		products:   (often.Products() - once.Products()) / yardstick.Repeats,
		bytes:      residueBytes * int64(limbs*p.N()),
	}, nil
}

// limits holds the peak rates of one core.
type limits struct {
	paths []kernel.Path
	// budget is the time for measuring one rate.
	budget time.Duration
	// instructionsPerNS is the rate of each path, and bytesPerNS that of reading main memory.
	instructionsPerNS map[kernel.Path]float64
	bytesPerNS        float64
}

func measureLimits(ctx context.Context, paths []kernel.Path, o options) (*limits, error) {
	l := &limits{
		paths: paths, budget: o.Budget / ratesPerBudget,
		instructionsPerNS: map[kernel.Path]float64{},
	}
	ns, err := l.timeRead(ctx, o.MemoryBytes)
	if err != nil {
		return nil, err
	}
	l.bytesPerNS = float64(o.MemoryBytes) / ns
	for _, path := range paths {
		if ns, err = l.least(ctx, func() error { return peak.Arithmetic(path) }); err != nil {
			return nil, err
		}
		l.instructionsPerNS[path] = peak.Instructions / ns
	}
	return l, nil
}

// least returns the least wall-clock time of f in nanoseconds. Reading the CPU time would take too
// long beside these calls.
func (l *limits) least(ctx context.Context, f func() error) (float64, error) {
	least, err := leastTime(ctx, l.budget, f)
	return float64(max(least, 1)), err
}

// timeRead returns the time to read a buffer that was read just before.
func (l *limits) timeRead(ctx context.Context, size int64) (float64, error) {
	buffer, err := peak.NewBuffer(size)
	if err != nil {
		return 0, err
	}
	return l.least(ctx, func() error { buffer.Read(); return nil })
}

func (l *limits) of(
	ctx context.Context, path kernel.Path, logN int, w work,
) (*benchfile.Limit, error) {
	cached, err := l.timeRead(ctx, w.bytes)
	count := w.instructions(path, logN)
	return &benchfile.Limit{
		Instructions: count, CoreNS: float64(count) / l.instructionsPerNS[path],
		Bytes: w.bytes, CacheNS: cached, MemoryNS: float64(w.bytes) / l.bytesPerNS,
	}, err
}

func (l *limits) ofRotation(
	ctx context.Context, path kernel.Path, op yardstick.Operation, p *fhe.Params,
) (*benchfile.Limit, error) {
	w, err := operationWork(op, p)
	if err != nil {
		return nil, err
	}
	return l.of(ctx, path, p.LogN(), w)
}

// measureTransforms adds the time and the limits of a forward NTT modulo the last prime of Q.
func (l *limits) measureTransforms(ctx context.Context, p *fhe.Params, f *benchfile.Peers) error {
	q := p.Q(p.MaxLevel())
	x, err := known.UniformPoly(p.N(), []uint64{q}, 1)
	if err != nil {
		return err
	}
	out := make([]uint64, p.N())
	for _, path := range l.paths {
		prime, err := kernel.NewPrime(path, q, p.LogN())
		if err != nil {
			return err
		}
		row := benchfile.Peer{Library: nativeName(path), Op: "NTT", LogN: p.LogN(), Limbs: 1}
		row.NS, err = l.least(ctx, func() error { prime.Forward(out, x.Limbs[0]); return nil })
		if err != nil {
			return err
		}
		if row.Limit, err = l.of(ctx, path, p.LogN(), transformWork(p)); err != nil {
			return err
		}
		f.Add(row)
	}
	return nil
}

func (l *limits) addFigures(f *benchfile.Peers) {
	for _, path := range l.paths {
		f.AddFigure(benchfile.Row{
			Figure: "peak vector instructions, " + string(path), Value: l.instructionsPerNS[path],
			Unit: "per ns",
		})
	}
	f.AddFigure(benchfile.Row{Figure: "reading main memory", Value: l.bytesPerNS, Unit: "GB/s"})
}
