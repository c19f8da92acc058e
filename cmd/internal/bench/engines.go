package bench

import (
	"context"
	"errors"
	"fmt"
	goruntime "runtime"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/author/estimate"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/known"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/lattigo/yardstick"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/benchfile"
	"github.com/cerberus-host/cerberus/internal/cores"
)

const (
	// roundsMin is how often engine and reference take turns at least, budgetDefault how long they
	// do, and polynomialShare the part of it for operations that take microseconds.
	roundsMin       = 3
	budgetDefault   = time.Second
	polynomialShare = 10
	// polynomialLimbs are the limbs that all cores share.
	polynomialLimbs = 8
)

// contender is the native engine on one path and a number of cores.
type contender struct {
	path   kernel.Path
	cores  int
	pool   *cores.Pool
	engine *native.Engine
	// clock times its operations, reference those of the reference, which has one core.
	clock, reference estimate.Clock
	// budget is the time for one row.
	budget time.Duration
}

// contest is what contenders are compared by.
type contest struct {
	operations []*operationsCase
	brains     []*brainCase
	// budget is the time for one row.
	budget time.Duration
}

// measureEngines compares the native engine with Lattigo, which has one core: first on one core
// as well, then on all.
func measureEngines(ctx context.Context, b *bench, f *benchfile.Comparison) error {
	list, err := b.newContest(ctx)
	if err != nil {
		return err
	}
	alone := func() error {
		defer goruntime.GOMAXPROCS(goruntime.GOMAXPROCS(1))
		return list.run(ctx, 1, nil, f)
	}
	if err := alone(); err != nil {
		return err
	}
	all := goruntime.GOMAXPROCS(0)
	if all == 1 {
		return nil
	}
	pool := cores.New(all)
	defer pool.Close()
	return list.run(ctx, all, pool, f)
}

func (b *bench) newContest(ctx context.Context) (*contest, error) {
	b.sayf("make keys and operands")
	list := &contest{budget: budgetDefault}
	for _, name := range []string{"ckks-13", "ckks-14", "ckks-15"} {
		c, err := newOperationsCase(name)
		if err != nil {
			return nil, fmt.Errorf("operations of %s: %w", name, err)
		}
		list.operations = append(list.operations, c)
	}
	var err error
	list.brains, err = b.brainCases(ctx)
	return list, err
}

// run measures every path of this processor on a number of cores.
func (l *contest) run(
	ctx context.Context, count int, pool *cores.Pool, f *benchfile.Comparison,
) error {
	for _, path := range kernel.Paths() {
		c := &contender{
			path: path, cores: count, pool: pool, clock: estimate.WallClock(), budget: l.budget,
		}
		if c.reference = estimate.CPUTime; estimate.CPUTime() == 0 {
			c.reference = c.clock
		}
		if count == 1 {
			c.clock = c.reference
		}
		var err error
		if c.engine, err = native.New(native.Options{Path: path, Cores: pool}); err != nil {
			return err
		}
		for logN := 12; logN <= 16; logN++ {
			if err := c.measurePolynomials(ctx, logN, f); err != nil {
				return fmt.Errorf("polynomials of degree 2^%d: %w", logN, err)
			}
		}
		for _, o := range l.operations {
			if err := c.measureOperations(ctx, o, f); err != nil {
				return fmt.Errorf("operations of %s: %w", o.params, err)
			}
		}
		for _, o := range l.brains {
			if err := c.measureBrain(ctx, o, f); err != nil {
				return fmt.Errorf("%s: %w", o.Name, err)
			}
		}
	}
	return nil
}

// name is that of the engine in the rows.
func (c *contender) name() string { return c.engine.Name() + "/" + string(c.path) }

