package sealing

import (
	"slices"

	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/forest/arrange"
)

const (
	// rowSlots is the number of slots of [abi.ParamsForest].
	rowSlots = 8192
	// Merged probes are tried only if a column needs mergeLanes lanes and a row mergeSteps steps, or
	// some seconds, and must be mergeGain times cheaper. Other values would change stored Brains.
	mergeLanes, mergeSteps, mergeGain = 32, 30_000, 2
)

// Merges reports whether the Plan for one row has [arrange.Merges].
func (f Forest) Merges() bool {
	layout, err := f.Shape.RowLayout(rowSlots)
	return err == nil && arrange.Merges(&f.Shape, f.Trees, layout)
}

// setLanes gives the shape the fewest lanes for the probes of [arrange.Probes]. It raises no
// column's lanes.
func (f *Forest) setLanes(radix int) {
	s, lanes := &f.Shape, 0
	s.Columns = slices.Clone(s.Columns)
	for i, probes := range arrange.Probes(s, f.Trees, radix) {
		c := &s.Columns[i]
		c.Lanes = min(c.Lanes, powerOfTwo(max(2, probes)), forest.LanesMax)
		lanes += c.Lanes
	}
	s.Lanes = min(max(forest.LanesMin, powerOfTwo(lanes)), forest.LanesMax)
}

// chooseRow returns the forest with the lanes and the order of trees that suit the Plan for one
// row, and that Plan, or nil if none fits.
func (f Forest) chooseRow() (Forest, *Plan, error) {
	plain, row, err := f.chooseLanes()
	wide := func(c forest.Column) bool { return c.Lanes >= mergeLanes }
	if err != nil || row != nil && row.RowSteps() < mergeSteps ||
		!slices.ContainsFunc(f.Shape.Columns, wide) {
		return plain, row, err
	}
	// More lanes leave room for a smaller radix, with which fewer probes merge.
	merged := f
	for lanes := forest.LanesMin; lanes <= forest.LanesMax; lanes *= 2 {
		merged = f
		merged.Shape.Lanes = lanes
		if merged.setLanes(merged.Shape.RowNumeral(rowSlots).Radix); merged.Shape.Lanes <= lanes {
			break
		}
	}
	merged, p, err := merged.chooseLanes()
	if p == nil || row != nil && p.RowSteps()*mergeGain > row.RowSteps() {
		return plain, row, err
	}
	return merged, p, nil
}

// chooseLanes is [Forest.chooseRow] for given lanes of the columns.
//
// More lanes can let more leaves share a round but make each round dearer, so they are doubled
// until the work stops falling. A number that exceeds a limit is skipped, since a larger one may
// fit.
func (f Forest) chooseLanes() (best Forest, row *Plan, _ error) {
	for best = f; f.Shape.Lanes <= forest.LanesMax; f.Shape.Lanes *= 2 {
		next := f
		if layout, err := f.Shape.RowLayout(rowSlots); err == nil && !f.SmallBlock {
			next.Trees = arrange.Order(&f.Shape, f.Trees, layout, rowSlots)
		}
		switch p, err := next.Preview(Row); {
		case BeyondLimits(err):
		case err != nil:
			return best, nil, err
		case row != nil && p.RowSteps() >= row.RowSteps():
			return best, row, nil
		case next.Merges(): // Its probes fill the slots, so more lanes would save few rounds.
			return next, p, nil
		default:
			best, row = next, p
		}
	}
	return best, row, nil
}
