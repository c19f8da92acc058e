package bench

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/author/estimate"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/known"
	"github.com/cerberus-host/cerberus/fhe/lattigo/yardstick"
	"github.com/cerberus-host/cerberus/internal/benchfile"
)

// racesMax is how often an operation is timed before the machine counts as too busy.
const racesMax = 5

// ErrBusy is returned when a machine does too much else to be measured.
var ErrBusy = errors.New("the machine is too busy to benchmark; stop other processes and retry")

// operationsCase has what all operations on one parameter set need, and Lattigo's evaluator for it.
type operationsCase struct {
	params    *fhe.Params
	keys      *fhe.KeySet
	reference *yardstick.Yardstick
}

func newOperationsCase(params string) (c *operationsCase, err error) {
	c = &operationsCase{}
	if c.params, err = fhe.ParamsByName(params); err != nil {
		return nil, err
	}
	if c.reference, err = yardstick.New(c.params); err != nil {
		return nil, err
	}

	need := yardstick.Operations()[0].Plan(c.params, 1).Plan.KeyNeed()
	c.keys, err = known.UniformKeys(c.params, need)
	return c, err
}

// run returns what runs a Plan.
func (c *operationsCase) run(
	ctx context.Context, e fhe.Engine, keys fhe.LoadedKeys, b *known.PlanBuilder,
) (func() error, error) {
	inputs, err := known.UniformInputs(b.Plan, 1)
	if err != nil {
		return nil, err
	}
	plan, err := e.LoadPlan(ctx, b.Compiled())
	return func() error {
		_, err := fhe.Execute(ctx, plan, keys, inputs, fhe.RunOptions{})
		return err
	}, err
}

// measureOperations times an engine's operations against those of Lattigo's evaluator; the two
// take turns until the budget is spent.
func (c *contender) measureOperations(
	ctx context.Context, o *operationsCase, f *benchfile.Comparison,
) error {
	keys, err := c.engine.LoadKeys(ctx, o.keys)
	if err != nil {
		return err
	}
	for _, op := range yardstick.Operations() {
		once, err := o.run(ctx, c.engine, keys, op.Plan(o.params, 1))
		if err != nil {
			return err
		}
		often, err := o.run(ctx, c.engine, keys, op.Plan(o.params, 1+yardstick.Repeats))
		if err != nil {
			return err
		}
		row := benchfile.Operation{
			Op: op.Name, LogN: o.params.LogN(), Limbs: o.params.QCount(), Special: o.params.PCount(),
		}
		ours, theirs, err := c.race(ctx, once, often,
			func() error { return op.Run(o.reference) }, c.floor(f, row))
		if err != nil {
			return fmt.Errorf("%s: %w", op.Name, err)
		}
		c.add(f, row, samples{ours}, theirs)
	}
	return nil
}

// race times two Plans of which one does the operation more often, in turns with the reference,
// until the budget is spent. On a busy machine every run of the shorter Plan may have waited, and
// the difference is less than the operation can take: then it begins again.
func (c *contender) race(
	ctx context.Context, once, often, reference func() error, floor time.Duration,
) (ours time.Duration, theirs samples, err error) {
	for range racesMax {
		var short, long samples
		theirs = nil
		if _, err := repeat(ctx, c.budget/2, func() error {
			for _, side := range []struct {
				do    func() error
				clock estimate.Clock
				took  *samples
			}{{once, c.clock, &short}, {often, c.clock, &long}, {reference, c.reference, &theirs}} {
				d, err := side.clock.Time(side.do)
				if err != nil {
					return err
				}
				*side.took = append(*side.took, d)
			}
			return nil
		}); err != nil {
			return 0, nil, err
		}
		if ours = (long.least() - short.least()) / yardstick.Repeats; floor == 0 || ours >= floor {
			return max(ours, 1), theirs, nil
		}
	}
	return 0, nil, fmt.Errorf("%w: one operation took %s, but its transforms alone take %s", ErrBusy,
		ours, floor)
}

// floor is what an operation takes at least: half of the time of two transforms for every limb,
// which all of them do, as this contender was timed at them; 0 if it was not.
func (c *contender) floor(f *benchfile.Comparison, o benchfile.Operation) time.Duration {
	for _, row := range f.Rows {
		if row.Op == "NTT" && row.LogN == o.LogN && row.Cores == c.cores && row.Engine == c.name() {
			return time.Duration(row.NS / float64(row.Limbs) * float64(o.Limbs))
		}
	}
	return 0
}

// load brings a case's Plan and keys into an engine.
func load(
	ctx context.Context, e fhe.Engine, c *known.Case,
) (plan fhe.LoadedPlan, keys fhe.LoadedKeys, err error) {
	if plan, err = e.LoadPlan(ctx, c.Compiled); err != nil || c.Keys == nil {
		return plan, nil, err
	}
	keys, err = e.LoadKeys(ctx, c.Keys)
	return plan, keys, err
}
