package onnx

import (
	"errors"
	"fmt"
	"math"
	"slices"
)

const (
	// featureMax bounds the index of a feature that a tree tests.
	featureMax = 1 << 26
	// nearZero bounds the thresholds by which LightGBM separates zero from other values.
	nearZero = 1.001e-35
	// belowZero is the largest number that LightGBM does not read as zero. Python's export writes it
	// only for a column that the trees compare in full, so it needs no tolerance.
	belowZero = -1.0000000180025096e-35
)

// treeModes returns the modes of a branch, in the order in which TreeEnsemble numbers them, and the
// [Branch.Test] of each.
func treeModes() (names, tests []string) {
	return []string{
		"BRANCH_LEQ", "BRANCH_LT", "BRANCH_GTE", "BRANCH_GT", "BRANCH_EQ", "BRANCH_NEQ",
		"BRANCH_MEMBER",
	}, []string{"<=", "<", ">=", ">", "==", "!=", "in"}
}

// newBranch returns a test of a column, without children.
func newBranch(test string, column int, edge float64, missingYes bool) (Branch, error) {
	if column < 0 || column > featureMax {
		return Branch{}, fmt.Errorf("a node splits on invalid feature %d", column)
	}
	if test == "<=" && edge < 0 && edge >= -nearZero && edge != belowZero {
		test, edge = "<", 0 // In this form the test survives a tolerance around its threshold.
	}
	// NaN is unequal to every threshold.
	return Branch{Test: test, Column: column, Edge: edge, MissingYes: missingYes || test == "!="}, nil
}

// numbers returns an attribute that is either a list of floats or, with a suffix, a tensor.
func (s *source) numbers(name string) []float64 {
	if t := s.Tensor(name + "_as_tensor"); t != nil {
		return t.Values
	}
	return s.Floats(name)
}

// sameLength reports whether all lengths are equal.
func sameLength(lengths ...int) bool { return slices.Min(lengths) == slices.Max(lengths) }

// listedTrees reads the attributes of TreeEnsembleClassifier and TreeEnsembleRegressor. Those of
// the leaves begin with prefix. The first node of each tree is its root.
func (s *source) listedTrees(prefix string) (*treeGraph, error) {
	trees, ids := s.Ints("nodes_treeids"), s.Ints("nodes_nodeids")
	columns, modes := s.Ints("nodes_featureids"), s.Texts("nodes_modes")
	yes, no := s.Ints("nodes_truenodeids"), s.Ints("nodes_falsenodeids")
	edges, missing := s.numbers("nodes_values"), s.Ints("nodes_missing_value_tracks_true")
	if !sameLength(len(trees), len(ids), len(columns), len(modes), len(yes), len(no), len(edges)) {
		return nil, errors.New("its node attributes differ in length")
	}
	g := &treeGraph{nodes: make([]Branch, len(trees))}
	index, begun := make(map[[2]int]int, len(trees)), make(map[int]bool)
	for i, tree := range trees {
		if _, twice := index[[2]int{tree, ids[i]}]; twice {
			return nil, fmt.Errorf("duplicate node %d in tree %d", ids[i], tree)
		}
		index[[2]int{tree, ids[i]}] = i
		if !begun[tree] {
			begun[tree], g.roots = true, append(g.roots, i)
		}
	}
	names, tests := treeModes()
	covers := s.numbers("nodes_hitrates")
	for i, tree := range trees {
		if modes[i] == "LEAF" {
			if i < len(covers) && covers[i] > 0 {
				g.nodes[i].Cover = min(covers[i], math.MaxFloat32)
			}
			continue
		}
		mode := slices.Index(names, modes[i])
		if mode < 0 || tests[mode] == "in" {
			return nil, fmt.Errorf("unknown node mode %.40q", modes[i])
		}
		b, err := newBranch(tests[mode], columns[i], edges[i], i < len(missing) && missing[i] != 0)
		if err != nil {
			return nil, err
		}
		var hasYes, hasNo bool
		b.Yes, hasYes = index[[2]int{tree, yes[i]}]
		if b.No, hasNo = index[[2]int{tree, no[i]}]; !hasYes || !hasNo {
			return nil, fmt.Errorf("a child of node %d of tree %d is missing", ids[i], tree)
		}
		g.nodes[i] = b
	}
	return g, s.listedWeights(g, prefix, index)
}

