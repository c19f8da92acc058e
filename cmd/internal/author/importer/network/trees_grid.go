package network

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/draft"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/ensemble"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/judge"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/split"
)

// A sealed Brain with a grid finds leaves as trees_layers.go describes, but on the cells of public
// grids. All questions about one column on the path to a leaf make one condition, so the degree of
// the polynomial is the number of columns on a path, and not its length.

const (
	// sealedLeavesMax bounds the leaves. sealedCountsMax bounds the elements of the matrices that
	// count in a Plan for one row; with finer grids a Brain has only the Plan for a block.
	sealedLeavesMax = 8192
	sealedCountsMax = 1 << 23
	// sealedColumnsMax bounds the columns on the path to a leaf.
	// Up to sealedColumnsAdvised of them fit the smaller parameter set in any case.
	sealedColumnsMax, sealedColumnsAdvised = 31, 15
	// differMax is the share of the known rows that may change their label before finer grids are
	// tried.
	differMax = 0.002
)

// sealedForest holds trees and the axes of the columns that they test.
type sealedForest struct {
	*ensemble.Ensemble
	*grids
	// functions and axisOf have the function and the index of the axis of each tested column.
	functions map[int]*inputs.Function
	axisOf    map[int]int
}

// box is a leaf with the cells that lead to it.
type box struct {
	// cells has, for the index of each axis on the path, 1 for the cells that stay on it, else 0.
	cells  map[int][]float64
	values []float64
}

// gridNote tells the author how trees on a grid differ from the model.
const gridNote = "approximate: each threshold has moved to the grid, so a number between the two takes " +
	"the other branch; all other requests get the trees' exact scores before rounding"

// TreesOnGrid makes a sealed Brain of a normalised ensemble whose thresholds move to a public grid,
// and returns a note that tells the author so. Even a failure changes the ensemble and the client.
func TreesOnGrid(
	ctx context.Context, job *draft.Job, e *ensemble.Ensemble,
) (*draft.Draft, string, error) {
	s := &search{Job: *job}
	d, err := s.sealOnGrid(ctx, e, job.Table)
	return d, gridNote, err
}

// sealOnGrid makes the Brain in which the node finds the leaves on the coarsest grids that keep the
// answers.
func (s *search) sealOnGrid(
	ctx context.Context, e *ensemble.Ensemble, t *inputs.Table,
) (*draft.Draft, error) {
	e.Narrow()
	if p := (treeLimits{sealedLeavesMax, math.MaxInt}).exceeded(e, t.Client); p.What != "" {
		if e.Leaves > sealedLeavesMax && len(e.Trees) <= sealedLeavesMax/8 {
			p.Try = fmt.Sprintf(
				"train the %d trees with max_leaf_nodes=%d (max_leaves in XGBoost, num_leaves "+
					"in LightGBM) and max_depth=%d", len(e.Trees), sealedLeavesMax/len(e.Trees),
				sealedColumnsAdvised)
		}
		return nil, spec.Problem{
			What: p.What + ", which a sealed Brain does not support",
			Try:  p.Try + spec.OrPublic,
		}
	}

	forest, err := s.newSealedForest(e, t)
	if err != nil {
		return nil, err
	}

	if depth := forest.columnsOnPath(); depth > sealedColumnsMax {
		return nil, spec.Problem{
			What: fmt.Sprintf("the path to a leaf tests %d columns, more than %d", depth, sealedColumnsMax),
			Try:  fmt.Sprintf("train the trees with max_depth=%d", sealedColumnsAdvised) + spec.OrPublic,
		}
	}

	room := min(spec.GridMax, sealedCountsMax/num.Period(e.Leaves))
	total := min(room, sealedCountsMax/2/num.Period(e.Leaves))
	if e.Depth == 1 { // More inputs would let a seal allow more answers than a copy takes.
		total = min(room, num.Period(4*e.Leaves))
	}
	if s.Options.Grid != 0 && (e.Depth > 1 || s.Options.Grid < total) {
		total = s.Options.Grid
	}

	for ; ; total = min(2*total, spec.GridMax) {
		if err := ctx.Err(); err != nil {
			return nil, err
		}

		s.Options.Progress(fmt.Sprintf("moving the thresholds to a grid of %d numbers", total))
		slots := forest.choose(nil, total)
		if len(slots) > spec.GridMax {
			return nil, spec.Problem{
				What: fmt.Sprintf(
					"the trees' columns and categories need %d comparisons, but a request has room "+
						"for %d", len(slots), spec.GridMax),
				Try: "train on fewer columns or categories" + spec.OrPublic,
			}
		}

		boxes := forest.boxes()
		same := s.Judge.Compare(forest.scores(boxes, t, s.Known), s.Known)
		// Grids beyond the room of a Plan for one row are tried only to avoid a refusal.
		enough := same.Enough()
		fixed := s.Options.Grid != 0
		if enough && (fixed || total >= room || 1-same.Share <= differMax) {
			t.Client.Send(slots)
			s.blockOnly = e.Depth > 1 && len(slots) > room
			return s.draftBoxes(ctx, t, forest, boxes)
		}

		if fixed || total == spec.GridMax || e.Depth == 1 && total >= room {
			refusal := same.Refusal(judge.NumberMargin)
			if fixed && total < spec.GridMax {
				refusal.Try = append(refusal.Try, "use a larger --grid")
			}
			return nil, refusal
		}
	}
}

