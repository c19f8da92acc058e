package planning

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
)

// relaxationsMax bounds how often the accuracies are loosened to find some that can be reached.
const relaxationsMax = 64

// cornerPart is the part of an output's bound from which on a series may err because of a corner.
const cornerPart = 1e-4

// A laboratory runs the searches for one Brain, and remembers their candidates and trials, because
// later searches meet the same ones.
type laboratory struct {
	planner     planner
	description *description
	// sets are the parameter sets that may be used, smallest first.
	sets []string

	candidates map[string]*candidate
	trials     map[trialKey]*trial
	// relaxed has an error for each line whose own cannot be reached.
	relaxed map[string]relaxation
	// tightened has the lines whose whole numbers are to be exact.
	tightened []string
}

type trialKey struct {
	candidate *candidate
	params    string
}

// A relaxation replaces the accuracy of the calls of Decrypt on one line.
type relaxation struct {
	asked, reached float64
	// cause is a remark on what limits the accuracy.
	cause string
}

// An inaccurateError ends a search in which no trial has passed.
type inaccurateError struct{ closest *trial }

// Error implements error.
func (*inaccurateError) Error() string { return "no layout is accurate enough" }

func newLaboratory(p planner, d *description) *laboratory {
	sets := parameterSets()
	if d.sealed() { // The error is mostly the seal's own rounding, which is the same in every set.
		sets = slices.DeleteFunc(sets, isLastResort)
	}

	return &laboratory{
		planner: p, description: d, sets: sets, candidates: make(map[string]*candidate),
		trials: make(map[trialKey]*trial), relaxed: make(map[string]relaxation),
	}
}

func (lab *laboratory) sealed() bool { return lab.description.sealed() }

// plan returns the candidate for a layout, with the accuracies that now apply.
func (lab *laboratory) plan(ctx context.Context, variant int, l layout) (c *candidate, err error) {
	key := fmt.Sprint(variant, l)
	c = lab.candidates[key]
	if c == nil {
		if c, err = lab.planner.plan(ctx, lab.description, variant, l, false); err != nil {
			return nil, err
		}

		// A search ends when all degrees are at their highest, so their number must not change.
		if len(l.Degrees) > 0 && len(l.Degrees) != len(c.Series) {
			return nil, errResponse
		}
		lab.candidates[key] = c
	}

	for i, o := range c.Outputs {
		c.Outputs[i].Accuracy = max(o.Accuracy, lab.relaxed[o.Site].reached)
		if o.Whole && slices.Contains(lab.tightened, o.Site) {
			c.Outputs[i].Accuracy = min(o.Accuracy, exactAccuracy)
		}
	}
	return c, nil
}

// price returns the trial with the first of some parameter sets that fits a candidate.
func (lab *laboratory) price(c *candidate, sets []string) (t *trial, err error) {
	for _, params := range sets {
		key := trialKey{c, params}
		if known := lab.trials[key]; known != nil {
			return known, nil
		}

		if t, err = c.price(lab.description, params); !tooDeep(err) {
			lab.trials[key] = t
			break
		}
	}
	return t, err
}

// find returns a trial that passes for each combination of public arguments. If the author's
// accuracies cannot be reached, it loosens them until the same search succeeds, and names those in
// a mistake. So the advice is known to work.
func (lab *laboratory) find(ctx context.Context) ([]*trial, error) {
	for range relaxationsMax {
		trials, err := lab.searchAll(ctx)
		inaccurate, ok := errors.AsType[*inaccurateError](err)
		switch {
		case ok:
			lab.relax(inaccurate.closest)
		case err != nil || len(lab.relaxed) == 0:
			return trials, err
		default:
			return nil, lab.advice()
		}
	}
	return nil, lab.advice()
}

func (lab *laboratory) searchAll(ctx context.Context) ([]*trial, error) {
	sets := lab.sets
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
	usual := &search{laboratory: lab, variant: variant, sets: sets, useless: math.Inf(1)}
	if len(sets) > 1 {
		usual.sets = slices.DeleteFunc(slices.Clone(sets), isLastResort)
	}

	passed, err := usual.run(ctx)
	if passed != nil || err != nil {
		return passed, err
	}
	closest := usual.closest

	if len(usual.sets) < len(sets) {
		// The advice names the costly set only if that halves the error.
		last := &search{
			laboratory: lab, variant: variant, sets: []string{lastResort}, useless: usual.closestRatio() / 2,
		}

		passed, err = last.run(ctx)
		if passed != nil || err != nil {
			return passed, err
		}
		if last.closestRatio() < last.useless {
			closest = last.closest
		}
	}

	if closest == nil {
		return nil, usual.unbounded(ctx)
	}
	return nil, &inaccurateError{closest}
}

// relax accepts the error of a trial's worst output. The search has only worked on that one, so the
// others may still improve.
func (lab *laboratory) relax(t *trial) {
	index, _ := t.excess()
	o := t.Outputs[index]

	r, known := lab.relaxed[o.Site]
	if !known {
		r.asked = o.Accuracy
	}
	r.reached, r.cause = roundUp(t.totalError(index)), t.cause(index)
	lab.relaxed[o.Site] = r
}

func (lab *laboratory) advice() error {
	var lines []string
	for _, site := range slices.Sorted(maps.Keys(lab.relaxed)) {
		r := lab.relaxed[site]
		lines = append(lines, fmt.Sprintf("%s: the best accuracy here is %g, not %g; accept that, narrow "+
			"the ranges of the inputs or with Require, or move work before Encrypt or after Decrypt%s", site,
			r.reached, r.asked, r.cause))
	}
	return &MistakeError{strings.Join(lines, "\n")}
}

// cause names what adds most to an output's error, if that is a series or a seal's rounding. It
// also says if the error takes the costly parameter set.
func (t *trial) cause(index int) string {
	o := t.Outputs[index]
	if t.seal != nil && t.encryption[index] > o.fitError(true) {
		return "; a seal rounds its answers, and more finely if you decrypt fewer numbers or narrow " +
			"their range with Require"
	}
	if isLastResort(t.manifest.Params) {
		return "; that accuracy takes " + lastResort + ", whose proofs cost several times as much"
	}
	if len(o.Errors) < 2 || slices.Max(o.Errors[1:]) < float64(o.Bound)/million {
		return ""
	}

	blamed := slices.Index(o.Errors[1:], slices.Max(o.Errors[1:]))
	text := "; the hardest function to fit is at " + t.Series[blamed].Site
	if o.Errors[blamed+1] < cornerPart*float64(o.Bound) {
		return text
	}
	return text + "; one with a corner, like Max, keeps three digits unless you move it before Encrypt"
}
