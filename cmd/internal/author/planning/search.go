package planning

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// layoutsFor returns the layouts that are tried for some degrees. The first is the usual one.
func layoutsFor(degrees []int) []layout {
	return []layout{
		{degrees, 4, false},
		{degrees, 1, false},
		{degrees, 64, false},
		{degrees, 4, true},
		{degrees, 64, true},
	}
}

// A search looks for the cheapest accurate layout of one combination of public arguments.
//
// A higher degree shrinks the error of a fit, but amplifies the room that a proof leaves. So the
// search raises one degree at a time, that of the series which causes most of the error, and stops
// at the first degrees that pass.
type search struct {
	planner     planner
	description *description
	variant     int
	// sets are the parameter sets that may be used.
	sets []string

	// closest is the judged trial with the least excess, and refusal the last reason why a candidate
	// could not be compiled.
	closest *trial
	refusal error
}

func (s *search) run(ctx context.Context) (*trial, error) {
	var unjudged []*candidate
	for degrees := []int{}; degrees != nil; {
		usual, err := s.plan(ctx, layoutsFor(degrees)[0])
		if err != nil {
			return nil, err
		}
		degrees = usual.raisedDegrees(s.description.sealed())

		if _, ratio := usual.fitExcess(s.description.sealed()); !(ratio < 1) {
			unjudged = append(unjudged, usual)
			continue
		}

		passed, err := s.cheapest(ctx, usual)
		if err != nil {
			return nil, err
		}
		if passed != nil {
			return s.trim(ctx, passed)
		}
	}
	return nil, s.failure(ctx, unjudged)
}

func (s *search) plan(ctx context.Context, l layout) (*candidate, error) {
	return s.planner.plan(ctx, s.description, s.variant, l, false)
}

// raisedDegrees returns the next degrees to try, or nil if no series that matters can be raised.
// Each degree is the highest that its levels allow.
func (c *candidate) raisedDegrees(sealed bool) []int {
	index, _ := c.fitExcess(sealed)
	parts := c.Outputs[index].Errors

	blamed := -1
	for i := range len(parts) - 1 {
		raisable := c.layout.Degrees[i] < abi.PolyDegreeMax && parts[i+1] > 0
		if raisable && (blamed < 0 || parts[i+1] > parts[blamed+1]) {
			blamed = i
		}
	}
	if blamed < 0 {
		return nil
	}

	degrees := slices.Clone(c.layout.Degrees)
	degrees[blamed] = min(2*degrees[blamed]+1, abi.PolyDegreeMax)
	return degrees
}

// cheapest returns the cheapest layout with a candidate's degrees that passes, or nil.
func (s *search) cheapest(ctx context.Context, usual *candidate) (*trial, error) {
	candidates := []*candidate{usual}
	for _, l := range layoutsFor(usual.layout.Degrees)[1:] {
		c, err := s.plan(ctx, l)
		if _, mistake := errors.AsType[*MistakeError](err); mistake {
			continue // Larger registers need larger constants, which may not fit.
		}
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(candidates, c.sameProgram) {
			candidates = append(candidates, c)
		}
	}

	var trials []*trial
	for _, c := range candidates {
		t, err := c.price(s.description, s.sets)
		if err == nil {
			trials = append(trials, t)
		} else if !s.refused(err) {
			return nil, err
		}
	}

	slices.SortStableFunc(trials, func(a, b *trial) int { return cmp.Compare(a.work, b.work) })
	for _, t := range trials {
		if passes, err := s.judge(ctx, t); passes || err != nil {
			return t, err
		}
	}
	return nil, nil //nolint:nilnil // No layout passes, which is no failure yet.
}

// refused notes an error that concerns only one candidate, and reports whether err is such.
func (s *search) refused(err error) bool {
	if !tooDeep(err) && !errors.Is(err, fhe.ErrRange) {
		return false
	}
	s.refusal = err
	return true
}