// columnsOnPath returns the most columns that the path to a leaf tests.
func (f *sealedForest) columnsOnPath() int {
	tests := make([]int, len(f.axes))
	var below func(t ensemble.Tree, at int) int
	below = func(t ensemble.Tree, at int) int {
		n := &t[at]
		if n.Values != nil {
			return 0
		}
		i := f.axisOf[n.Column]
		tests[i]++
		depth := max(below(t, at+1), below(t, n.Yes))
		tests[i]--
		return depth + num.Bit(tests[i] == 0)
	}

	depth := 0
	for _, t := range f.Trees {
		depth = max(depth, below(t, 0))
	}

	return depth
}

func (s *search) draftBoxes(
	ctx context.Context, t *inputs.Table, forest *sealedForest, boxes []box,
) (*draft.Draft, error) {
	depth := 0
	for _, b := range boxes {
		depth = max(depth, len(b.cells))
	}

	if err := s.checkAnswer(len(forest.Offset), depth <= 1); err != nil {
		return nil, err
	}
	if depth <= 1 {
		return s.draft(ctx, t, fittedTrees(forest.Ensemble, forest.sum(boxes, len(t.Client.Slots))))
	}

	return s.draft(ctx, t,
		fittedTrees(forest.Ensemble, forest.layers(boxes, len(t.Client.Slots), depth)...))
}

func (s *search) newSealedForest(e *ensemble.Ensemble, t *inputs.Table) (*sealedForest, error) {
	f := &sealedForest{
		Ensemble: e, functions: make(map[int]*inputs.Function), axisOf: make(map[int]int),
	}
	var axes []*axis
	for at := range t.Client.Columns {
		reaches, tested := e.Reaches[ensemble.Feature{Column: at}]
		if !tested {
			continue
		}

		g, err := t.Client.FunctionOf(at)
		if err != nil {
			return nil, err
		}

		i := slices.IndexFunc(axes, func(a *axis) bool { return a.column == g.Source })
		if i < 0 {
			i, axes = len(axes), append(axes, newAxis(t, s.Known, g.Source))
			axes[i].reached = reaches
		}

		axes[i].isolate(g.Sentinels()...)
		f.functions[at], f.axisOf[at] = g, i
	}

	for _, nodes := range e.Trees {
		weighQuestions(nodes, 0, 1, func(q *ensemble.Question, weight float64) {
			a := axes[f.axisOf[q.Column]]
			a.weight += weight
			for _, v := range q.Sentinels {
				if a.col.Numeric() && f.functions[q.Column].At(inputs.Cell{Number: v}) == v {
					a.isolate(v)
				}
			}

			if a.column == q.Column && len(q.Thresholds) > 0 {
				a.below = a.below || float64(q.Thresholds[0]) < a.col.Low
				a.above = a.above || float64(slices.Max(q.Thresholds)) > a.col.High
			}
		})
	}

	f.grids = newGrids(axes)
	return f, nil
}

// weighQuestions calls ask for the questions of the subtree at a node that a share of the rows
// reaches, with an estimate of their effect on the scores. It returns the mean of the subtree's
// leaves.
func weighQuestions(
	t ensemble.Tree, at int, share float64, ask func(*ensemble.Question, float64),
) []float64 {
	n := &t[at]
	if n.Values != nil {
		return slices.Clone(n.Values)
	}

	const part = 0.7 // Branches are uneven, and most rows take the larger side.
	mean := weighQuestions(t, at+1, share*part, ask)
	change := weighQuestions(t, n.Yes, share*part, ask)
	num.AddScaled(change, -1, mean)
	ask(&n.Question, share*max(num.MaxAbs(change), 0x1p-20))
	num.AddScaled(mean, 0.5, change)
	return mean
}

