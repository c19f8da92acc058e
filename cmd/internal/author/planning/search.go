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
// search raises the degrees of the series that cause most of the error until they pass, and then
// lowers those that it can.
type search struct {
	*laboratory

	variant int
	// sets are the parameter sets that may be used.
	sets []string
	// useless is an excess from which on a trial that fails is of no interest.
	useless float64

	// closest is the judged trial with the least excess, and refusal the last reason why a candidate
	// could not be compiled.
	closest *trial
	refusal error
}

// run returns a trial that passes, or nil if it finds none.
func (s *search) run(ctx context.Context) (*trial, error) {
	var unjudged []*candidate
	setbacks := 0

	for degrees := []int{}; degrees != nil && setbacks < setbacksMax; {
		usual, err := s.plan(ctx, s.variant, layoutsFor(degrees)[0])
		if err != nil {
			return nil, err
		}
		degrees = usual.raisedDegrees(s.sealed())

		if !(usual.deviationExcess() < 1) {
			unjudged = append(unjudged, usual)
			continue
		}

		before := s.closest
		passed, err := s.cheapest(ctx, usual, math.MaxInt64)
		if err != nil {
			return nil, err
		}
		if passed != nil {
			return s.lower(ctx, passed)
		}

		if setbacks++; s.closest != before {
			setbacks = 0
		}
	}
	return s.reconsider(ctx, unjudged)
}

// lower returns the cheapest trial that passes with lower degrees than a given one. Series that run
// side by side only save a level together, so it lowers all of them before each on its own.
func (s *search) lower(ctx context.Context, passed *trial) (*trial, error) {
	best, err := s.descend(ctx, passed, loweredTogether)
	if err != nil {
		return nil, err
	}

	for i := range passed.Series {
		best, err = s.descend(ctx, best, func(degrees []int) [][]int { return loweredAt(degrees, i) })
		if err != nil {
			return nil, err
		}
	}
	if best == passed {
		return passed, nil
	}

	// Lower degrees amplify less, so a cheaper scaling may now pass.
	usual, err := s.plan(ctx, s.variant, layoutsFor(best.layout.Degrees)[0])
	if err != nil {
		return nil, err
	}

	other, err := s.cheapest(ctx, usual, best.work)
	return cmp.Or(other, best), err
}

// descend moves from a trial to one of its next degrees, as long as that passes and saves work.
func (s *search) descend(ctx context.Context, t *trial, next func([]int) [][]int) (*trial, error) {
	for _, degrees := range next(t.layout.Degrees) {
		c, err := s.plan(ctx, s.variant, layout{degrees, t.layout.Gain, t.layout.Boost})
		if _, mistake := errors.AsType[*MistakeError](err); mistake {
			continue // A larger error widens the ranges, which may not fit.
		}
		if err != nil {
			return nil, err
		}

		if !t.leavesRoomFor(c) {
			continue
		}

		cheaper, err := s.cheapestOf(ctx, []*candidate{c}, t.work)
		if err != nil {
			return nil, err
		}
		if cheaper != nil {
			return s.descend(ctx, cheaper, next)
		}
	}
	return t, nil
}

// leavesRoomFor reports whether a candidate with nearly a trial's degrees may pass. That saves
// compiling it, since the error of encryption changes little from one degree to the next.
func (t *trial) leavesRoomFor(c *candidate) bool {
	if len(c.Outputs) != len(t.Outputs) {
		return false
	}

	_, ratio := worstOutput(c.Outputs, func(i int) float64 {
		return c.Outputs[i].fitError(t.seal != nil) + t.encryption[i] - t.encryption[i]/8
	})
	return ratio <= 1
}

// reconsider judges the degrees whose usual fit alone has missed the accuracy. One of them may be
// the closest, and with another layout it may even pass.
func (s *search) reconsider(ctx context.Context, unjudged []*candidate) (*trial, error) {
	for _, c := range slices.Backward(unjudged) {
		if s.hopeless(c.deviationExcess()) {
			continue
		}
		if passed, err := s.cheapest(ctx, c, math.MaxInt64); passed != nil || err != nil {
			return passed, err
		}
	}
	return nil, nil //nolint:nilnil // The closest trial gives the best accuracy.
}

// cheapest returns the cheapest layout with a candidate's degrees that passes with less than some
// work, or nil.
func (s *search) cheapest(ctx context.Context, usual *candidate, work int64) (*trial, error) {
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
	return s.cheapestOf(ctx, candidates, work)
}

func (s *search) cheapestOf(
	ctx context.Context, candidates []*candidate, work int64,
) (*trial, error) {
	var trials []*trial
	for _, c := range candidates {
		t, err := s.price(c, s.sets)
		if err != nil && !s.refused(err) {
			return nil, err
		}
		if err == nil && t.work < work {
			trials = append(trials, t)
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

	if _, ratio := t.fitExcess(s.sealed()); s.hopeless(ratio) {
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

// hopeless reports whether a fit with some excess is not worth compiling, which is slow. Encryption
// can only add to its error.
func (s *search) hopeless(fitExcess float64) bool {
	return fitExcess > 1 && fitExcess >= min(s.closestRatio(), s.useless)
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