// add adds a row by the least samples, with what the project asks of itself.
func (c *contender) add(f *benchfile.Comparison, o benchfile.Operation, ours, theirs samples) {
	o.Engine, o.Cores = c.name(), c.cores
	o.NS = float64(ours.least().Nanoseconds())
	o.ReferenceNS = float64(theirs.least().Nanoseconds())
	o.Ratio = o.ReferenceNS / o.NS
	if c.cores == 1 {
		o.Asked = c.asked(o)
	} else {
		o.Asked = gain(f, o)
	}
	f.Add(o)
}

// asked is how much faster than Lattigo an operation should be on one core; "" for no bound.
func (c *contender) asked(o benchfile.Operation) string {
	type bound struct {
		path kernel.Path
		op   string
	}
	times := map[bound]string{
		{kernel.IFMA, "NTT"}: ">= 6", {kernel.IFMA, "MulRelin"}: ">= 5", {kernel.IFMA, "Rotate"}: ">= 5",
		{kernel.IFMA, "Rescale"}: ">= 5", {kernel.IFMA, "MulElementwise"}: ">= 3",
		{kernel.IFMA, "Brain:medical"}: ">= 4",
		{kernel.AVX2, "NTT"}:           ">= 3.5", {kernel.AVX2, "MulRelin"}: ">= 3",
		{kernel.AVX2, "Rotate"}: ">= 3",
	}[bound{c.path, o.Op}]
	if times == "" {
		return ""
	}
	return "asked " + times
}

// gain compares a row with that of the same work on one core.
func gain(f *benchfile.Comparison, o benchfile.Operation) string {
	i := slices.IndexFunc(f.Rows, func(one benchfile.Operation) bool {
		return one.Cores == 1 && one.Op == o.Op && one.LogN == o.LogN && one.Engine == o.Engine
	})
	if i < 0 {
		return ""
	}
	one := f.Rows[i]
	times := one.NS * float64(o.Limbs) / float64(one.Limbs) / o.NS
	text := fmt.Sprintf("%.2f x one core", times)
	if o.Cores == 2 && o.LogN >= 13 && !strings.HasPrefix(o.Op, "Brain:") {
		text += ", asked >= 1.8"
	}
	return text
}

// measurePolynomials times transforms and products of polynomials: of one limb on one core, of
// several on all.
func (c *contender) measurePolynomials(
	ctx context.Context, logN int, f *benchfile.Comparison,
) error {
	limbs := 1
	if c.cores > 1 {
		limbs = polynomialLimbs
	}
	// The primes of the largest ring fit the smaller ones.
	largest, err := fhe.ParamsByName("ckks-16")
	if err != nil {
		return err
	}
	moduli := largest.Moduli(limbs - 1)
	// Asking for the processor time would take as long as the smallest of these operations.
	now, then := estimate.WallClock(), estimate.WallClock()
	if limbs > 1 {
		then = c.reference
	}
	reference, err := yardstick.NewRing(logN, moduli)
	if err != nil {
		return err
	}
	primes := make([]*kernel.Prime, limbs)
	for i, q := range moduli {
		if primes[i], err = kernel.NewPrime(c.path, q, logN); err != nil {
			return err
		}
	}
	x, err := known.UniformPoly(1<<logN, moduli, 1)
	if err != nil {
		return err
	}
	y, out := x.Clone(), fhe.NewPoly(1<<logN, limbs)
	for _, op := range []struct {
		name   string
		ours   func(i int)
		theirs func()
	}{
		{"NTT", func(i int) { primes[i].Forward(out.Limbs[i], x.Limbs[i]) }, reference.NTT},
		{"INTT", func(i int) { primes[i].Inverse(out.Limbs[i], x.Limbs[i]) }, reference.INTT},
		{
			"MulElementwise", func(i int) { primes[i].Mul(out.Limbs[i], x.Limbs[i], y.Limbs[i]) },
			reference.Mul,
		},
	} {
		ours, theirs, err := takeTurns(ctx, now, then, c.budget/polynomialShare,
			func() error { c.pool.Each(limbs, op.ours); return nil },
			func() error { op.theirs(); return nil })
		if err != nil {
			return err
		}
		c.add(f, benchfile.Operation{Op: op.name, LogN: logN, Limbs: limbs}, ours, theirs)
	}
	return nil
}

