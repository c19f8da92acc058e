package fhe

import (
	"fmt"
	"sync"
)

// foundNoise is the result of one walk through a Plan. It is never changed.
type foundNoise struct {
	// summary lacks the outputs.
	summary Noise
	outputs []outputBounds
}

// outputBounds has the bounds that a walk found for one output.
type outputBounds struct {
	name   string
	honest mag
	// slot bounds the error of every slot or coefficient.
	slot mag
	// means are further bounds on a decoded value, for up to so many places.
	means  []meanError
	places int
}

// decoded returns the least bound on a decoded value, averaged over copies.
func (o outputBounds) decoded(copies int) mag {
	least := o.slot
	for _, mean := range o.means {
		bound := mean.of(min(copies, o.places))
		if bound.less(least) {
			least = bound
		}
	}

	return least
}

// noise returns the bounds on every slot.
func (f *foundNoise) noise() Noise {
	n := f.summary
	for _, o := range f.outputs {
		n.Outputs = append(n.Outputs, OutputNoise{
			Name: o.name, HonestBits: o.honest.precision(), ProvenBits: o.slot.precision(),
			Proven: o.slot.float(),
		})
	}

	return n
}

// noiseCache keeps the walks through a compiler's Plan. Copies of a [Compiled] share it.
type noiseCache struct {
	mu    sync.Mutex
	walks map[walkKey]*foundNoise
}

// walkKey tells apart the walks through a [Compiled] whose fields were changed.
type walkKey struct {
	plan                     *Plan
	known, factorMax, places int
	precise, decoded         bool
}

func (c *Compiled) walkKey(decoded bool) walkKey {
	return walkKey{
		plan: c.Plan, known: len(c.Unit) + len(c.Curves), factorMax: c.FactorMax, places: c.Places,
		precise: c.precise(), decoded: decoded,
	}
}

// cachedWalk keeps what it finds out of constants, if it gets a map.
func (c *Compiled) cachedWalk(constants map[int]constantSlots, decoded bool) (*foundNoise, error) {
	if c.cache == nil {
		return c.walk(constants, decoded)
	}

	c.cache.mu.Lock()
	defer c.cache.mu.Unlock()

	// With the precise rules, both kinds of walk find the same bound on a slot.
	key := c.walkKey(decoded)
	for _, known := range []walkKey{key, c.walkKey(decoded || c.precise())} {
		if found, ok := c.cache.walks[known]; ok {
			return found, nil
		}
	}

	found, err := c.walk(constants, decoded)
	if err != nil {
		return nil, err
	}
	c.cache.walks[key] = found

	return found, nil
}

// walk goes through all steps once. With decoded it is strict, and also bounds the decoded values.
func (c *Compiled) walk(constants map[int]constantSlots, decoded bool) (*foundNoise, error) {
	if c.Plan.Params.Bootstraps() || c.Plan.Params.Invariant() {
		return c.unboundedNoise(), nil
	}

	w, err := newNoiseWalk(c, constants, decoded)
	if err != nil {
		return nil, err
	}
	if decoded {
		w.mean = newMeanWalk(w)
	}

	last := c.Plan.LastUses()
	for i, s := range c.Plan.Steps {
		if err := w.step(s); err != nil {
			return nil, fmt.Errorf("noise of step %d: %w", i, err)
		}

		for _, r := range []Reg{s.A, s.B} {
			if r != NoReg && last[r] <= i {
				w.forget(r)
			}
		}
	}

	found := &foundNoise{summary: Noise{
		FreshOnly: w.freshOnly, Intervals: len(c.Unit)+len(c.Curves) > 0, FactorMax: c.FactorMax,
	}}
	for _, out := range c.Plan.Outputs {
		found.outputs = append(found.outputs, w.output(out))
	}

	return found, nil
}

func (w *noiseWalk) forget(r Reg) {
	w.regs[r] = noiseState{}
	if w.mean != nil {
		w.mean.regs[r] = splitError{}
	}
}

func (w *noiseWalk) output(out PlanOutput) outputBounds {
	r := w.regs[out.Reg]

	slot := r.proven.most(out.Length)
	if w.strict { // An error in the padding can wrap around the modulus, too.
		slot = r.proven.most(len(r.proven))
	}

	o := outputBounds{
		name: out.Name, honest: r.variance.most(out.Length).sqrt(),
		slot: slot.add(r.fresh.sqrt().mul(magOf(tailCoeffs, 0))),
	}
	if w.mean != nil {
		o.means, o.places = w.mean.output(out), w.mean.places
	}

	return o
}
