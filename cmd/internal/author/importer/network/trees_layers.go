package network

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/draft"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/ensemble"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/split"
)

// A node finds the leaves of decision trees with a matrix and a polynomial. The client sends 1 for
// each threshold that a feature exceeds. The matrix counts, for each leaf, the questions on its
// path that have the wrong answer, and the polynomial is 1 where that count is 0.

const (
	// leavesAtom names the vector that has 1 for each leaf that a row reaches, and 0 for the others.
	leavesAtom = "leaves"
	// inside is the part of [-1, 1] that the counts take. The rest is room for noise.
	inside = 0.95
	// countsMax bounds the elements of the matrix that counts.
	countsMax = 1 << 22
)

// evaluateTrees makes the Brain in which the node finds the leaves.
func (s *search) evaluateTrees(
	ctx context.Context, e *ensemble.Ensemble, t *inputs.Table,
) (*draft.Draft, error) {
	if s.Options.Edges == spec.EdgesData {
		var err error
		e, err = s.roundThresholds(e, t)
		if err != nil {
			return nil, err
		}
	}

	in := newComparisons(e, t.Client)
	if len(in.slots) > countsMax/e.Leaves {
		return nil, spec.Problem{
			What: fmt.Sprintf("the trees need %d comparisons, and with %d leaves a node has room for %d",
				len(in.slots), e.Leaves, countsMax/e.Leaves),
			Try: walkOr + "train half as many trees",
		}
	}

	if err := ctx.Err(); err != nil {
		return nil, err
	}

	t.Client.Slots = in.slots
	return s.draft(ctx, t, fittedTrees(e, in.layers(e)...))
}

// comparisons is the client's vector for trees that the node evaluates.
type comparisons struct {
	columns []inputs.Column
	slots   []inputs.Slot
	// index finds a slot by its kind, its column, and its threshold or category.
	index map[inputs.Slot]int
}

// thresholdsOf returns the sorted thresholds of each column of numbers, as often as they occur.
func thresholdsOf(e *ensemble.Ensemble, c *inputs.Client) map[int][]float32 {
	out := make(map[int][]float32)
	for q := range e.Branches {
		if c.Columns[q.Column].Values == nil && len(q.Thresholds) > 0 {
			out[q.Column] = append(out[q.Column], q.Thresholds...)
		}
	}

	for list := range maps.Values(out) {
		slices.Sort(list)
	}

	return out
}

// newComparisons returns a slot for each threshold, and those of the client's slots for categories
// and missing values that the trees need.
func newComparisons(e *ensemble.Ensemble, c *inputs.Client) *comparisons {
	in := &comparisons{columns: c.Columns, index: make(map[inputs.Slot]int)}
	add := func(key, s inputs.Slot) { in.index[key], in.slots = len(in.slots), append(in.slots, s) }
	thresholds := thresholdsOf(e, c)
	missing := make(map[int]bool)
	for q := range e.Branches {
		missing[q.Column] = missing[q.Column] || q.Missing
	}

	for _, s := range c.Slots {
		reaches, tested := e.Reaches[ensemble.Feature{Column: s.Column}]
		switch {
		case s.Kind == inputs.SlotNumber:
			for _, edge := range slices.Compact(thresholds[s.Column]) {
				add(inputs.Slot{Kind: inputs.SlotStep, Column: s.Column, Edge: edge},
					inputs.Slot{Kind: inputs.SlotStep, Column: s.Column, Edge: edge, Reached: reaches})
			}
		case s.Kind == inputs.SlotValue && tested, s.Kind == inputs.SlotEmpty && missing[s.Column]:
			add(inputs.Slot{Kind: s.Kind, Column: s.Column, Value: s.Value}, s)
		}
	}

	return in
}

// addAnswer adds by times a question's answer, which is 1 for yes, to a row of the matrix. The
// answer is linear in the slots, because it is no when all are 0: for a missing number, one below
// all thresholds, or the first category.
func (in *comparisons) addAnswer(row []float64, q *ensemble.Question, by float64) {
	if values := in.columns[q.Column].Values; values != nil {
		for k, v := range values {
			if q.Answer(float64(k)) {
				row[in.index[inputs.Slot{Kind: inputs.SlotValue, Column: q.Column, Value: v}]] += by
			}
		}
		return
	}
	if q.Missing {
		row[in.index[inputs.Slot{Kind: inputs.SlotEmpty, Column: q.Column}]] += by
	}
	for _, edge := range q.Thresholds {
		row[in.index[inputs.Slot{Kind: inputs.SlotStep, Column: q.Column, Edge: edge}]] += by
		by = -by
	}
}

// layers returns the layer that finds the leaves and the one that adds up their values.
func (in *comparisons) layers(e *ensemble.Ensemble) []fittedLayer {
	step := 2 * inside / float64(e.Depth)
	scores := len(e.Offset)
	count := num.Matrix{Atom: split.ClientVector, Rows: e.Leaves, Cols: len(in.slots)}
	values := num.Matrix{Atom: leavesAtom, Rows: scores, Cols: e.Leaves}
	values.Weights = make([]float64, scores*e.Leaves)
	var offset []float64
	// A leaf's count is inside if all answers lead to it, and one step less for each that does not.
	var descend func(t ensemble.Tree, at int, row []float64, constant float64)
	descend = func(t ensemble.Tree, at int, row []float64, constant float64) {
		n := &t[at]
		if n.Values != nil {
			for k, v := range n.Values {
				values.Weights[k*e.Leaves+len(offset)] = v
			}
			count.Weights, offset = append(count.Weights, row...), append(offset, constant)
			return
		}

		yes := slices.Clone(row)
		in.addAnswer(row, &n.Question, -step)
		descend(t, at+1, row, constant)
		in.addAnswer(yes, &n.Question, step)
		descend(t, n.Yes, yes, constant-step)
	}

	for _, t := range e.Trees {
		descend(t, 0, make([]float64, count.Cols), inside)
	}

	return []fittedLayer{
		{
			kind: graph.StepCurve, out: leavesAtom, series: leafIndicator(e.Depth),
			arguments: []num.Affine{{Parts: []num.Matrix{count}, Offset: offset}},
		},
		{
			kind:      graph.StepScores,
			arguments: []num.Affine{{Parts: []num.Matrix{values}, Offset: make([]float64, scores)}},
		},
	}
}

// leafIndicator returns the Chebyshev series that is 1 at the count of a leaf without wrong
// answers, and 0 at the counts for 1 to depth wrong answers.
func leafIndicator(depth int) []float64 {
	series := []float64{1}
	for k := 1; k <= depth; k++ {
		// Multiply by a + bx, which is 0 for k wrong answers. 2x T_n is T_(n+1) + T_|n-1|.
		half := float64(depth) / float64(2*k)
		a := 1 - half
		b := half / inside
		next := make([]float64, k+1)
		for n, c := range series {
			next[n] += float64(a * c)
			next[n+1] += float64(b * c / 2)
			next[max(n-1, 1-n)] += float64(b * c / 2)
		}

		series = next
	}
	return series
}
