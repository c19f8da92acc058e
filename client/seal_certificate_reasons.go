package client

import (
	"maps"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi/about"
)

// ReasonGroups is [Brain.ReasonGroups].
func (m *CommittedModel) ReasonGroups() []string { return m.brain.ReasonGroups() }

// AllowsReasons reports whether the [Explanation.Main] of an honest answer to the i-th selected
// row, counted from 0, can begin with the given reasons. An empty string stands for a position
// beyond its end. The stated error can swap close reasons, and add or drop small ones.
func (c *Certificate) AllowsReasons(i int, reasons []string) bool {
	if c.Model.ReasonGroups() == nil || i < 0 || i >= len(c.proven.Request.Rows) {
		return false
	}
	return allowsReasons(c.Model.brain.texts.Reasons, c.scores(i), c.tolerances(), reasons)
}

// allowsReasons reports whether some outputs within the bounds of the certified ones have the
// claimed main reasons.
//
// It builds the outputs that favour the claim most, and lets [reasonsOf] choose among them. A
// larger output is more adverse. Each claimed group thus gets the largest value that keeps it below
// its predecessor, and every other group its smallest. The run may have used a Plan with a smaller
// error than the bound, so a claimed group need not exceed that. Nor need it exceed the error of
// the fit, which clients of release 0.6 ignore.
func allowsReasons(
	r *about.Reasons, certified scores, bounds map[string]float64, claimed []string,
) bool {
	values := make(scores)
	for i := range r.Groups {
		output := about.ReasonOutput(i)
		values[output] = []float64{certified[output][0] - bounds[output]}
	}

	// Breaking a tie lets a group overtake one whose output is larger by up to the bound.
	reach := 1.0
	if r.Ordered {
		reach = 2
		unordered := *r
		unordered.Ordered = false
		r = &unordered
	}

	stated := maps.Clone(bounds)
	ceiling := math.Inf(1)
	for _, name := range claimed {
		i := slices.Index(r.Groups, name)
		if i < 0 {
			continue
		}
		output := about.ReasonOutput(i)
		highest := min(certified[output][0]+reach*bounds[output], ceiling)
		values[output][0] = max(values[output][0], highest)
		stated[output] = 0
		ceiling = values[output][0] * (1 - 1e-12)
	}

	chosen := make([]string, len(claimed))
	copy(chosen, reasonsOf(r, values, stated).Main)
	if slices.Equal(chosen, claimed) {
		return true
	}

	older := *r
	older.FitError = 0
	return r.FitError > 0 && allowsReasons(&older, certified, bounds, claimed)
}
