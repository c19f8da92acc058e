package exact

import (
	"fmt"
	"math"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/sealing"
)

// findRemedy returns the cheapest change that gives a forest long blocks, or nil if it finds none.
// rounded is the same forest with [advisedCuts].
//
// A flag is cheaper than training again, and shallower trees usually lose less accuracy than fewer
// ones. Each candidate is compiled, with the forest's own trees standing in for retrained ones.
func findRemedy(f, rounded sealing.Forest) (*report.Remedy, error) {
	type candidate struct {
		report.Remedy

		forest sealing.Forest
	}
	candidates := []candidate{{report.Remedy{RoundCuts: advisedCuts}, rounded}}
	if f.Height() > shallowDepth {
		candidates = append(candidates,
			candidate{report.Remedy{MaxDepth: shallowDepth}, f.Pruned(shallowDepth)})
	}

	for _, c := range candidates {
		if fits, err := c.forest.HasLong(); fits || err != nil {
			return &c.Remedy, err
		}
	}

	// The keys may be too long for any number of trees.
	remedy := new(report.Remedy)
	if f.LongCiphertexts(f.Height()) == math.MaxInt {
		f = rounded
		remedy.RoundCuts = advisedCuts
	}

	trees, err := f.FittingLong()
	if trees == 0 {
		return nil, err
	}
	remedy.Trees = trees
	return remedy, nil
}

// noLongWarning tells the author why the forest has no long block, and how to get one.
func (f *keyedForest) noLongWarning(r *report.Remedy) string {
	cause := fmt.Sprintf("%d leaves on %s", sealing.Leaves(f.Trees...),
		show.Count(len(f.columns), "column"))
	if columns, share := f.longKeys(); share > 0.5 {
		cause = columns
	}
	warning := cause + " rule out long blocks, which are much faster for large tables; "
	if r == nil {
		return warning + "train on fewer columns, or " + f.fewerLeaves()
	}

	var changes []string
	if r.RoundCuts > 0 {
		change := fmt.Sprintf("import with --round-cuts %d (approximate)", r.RoundCuts)
		if f.published > 0 {
			change += " instead of --public-cuts"
		}
		changes = append(changes, change)
	}
	if r.MaxDepth > 0 {
		changes = append(changes, fmt.Sprintf("train with max_depth=%d", r.MaxDepth))
	}
	if r.Trees > 0 {
		changes = append(changes, fmt.Sprintf("train %s instead of %d (n_estimators)",
			show.Count(r.Trees, "tree"), len(f.Trees)-1))
	}
	return warning + "the cheapest change that allows them is to " + strings.Join(changes, " and ")
}
