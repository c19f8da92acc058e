package native

import (
	"context"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
)

// loadedPlan is a Plan with its layout and transformed constants.
type loadedPlan struct {
	engine *Engine
	tables *tables
	plan   *fhe.Plan
	layout *layout
	// graph is nil on one core.
	graph *graph

	constants     constants
	automorphisms map[uint64]*kernel.Automorphism
	tileOrders    map[uint64]tileOrder
	bytes         int64
	frames        framePool
}

// Plan implements [fhe.LoadedPlan].
func (l *loadedPlan) Plan() *fhe.Plan { return l.plan }

// Bytes implements [fhe.LoadedPlan].
func (l *loadedPlan) Bytes() int64 { return l.bytes }

// RunBytes returns the memory that a run of a Plan takes beside its inputs and results, which have
// to be there anyway. For a run with [fhe.RunOptions.Inputs] it is the whole memory, with the
// results and the buffers for reading. It loads nothing. Errors are those of LoadPlan.
func (e *Engine) RunBytes(p *fhe.Plan) (int64, error) {
	if p == nil {
		return 0, fmt.Errorf("%w: none given", fhe.ErrPlan)
	}
	if err := supports(p.Params); err != nil {
		return 0, err
	}
	s, err := fhe.NewSchedule(p)
	if err != nil {
		return 0, err
	}
	return newLayout(p, s, e.cores.Cores()).runBytes(e.cores.Cores()), nil
}

// LoadPlan implements [fhe.Engine]. It returns [fhe.ErrPlan] for a Plan that it could not run.
func (e *Engine) LoadPlan(ctx context.Context, c *fhe.Compiled) (out fhe.LoadedPlan, err error) {
	defer guard(&err)
	if c == nil || c.Plan == nil {
		return nil, fmt.Errorf("%w: none given", fhe.ErrPlan)
	}
	t, err := e.set(c.Plan.Params)
	if err != nil {
		return nil, err
	}
	s, err := fhe.NewSchedule(c.Plan)
	if err != nil {
		return nil, err
	}
	if err := c.CheckConstants(); err != nil {
		return nil, err
	}
	l := &loadedPlan{
		engine: e, tables: t, plan: c.Plan, layout: newLayout(c.Plan, s, e.cores.Cores()),
		automorphisms: map[uint64]*kernel.Automorphism{},
	}
	if err := l.loadConstants(ctx, c.Encoded, s); err != nil {
		return nil, err
	}
	if c.Plan.Params.Invariant() { // In other sets, the constants outweigh the layout.
		l.bytes += l.layout.bytes()
	}
	if e.cores.Cores() > 1 {
		l.graph = newGraph(l.layout)
		l.bytes += l.graph.bytes()
	}
	for _, g := range c.Plan.Galois {
		if fhe.IsLiftElement(g) {
			continue
		}
		if l.automorphisms[g], err = kernel.NewAutomorphism(c.Plan.Params.LogN(), g); err != nil {
			return nil, fmt.Errorf("%w: %w", fhe.ErrPlan, err)
		}
		l.bytes += wordBytes / 2 * int64(c.Plan.Params.N()/8)
	}
	l.orderTiles()
	return l, nil
}

// orderTiles splits the automorphisms for a tiled layout.
func (l *loadedPlan) orderTiles() {
	if !l.layout.tiledKeys {
		return
	}
	l.tileOrders = map[uint64]tileOrder{}
	for g, a := range l.automorphisms {
		within, to := a.Tiles(keyTile(l.plan.Params))
		l.tileOrders[g] = tileOrder{within: within, to: to}
	}
}

// unfused returns the Plan with a layout whose runs can be recorded. No proof covers the Plans that
// are fused, so the result is not cached.
func (l *loadedPlan) unfused() (*loadedPlan, error) {
	s, err := fhe.NewSchedule(l.plan)
	if err != nil {
		return nil, err
	}
	how := l.layout.style
	how.fused = false
	out := &loadedPlan{
		engine: l.engine, tables: l.tables, plan: l.plan, layout: layOut(l.plan, s, 1, how),
		constants: l.constants, automorphisms: l.automorphisms, tileOrders: l.tileOrders,
	}
	c := &out.constants
	c.whole, c.short = slices.Clone(c.whole), slices.Clone(c.short)
	c.settle(out.layout.stages, out.layout.inputs)
	return out, nil
}

// keysFor returns the keys of a run, or why they cannot be used.
func (l *loadedPlan) keysFor(keys fhe.LoadedKeys) (*loadedKeys, error) {
	need := l.plan.KeyNeed()
	if need.IsEmpty() {
		return &loadedKeys{}, nil
	}
	if keys == nil {
		return nil, fmt.Errorf("%w: no keys given", fhe.ErrMissingKey)
	}
	k, ok := keys.(*loadedKeys)
	if !ok || k.engine != l.engine {
		return nil, fmt.Errorf("%w: load the key set with this engine", fhe.ErrForeign)
	}
	if k.tables != l.tables {
		return nil, fmt.Errorf("%w: keys are for %s, the plan is for %s", fhe.ErrParams,
			k.tables.params, l.plan.Params)
	}
	if missing := k.Missing(need); !missing.IsEmpty() {
		return nil, fmt.Errorf("%w: %v", fhe.ErrMissingKey, missing)
	}
	return k, nil
}

// Run implements [fhe.LoadedPlan].
func (l *loadedPlan) Run(ctx context.Context, keys fhe.LoadedKeys, inputs []fhe.Ciphertext,
	opts fhe.RunOptions,
) (out []fhe.Ciphertext, err error) {
	defer guard(&err)
	k, err := l.keysFor(keys)
	if err != nil {
		return nil, err
	}
	if err := l.plan.CheckRun(inputs, opts); err != nil {
		return nil, err
	}
	if opts.Recorder != nil && l.layout.fused {
		if l, err = l.unfused(); err != nil {
			return nil, err
		}
	}
	f := l.frames.get()
	switch {
	case l.plan.Params.Invariant():
		// The frame can take most of the machine's memory, so it is freed as soon as the run ends.
		arena, free, err := mapWords(l.arenaWords())
		if err != nil {
			return nil, fmt.Errorf("allocate the memory of the run: %w", err)
		}
		defer free()
		f = newFrame(l, arena)
	case f == nil:
		f = newFrame(l, allocate(l.arenaWords()))
	}
	out = l.results()
	f.keys, f.inputs = k, opts.Inputs
	f.connect(0, inputs)
	f.connect(l.layout.results, out)
	if err := f.run(ctx, opts); err != nil {
		return nil, err
	}
	if !l.plan.Params.Invariant() {
		// Only a run that ended well gives its memory back. It forgets what belongs to others.
		f.keys = nil
		clear(f.limbs[:l.layout.inputs])
		clear(f.limbs[l.layout.results:l.layout.own])
		l.frames.put(f)
	}
	return out, nil
}

func (l *loadedPlan) arenaWords() int { return l.layout.arenaWords(l.engine.cores.Cores()) }

// results allocates the results.
func (l *loadedPlan) results() []fhe.Ciphertext {
	out := make([]fhe.Ciphertext, len(l.plan.Outputs))
	for i, o := range l.plan.Outputs {
		out[i] = fhe.Ciphertext{
			Packing: o.Packing, Length: o.Length, Period: o.Period, Level: o.Level, Scale: o.Scale,
		}
		for c := range out[i].C {
			out[i].C[c] = fhe.NewPoly(l.plan.Params.N(), o.Level+1)
		}
	}
	return out
}