// takeTurns times two ways to do the same, one after the other, until the budget is spent: what
// else the machine does then bothers both, and the least samples not at all.
func takeTurns(
	ctx context.Context, now, then estimate.Clock, budget time.Duration, first, second func() error,
) (a, b samples, err error) {
	_, err = repeat(ctx, budget, func() error {
		for _, side := range []struct {
			do    func() error
			clock estimate.Clock
			took  *samples
		}{{first, now, &a}, {second, then, &b}} {
			// The first time finds other things in the caches, and workers asleep.
			if err := side.do(); err != nil {
				return err
			}
			d, err := side.clock.Time(side.do)
			if err != nil {
				return err
			}
			*side.took = append(*side.took, d)
		}
		return nil
	})
	return a, b, err
}

// brainCase is the Plan of a shipped Brain, loaded into the reference engine as well: Lattigo's
// own evaluator runs no Plans.
type brainCase struct {
	known.Case

	plan fhe.LoadedPlan
	keys fhe.LoadedKeys
}

// brainCases compiles the first question to each Brain.
func (b *bench) brainCases(ctx context.Context) (out []*brainCase, err error) {
	sandbox, err := runtime.New(ctx, runtime.Config{})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, sandbox.Close(context.WithoutCancel(ctx))) }()
	list, err := b.prepare(ctx, sandbox)
	if err != nil {
		return nil, err
	}
	reference := lattigo.New()
	for _, p := range list {
		if slices.ContainsFunc(out, func(c *brainCase) bool { return c.Name == p.brain }) {
			continue
		}
		c, err := p.newCase(ctx)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", p.brain, err)
		}
		if c.plan, c.keys, err = load(ctx, reference, &c.Case); err != nil {
			return nil, fmt.Errorf("%s: %w", p.brain, err)
		}
		out = append(out, c)
	}
	return out, nil
}

// newCase compiles a question and makes operands for its Plan, which need not mean anything.
func (p *prepared) newCase(ctx context.Context) (*brainCase, error) {
	program, err := p.module.RunInfer(ctx, p.args)
	if err != nil {
		return nil, err
	}
	c := &brainCase{Case: known.Case{Name: p.brain}}
	c.Compiled, err = squeeze.CompileWith(program, p.model, encode.New(),
		squeeze.OptionsFor(p.module.Manifest(), p.args))
	if err != nil {
		return nil, err
	}
	plan := c.Compiled.Plan
	if need := plan.KeyNeed(); !need.IsEmpty() {
		if c.Keys, err = known.UniformKeys(plan.Params, need); err != nil {
			return nil, err
		}
	}
	c.Inputs, err = known.UniformInputs(plan, 1)
	return c, err
}

// measureBrain times a whole Plan, as a node executes it.
func (c *contender) measureBrain(ctx context.Context, o *brainCase, f *benchfile.Comparison) error {
	plan, keys, err := load(ctx, c.engine, &o.Case)
	if err != nil {
		return err
	}
	execute := func(plan fhe.LoadedPlan, keys fhe.LoadedKeys) func() error {
		return func() error {
			_, err := fhe.Execute(ctx, plan, keys, o.Inputs, fhe.RunOptions{})
			return err
		}
	}
	ours, theirs, err := takeTurns(ctx, c.clock, c.reference, c.budget, execute(plan, keys),
		execute(o.plan, o.keys))
	if err != nil {
		return err
	}
	p := plan.Plan().Params
	c.add(f, benchfile.Operation{
		Op: "Brain:" + o.Name, LogN: p.LogN(), Limbs: p.QCount(), Special: p.PCount(),
	}, ours, theirs)
	return nil
}