// listedWeights reads the values of the leaves. index finds a node by its tree and its id.
func (s *source) listedWeights(g *treeGraph, prefix string, index map[[2]int]int) error {
	trees, ids := s.Ints(prefix+"_treeids"), s.Ints(prefix+"_nodeids")
	targets, values := s.Ints(prefix+"_ids"), s.numbers(prefix+"_weights")
	if !sameLength(len(trees), len(ids), len(targets), len(values)) {
		return errors.New("its leaf attributes differ in length")
	}
	g.weights = make([]leafWeight, len(trees))
	for i, tree := range trees {
		at, ok := index[[2]int{tree, ids[i]}]
		if !ok || g.nodes[at].Test != "" {
			return fmt.Errorf("a weight refers to node %d of tree %d, which is not a leaf", ids[i], tree)
		}
		g.weights[i] = leafWeight{node: at, target: targets[i], value: values[i]}
	}
	return nil
}

// scale multiplies the values of all leaves.
func (g *treeGraph) scale(by float64) {
	for i := range g.weights {
		g.weights[i].value *= by
	}
}

// sumTrees adds the nodes that sum the trees and the base values, and returns the name of the sum.
func (r *reader) sumTrees(s *source, g *treeGraph, targets int, base []float64) (string, error) {
	f, err := g.forest(r.budget, targets)
	if err != nil {
		return "", err
	}
	if len(base) > 1 && len(base) != targets {
		return "", fmt.Errorf("%d base values for %d targets", len(base), targets)
	}
	input := s.input(0)
	if at, made := r.model.maker[input]; made && imputesNaN(r.model.Nodes[at]) {
		f.Absent = []float64{r.model.Nodes[at].Float("missing", math.NaN())}
		input = r.model.Nodes[at].Inputs[0]
	}
	if f.Exact = r.types[input].wide; !f.Exact {
		for _, tree := range f.Trees {
			for i := range tree {
				tree[i].Edge = float64(float32(tree[i].Edge))
			}
		}
	}
	n := &Node{
		Op: "TreeEnsemble", From: s.From, Name: s.Name, Inputs: []string{input},
		Outputs: []string{r.name(s)}, Forest: f,
	}
	if err := r.emit(n); err != nil || len(base) == 0 {
		return n.Outputs[0], err
	}
	return r.op(s, "Add", nil, n.Outputs[0], r.constant(s, base))
}

// imputesNaN reports whether a node replaces one value by NaN. XGBoost treats the zeros of sparse
// data as missing, and a file can only say so with such an Imputer.
func imputesNaN(n *Node) bool {
	values := n.Floats("values")
	return n.Op == "Imputer" && len(values) > 0 &&
		!slices.ContainsFunc(values, func(v float64) bool { return !math.IsNaN(v) })
}

// regress adds the nodes of an ensemble whose only output is its transformed scores.
func (r *reader) regress(s *source, g *treeGraph, aggregate string) error {
	switch aggregate {
	case "SUM":
	case "AVERAGE":
		g.scale(1 / float64(len(g.roots)))
	default:
		return fmt.Errorf("aggregate function %.40s is not supported", aggregate)
	}
	x, err := r.sumTrees(s, g, s.Int("n_targets", 1), s.numbers("base_values"))
	if err != nil {
		return err
	}
	if x, err = r.transform(s, x); err != nil {
		return err
	}
	return r.finish(s, x, s.output(0))
}

func readTreeRegressor(r *reader, s *source) error {
	g, err := s.listedTrees("target")
	if err != nil {
		return err
	}
	return r.regress(s, g, s.Text("aggregate_function", "SUM"))
}

// belowTie takes the rounding to float32 off a forest's votes for the second class, so that half
// of the votes never add up to more than a half. A tie goes to the first class.
const belowTie = 1 - 0x1p-22

// readTreeClassifier reads the trees of a classifier. For two classes, exporters may write the
// weights of the second alone. If none is negative, as in a forest, they add up to a probability.
func readTreeClassifier(r *reader, s *source) error {
	g, err := s.listedTrees("class")
	if err != nil {
		return err
	}
	kind := distance
	if positive(s.numbers("class_weights")) {
		kind = share
	}
	targets, base := count(s.classes().Shape), s.numbers("base_values")
	if targets == 2 && !slices.ContainsFunc(g.weights, func(w leafWeight) bool {
		return w.target != g.weights[0].target
	}) {
		targets = 1
		for i := range g.weights {
			g.weights[i].target = 0
		}
		if len(base) == 2 {
			base = base[1:]
		}
		if kind == share && s.Text("post_transform", "NONE") == "NONE" {
			g.scale(belowTie)
		}
	}
	x, err := r.sumTrees(s, g, targets, base)
	if err != nil {
		return err
	}
	return r.classify(s, x, targets, kind)
}

