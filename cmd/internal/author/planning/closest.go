package planning

import (
	"context"
	"math"
	"slices"
)

const (
	// rungsMax is how many degrees beyond the lowest an approach tries.
	rungsMax = 4
	// worthwhile is the part of the least error so far that a further trial must promise.
	worthwhile = 0.9
	// raisedPart is the part of an output's error from which on an approach raises a series.
	raisedPart = 1.0 / 32
	// flatGrowth is the factor up to which the error of encryption counts as the same on two rungs.
	flatGrowth = 3
)

// An approach looks for the most accurate trial, with few compilations.
//
// It never reads the author's accuracies. So the build that is asked for the errors of that trial
// finds the same one, and advice that names them needs no second search.
//
// Its ladder has ever higher degrees, as far as the levels allow. The error of the fit falls from
// one rung to the next, and that of encryption rises. So a rung is open, which means worth a trial,
// while its fit and the encryption of the rungs below are less than the best error.
type approach struct {
	*search

	// best is the trial with the least [search.score], and bar the score that is worth a trial.
	best *trial
	bar  float64

	judged []*trial
	// rungs counts those that were tried, and closed has those that no other layout needs to try.
	rungs  int
	closed [][]int

	// refused has the degrees that the present layout cannot have. levels is its budget of
	// multiplicative depth for products and series.
	refused [][]int
	levels  int
}

// closest returns the most accurate trial that it finds with a score below some bar, or nil.
func (s *search) closest(ctx context.Context, bar float64) (*trial, error) {
	first, err := s.begin(ctx)
	if err != nil {
		return nil, err
	}

	// A second sample tells how fast the error of a smooth function falls.
	if slices.ContainsFunc(first.Series, func(one series) bool { return !one.Corner }) {
		second := slices.Repeat(offeredDegrees()[1:2], len(first.Series))
		if _, err := s.try(ctx, layoutsFor(second)[0]); err != nil {
			return nil, err
		}
	}

	a := &approach{search: s, bar: bar}
	for _, l := range preciseLayouts(first.layout.Degrees) {
		if err := a.climb(ctx, l); err != nil {
			return nil, err
		}
	}
	return a.best, nil
}

// climb tries the open rungs with one layout, from that with the lowest degrees on.
func (a *approach) climb(ctx context.Context, lowest layout) error {
	a.refused, a.levels = nil, a.levelsMax()
	if a.rungs == rungsMax || len(a.openRungs()) == 0 {
		return nil
	}

	base, err := a.prepare(ctx, lowest)
	if base == nil {
		return err
	}
	if a.judged == nil {
		if err := a.measure(ctx, base); err != nil {
			return err
		}
	}

	// Sums and scalings take about the same levels at any degrees.
	a.levels = a.levelsMax() - base.levels + a.forecast[0].ownLevels()

	for ; a.rungs < rungsMax; a.rungs++ {
		open := a.openRungs()
		if len(open) == 0 {
			break
		}

		l := lowest
		l.Degrees = open[len(open)-1]
		if a.overshot() {
			l.Degrees = open[len(open)/2]
		}

		if suits, err := a.step(ctx, l); !suits {
			return err
		}
	}
	return nil
}

// step tries a rung, and reports whether its layout suits the formula. It does not if the trial is
// accurate, but can promise no tolerance.
func (a *approach) step(ctx context.Context, l layout) (suits bool, err error) {
	t, err := a.prepare(ctx, l)
	if t == nil {
		return err == nil, err
	}

	if a.promises(t.candidate) {
		err = a.measure(ctx, t)
	}
	if err != nil || t.encryption != nil && t.unpromised() && a.promises(t.candidate) {
		return false, err
	}

	a.closed = append(a.closed, l.Degrees)
	return true, nil
}

