package bench

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/author/estimate"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/cuda"
	"github.com/cerberus-host/cerberus/fhe/known"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/internal/benchfile"
)

// askedOfGPU are bounds for operations with a key switch in microseconds, by ring degree.
func askedOfGPU(logN int) int { return map[int]int{14: 35, 15: 100, 16: 250}[logN] }

// eachTime is the time of one operation on an engine, divided among clients that run it at once:
// the least of several runs, with many and with one.
func eachTime(
	ctx context.Context, o known.Operation, e fhe.Engine, p *fhe.Params, times, clients int,
) (time.Duration, error) {
	var runs [2]func() error
	for i, count := range []int{1, times} {
		c, err := o.Repeated(p, count)
		if err != nil {
			return 0, err
		}
		if runs[i], err = together(ctx, e, &c, clients); err != nil {
			return 0, err
		}
	}
	now := estimate.WallClock()
	short, long, err := takeTurns(ctx, now, now, budgetDefault, runs[0], runs[1])
	if err != nil {
		return 0, err
	}
	return (long.least() - short.least()) / time.Duration((times-1)*clients), nil
}

// together returns a function that runs a case for some clients at once, each of which has its own
// keys.
func together(ctx context.Context, e fhe.Engine, c *known.Case, clients int) (func() error, error) {
	plan, err := e.LoadPlan(ctx, c.Compiled)
	if err != nil {
		return nil, err
	}
	keys := make([]fhe.LoadedKeys, clients)
	for i := range keys {
		set := *c.Keys
		set.Seed[1] = byte(i)
		if keys[i], err = e.LoadKeys(ctx, &set); err != nil {
			return nil, err
		}
	}
	return func() error {
		errs := make([]error, clients)
		var all sync.WaitGroup
		for i, k := range keys {
			all.Go(func() { _, errs[i] = plan.Run(ctx, k, c.Inputs, fhe.RunOptions{}) })
		}
		all.Wait()
		return errors.Join(errs...)
	}, nil
}

// How often the longer Plan does an operation.
const (
	timesOnGPU  = 33
	timesOnCore = 3
)

// measureGPU compares the engine for GPUs with one core of the native one.
func measureGPU(ctx context.Context, b *bench, f *benchfile.Comparison) (err error) {
	gpu, err := cuda.Start(ctx, cuda.Options{})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, gpu.Close()) }()
	b.sayf("%s", gpu.Devices()[0])
	alone, err := native.New(native.Options{})
	if err != nil {
		return err
	}
	for _, name := range []string{"ckks-14", "ckks-15", "ckks-16"} {
		p, err := fhe.ParamsByName(name)
		if err != nil {
			return err
		}
		if err := known.Check(ctx, gpu, p); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		for _, o := range known.Operations() {
			if err := measureGPUOperation(ctx, o, gpu, alone, p, f); err != nil {
				return fmt.Errorf("%s with %s: %w", o.Name, name, err)
			}
		}
	}
	return b.measureGPUBrains(ctx, gpu, alone, f)
}

// measureGPUOperation times an operation for one client, and what it takes for each of several at
// once.
func measureGPUOperation(ctx context.Context, o known.Operation, gpu, alone fhe.Engine,
	p *fhe.Params, f *benchfile.Comparison,
) error {
	theirs, err := eachTime(ctx, o, alone, p, timesOnCore, 1)
	if err != nil {
		return err
	}
	for _, clients := range []int{1, 8, 32} {
		ours, err := eachTime(ctx, o, gpu, p, timesOnGPU, clients)
		if err != nil {
			return err
		}
		name, asked := o.Name, fmt.Sprintf("asked <= %d µs", askedOfGPU(p.LogN()))
		if clients > 1 {
			name, asked = fmt.Sprintf("%s, each of %d clients", o.Name, clients), ""
		}
		f.Add(gpuRow(name, p, ours, theirs, asked))
	}
	return nil
}

func gpuRow(
	op string, p *fhe.Params, ours, theirs time.Duration, asked string,
) benchfile.Operation {
	return benchfile.Operation{
		Op: op, LogN: p.LogN(), Limbs: p.QCount(), Special: p.PCount(), Engine: cuda.Name, Cores: 1,
		NS: float64(ours.Nanoseconds()), ReferenceNS: float64(theirs.Nanoseconds()),
		Ratio: float64(theirs) / float64(ours), Asked: asked,
	}
}

// measureGPUBrains times whole Plans, with all that a node does to have them run.
func (b *bench) measureGPUBrains(ctx context.Context, gpu, alone fhe.Engine,
	f *benchfile.Comparison,
) error {
	list, err := b.brainCases(ctx)
	if err != nil {
		return err
	}
	for _, c := range list {
		var runs [2]func() error
		for i, e := range []fhe.Engine{gpu, alone} {
			plan, keys, err := load(ctx, e, &c.Case)
			if err != nil {
				return fmt.Errorf("%s on %s: %w", c.Name, e.Name(), err)
			}
			runs[i] = func() error {
				_, err := fhe.Execute(ctx, plan, keys, c.Inputs, fhe.RunOptions{})
				return err
			}
		}
		now := estimate.WallClock()
		ours, theirs, err := takeTurns(ctx, now, now, budgetDefault, runs[0], runs[1])
		if err != nil {
			return fmt.Errorf("%s: %w", c.Name, err)
		}
		f.Add(gpuRow("Brain:"+c.Name, c.Compiled.Plan.Params, ours.least(), theirs.least(), ""))
	}
	return nil
}
