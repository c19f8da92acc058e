package planning

import (
	"context"
	"errors"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/runtime"
)

const (
	// setbacksMax is how many degrees may pass with their fit and fail with encryption, before a
	// search ends.
	setbacksMax = 3
	// effortMax is the work of judged Plans at which it ends sooner. Judging takes time in proportion.
	effortMax = 4e9
	// encryptionMargin is how much less encryption may add with other degrees or another layout.
	encryptionMargin = 2
	// forecastMargin is the excess of a forecast from which on its degrees are not planned.
	forecastMargin = 2
	// loweringMargin is the same for lower degrees. Their samples are from the first candidates, in
	// which later series amplify an error more.
	loweringMargin = 16
)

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

	forecast forecast
	// exhausting is the least degree with which the planner has run out of gas, or 0.
	exhausting int
	// effort is the work of the Plans that were judged in this run.
	effort int64
	// refusal is the last reason why a candidate could not be compiled.
	refusal error
}

// run returns a trial that passes, or nil if it finds none.
func (s *search) run(ctx context.Context) (*trial, error) {
	usual, err := s.begin(ctx)
	if err != nil {
		return nil, err
	}

	none := make([]float64, len(usual.Outputs))
	if !(usual.excessWith(none) < 1) {
		usual, err = s.raise(ctx, usual, none)
	}

	s.effort = 0
	for setbacks := 1; usual != nil; setbacks++ {
		var t *trial
		t, err = s.cheapest(ctx, usual, math.MaxInt64)
		if t != nil && t.passes() {
			return s.lower(ctx, t)
		}
		if t == nil || t.hopeless() || setbacks == setbacksMax || s.effort > effortMax {
			break
		}

		usual, err = s.raise(ctx, usual, t.expectedEncryption())
	}
	return nil, err
}

// hopeless reports whether encryption alone misses an accuracy by far.
func (t *trial) hopeless() bool {
	_, ratio := worstOutput(t.Outputs, func(i int) float64 { return t.encryption[i] })
	return !(ratio < encryptionMargin)
}

// expectedEncryption returns the errors of encryption for which higher degrees should leave room.
// Where no room would suffice, a close fit may still shrink them enough.
func (t *trial) expectedEncryption() []float64 {
	expected := make([]float64, len(t.Outputs))
	for i, o := range t.Outputs {
		expected[i] = min(t.encryption[i], o.Accuracy-o.Accuracy/8)
	}
	return expected
}

// begin returns the candidate with the lowest degrees, whose mistakes are the author's.
func (s *search) begin(ctx context.Context) (*candidate, error) {
	first, err := s.first(ctx, s.variant)
	if err == nil && s.forecast == nil {
		s.forecast = forecast{first}
	}
	return first, err
}

// try returns the candidate for a layout, or nil if the planner cannot make it. Larger registers
// need larger constants, a larger error widens the ranges, and a closer fit takes more gas.
func (s *search) try(ctx context.Context, l layout) (*candidate, error) {
	c, err := s.plan(ctx, s.variant, l)

	_, mistake := errors.AsType[*MistakeError](err)
	if errors.Is(err, runtime.ErrGas) && len(l.Degrees) > 0 {
		s.exhausting = slices.Max(l.Degrees)
	} else if err != nil && !mistake {
		return nil, err
	}

	if c != nil {
		s.forecast = append(s.forecast, c)
	}
	return c, nil
}

// allows reports whether some degrees may be planned, and may fit into some levels.
func (s *search) allows(degrees []int, levels int) bool {
	exhausting := s.exhausting > 0 && slices.Max(degrees) >= s.exhausting
	return !exhausting && s.forecast[0].leastLevels(degrees) <= levels
}

func (s *search) levelsMax() int { return levelsOf(s.sets[len(s.sets)-1]) }

