package planning

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
)

// setbacksMax is how many raised degrees in a row may fail to come closer, before a search ends.
const setbacksMax = 3

// offeredDegrees returns the degrees that a series can get. Every second one is the highest that
// its levels allow, and those in between save products.
func offeredDegrees() []int { return []int{degreeMin, 5, 7, 11, 15, 23, 31, 47, 63} }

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
// at the first degrees that pass, unless even ones are cheaper.
type search struct {
	*laboratory

	variant int
	// sets are the parameter sets that may be used.
	sets []string

	// closest is the judged trial with the least excess, and refusal the last reason why a candidate
	// could not be compiled.
	closest *trial
	refusal error
}

// run returns a trial that passes, or else an [*inaccurateError] or a mistake.
func (s *search) run(ctx context.Context) (*trial, error) {
	var unjudged []*candidate
	setbacks := 0

	for degrees := []int{}; degrees != nil && setbacks < setbacksMax; {
		usual, err := s.plan(ctx, s.variant, layoutsFor(degrees)[0])
		if err != nil {
			return nil, err
		}
		degrees = usual.raisedDegrees(s.sealed())

		if _, ratio := usual.fitExcess(s.sealed()); !(ratio < 1) {
			unjudged = append(unjudged, usual)
			continue
		}

		before := s.closest
		passed, err := s.cheapest(ctx, usual)
		if err != nil {
			return nil, err
		}
		if passed != nil {
			return s.even(ctx, passed)
		}

		if setbacks++; s.closest != before {
			setbacks = 0
		}
	}
	return s.reconsider(ctx, unjudged)
}

// even returns the cheaper of a trial that passes, and one whose series all have the degree below
// its highest. Raising one series at a time can give it a level that raising another would save.
func (s *search) even(ctx context.Context, passed *trial) (*trial, error) {
	degrees, offered := passed.layout.Degrees, offeredDegrees()
	if len(degrees) < 2 || slices.Max(degrees) <= degreeMin {
		return passed, nil
	}

	lower := offered[slices.Index(offered, slices.Max(degrees))-1]
	if slices.Min(degrees) >= lower { // The search has been there.
		return passed, nil
	}

	usual, err := s.plan(ctx, s.variant, layoutsFor(slices.Repeat([]int{lower}, len(degrees)))[0])
	if err != nil {
		return nil, err
	}
	if _, ratio := usual.fitExcess(s.sealed()); !(ratio < 1) {
		return passed, nil
	}

	other, err := s.cheapest(ctx, usual)
	if err != nil || other != nil && other.work < passed.work {
		return other, err
	}
	return passed, nil
}

// reconsider judges the degrees whose usual fit alone has missed the accuracy. One of them may be
// the closest, and with another layout it may even pass.
func (s *search) reconsider(ctx context.Context, unjudged []*candidate) (*trial, error) {
	for _, c := range slices.Backward(unjudged) {
		if _, ratio := c.fitExcess(s.sealed()); ratio >= s.closestRatio() {
			continue
		}
		if passed, err := s.cheapest(ctx, c); passed != nil || err != nil {
			return passed, err
		}
	}

	if s.closest == nil {
		return nil, s.unbounded(ctx)
	}
	return nil, &inaccurateError{s.closest}
}

// raisedDegrees returns the next degrees to try, or nil if no series that matters can be raised.
func (c *candidate) raisedDegrees(sealed bool) []int {
	index, _ := c.fitExcess(sealed)
	parts := c.Outputs[index].Errors
	offered := offeredDegrees()

	blamed := -1
	for i := range len(parts) - 1 {
		raisable := c.layout.Degrees[i] < slices.Max(offered) && parts[i+1] > 0
		if raisable && (blamed < 0 || parts[i+1] > parts[blamed+1]) {
			blamed = i
		}
	}
	if blamed < 0 {
		return nil
	}

	degrees := slices.Clone(c.layout.Degrees)
	degrees[blamed] = offered[slices.Index(offered, degrees[blamed])+1]
	return degrees
}

// cheapest returns the cheapest layout with a candidate's degrees that passes, or nil.
func (s *search) cheapest(ctx context.Context, usual *candidate) (*trial, error) {
	candidates := []*candidate{usual}
	for _, l := range layoutsFor(usual.layout.Degrees)[1:] {
		c, err := s.plan(ctx, s.variant, l)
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
		t, err := s.price(c, s.sets)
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

	// Compiling is slow, and encryption can only add to the error of the fit.
	if _, ratio := t.fitExcess(s.sealed()); ratio > 1 && ratio >= s.closestRatio() {
		return false, nil
	}
	if t.encryption == nil {
		err = t.judge(s.sealed())
	}
	if s.refused(err) {
		return false, nil
	}
	if err != nil {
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

// unbounded returns the mistake of a formula for which no layout has any bound.
func (s *search) unbounded(ctx context.Context) error {
	c, err := s.plan(ctx, s.variant, layoutsFor(nil)[0])
	if err != nil {
		return err
	}

	index, _ := c.fitExcess(s.sealed())
	text := c.Outputs[index].Site + ": the error of this value" + c.where() + " cannot be bounded"
	if s.refusal != nil && !tooDeep(s.refusal) {
		return &MistakeError{text + "; keep the ranges of its parts closer to its own: " + s.refusal.Error()}
	}
	return &MistakeError{text + ", because too many products and series follow each other on the " +
		"node; move some before Encrypt or after Decrypt"}
}