// readTrees reads TreeEnsemble, which replaces both other operators in version 5 of ai.onnx.ml.
func readTrees(r *reader, s *source) error {
	g, err := s.indexedTrees()
	if err != nil {
		return err
	}
	functions := []string{"AVERAGE", "SUM", "MIN", "MAX"}
	transforms := []string{"NONE", "SOFTMAX", "LOGISTIC", "SOFTMAX_ZERO", "PROBIT"}
	function, transform := s.Int("aggregate_function", 1), s.Int("post_transform", 0)
	if function < 0 || function >= len(functions) || transform < 0 || transform >= len(transforms) {
		return fmt.Errorf("invalid aggregate_function %d or post_transform %d", function, transform)
	}
	s.attributes["post_transform"] = transforms[transform]
	return r.regress(s, g, functions[function])
}

// indexedTrees reads the attributes of TreeEnsemble. In the graph its leaves follow its branches.
func (s *source) indexedTrees() (*treeGraph, error) {
	columns, missing := s.Ints("nodes_featureids"), s.Ints("nodes_missing_value_tracks_true")
	modes, splits := s.Tensor("nodes_modes"), s.Tensor("nodes_splits")
	yes, no := s.Ints("nodes_truenodeids"), s.Ints("nodes_falsenodeids")
	yesLeaf, noLeaf := s.Ints("nodes_trueleafs"), s.Ints("nodes_falseleafs")
	targets, weights := s.Ints("leaf_targetids"), s.Tensor("leaf_weights")
	if modes == nil || splits == nil || weights == nil {
		return nil, errors.New("a node or leaf attribute is missing")
	}
	branches := len(columns)
	if len(weights.Values) != len(targets) || !sameLength(branches, len(modes.Values),
		len(splits.Values), len(yes), len(no), len(yesLeaf), len(noLeaf)) {
		return nil, errors.New("its node or leaf attributes differ in length")
	}
	g := &treeGraph{nodes: make([]Branch, branches+len(targets)), roots: s.Ints("tree_roots")}
	if slices.ContainsFunc(g.roots, func(root int) bool { return root < 0 || root >= branches }) {
		return nil, errors.New("tree_roots lists a node that does not exist")
	}
	child := func(id, isLeaf int) (int, bool) {
		if isLeaf != 0 {
			return branches + id, id >= 0 && id < len(targets)
		}
		return id, id >= 0 && id < branches
	}
	_, tests := treeModes()
	for i, column := range columns {
		mode := toInt(modes.Values[i])
		if mode < 0 || mode >= len(tests) {
			return nil, fmt.Errorf("unknown node mode %d", mode)
		}
		b, err := newBranch(tests[mode], column, splits.Values[i], i < len(missing) && missing[i] != 0)
		if err != nil {
			return nil, err
		}
		var hasYes, hasNo bool
		b.Yes, hasYes = child(yes[i], yesLeaf[i])
		if b.No, hasNo = child(no[i], noLeaf[i]); !hasYes || !hasNo {
			return nil, fmt.Errorf("a child of node %d is missing", i)
		}
		g.nodes[i] = b
	}
	for i, target := range targets {
		g.weights = append(g.weights, leafWeight{branches + i, target, weights.Values[i]})
	}
	return g, g.setMembers(s.Tensor("membership_values"))
}

// setMembers gives each test for membership its set. NaN separates the sets in the tensor.
func (g *treeGraph) setMembers(t *Tensor) error {
	var rest []float64
	if t != nil {
		rest = t.Values
	}
	for i := range g.nodes {
		if g.nodes[i].Test != "in" {
			continue
		}
		if len(rest) == 0 {
			return errors.New("membership_values has fewer sets than there are BRANCH_MEMBER nodes")
		}
		end := slices.IndexFunc(rest, math.IsNaN)
		if end < 0 {
			end = len(rest)
		}
		g.nodes[i].Members, rest = slices.Sorted(slices.Values(rest[:end])), rest[min(end+1, len(rest)):]
	}
	return nil
}
