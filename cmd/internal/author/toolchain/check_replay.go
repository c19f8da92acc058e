package toolchain

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/runtime"
)

// replayGas bounds the gas of all runs that a check repeats, because the interpreter is far slower
// than compiled code.
const replayGas = 500_000_000

// ErrMiscompiled is returned when the compiled module and the interpreted one differ.
var ErrMiscompiled = errors.New("the sandbox runs the module wrongly")

// A replay repeats an author's runs in the interpreter. No proof covers encode, infer or decode, so
// nothing else would notice that the compiler has translated them wrongly.
type replay struct {
	sandbox *runtime.Runtime
	file    []byte
	// module is nil until the first run.
	module *runtime.Module
	last   runtime.Report

	// gas is the remaining budget, from replayGas. skipped counts the runs that needed more.
	gas           uint64
	runs, skipped int
	// err is the first difference or failure.
	err error
}

func newReplay(ctx context.Context, file []byte) (r *replay, err error) {
	r = &replay{file: file, gas: replayGas}
	r.sandbox, err = runtime.New(ctx, runtime.Config{
		Interpreter: true, RunTimeout: checkTimeout,
		Observe: func(report runtime.Report) { r.last = report },
	})
	return r, err
}

// replayed returns the result of one run of the compiled module. If the check has a replay, it also
// makes that run in the interpreter, and compares how both print.
func replayed[T any](
	ctx context.Context, c *checker, module *runtime.Module, run func(*runtime.Module) (T, error),
) (T, error) {
	result, err := run(module)
	if c.replay == nil || c.replay.err != nil || errors.Is(err, runtime.ErrDeadline) {
		return result, err
	}

	c.replay.err = c.replay.compare(ctx, c.last, outcome(result, err), func(m *runtime.Module) string {
		return outcome(run(m))
	})
	return result, err
}

// outcome describes the result of a run, with all digits of its numbers.
func outcome(result any, err error) string {
	if err != nil {
		return err.Error()
	}
	if program, ok := result.(*fhe.Program); ok {
		return "the Program " + program.Digest().String()
	}
	return fmt.Sprint(result)
}

// compare returns an error unless a run has the outcome and the gas of the compiled one.
func (r *replay) compare(
	ctx context.Context, compiled runtime.Report, want string, run func(*runtime.Module) string,
) (err error) {
	r.runs++
	if compiled.Gas > r.gas {
		r.skipped++
		return nil
	}
	r.gas -= compiled.Gas

	if r.module == nil {
		if r.module, err = r.sandbox.Load(ctx, r.file); err != nil {
			return err
		}
	}

	got := run(r.module)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(r.last.Err, runtime.ErrDeadline):
		r.skipped, r.gas = r.skipped+1, 0
		return nil
	case got == want && r.last.Gas == compiled.Gas:
		return nil
	}

	return fmt.Errorf("%w: %s gives %.200s for %d units of gas, but %.200s for %d in the interpreter. "+
		"This is a fault in cerberus, so please report it. Do not register this module; writing the "+
		"computation differently may avoid the fault", ErrMiscompiled, compiled.Phase, want,
		compiled.Gas, got, r.last.Gas)
}

// failure returns the first difference. A nil replay has none.
func (r *replay) failure() error {
	if r == nil {
		return nil
	}
	return r.err
}

// warnings says how many runs were not repeated, if any.
func (r *replay) warnings() []string {
	if r == nil || r.skipped == 0 {
		return nil
	}

	return []string{fmt.Sprintf("%d of %d runs were not compared with the interpreter, which would take "+
		"too long; put the most important rows first", r.skipped, r.runs)}
}
