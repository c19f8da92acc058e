package importer

import (
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// leavesAtom names the vector that has 1 for each leaf that a row comes to, and else 0.
const leavesAtom = "leaves"

// inside is how much of [-1, 1] the counts of conditions take: noise may go beyond.
const inside = 0.95

// layOut makes the client's vector: an element for each edge, and for what else the trees ask.
func (f *forest) layOut() {
	f.first, f.marks = make(map[int]int), make(map[slot]int)
	used := make(map[int]bool)
	for _, s := range f.sources {
		used[s.column] = used[s.column] || s.depends()
	}
	for _, s := range f.client.slots {
		switch edges := f.edges[s.column]; {
		case s.kind != slotNumber && used[s.column]:
			f.marks[s] = len(f.slots)
			f.slots = append(f.slots, s)
		case s.kind == slotNumber && edges != nil:
			f.first[s.column] = len(f.slots)
			for _, edge := range edges {
				f.slots = append(f.slots, slot{
					kind: slotStep, column: s.column, edge: edge, reached: f.reached[s.column],
				})
			}
		}
	}
}

// layers returns the trees as matrices and one polynomial. after leads from what the trees add up
// to the scores.
func (f *forest) layers(after affineMap) []fittedLayer {
	depth := float64(f.depth)
	count := matrix{rows: len(f.leaves), cols: len(f.slots)}
	count.weights = make([]float64, count.rows*count.cols)
	offset := make([]float64, len(f.leaves))
	scale := inside * 2 / depth
	for i, l := range f.leaves {
		for _, t := range l.terms {
			count.weights[i*count.cols+t.slot] += scale * t.factor
		}
		offset[i] = inside + scale*(l.constant-l.need)
	}
	adds := addsOf(f.leaves, after)
	return []fittedLayer{
		{
			kind: stepCurve, out: leavesAtom, series: allHold(f.depth),
			arguments: []affineMap{{parts: []matrix{count}, offset: offset}},
		},
		{kind: stepScores, arguments: []affineMap{{parts: []matrix{adds}, offset: after.offset}}},
	}
}

// addsOf returns what leaves add to the scores.
func addsOf(leaves []leaf, after affineMap) matrix {
	into := after.parts[0]
	adds := matrix{atom: leavesAtom, rows: into.rows, cols: len(leaves)}
	adds.weights = make([]float64, adds.rows*adds.cols)
	for i, l := range leaves {
		for r := range into.rows {
			for t, v := range l.adds {
				adds.weights[r*adds.cols+i] += float64(into.weights[r*into.cols+t] * v)
			}
		}
	}
	return adds
}

// allHold returns the polynomial that is 1 if all conditions of a leaf hold, and 0 if some whole
// number of them does not.
func allHold(depth int) []float64 {
	s := sampled{}
	for i := range bins {
		x := -math.Cos(math.Pi * (float64(i) + 0.5) / bins)
		missing := (x/inside - 1) * float64(depth) / 2
		y := 1.0
		for k := 1; k <= depth; k++ {
			y *= (missing + float64(k)) / float64(k)
		}
		s.x, s.y, s.weight = append(s.x, x), append(s.y, y), append(s.weight, 1)
	}
	return s.fit(depth)
}

// lowerTrees finds the layers of a model with trees.
func (s *search) lowerTrees(m *mapper, n *onnx.Node, t *table) (*fitted, error) {
	if m.shape(n.Outputs[0]) == nil {
		return nil, Problem{What: fmt.Sprintf("the trees of %s do not output one prediction per row",
			n.Name)}
	}
	sources, err := m.sourcesOf(n)
	if err != nil {
		return nil, err
	}
	after, err := m.affine(s.judge.ending.scores, []string{n.Outputs[0]})
	if err != nil {
		return nil, err
	}
	after = after.mixed(s.ending)
	if asksWords(sources) {
		return nil, Problem{
			fmt.Sprintf("the trees of %s split on word counts", n.Name),
			"use a linear model for text features",
		}
	}
	if len(after.parts) != 1 {
		return nil, Problem{
			fmt.Sprintf("the prediction does not depend on the trees of %s alone", n.Name),
			"use a single forest or gradient boosting instead of several models",
		}
	}
	if s.options.Edges == EdgesWalk {
		return s.walkTrees(n, sources, after, t), nil
	}
	leaves, deepest := 0, 0
	for _, tree := range n.Forest.Trees {
		for i := range tree {
			leaves += btoi(tree[i].Test == "")
		}
		deepest = max(deepest, treeDepth(tree, 0))
	}
	if deepest > depthMax || leaves > leavesMax {
		return nil, Problem{
			fmt.Sprintf("the trees of %s have depth %d and %d leaves; the limits are %d and %d", n.Name,
				deepest, leaves, depthMax, leavesMax),
			"train them with max_depth=6 (max_depth=3 if boosted), which is usually as accurate, or make " +
				"the trees public with --edges walk",
		}
	}
	// More edges make keys and constants larger, and answers more like the original's.
	var same agreement
	known := slices.Concat(s.parts.fit, s.parts.choose) // the report is about the others
	rows := t.some(known)
	for _, slots := range []int{256, 512, 1024} {
		f := &forest{trees: n.Forest, client: t.client, sources: sources}
		f.ask()
		f.chooseEdges(rows, s.options.Edges, min(slots, abi.VectorLengthMax/leaves))
		f.layOut()
		f.plant()
		out := &fitted{layers: f.layers(after), gain: 1, limit: math.Inf(1)}
		s.x = (&client{columns: t.client.columns, slots: f.slots}).vectors(t.rows)
		out.fitScores(s.x)
		scores, _ := out.answers(s.x.some(known))
		if same = s.judge.compare(scores, known); s.enough(same) || s.options.Edges == EdgesModel {
			t.client.slots = f.slots
			return out, nil
		}
	}
	return nil, Problem{
		fmt.Sprintf("with evenly spaced thresholds, %.1f %% of the predictions stay the same",
			100*same.Share),
		fmt.Sprintf("use the trees' own thresholds with --edges model, which makes them public, or "+
			"accept the loss with --agree %.3f", max(0, same.Share-0.0005)),
	}
}

// some returns the rows of the given places.
func (t *table) some(places []int) [][]cell {
	out := make([][]cell, len(places))
	for i, at := range places {
		out[i] = t.rows[at]
	}
	return out
}

// leavesMax is how many leaves all trees may have together.
const leavesMax = 4096

func treeDepth(tree onnx.Tree, at int) int {
	b := &tree[at]
	if b.Test == "" {
		return 0
	}
	return 1 + max(treeDepth(tree, b.Yes), treeDepth(tree, b.No))
}