func (s *search) judge(ctx context.Context, t *trial) (passes bool, err error) {
	if err := ctx.Err(); err != nil {
		return false, err
	}
	if err := t.judge(s.description.sealed()); s.refused(err) {
		return false, nil
	} else if err != nil {
		return false, err
	}

	if _, ratio := t.excess(); ratio < s.closestRatio() {
		s.closest = t
	}
	return t.passes(), nil
}

func (s *search) closestRatio() float64 {
	if s.closest == nil {
		return math.Inf(1)
	}
	_, ratio := s.closest.excess()
	return ratio
}

// trim lowers each degree by a quarter where the accuracy allows it. That saves products, although
// not a level.
func (s *search) trim(ctx context.Context, best *trial) (*trial, error) {
	for i := range best.layout.Degrees {
		l := best.layout
		l.Degrees = slices.Clone(l.Degrees)
		l.Degrees[i] -= (l.Degrees[i] + 1) / 4

		c, err := s.plan(ctx, l)
		if err != nil {
			return nil, err
		}
		if _, ratio := c.fitExcess(s.description.sealed()); !(ratio < 1) {
			continue
		}

		t, err := c.price(s.description, s.sets)
		if err != nil || t.work >= best.work {
			continue // The higher degree works.
		}

		passes, err := s.judge(ctx, t)
		if err != nil {
			return nil, err
		}
		if passes {
			best = t
		}
	}
	return best, nil
}

// failure returns the mistake of an accuracy that cannot be reached. It names one that can, so it
// first judges the candidates whose fit alone has missed.
func (s *search) failure(ctx context.Context, unjudged []*candidate) error {
	for _, c := range slices.Backward(unjudged) {
		if _, ratio := c.fitExcess(s.description.sealed()); ratio < s.closestRatio() {
			if _, err := s.cheapest(ctx, c); err != nil {
				return err
			}
		}
	}

	if s.closest == nil {
		return s.unbounded(ctx)
	}

	index, _ := s.closest.excess()
	o := s.closest.Outputs[index]
	return &MistakeError{fmt.Sprintf("%s: the best accuracy here%s is %s, not %g; accept that, narrow "+
		"the ranges of the inputs, or move work before Encrypt or after Decrypt%s", o.Site,
		s.closest.where(), roundedUp(s.closest.totalError(index)), o.Accuracy, s.closest.cause(index))}
}

// unbounded returns the mistake of a formula for which no layout has any bound.
func (s *search) unbounded(ctx context.Context) error {
	c, err := s.plan(ctx, layoutsFor(nil)[0])
	if err != nil {
		return err
	}

	index, _ := c.fitExcess(s.description.sealed())
	text := c.Outputs[index].Site + ": the error of this value" + c.where() + " cannot be bounded, " +
		"because too many products and series follow each other on the node; move some before Encrypt " +
		"or after Decrypt"
	if s.refusal != nil && !errors.Is(s.refusal, fhe.ErrDepth) && len(c.Series) == 0 {
		text += fmt.Sprintf(" (%v)", s.refusal)
	}
	return &MistakeError{text}
}

// arguments returns a candidate's public arguments, as in "sex=male".
func (c *candidate) arguments() string {
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(c.Arguments)) {
		pairs = append(pairs, name+"="+c.Arguments[name])
	}
	return strings.Join(pairs, ",")
}

// where names a candidate's public arguments in a sentence.
func (c *candidate) where() string {
	if len(c.Arguments) == 0 {
		return ""
	}
	return " for " + c.arguments()
}

// cause names the series that adds most to an output's error, or a seal's rounding.
func (t *trial) cause(index int) string {
	parts := t.Outputs[index].Errors
	if len(parts) > 1 {
		blamed := slices.Index(parts[1:], slices.Max(parts[1:]))
		return "; the hardest function to fit is at " + t.Series[blamed].Site
	}
	if t.seal != nil {
		return "; a seal rounds its answers, and more finely if you decrypt fewer numbers or narrow " +
			"their range with Require"
	}
	return ""
}