// prepare returns the priced trial of a layout, or nil if it is refused.
func (a *approach) prepare(ctx context.Context, l layout) (t *trial, err error) {
	c, err := a.try(ctx, l)
	if c != nil {
		t, err = a.priced(c)
	}
	if t != nil || err != nil {
		return t, err
	}

	// The last levels of a set can also leave too little room for an output.
	a.refused = append(a.refused, l.Degrees)
	if c != nil {
		a.levels = max(a.forecast[0].leastLevels(l.Degrees)-1, a.forecast[0].ownLevels())
	}
	return nil, nil //nolint:nilnil // A lower rung may fit.
}

func (a *approach) measure(ctx context.Context, t *trial) error {
	if judged, err := a.judge(ctx, t); !judged {
		a.refused = append(a.refused, t.layout.Degrees)
		return err
	}

	a.judged = append(a.judged, t)
	score := a.score(t.totalError)
	if score < a.bar || a.best != nil && score < a.score(a.best.totalError) {
		a.best, a.bar = t, worthwhile*score
	}
	return nil
}

// overshot reports whether encryption has outweighed the fit on a rung beyond the lowest.
func (a *approach) overshot() bool {
	return slices.ContainsFunc(a.judged, func(t *trial) bool {
		fit := a.score(func(i int) float64 { return t.Outputs[i].fitError(a.sealed()) })
		noise := a.score(func(i int) float64 { return t.encryption[i] })
		return t != a.judged[0] && noise > fit
	})
}

// openRungs returns the rungs that are worth a trial, the lowest first.
func (a *approach) openRungs() (open [][]int) {
	for c := a.forecast[0]; c != nil; c = a.nextRung(c) {
		same := func(other []int) bool { return slices.Equal(other, c.layout.Degrees) }
		if !slices.ContainsFunc(a.closed, same) && a.promises(c) {
			open = append(open, c.layout.Degrees)
		}
	}
	return open
}

// nextRung raises the series with the largest part of the outputs' errors, among those that can be
// raised. It returns the forecast for that, or nil at the top.
func (a *approach) nextRung(c *candidate) *candidate {
	var next []int
	largest := raisedPart

	for i := range c.Series {
		var share float64
		for index, o := range c.Outputs {
			share += o.part(i) / (o.fitError(a.sealed()) + a.encryptionAt(nil, index))
		}

		degrees := raisedAt(c.layout.Degrees, i)
		refused := func(other []int) bool { return atMost(other, degrees) }
		allowed := degrees != nil && a.allows(degrees, a.levels)
		if allowed && share > largest && !slices.ContainsFunc(a.refused, refused) {
			next, largest = degrees, share
		}
	}

	if next == nil {
		return nil
	}
	return a.forecast.at(next)
}

// promises reports whether a candidate may come below the bar.
func (a *approach) promises(c *candidate) bool {
	least := a.score(func(i int) float64 {
		o := c.Outputs[i]
		if o.errorPPM(a.sealed()) > million {
			return math.Inf(1)
		}
		return o.fitError(a.sealed()) + a.encryptionAt(c.layout.Degrees, i)
	})
	return least < a.bar
}

// encryptionAt returns the least error that encryption is expected to add to an output at some
// degrees. That is the error at lower ones, since the layouts come in the order of their precision.
// But if it is hardly larger at higher ones, most of it comes with the first rungs.
func (a *approach) encryptionAt(degrees []int, index int) float64 {
	below, above := 0.0, math.Inf(1)
	for i, t := range a.judged {
		if i == 0 || atMost(t.layout.Degrees, degrees) {
			below = max(below, t.encryption[index])
		} else if atMost(degrees, t.layout.Degrees) {
			above = min(above, t.encryption[index])
		}
	}

	if above < flatGrowth*below {
		return above
	}
	return below
}

// score returns the product of the outputs' errors, each as a part of the first candidate's. So
// halving any of them counts alike.
func (s *search) score(errorOf func(index int) float64) float64 {
	score := 1.0
	for i, o := range s.forecast[0].Outputs {
		score *= errorOf(i) / o.fitError(s.sealed())
	}
	return score
}
