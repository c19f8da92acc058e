package stated

import (
	"slices"
	"sort"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// A node that passes a proof can spend all its room on one row of a table. So a client puts each
// row into several places of the task, and rounds the mean of their results.

// A Layout says how the rows of a table share a task.
type Layout struct {
	// Places is the number of questions for which the Plan has room. Each row takes Copies of them.
	Places, Copies int
	// RowsMax is the number of rows whose scores one key may open.
	RowsMax int
	// Spreads makes further copies of the places that a task with fewer rows would leave empty. It
	// suits only the rows of one caller, because their stated error then tells their number.
	Spreads bool
}

// defaultGrowthMax is the factor by which [Near] lets the stated error of a row grow.
const defaultGrowthMax = 2

// KeyScoresMax returns the number of rounded scores that a renewed key may open. A row with more
// has a key of its own, so its scores can expose no other row.
func KeyScoresMax(p *fhe.Params) int { return p.N() / 8 }

// ScoresPerRow returns the number of decrypted values that decode can read.
func ScoresPerRow(outputs []abi.Output) int {
	n := 0
	for _, output := range outputs {
		n += output.Length
	}
	return n
}

// Dense returns the layout in which each row takes one of a Plan's places.
func Dense(p *fhe.Params, outputs []abi.Output, places int) Layout {
	rows := KeyScoresMax(p) / ScoresPerRow(outputs)
	return Layout{Places: places, Copies: 1, RowsMax: max(rows, 1)}
}

// Rows returns the number of rows that a new task may answer.
func (l Layout) Rows() int { return min(l.Places/l.Copies, l.RowsMax) }

// Alone reports whether there is no room for a second row. Each row is then asked with the Plan for
// one question.
func (l Layout) Alone() bool { return l.Places/l.Copies < 2 }

// Packed returns the copies of each of a task's rows in the Plan for many questions, or 0 if each
// is asked alone.
func (l Layout) Packed(rows int) int {
	switch {
	case l.Alone():
		return 0
	case l.Spreads:
		return l.Places / rows
	default:
		return l.Copies
	}
}

// With returns the layout with the copies that a task has recorded, which may be any number.
func (l Layout) With(copies int) Layout {
	l.Copies = min(max(copies, 1), l.Places)
	return l
}

// Within returns the layout with the most rows whose stated error is within the limits of the
// outputs, for a Plan for many questions. If there is none, the result is [Layout.Alone].
//
// Places that a full task would leave empty become further copies.
func Within(
	limits map[string]float64, m *abi.Manifest, args abi.Args, c *fhe.Compiled,
) (Layout, error) {
	return densest(limits, m, args, c, func(g *Grids) map[string]float64 { return g.Proven })
}

// Near is [Within] for a Brain that states no limits. Its rows get at most twice the error of a
// single question, whose grids are alone. rerun reports that the client runs each task too.
func Near(
	alone *Grids, rerun bool, m *abi.Manifest, args abi.Args, c *fhe.Compiled,
) (Layout, error) {
	// Proofs that are precise enough for a single question must remain so for a table.
	steps := func(g *Grids) map[string]float64 {
		switch {
		case rerun:
			return g.Honest
		case alone.Coarse:
			return g.Steps()
		default:
			return g.Proven
		}
	}

	limits := Whole(m.OutputsFor(args), Rounded(steps(alone)))
	for name := range limits {
		limits[name] *= defaultGrowthMax
	}

	l, err := densest(limits, m, args, c, steps)
	l.Spreads = !rerun && !alone.Coarse // Copies narrow only the proven bound.
	return l, err
}

// densest is [Within] for scores that are rounded to the given steps.
func densest(
	limits map[string]float64, m *abi.Manifest, args abi.Args, c *fhe.Compiled,
	steps func(*Grids) map[string]float64,
) (l Layout, err error) {
	outputs := m.OutputsFor(args)
	l = Dense(c.Plan.Params, outputs, max(c.Places, 1))

	l.Copies = 1 + sort.Search(l.Places-1, func(i int) bool {
		g, failed := GridsOfCopies(m, outputs, c, i+1)
		if failed != nil {
			err = failed
			return true
		}
		return keeps(Whole(outputs, Rounded(steps(g))), limits)
	})

	l.Copies = l.Places / l.Rows()
	return l, err
}

// keeps reports whether no output's error exceeds its limit.
func keeps(errors, limits map[string]float64) bool {
	for name, limit := range limits {
		if errors[name] > limit {
			return false
		}
	}
	return true
}

// GridsWithin returns the grids for the layout of [Within]. Without limits there are no copies.
func GridsWithin(
	limits map[string]float64, m *abi.Manifest, args abi.Args, c *fhe.Compiled,
) (*Grids, error) {
	if limits == nil {
		return GridsOfCopies(m, m.OutputsFor(args), c, 1)
	}

	l, err := Within(limits, m, args, c)
	if err != nil {
		return nil, err
	}
	return GridsOfCopies(m, m.OutputsFor(args), c, l.Copies)
}

// GridsOfCopies returns the grids for the mean of a row's copies.
func GridsOfCopies(
	m *abi.Manifest, outputs []abi.Output, c *fhe.Compiled, copies int,
) (*Grids, error) {
	noise, err := c.GuaranteeOfCopies(copies)
	if err != nil {
		return nil, err
	}

	g := GridsOf(m, outputs, noise)
	g.Copies = copies
	return g, nil
}

// Repeat returns the row at each place of a task.
func Repeat[T any](rows []T, copies int) (places []T) {
	for _, row := range rows {
		places = append(places, slices.Repeat([]T{row}, copies)...)
	}
	return places
}

// Means returns the scores of each row, given those at each place of [Repeat].
func Means(places []Scores, rows, copies int) (means []Scores) {
	for ofRow := range slices.Chunk(places[:rows*copies], copies) {
		means = append(means, meanOf(ofRow))
	}
	return means
}

// meanOf returns the mean of the scores that the copies of a row have. It adds up their differences
// from the first, so that the rounding errors of floats stay far below any step.
func meanOf(copies []Scores) Scores {
	mean := make(Scores, len(copies[0]))
	for name, first := range copies[0] {
		mean[name] = make([]float64, len(first))
		for i, value := range first {
			var sum float64
			for _, other := range copies {
				sum += other[name][i] - value
			}
			mean[name][i] = value + sum/float64(len(copies))
		}
	}
	return mean
}
