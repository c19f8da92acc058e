package lattigo

import (
	"context"
	"fmt"
	"sync"

	"github.com/tuneinsight/lattigo/v5/core/rlwe"
	"github.com/tuneinsight/lattigo/v5/ring"
	"github.com/tuneinsight/lattigo/v5/ring/ringqp"

	"github.com/cerberus-host/cerberus/fhe"
)

// Name is the word that users choose this engine by.
const Name = "lattigo"

// wordBytes is the memory of one residue.
const wordBytes = 8

// Engine is the reference engine, an [fhe.Engine]. It caches the tables of every parameter set it
// was used with. It is safe for concurrent use.
type Engine struct {
	mu   sync.Mutex
	sets []*paramSet
}

// paramSet is a parameter set with the scratch memory of its runs.
type paramSet struct {
	rings *rings
	// tables is an evaluator without buffers.
	tables *rlwe.Evaluator
	arenas sync.Pool
}

// New returns an engine that has loaded nothing.
func New() *Engine { return &Engine{} }

// Name implements [fhe.Engine].
func (e *Engine) Name() string { return Name }

// Supports implements [fhe.Engine].
func (e *Engine) Supports(p *fhe.Params) error { return supports(p) }

// set returns the tables of a parameter set, which takes up to seconds the first time.
func (e *Engine) set(p *fhe.Params) (*paramSet, error) {
	if err := supports(p); err != nil {
		return nil, err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, s := range e.sets {
		if s.rings.params.Equal(p) {
			return s, nil
		}
	}
	r, err := newRings(p)
	if err != nil {
		return nil, err
	}
	s := &paramSet{rings: r, tables: rlwe.NewEvaluator(r.ckks.Parameters, nil)}
	s.tables.EvaluatorBuffers = nil
	e.sets = append(e.sets, s)
	return s, nil
}

// arena takes scratch memory from the pool.
func (s *paramSet) arena() *arena {
	if a, ok := s.arenas.Get().(*arena); ok {
		return a
	}
	return newArena(s.rings, s.tables)
}

// loadedKeys is a key set in transformed and Montgomery form.
type loadedKeys struct {
	engine *Engine
	set    *paramSet
	// level is the highest that the keys are made for.
	level int
	keys  map[uint64]*rlwe.GadgetCiphertext
	bytes int64
}

// Missing implements [fhe.LoadedKeys].
func (k *loadedKeys) Missing(need fhe.KeyNeed) fhe.KeyNeed {
	return need.WithoutUpTo(k.set.rings.params, k.level, func(g uint64) bool {
		return k.keys[g] != nil
	})
}

// Bytes implements [fhe.LoadedKeys].
func (k *loadedKeys) Bytes() int64 { return k.bytes }

// LoadKeys implements [fhe.Engine]. It uses all cores and looks at ctx after each key.
func (e *Engine) LoadKeys(ctx context.Context, k *fhe.KeySet) (out fhe.LoadedKeys, err error) {
	defer guard(&err)
	if err := k.Check(); err != nil {
		return nil, fmt.Errorf("load keys: %w", err)
	}
	set, err := e.set(k.Params)
	if err != nil {
		return nil, err
	}
	level := k.Level()
	gadgets := make([]*rlwe.GadgetCiphertext, len(k.Keys))
	err = forEach(ctx, len(k.Keys), func(i int) error {
		key, gadget := k.Keys[i], &rlwe.GadgetCiphertext{}
		for d, b := range key.B {
			a, err := k.ExpandA(key.Galois, d)
			if err != nil {
				return fmt.Errorf("load key %d: %w", key.Galois, err)
			}
			row := rlwe.VectorQP{
				set.rings.transformKey(level, b.Clone()), set.rings.transformKey(level, a),
			}
			gadget.Value = append(gadget.Value, []rlwe.VectorQP{row})
		}
		gadgets[i] = gadget
		return nil
	})
	if err != nil {
		return nil, err
	}
	loaded := &loadedKeys{
		engine: e, set: set, level: level, keys: map[uint64]*rlwe.GadgetCiphertext{},
	}
	for i, key := range k.Keys {
		loaded.keys[key.Galois] = gadgets[i]
		loaded.bytes += 2 * wordBytes * int64(len(key.B)) * int64(len(key.B[0].Limbs)*k.Params.N())
	}
	return loaded, nil
}

// transformKey brings a polynomial of a key that is made for the levels up to one into the form of
// Lattigo's gadget products, in place.
func (r *rings) transformKey(level int, p fhe.Poly) ringqp.Poly {
	at := ringqp.Ring{RingQ: r.q.AtLevel(level), RingP: r.p}
	if len(p.Limbs) <= level { // the key of [fhe.LiftDownElement]
		at = ringqp.Ring{RingQ: r.q.AtLevel(len(p.Limbs) - 1)}
	}
	qp := split(p, at.LevelQ()+1)
	at.NTT(qp, qp)
	at.MForm(qp, qp)
	return qp
}

// loadedPlan is a Plan with its schedule and transformed constants.
type loadedPlan struct {
	engine    *Engine
	set       *paramSet
	plan      *fhe.Plan
	schedule  *fhe.Schedule
	constants []loadedConstant
	// permutations holds the index of each automorphism.
	permutations map[uint64][]uint64
	bytes        int64
}

// Plan implements [fhe.LoadedPlan].
func (l *loadedPlan) Plan() *fhe.Plan { return l.plan }

// Bytes implements [fhe.LoadedPlan].
func (l *loadedPlan) Bytes() int64 { return l.bytes }

// LoadPlan implements [fhe.Engine]. Beside the constants it checks everything that a run relies on,
// so that no Plan can make a run read a missing operand; it returns [fhe.ErrPlan] for one that it
// could not run.
func (e *Engine) LoadPlan(ctx context.Context, c *fhe.Compiled) (out fhe.LoadedPlan, err error) {
	defer guard(&err)
	if c == nil || c.Plan == nil {
		return nil, fmt.Errorf("%w: none given", fhe.ErrPlan)
	}
	set, err := e.set(c.Plan.Params)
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
		engine: e, set: set, plan: c.Plan, schedule: s, permutations: map[uint64][]uint64{},
	}
	if err := l.loadConstants(ctx, c.Encoded); err != nil {
		return nil, err
	}
	n := c.Plan.Params.N()
	for _, g := range c.Plan.Galois {
		if fhe.IsLiftElement(g) {
			continue
		}
		if l.permutations[g], err = ring.AutomorphismNTTIndex(n, 2*uint64(n), g); err != nil {
			return nil, fmt.Errorf("%w: Galois element %d: %w", fhe.ErrPlan, g, err)
		}
		l.bytes += wordBytes * int64(n)
	}
	return l, nil
}

