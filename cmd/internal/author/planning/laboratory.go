package planning

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
)

const (
	// relaxationsMax bounds how often the accuracies are loosened to find some that can be reached.
	relaxationsMax = 64
	// lastResortGain is the factor by which the costly set must shrink the error, to be advised.
	lastResortGain = 2
)

// A laboratory runs the searches for one Brain, and remembers their candidates and trials, because
// later searches meet the same ones.
type laboratory struct {
	planner     planner
	description *description
	// sets are the parameter sets that may be used, smallest first.
	sets []string

	candidates map[string]outcome[candidate]
	trials     map[trialKey]outcome[trial]
	// relaxed has an error for each line whose own cannot be reached.
	relaxed map[string]relaxation
	// tightened has the lines whose whole numbers are to be exact.
	tightened []string
}

type outcome[T any] struct {
	value *T
	err   error
}

type trialKey struct {
	candidate *candidate
	params    string
}

func newLaboratory(p planner, d *description) *laboratory {
	sets := parameterSets()
	if d.sealed() { // The error is mostly the seal's own rounding, which is the same in every set.
		sets = slices.DeleteFunc(sets, isLastResort)
	}

	return &laboratory{
		planner: p, description: d, sets: sets, candidates: make(map[string]outcome[candidate]),
		trials: make(map[trialKey]outcome[trial]), relaxed: make(map[string]relaxation),
	}
}

func (lab *laboratory) sealed() bool { return lab.description.sealed() }

// first returns the candidate with the usual layout and the lowest degrees.
func (lab *laboratory) first(ctx context.Context, variant int) (*candidate, error) {
	return lab.plan(ctx, variant, layoutsFor(nil)[0])
}

// plan returns the candidate for a layout, with the accuracies that now apply.
func (lab *laboratory) plan(ctx context.Context, variant int, l layout) (*candidate, error) {
	key := planKey(variant, l)
	planned, known := lab.candidates[key]
	if !known {
		planned.value, planned.err = lab.planner.plan(ctx, lab.description, variant, l, false)
		lab.candidates[key] = planned
	}
	if planned.err != nil {
		return nil, planned.err
	}

	// A search compares the candidates' series and outputs, so their numbers must not change.
	c, first := planned.value, lab.candidates[planKey(variant, layoutsFor(nil)[0])].value
	if first != nil && (len(c.Series) != len(first.Series) || len(c.Outputs) != len(first.Outputs)) {
		return nil, errResponse
	}

	for i, o := range c.Outputs {
		c.Outputs[i].Accuracy = max(o.Accuracy, lab.relaxed[o.Site].reached)
		if o.Whole && slices.Contains(lab.tightened, o.Site) {
			c.Outputs[i].Accuracy = min(o.Accuracy, exactAccuracy)
		}
	}
	return c, nil
}

// planKey is the same for the lowest degrees as for none.
func planKey(variant int, l layout) string {
	if !slices.ContainsFunc(l.Degrees, func(degree int) bool { return degree != degreeMin }) {
		l.Degrees = nil
	}
	return fmt.Sprint(variant, l)
}

// price returns the trial with the first of some parameter sets that fits a candidate.
func (lab *laboratory) price(c *candidate, sets []string) (*trial, error) {
	for _, params := range sets {
		if c.ownLevels() > levelsOf(params) {
			continue
		}

		key := trialKey{c, params}
		priced, known := lab.trials[key]
		if !known {
			priced.value, priced.err = c.price(lab.description, params)
			lab.trials[key] = priced
		}
		if !tooDeep(priced.err) || params == sets[len(sets)-1] {
			return priced.value, priced.err
		}
	}
	return nil, fhe.ErrDepth
}

// find returns a trial that passes for each combination of public arguments. If the author's
// accuracies cannot be reached, it names some that can in a mistake.
//
// Those of the closest trial can, see [approach]. But one combination can force a larger set on the
// others, so with several it loosens the accuracies until the same search succeeds.
func (lab *laboratory) find(ctx context.Context) ([]*trial, error) {
	for range relaxationsMax {
		trials, err := lab.searchAll(ctx)

		inaccurate, ok := errors.AsType[*inaccurateError](err)
		if ok {
			lab.relax(inaccurate)
		} else if err != nil || len(lab.relaxed) == 0 {
			return trials, err
		}

		if !ok || lab.description.Variants == 1 {
			break
		}
	}
	return nil, lab.advice()
}

func (lab *laboratory) searchAll(ctx context.Context) ([]*trial, error) {
	sets, err := lab.setsWithRoom(ctx)
	if err != nil {
		return nil, err
	}
	trials := make([]*trial, lab.description.Variants)

	// All share one parameter set, so the earlier ones are searched again when one needs a larger set.
	for variant := 0; variant < len(trials); variant++ {
		t, err := lab.searchVariant(ctx, variant, sets)
		if err != nil {
			return nil, err
		}

		trials[variant] = t
		larger := t.manifest.Params != sets[0]
		sets = sets[slices.Index(sets, t.manifest.Params):]
		if larger && variant > 0 {
			variant = -1
		}
	}
	return trials, nil
}

func isLastResort(params string) bool { return params == lastResort }

// searchVariant returns a trial that passes, or else an [*inaccurateError] or a mistake.
func (lab *laboratory) searchVariant(
	ctx context.Context, variant int, sets []string,
) (*trial, error) {
	usualSets := sets
	if len(sets) > 1 {
		usualSets = slices.DeleteFunc(slices.Clone(sets), isLastResort)
	}

	passed, err := (&search{laboratory: lab, variant: variant, sets: usualSets}).run(ctx)
	if passed != nil || err != nil {
		return passed, err
	}

	// This is a new search, since the forecast of the first has depended on the accuracies.
	s := &search{laboratory: lab, variant: variant, sets: usualSets}
	closest, err := s.closest(ctx, math.Inf(1))
	if err != nil {
		return nil, err
	}
	if closest != nil && closest.passes() {
		return s.settle(ctx, closest)
	}

	if len(usualSets) < len(sets) {
		s.sets = []string{lastResort}
		closest, err = s.resort(ctx, closest)
	}

	switch {
	case err != nil:
		return nil, err
	case closest == nil:
		return nil, s.unbounded()
	case closest.passes():
		return closest, nil
	default:
		return nil, &inaccurateError{closest, s.forecast}
	}
}

// settle returns a cheap trial that passes, now that the closest one has taught the forecast. It
// returns nil if that one fails, and no other passes.
func (s *search) settle(ctx context.Context, closest *trial) (*trial, error) {
	passed, err := s.run(ctx)
	if passed != nil || err != nil || !closest.passes() {
		return passed, err
	}
	return s.lower(ctx, closest)
}

// resort returns a trial of the costly set that passes. Otherwise it returns the one to advise,
// which may be the closest of the usual sets, or nil.
func (s *search) resort(ctx context.Context, usual *trial) (*trial, error) {
	bar := math.Inf(1)
	if usual != nil {
		bar = s.score(usual.totalError) / lastResortGain
	}

	closest, err := s.closest(ctx, bar)
	if err != nil || closest == nil && usual == nil {
		return nil, err
	}

	// Other layouts may still pass after a narrow miss, if the effort has room for several.
	costly := closest != nil && 2*closest.work > effortMax
	closest = cmp.Or(closest, usual)
	if _, ratio := closest.excess(); ratio > encryptionMargin || costly && ratio > 1 {
		return closest, nil
	}

	passed, err := s.settle(ctx, closest)
	return cmp.Or(passed, closest), err
}
