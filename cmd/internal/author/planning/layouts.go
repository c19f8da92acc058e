package planning

import (
	"cmp"
	"context"
	"slices"
)

// layoutsFor returns the layouts that are tried for some degrees. The first is the usual one, and
// only the second can be cheaper. The last is the most precise.
func layoutsFor(degrees []int) []layout {
	return []layout{
		{degrees, 4, false},
		{degrees, 1, false},
		{degrees, 64, false},
		{degrees, 4, true},
		{degrees, 64, true},
	}
}

// preciseLayouts returns the most precise layout, and then those that may take fewer levels.
func preciseLayouts(degrees []int) []layout {
	all := layoutsFor(degrees)
	return []layout{all[4], all[3], all[1]}
}

// cheapest returns the cheapest layout with a candidate's degrees that passes with less than some
// work. If none passes, it returns the closest that it has judged, or nil.
func (s *search) cheapest(ctx context.Context, usual *candidate, work int64) (*trial, error) {
	all := layoutsFor(usual.layout.Degrees)

	// Smaller inputs only save a level before a product or a series.
	cheap := all[:2]
	if usual.ownLevels() == 0 {
		cheap = all[:1]
	}

	first, err := s.cheapestAmong(ctx, cheap, work)
	if err != nil || first != nil && first.passes() {
		return first, err
	}

	precise, err := s.cheapestAmong(ctx, all[len(all)-1:], work)
	if err != nil || first != nil && precise != nil && precise.rulesOutOthers(first) {
		return precise, err
	}
	return s.cheapestAmong(ctx, all, work)
}

// rulesOutOthers reports whether the trial with the most precise layout fails so that all do.
// That holds only where it has shown itself more precise than a cheap one: a larger ring adds more
// noise, and so do large registers in some Programs.
func (t *trial) rulesOutOthers(cheap *trial) bool {
	_, ratio := t.excess()
	_, cheapRatio := cheap.excess()
	sameSet := t.manifest.Params == cheap.manifest.Params
	return sameSet && ratio <= cheapRatio && t.excessWith(t.encryption) > 1
}

func (s *search) cheapestAmong(ctx context.Context, layouts []layout, work int64) (*trial, error) {
	var candidates []*candidate
	for _, l := range layouts {
		c, err := s.try(ctx, l)
		if err != nil {
			return nil, err
		}
		if c != nil && !slices.ContainsFunc(candidates, c.sameProgram) {
			candidates = append(candidates, c)
		}
	}
	return s.cheapestOf(ctx, candidates, work)
}

// cheapestOf is like [search.cheapest] for given candidates.
func (s *search) cheapestOf(
	ctx context.Context, candidates []*candidate, work int64,
) (*trial, error) {
	var trials []*trial
	for _, c := range candidates {
		t, err := s.priced(c)
		if err != nil {
			return nil, err
		}
		if t != nil && t.work < work {
			trials = append(trials, t)
		}
	}
	slices.SortStableFunc(trials, func(a, b *trial) int { return cmp.Compare(a.work, b.work) })

	var closest *trial
	for _, t := range trials {
		if closest != nil && closest.rulesOut(t) {
			continue
		}

		judged, err := s.judge(ctx, t)
		if err != nil {
			return nil, err
		}
		if judged && t.passes() {
			return t, nil
		}
		if judged && (closest == nil || t.closerThan(closest)) {
			closest = t
		}
	}
	return closest, nil
}

// rulesOut reports whether a trial that has failed shows that another with its degrees fails too.
// Encryption adds nearly the same with the two cheap layouts.
func (t *trial) rulesOut(other *trial) bool {
	if _, ratio := other.fitExcess(t.seal != nil); ratio > 1 {
		return true
	}

	cheap := func(l layout) bool { return l.Gain <= 4 && !l.Boost }
	sameSet := t.manifest.Params == other.manifest.Params
	return cheap(t.layout) && cheap(other.layout) && sameSet && t.hopeless()
}

func (t *trial) closerThan(other *trial) bool {
	_, ratio := t.excess()
	_, otherRatio := other.excess()
	return ratio < otherRatio
}
