package native

import (
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
)

// Count returns the kernel calls in a run of a Plan on one core. It goes through the stages of the
// run with primes that count and compute nothing, so it follows from the Plan alone. Errors are
// those of [Engine.LoadPlan].
func Count(p *fhe.Plan) (tally kernel.Tally, err error) {
	defer guard(&err)
	if p == nil {
		return nil, fmt.Errorf("%w: none given", fhe.ErrPlan)
	}
	if err := supports(p.Params); err != nil {
		return nil, err
	}
	s, err := fhe.NewSchedule(p)
	if err != nil {
		return nil, err
	}
	tally = kernel.Tally{}
	t, err := tablesOf(p.Params, func(q uint64) (*kernel.Prime, error) {
		return tally.Prime(q, p.Params.LogN())
	})
	if err != nil {
		return nil, err
	}
	f := newMock(&loadedPlan{tables: t, plan: p, layout: newLayout(p, s, 1)}, tally)
	for _, s := range f.plan.layout.stages {
		for unit := range s.units() {
			s.work(f, &f.benches[0], unit)
		}
	}
	return tally, nil
}

// newMock returns the frame of a run that counts: all its limbs are one vector, which nobody
// writes to, and so are those of its keys.
func newMock(plan *loadedPlan, tally kernel.Tally) *frame {
	p, l := plan.plan.Params, plan.layout
	limb, spare := make([]uint64, p.N()), make([]uint64, p.N())
	digits := slices.Repeat([][]uint64{limb}, p.Digits(p.MaxLevel()))
	key := &loadedKey{
		rows:  slices.Repeat([][2][][]uint64{{digits, digits}}, len(plan.tables.primes)),
		pairs: slices.Repeat([][][]uint64{digits}, len(plan.tables.primes)),
	}
	f := &frame{
		plan: plan, tables: plan.tables, keys: &loadedKeys{keys: map[uint64]*loadedKey{}},
		limbs:   slices.Repeat([][]uint64{limb}, int(l.own)+len(l.holders)),
		benches: make([]bench, 1),
	}
	f.benches[0].scratch = slices.Repeat([][]uint64{spare}, l.scratch)
	plan.constants.narrow = make([]*narrowLimb, l.results)
	long := &narrowLimb{coeffs: limb, edge: 1, period: p.Slots(), transformed: true}
	for i, c := range plan.plan.Constants {
		if c.Narrow && p.Slots()/c.Period < kernel.Repeats {
			for _, s := range l.constant(i, true) {
				plan.constants.narrow[s] = long
			}
		}
	}
	plan.automorphisms = map[uint64]*kernel.Automorphism{}
	for _, g := range plan.plan.KeyNeed().Elements() {
		f.keys.keys[g], plan.automorphisms[g] = key, tally.Automorphism(p.LogN())
	}
	plan.orderTiles()
	return f
}