// loadedConstant is a constant in the forms that the Plan uses.
type loadedConstant struct {
	// factor is transformed and in Montgomery form, and special has its limbs modulo the special
	// primes.
	factor, special ring.Poly
	// encoded is a term in coefficient form, and term is its transform.
	encoded, term ring.Poly
	// narrow takes the place of the other forms until a step needs them.
	narrow fhe.Poly
}

func (l *loadedPlan) loadConstants(ctx context.Context, encoded []fhe.Poly) error {
	for i, c := range l.plan.Constants {
		if err := ctx.Err(); err != nil {
			return err
		}
		k := loadedConstant{narrow: encoded[i]}
		if !c.Narrow {
			k = l.transformConstant(i, encoded[i])
		}
		l.constants = append(l.constants, k)
		for _, p := range []ring.Poly{k.factor, k.special, k.encoded, k.term, poly(k.narrow)} {
			for _, limb := range p.Coeffs {
				l.bytes += wordBytes * int64(len(limb))
			}
		}
	}
	return nil
}

// constant returns constant i with all its limbs.
func (l *loadedPlan) constant(i int) loadedConstant {
	if c := l.plan.Constants[i]; c.Narrow {
		return l.transformConstant(i, c.Widen(l.plan.Params, l.constants[i].narrow))
	}
	return l.constants[i]
}

func (l *loadedPlan) transformConstant(i int, encoded fhe.Poly) (k loadedConstant) {
	c := l.plan.Constants[i]
	at := l.set.rings.q.AtLevel(c.Level)
	own, special := encoded.Limbs[:c.Level+1], encoded.Limbs[c.Level+1:]
	if c.Extended {
		k.special = transformFactor(l.set.rings.p, special)
	}
	if l.schedule.Factor[i] {
		k.factor = transformFactor(at, own)
	}
	if l.schedule.Term[i] {
		k.encoded, k.term = ring.Poly{Coeffs: own}, at.NewPoly()
		at.NTT(k.encoded, k.term)
	}
	return k
}

// transformFactor returns a constant to multiply by, transformed and in Montgomery form.
func transformFactor(at *ring.Ring, limbs [][]uint64) ring.Poly {
	out := at.NewPoly()
	at.NTT(ring.Poly{Coeffs: limbs}, out)
	at.MForm(out, out)
	return out
}

// keysFor returns the keys of a run, or why they cannot be used.
func (l *loadedPlan) keysFor(keys fhe.LoadedKeys) (*loadedKeys, error) {
	if !l.plan.Relin && len(l.plan.Galois) == 0 {
		return &loadedKeys{}, nil
	}
	if keys == nil {
		return nil, fmt.Errorf("%w: no keys given", fhe.ErrMissingKey)
	}
	k, ok := keys.(*loadedKeys)
	if !ok || k.engine != l.engine {
		return nil, fmt.Errorf("%w: load the key set with this engine", fhe.ErrForeign)
	}
	if k.set != l.set {
		return nil, fmt.Errorf("%w: keys are for %s, the plan is for %s", fhe.ErrParams,
			k.set.rings.params, l.plan.Params)
	}
	if missing := k.Missing(l.plan.KeyNeed()); !missing.IsEmpty() {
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
	// Lattigo's loops do not look at lengths.
	if err := l.plan.CheckRun(inputs, opts); err != nil {
		return nil, err
	}
	mem := l.set.arena()
	r := &run{
		plan: l, keys: k, arena: mem, opts: opts, regs: make([]value, l.plan.Registers),
	}
	if opts.Inputs == nil {
		r.loadInputs(inputs)
	} else if err := r.readInputs(); err != nil {
		return nil, err
	}
	for i := range l.plan.Steps {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if err := r.step(i); err != nil {
			return nil, fmt.Errorf("step %d: %w", i, err)
		}
		if opts.Progress != nil {
			opts.Progress(i + 1)
		}
	}
	out = r.outputs()
	// Only a run that ended well gives its memory back: after an error or a panic nobody
	// knows which buffers are in use.
	r.releaseAll()
	l.set.arenas.Put(mem)
	return out, nil
}