// raise returns the first candidate beyond one that has failed whose fit leaves room for the errors
// of encryption, or nil. It plans only the degrees at which the forecast passes. Each plan corrects
// the forecast, so it comes back from a jump that was too far.
func (s *search) raise(
	ctx context.Context, failed *candidate, encryption []float64,
) (*candidate, error) {
	var enough *candidate
	for {
		degrees := s.jump(failed, encryption)
		if degrees == nil || enough != nil && sum(degrees) >= sum(enough.layout.Degrees) {
			return enough, nil
		}

		c, err := s.try(ctx, layoutsFor(degrees)[0])
		switch {
		case c == nil:
			return enough, err
		case c.excessWith(encryption) < 1:
			enough = c
		default:
			failed = c
		}
	}
}

// jump raises a candidate's degrees until their forecast passes, or none can be raised. It returns
// nil if they end far from the accuracy.
func (s *search) jump(c *candidate, encryption []float64) (degrees []int) {
	// No fit has less error than a manifest can state, though other layouts may halve that.
	_, least := worstOutput(c.Outputs, func(i int) float64 { return c.Outputs[i].leastError() / 2 })
	if least > 1 {
		return nil
	}

	for {
		raised := c.raisedDegrees(s.sealed())
		if raised == nil || !s.allows(raised, s.levelsMax()) {
			break
		}

		degrees, c = raised, s.forecast.at(raised)
		if c.excessWith(encryption) < 1 {
			break
		}
	}

	if !(c.excessWith(encryption) < forecastMargin) {
		return nil
	}
	return degrees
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
	usual, err := s.try(ctx, layoutsFor(best.layout.Degrees)[0])
	if usual == nil {
		return best, err
	}

	other, err := s.cheapest(ctx, usual, best.work)
	if other == nil || !other.passes() {
		return best, err
	}
	return other, nil
}

// descend moves from a trial to one of its next degrees, as long as that passes and saves work.
func (s *search) descend(ctx context.Context, t *trial, next func([]int) [][]int) (*trial, error) {
	for _, degrees := range next(t.layout.Degrees) {
		if !(s.forecast.at(degrees).excessWith(t.encryption) < loweringMargin) {
			continue
		}

		c, err := s.try(ctx, layout{degrees, t.layout.Gain, t.layout.Boost})
		if err != nil {
			return nil, err
		}
		if c == nil || !t.leavesRoomFor(c) {
			continue
		}

		cheaper, err := s.cheapestOf(ctx, []*candidate{c}, t.work)
		if err != nil {
			return nil, err
		}
		if cheaper != nil && cheaper.passes() {
			return s.descend(ctx, cheaper, next)
		}
	}
	return t, nil
}

// leavesRoomFor reports whether a candidate with nearly a trial's degrees may pass. That saves
// compiling it, since the error of encryption changes little from one degree to the next.
func (t *trial) leavesRoomFor(c *candidate) bool {
	_, ratio := worstOutput(c.Outputs, func(i int) float64 {
		return c.Outputs[i].fitError(t.seal != nil) + t.encryption[i] - t.encryption[i]/8
	})
	return ratio <= 1
}

// priced returns the trial of a candidate, or nil if no parameter set fits it.
func (s *search) priced(c *candidate) (*trial, error) {
	t, err := s.price(c, s.sets)
	if s.refused(err) {
		return nil, nil //nolint:nilnil // Another candidate may fit.
	}
	return t, err
}

// judge judges a trial unless that is done, and reports whether the compiler accepts it.
func (s *search) judge(ctx context.Context, t *trial) (bool, error) {
	if err := ctx.Err(); err != nil {
		return false, err
	}

	var err error
	if t.encryption == nil {
		s.effort += t.work
		err = t.judge(s.sealed())
	}
	if s.refused(err) {
		return false, nil
	}
	return err == nil, err
}

// refused notes an error that concerns only one candidate, and reports whether err is such.
func (s *search) refused(err error) bool {
	if !tooDeep(err) && !errors.Is(err, fhe.ErrRange) {
		return false
	}
	s.refusal = err
	return true
}
