package importer

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/draft"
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
	ctx context.Context, e *ensemble, t *inputs.Table,
) (*draft.Draft, error) {
	if s.Options.Edges == spec.EdgesData {
		var err error
		if e, err = s.roundThresholds(e, t); err != nil {
			return nil, err
		}
	}
	in := newComparisons(e, t.Client)
	if len(in.slots) > countsMax/e.leaves {
		return nil, spec.Problem{
			What: fmt.Sprintf("the trees need %d comparisons, and with %d leaves a node has room for %d",
				len(in.slots), e.leaves, countsMax/e.leaves),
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
func thresholdsOf(e *ensemble, c *inputs.Client) map[int][]float32 {
	out := make(map[int][]float32)
	for q := range e.branches {
		if c.Columns[q.column].Values == nil && len(q.thresholds) > 0 {
			out[q.column] = append(out[q.column], q.thresholds...)
		}
	}
	for list := range maps.Values(out) {
		slices.Sort(list)
	}
	return out
}

// newComparisons returns a slot for each threshold, and those of the client's slots for categories
// and missing values that the trees need.
func newComparisons(e *ensemble, c *inputs.Client) *comparisons {
	in := &comparisons{columns: c.Columns, index: make(map[inputs.Slot]int)}
	add := func(key, s inputs.Slot) { in.index[key], in.slots = len(in.slots), append(in.slots, s) }
	thresholds, missing := thresholdsOf(e, c), make(map[int]bool)
	for q := range e.branches {
		missing[q.column] = missing[q.column] || q.missing
	}
	for _, s := range c.Slots {
		reaches, tested := e.reaches[feature{column: s.Column}]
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
func (in *comparisons) addAnswer(row []float64, q *question, by float64) {
	if values := in.columns[q.column].Values; values != nil {
		for k, v := range values {
			if q.answer(float64(k)) {
				row[in.index[inputs.Slot{Kind: inputs.SlotValue, Column: q.column, Value: v}]] += by
			}
		}
		return
	}
	if q.missing {
		row[in.index[inputs.Slot{Kind: inputs.SlotEmpty, Column: q.column}]] += by
	}
	for _, edge := range q.thresholds {
		row[in.index[inputs.Slot{Kind: inputs.SlotStep, Column: q.column, Edge: edge}]] += by
		by = -by
	}
}

// layers returns the layer that finds the leaves and the one that adds up their values.
func (in *comparisons) layers(e *ensemble) []fittedLayer {
	step, scores := 2*inside/float64(e.depth), len(e.offset)
	count := num.Matrix{Atom: split.ClientVector, Rows: e.leaves, Cols: len(in.slots)}
	values := num.Matrix{Atom: leavesAtom, Rows: scores, Cols: e.leaves}
	values.Weights = make([]float64, scores*e.leaves)
	var offset []float64
	// A leaf's count is inside if all answers lead to it, and one step less for each that does not.
	var descend func(t tree, at int, row []float64, constant float64)
	descend = func(t tree, at int, row []float64, constant float64) {
		n := &t[at]
		if n.values != nil {
			for k, v := range n.values {
				values.Weights[k*e.leaves+len(offset)] = v
			}
			count.Weights, offset = append(count.Weights, row...), append(offset, constant)
			return
		}
		yes := slices.Clone(row)
		in.addAnswer(row, &n.question, -step)
		descend(t, at+1, row, constant)
		in.addAnswer(yes, &n.question, step)
		descend(t, n.yes, yes, constant-step)
	}
	for _, t := range e.trees {
		descend(t, 0, make([]float64, count.Cols), inside)
	}
	return []fittedLayer{
		{
			kind: graph.StepCurve, out: leavesAtom, series: leafIndicator(e.depth),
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
		a, b := 1-half, half/inside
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