// boxes returns the leaves that a cell of the present grids leads to.
func (f *sealedForest) boxes() (out []box) {
	features := make(map[int][]float64)
	for column, g := range f.functions {
		for _, v := range f.axes[f.axisOf[column]].cells() {
			features[column] = append(features[column], g.At(v))
		}
	}

	var descend func(t ensemble.Tree, at int, cells map[int][]float64)
	descend = func(t ensemble.Tree, at int, cells map[int][]float64) {
		n := &t[at]
		if n.Values != nil {
			out = append(out, box{cells, n.Values})
			return
		}

		i := f.axisOf[n.Column]
		values := features[n.Column]
		sides := [2][]float64{make([]float64, len(values)), make([]float64, len(values))}
		for k, v := range values {
			sides[num.Bit(n.Answer(v))][k] = float64(num.Bit(cells[i] == nil || cells[i][k] == 1))
		}

		for side, next := range []int{at + 1, n.Yes} {
			if slices.Max(sides[side]) == 1 {
				narrowed := maps.Clone(cells)
				narrowed[i] = sides[side]
				descend(t, next, narrowed)
			}
		}
	}

	for _, t := range f.Trees {
		descend(t, 0, make(map[int][]float64))
	}

	return out
}

// scores returns the scores that the boxes give some rows of the table.
func (f *sealedForest) scores(boxes []box, t *inputs.Table, rows []int) num.Grid {
	out := num.NewGrid(len(rows), len(f.Offset))
	cells := make([]int, len(f.axes))
	for r, at := range rows {
		for i, a := range f.axes {
			cells[i] = a.cellOf(t.Rows[at][a.column])
		}
		copy(out.Row(r), f.Offset)
	next:
		for _, b := range boxes {
			for i, stay := range b.cells {
				if stay[cells[i]] == 0 {
					continue next
				}
			}
			for k, v := range b.values {
				out.Row(r)[k] += float64(v * f.Gains[k])
			}
		}
	}

	return out
}

// cellOf returns the index of a value's cell.
func (a *axis) cellOf(v inputs.Cell) int {
	switch {
	case a.col.Values != nil:
		return max(0, slices.Index(a.col.Values, v.Text))
	case math.IsNaN(v.Number):
		return (len(a.edges) + 1) * num.Bit(a.optional())
	}
	k, _ := slices.BinarySearch(a.edges, float32(v.Number))
	return k
}

// sum returns the only layer of boxes that each have one column.
func (f *sealedForest) sum(boxes []box, slots int) fittedLayer {
	scores := num.Matrix{Atom: split.ClientVector, Rows: len(f.Offset)}.Widened(slots)
	offset := make([]float64, scores.Rows)
	for _, b := range boxes {
		for k, v := range b.values {
			if len(b.cells) == 0 {
				offset[k] += v
			}
			for i, stay := range b.cells {
				offset[k] += f.axes[i].addFunction(scores.Weights[k*slots:], stay, v)
			}
		}
	}

	return fittedLayer{
		kind: graph.StepScores, arguments: []num.Affine{{Parts: []num.Matrix{scores}, Offset: offset}},
	}
}

// layers returns layers that each find as many leaves as one line of a recipe has room for, and the
// layer that adds up their values. Matrices written as diagonals would show the splits.
func (f *sealedForest) layers(boxes []box, slots, depth int) (out []fittedLayer) {
	// Such polynomials save a level, and let the compiler pack matrices.
	if perUnit(num.Period(depth)) {
		depth = num.Period(depth)
	}

	step := 2 * inside / float64(depth)
	indicator := leafIndicator(depth)
	scores := num.Affine{Offset: make([]float64, len(f.Offset))}
	u := units{size: make(map[string][]float64), shift: make(map[string][]float64)}
	count := (len(boxes)*num.Period(slots)-1)/abi.VectorLengthMax + 1
	for n := range count {
		part := boxes[n*len(boxes)/count : (n+1)*len(boxes)/count]
		l := fittedLayer{kind: graph.StepCurve, out: fmt.Sprint(leavesAtom, n)}
		wrong := num.Matrix{Atom: split.ClientVector, Rows: len(part)}.Widened(slots)
		values := num.Matrix{Atom: l.out, Rows: len(f.Offset)}.Widened(len(part))
		offset := make([]float64, len(part))
		for r, b := range part {
			offset[r] = inside - float64(step*float64(len(b.cells)))
			for _, i := range slices.Sorted(maps.Keys(b.cells)) {
				offset[r] += f.axes[i].addFunction(wrong.Weights[r*slots:], b.cells[i], step)
			}
			for k, v := range b.values {
				values.Weights[k*len(part)+r] = v
			}
		}

		p := &polynomials{
			each: len(part), intervals: []interval{{half: 1}}, sizes: []float64{1},
			series: num.Grid{Rows: 1, Cols: depth + 1, Values: indicator},
		}

		if !perUnit(depth) {
			p.shared = indicator
		}

		u.curve(&l, num.Affine{Parts: []num.Matrix{wrong}, Offset: offset}, p)
		out, scores.Parts = append(out, l), append(scores.Parts, values)
	}

	return append(out, fittedLayer{
		kind: graph.StepScores, arguments: []num.Affine{u.node(scores, []float64{1})},
	})
}
