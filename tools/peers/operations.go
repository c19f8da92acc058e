package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"runtime"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/lattigo/yardstick"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/internal/benchfile"
)

const (
	// turnsMin is the least number of turns that each library gets at an operation.
	turnsMin = 7
	// turnCalls is the number of calls in a turn. The first one warms the caches.
	turnCalls = 2
	// errorBitsMin is the precision that every slot of a result must have.
	errorBitsMin = 14
)

// errResult is returned when a library's result does not decrypt to the expected values.
var errResult = errors.New("wrong result")

// options configures [measureOperations].
type options struct {
	// Params names the parameter sets.
	Params []string
	// Workers are the libraries that run in other processes.
	Workers []worker
	// Budget is the time for the turns at one operation, which go on until it is spent.
	Budget time.Duration
	// MemoryBytes is the size of a buffer that does not fit into the CPU's caches.
	MemoryBytes int64
}

// problem is a parameter set with the two vectors that every library encrypts.
type problem struct {
	params *fhe.Params
	x, y   []float64
}

// newProblem fills the slots with values in [-1, 1] that differ from their neighbours.
func newProblem(p *fhe.Params) problem {
	x, y := make([]float64, p.Slots()), make([]float64, p.Slots())
	for i := range x {
		x[i], y[i] = math.Sin(float64(i)), math.Cos(3*float64(i))
	}
	return problem{p, x, y}
}

// want returns the result of an operation in the clear. The operand of a rescale is the product.
func (p problem) want(op yardstick.Operation) []float64 {
	if op.Name == "Rotate" {
		return rotateLeft(p.x)
	}
	product := slices.Clone(p.x)
	for i, y := range p.y {
		product[i] *= y
	}
	return product
}

func rotateLeft(x []float64) []float64 { return slices.Concat(x[1:], x[:1]) }

// row returns a row without a time, for a library that uses our primes.
func (p problem) row(library, op string) benchfile.Peer {
	return benchfile.Peer{
		Library: library, Op: op, LogN: p.params.LogN(), Limbs: p.params.QCount(),
		Trial: benchfile.Trial{Special: p.params.PCount(), ModulusBits: p.params.LogQP()},
	}
}

// errorBits returns -log2 of the largest difference, or [errResult] if it is below [errorBitsMin].
func errorBits(got, want []float64) (float64, error) {
	if len(got) != len(want) {
		return 0, fmt.Errorf("%w: %d slots instead of %d", errResult, len(got), len(want))
	}
	worst := 0x1p-52
	for i := range got {
		worst = max(worst, math.Abs(got[i]-want[i]))
	}
	if bits := -math.Log2(worst); bits >= errorBitsMin {
		return bits, nil
	}
	return 0, fmt.Errorf("%w: a slot is off by %.3g", errResult, worst)
}

// entrant is one library's way to do an operation, whose result has been checked.
type entrant struct {
	row benchfile.Peer
	// turn measures again, and returns the best time of all its turns.
	turn func() (time.Duration, error)
}

// bestOf returns a turn that keeps the least result of measure.
func bestOf(measure func() (time.Duration, error)) func() (time.Duration, error) {
	best := time.Duration(math.MaxInt64)
	return func() (time.Duration, error) {
		d, err := measure()
		best = min(best, d)
		return best, err
	}
}

// competitor is an FHE implementation in the comparison.
type competitor interface {
	// open makes the keys and encrypts the operands.
	open(ctx context.Context, p problem) error
	// enter returns the library's candidates for an operation on the open problem.
	enter(ctx context.Context, op yardstick.Operation) ([]entrant, error)
}

// measureOperations times multiplication, rotation and rescaling on one core in the native engine's
// vector paths, in Lattigo and in the workers, which take turns. It also measures the limits of the
// core and the memory. It returns [errResult] if a library has no call with a correct result, and
// [kernel.ErrPath] on a CPU without AVX2.
func measureOperations(ctx context.Context, o options, f *benchfile.Peers) (err error) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	paths := slices.DeleteFunc(kernel.Paths(), func(p kernel.Path) bool {
		return p == kernel.Portable
	})
	machine, err := measureLimits(ctx, paths, o)
	if err != nil {
		return fmt.Errorf("measure the limits of the machine: %w", err)
	}
	libraries := []competitor{&nativeLibrary{paths: paths, limits: machine}, &lattigoLibrary{}}
	var workers []*workerLibrary
	defer func() {
		for _, w := range workers {
			err = errors.Join(err, w.close())
		}
	}()
	for _, w := range o.Workers {
		started, err := startWorker(ctx, w)
		if err != nil {
			return err
		}
		workers, libraries = append(workers, started), append(libraries, started)
	}
	for _, name := range o.Params {
		p, err := fhe.ParamsByName(name)
		if err != nil {
			return err
		}
		if err := machine.measureTransforms(ctx, p, f); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		if err := compareLibraries(ctx, libraries, newProblem(p), o.Budget, f); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	machine.addFigures(f)
	for _, w := range workers {
		f.AddFigure(benchfile.Row{
			Figure: w.name() + ": call through the binding", Value: w.idleNS / 1e3, Unit: "µs",
		})
	}
	return nil
}

// compareLibraries adds a row for each library and operation of one problem.
func compareLibraries(
	ctx context.Context, libraries []competitor, p problem, budget time.Duration, f *benchfile.Peers,
) error {
	for _, l := range libraries {
		if err := l.open(ctx, p); err != nil {
			return err
		}
	}
	for _, op := range yardstick.Operations() {
		var entrants []entrant
		for _, l := range libraries {
			more, err := l.enter(ctx, op)
			if err != nil {
				return fmt.Errorf("%s: %w", op.Name, err)
			}
			entrants = append(entrants, more...)
		}
		if err := runTurns(ctx, entrants, budget, f); err != nil {
			return fmt.Errorf("%s: %w", op.Name, err)
		}
	}
	return nil
}

// runTurns lets the entrants take turns, and adds the fastest of each library to the table.
// Entrants of one library must be adjacent.
func runTurns(
	ctx context.Context, entrants []entrant, budget time.Duration, f *benchfile.Peers,
) error {
	if _, err := leastTime(ctx, budget, func() error {
		for i := range entrants {
			e := &entrants[i]
			best, err := e.turn()
			if err != nil {
				return fmt.Errorf("%s: %w", e.row.Library, err)
			}
			e.row.NS = float64(best)
		}
		return nil
	}); err != nil {
		return err
	}
	var rows []benchfile.Peer
	for _, e := range entrants {
		switch last := len(rows) - 1; {
		case last < 0 || rows[last].Library != e.row.Library:
			rows = append(rows, e.row)
		case e.row.NS < rows[last].NS:
			rows[last] = e.row
		}
	}
	for _, row := range rows {
		f.Add(row)
	}
	return nil
}
