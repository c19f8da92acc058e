package estimate

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/known"
	"github.com/cerberus-host/cerberus/fhe/native"
)

// runsMin is the minimum number of runs in a measurement.
const runsMin = 3

// Runs predict and measure how long the native engine takes for Plans, on one core of this machine:
// its processor time, where that is known. They are not safe for concurrent use.
type Runs struct {
	engine *native.Engine
	clock  Clock
	// rates are those of the parameter sets so far, by name.
	rates map[string]*native.Rates
	// loaded measures the rates for [Runs.PredictUnderLoad]. It is nil until they are needed.
	loaded *Runs
	// sustained is [native.Rates.Sustained].
	sustained bool
}

// NewRuns returns Runs that have measured nothing.
func NewRuns() (*Runs, error) {
	engine, err := native.New(native.Options{})
	if err != nil {
		return nil, err
	}
	r := &Runs{engine: engine, clock: CPUTime, rates: map[string]*native.Rates{}}
	if CPUTime() == 0 {
		r.clock = WallClock()
	}
	return r, nil
}

// Predict returns how long a run of a Plan should take, from counts and from how fast the kernels
// are, which it measures when it has to.
func (r *Runs) Predict(p *fhe.Plan) (time.Duration, error) {
	runtime.LockOSThread() // see CPUTime
	defer runtime.UnlockOSThread()
	rates := r.rates[p.Params.Name()]
	if rates == nil {
		var err error
		if rates, err = native.NewRates(r.engine.Path(), p.Params, r.clock); err != nil {
			return 0, err
		}
		rates.Sustained = r.sustained
		r.rates[p.Params.Name()] = rates
	}
	return rates.Predict(p)
}

// PredictUnderLoad is like [Runs.Predict] for the CPU time of a run that keeps all cores busy.
func (r *Runs) PredictUnderLoad(p *fhe.Plan) (took time.Duration, err error) {
	if r.loaded == nil {
		r.loaded = &Runs{
			engine: r.engine, clock: threadClock(), rates: map[string]*native.Rates{}, sustained: true,
		}
	}

	err = underLoad(func() error {
		took, err = r.loaded.Predict(p)
		return err
	})
	return took, err
}

// Measure returns the least time that a run of a Plan takes, of at least three and of as many as
// fit the budget. The operands encrypt nothing, which no engine can tell.
func (r *Runs) Measure(
	ctx context.Context, c *fhe.Compiled, budget time.Duration,
) (least time.Duration, err error) {
	run, err := r.load(ctx, c)
	if err != nil {
		return 0, err
	}
	for start, n := time.Now(), 0; n < runsMin || time.Since(start) < budget; n++ {
		took, err := r.clock.Time(func() error { return run(fhe.RunOptions{}) })
		if err != nil {
			return 0, err
		}
		if n == 0 || took < least {
			least = took
		}
	}
	return least, nil
}

// Batch returns the wall-clock time of n runs of a Plan, one at a time on each core.
func (r *Runs) Batch(ctx context.Context, c *fhe.Compiled, n int) (time.Duration, error) {
	run, err := r.load(ctx, c)
	if err != nil {
		return 0, err
	}
	errs := make([]error, runtime.GOMAXPROCS(0))
	return WallClock().Time(func() error {
		var group sync.WaitGroup
		for core := range errs {
			group.Go(func() {
				for i := core; i < n && errs[core] == nil; i += len(errs) {
					errs[core] = run(fhe.RunOptions{})
				}
			})
		}
		group.Wait()
		return errors.Join(errs...)
	})
}

// Steps runs a Plan once. Element i of the result is the time until i steps were done.
func (r *Runs) Steps(ctx context.Context, c *fhe.Compiled) ([]time.Duration, error) {
	run, err := r.load(ctx, c)
	if err != nil {
		return nil, err
	}
	done := make([]time.Duration, len(c.Plan.Steps)+1)
	_, err = r.clock.Time(func() error {
		start := r.clock()
		return run(fhe.RunOptions{Progress: func(steps int) { done[steps] = r.clock() - start }})
	})
	return done, err
}

// load returns a function that runs a Plan.
func (r *Runs) load(ctx context.Context, c *fhe.Compiled) (func(fhe.RunOptions) error, error) {
	inputs, err := known.UniformInputs(c.Plan, 0)
	if err != nil {
		return nil, err
	}
	var keys fhe.LoadedKeys
	if need := c.Plan.KeyNeed(); !need.IsEmpty() {
		set, err := known.UniformKeys(c.Plan.Params, need)
		if err != nil {
			return nil, err
		}
		if keys, err = r.engine.LoadKeys(ctx, set); err != nil {
			return nil, err
		}
	}
	plan, err := r.engine.LoadPlan(ctx, c)
	if err != nil {
		return nil, err
	}
	return func(o fhe.RunOptions) error {
		_, err := fhe.Execute(ctx, plan, keys, inputs, o)
		return err
	}, nil
}
