package native

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/internal/cores"
)

// stage is work that follows on other work: its units may be done in any order and at once.
type stage interface {
	units() int
	// access declares the slots that a unit reads and writes.
	access(a *access, unit int)
	// work does one unit. The bench is its own.
	work(f *frame, b *bench, unit int)
}

// bench is what one unit of work needs for itself.
type bench struct {
	// left and right are lists of operands in the making.
	left, right, other, next [kernel.TermsMax][]uint64
	targets                  [kernel.TargetsMax]*kernel.Conversion
	factors                  [kernel.BasisMax]uint64
	scratch                  [][]uint64
}

// frame is the memory of one run. Between runs it rests in a pool, from which the garbage collector
// may take it.
type frame struct {
	plan   *loadedPlan
	tables *tables
	keys   *loadedKeys
	// inputs may be nil. failed is its first error.
	inputs *fhe.InputReader
	failed atomic.Pointer[error]
	// limbs are the vectors behind the slots.
	limbs   [][]uint64
	benches []bench
	// do works on a unit of the current stage. It is made once, because a closure allocates.
	current stage
	do      func(seat, unit int)
	// walk runs the graph of the Plan, if it has one.
	walk *cores.Walk
}

// limbPadding is the number of residues between two limbs. Without it all limbs would begin at the
// same place of a page, and so compete for the same few lines of the first cache.
const limbPadding = 64

// arenaWords returns the size of the vectors of a run with a number of benches.
func (l *layout) arenaWords(benches int) int {
	return (len(l.holders) + benches*l.scratch) * (l.params.N() + limbPadding)
}

// runBytes returns the memory that a run takes on a number of cores, see [Engine.RunBytes].
func (l *layout) runBytes(count int) int64 {
	bytes := wordBytes * int64(l.arenaWords(count))
	if l.params.Invariant() {
		const sliceWords = 3
		bytes += wordBytes * int64(sliceWords*len(l.cores)+(int(l.own-l.results)+count)*l.params.N())
	}
	if count > 1 {
		bytes += cores.WalkBytes(l.units)
	}
	return bytes
}

// newFrame prepares a run in an arena of [layout.arenaWords] zeros.
func newFrame(plan *loadedPlan, arena []uint64) *frame {
	l, n := plan.layout, plan.plan.Params.N()
	f := &frame{
		plan: plan, tables: plan.tables, limbs: make([][]uint64, int(l.own)+len(l.holders)),
		benches: make([]bench, plan.engine.cores.Cores()),
	}
	copy(f.limbs, plan.constants.whole)
	next := func() []uint64 {
		limb := arena[:n:n]
		arena = arena[n+limbPadding:]
		return limb
	}
	for i := range l.holders {
		f.limbs[int(l.own)+i] = next()
	}
	for i := range f.benches {
		f.benches[i].scratch = make([][]uint64, l.scratch)
		for k := range f.benches[i].scratch {
			f.benches[i].scratch[k] = next()
		}
	}
	f.do = func(seat, unit int) { f.current.work(f, &f.benches[seat], unit) }
	if g := plan.graph; g != nil {
		f.walk = plan.engine.cores.NewWalk(g.Graph, func(seat, i int) {
			t := g.tasks[i]
			g.stages[t.stage].work(f, &f.benches[seat], int(t.unit))
		})
	}
	return f
}

func (f *frame) prime(i int) *kernel.Prime { return f.tables.primes[i] }

// gather appends the vectors of a polynomial's limbs.
func (f *frame) gather(to [][]uint64, p polynomial) [][]uint64 {
	for _, s := range p {
		to = append(to, f.limbs[s])
	}
	return to
}

// connect lets the slots of others be the polynomials of ciphertexts.
func (f *frame) connect(first slot, cts []fhe.Ciphertext) {
	for _, ct := range cts {
		for _, c := range ct.C {
			first += slot(copy(f.limbs[first:], c.Limbs))
		}
	}
}

// run does all steps. A recorder needs their integers in order, so it rules out the graph.
func (f *frame) run(ctx context.Context, opts fhe.RunOptions) error {
	if f.walk == nil || opts.Recorder != nil {
		return f.runInOrder(ctx, opts)
	}
	ends, steps := f.plan.graph.ends, 0
	return f.walk.Run(func(done int) error {
		for {
			if err := f.err(ctx); err != nil {
				return err
			}
			if opts.Progress == nil || steps == len(ends) || ends[steps] > done {
				return nil
			}
			steps++
			opts.Progress(steps)
		}
	})
}

// runInOrder does one step after the other.
func (f *frame) runInOrder(ctx context.Context, opts fhe.RunOptions) error {
	l, done := f.plan.layout, 0
	for i, end := range l.ends {
		if err := f.err(ctx); err != nil {
			return err
		}
		if err := f.runStages(l.stages[done:end], opts); err != nil {
			return fmt.Errorf("step %d: %w", i, err)
		}
		done = end
		if opts.Progress != nil {
			opts.Progress(i + 1)
		}
	}
	if err := f.runStages(l.stages[done:], opts); err != nil {
		return err
	}
	return f.err(ctx)
}

// err returns the reason why the run must end, or nil.
func (f *frame) err(ctx context.Context) error {
	if err := f.failed.Load(); err != nil {
		return *err
	}
	return ctx.Err()
}

// runStages does one stage after the other, the units of each on every core that is free.
func (f *frame) runStages(stages []stage, opts fhe.RunOptions) error {
	for _, s := range stages {
		if w, ok := s.(*wires); ok && opts.Recorder != nil {
			limbs := f.gather(nil, w.limbs)
			if err := w.record(f.tables, limbs, f.plan.engine.cores, opts); err != nil {
				return err
			}
		}
		f.current = s
		f.plan.engine.cores.EachSeat(s.units(), f.do)
	}
	return nil
}
