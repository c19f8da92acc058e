package onnx

import (
	"errors"
	"fmt"
	"slices"
)

// branches reads the lists of TreeEnsembleClassifier and TreeEnsembleRegressor.
func (s *source) branches() ([]treeNode, error) {
	trees, ids, columns := s.Ints("nodes_treeids"), s.Ints("nodes_nodeids"), s.Ints("nodes_featureids")
	modes, yes, no := s.Texts("nodes_modes"), s.Ints("nodes_truenodeids"), s.Ints("nodes_falsenodeids")
	edges, missing := s.Floats("nodes_values"), s.Ints("nodes_missing_value_tracks_true")
	if t := s.Tensor("nodes_values_as_tensor"); t != nil {
		edges = t.Values
	}
	for _, n := range []int{len(ids), len(columns), len(modes), len(yes), len(no), len(edges)} {
		if n != len(trees) {
			return nil, errors.New("its node attributes differ in length")
		}
	}
	list := make([]treeNode, len(trees))
	for i := range list {
		test, err := testOf(modes[i])
		if err != nil {
			return nil, err
		}
		if test != "" && (columns[i] < 0 || columns[i] > 1<<26) {
			return nil, fmt.Errorf("a node splits on invalid feature %d", columns[i])
		}
		list[i] = treeNode{tree: trees[i], id: ids[i], branch: Branch{
			Test: test, Column: columns[i], Edge: edges[i], Yes: yes[i], No: no[i],
			MissingYes: i < len(missing) && missing[i] != 0,
		}}
	}
	return list, nil
}

// leaves reads what the leaves add, from lists that begin with a word: class or target.
func (s *source) leaves(word string) ([]leafWeight, []float64, error) {
	trees, ids, targets := s.Ints(word+"_treeids"), s.Ints(word+"_nodeids"), s.Ints(word+"_ids")
	values := s.Floats(word + "_weights")
	if t := s.Tensor(word + "_weights_as_tensor"); t != nil {
		values = t.Values
	}
	if len(ids) != len(trees) || len(targets) != len(trees) || len(values) != len(trees) {
		return nil, nil, errors.New("its leaf attributes differ in length")
	}
	list := make([]leafWeight, len(trees))
	for i := range list {
		list[i] = leafWeight{tree: trees[i], id: ids[i], target: targets[i], value: values[i]}
	}
	return list, values, nil
}

// grow adds the node for a forest, and what the model starts from.
func (r *reader) grow(s *source, f *Forest) (string, error) {
	base := s.Floats("base_values")
	if t := s.Tensor("base_values_as_tensor"); t != nil {
		base = t.Values
	}
	f.Exact = r.types[s.input(0)].wide
	n := &Node{
		Op: "TreeEnsemble", From: s.From, Name: s.Name, Inputs: s.Inputs[:min(1, len(s.Inputs))],
		Outputs: []string{r.name(s)}, Forest: f,
	}
	if err := r.emit(n); err != nil || len(base) == 0 {
		return n.Outputs[0], err
	}
	if len(base) != 1 && len(base) != f.Targets {
		return "", fmt.Errorf("%d base values for %d targets", len(base), f.Targets)
	}
	return r.op(s, "Add", nil, n.Outputs[0], r.constant(s, base))
}

func readTreeRegressor(r *reader, s *source) error {
	nodes, err := s.branches()
	if err != nil {
		return err
	}
	weights, _, err := s.leaves("target")
	if err != nil {
		return err
	}
	f, err := newForest(nodes, weights, s.Int("n_targets", 1))
	if err != nil {
		return err
	}
	if err := f.aggregate(s.Text("aggregate_function", "SUM")); err != nil {
		return err
	}
	x, err := r.grow(s, f)
	if err != nil {
		return err
	}
	if x, err = r.transform(s, x); err != nil {
		return err
	}
	return r.finish(s, x, s.output(0))
}

// aggregate turns an average into a sum.
func (f *Forest) aggregate(function string) error {
	switch function {
	case "SUM":
		return nil
	case "AVERAGE":
		for _, tree := range f.Trees {
			for _, b := range tree {
				for k := range b.Adds {
					b.Adds[k] /= float64(len(f.Trees))
				}
			}
		}
		return nil
	default:
		return fmt.Errorf("aggregate function %s is not supported", function)
	}
}

// readTreeClassifier reads the trees of a classifier. For two classes, exporters may write the
// weights of one alone. These are shares of 1 if none is below 0, as a forest's are.
func readTreeClassifier(r *reader, s *source) error {
	nodes, err := s.branches()
	if err != nil {
		return err
	}
	weights, values, err := s.leaves("class")
	if err != nil {
		return err
	}
	targets := count(s.classes().Shape)
	one := targets == 2 && !slices.ContainsFunc(weights, func(w leafWeight) bool {
		return w.target != weights[0].target
	})
	if one {
		targets = 1
		for i := range weights {
			weights[i].target = 0
		}
	}
	f, err := newForest(nodes, weights, targets)
	if err != nil {
		return err
	}
	if base := s.Floats("base_values"); one && len(base) == 2 {
		s.attributes["base_values"] = base[1:]
	}
	x, err := r.grow(s, f)
	if err != nil {
		return err
	}
	kind := distance
	if positive(values) {
		kind = share
	}
	return r.classify(s, x, targets, kind)
}

// readTrees reads TreeEnsemble, the one form of both since version 5 of ai.onnx.ml.
func readTrees(r *reader, s *source) error {
	columns := s.Ints("nodes_featureids")
	modes, splits := s.Tensor("nodes_modes"), s.Tensor("nodes_splits")
	yes, no := s.Ints("nodes_truenodeids"), s.Ints("nodes_falsenodeids")
	yesLeaf, noLeaf := s.Ints("nodes_trueleafs"), s.Ints("nodes_falseleafs")
	missing := s.Ints("nodes_missing_value_tracks_true")
	roots, targets, weights := s.Ints("tree_roots"), s.Ints("leaf_targetids"), s.Tensor("leaf_weights")
	if modes == nil || splits == nil || weights == nil || len(weights.Values) != len(targets) ||
		len(roots) == 0 {
		return errors.New("a node or leaf attribute is missing")
	}
	for _, n := range []int{
		len(modes.Values), len(splits.Values), len(yes), len(no), len(yesLeaf), len(noLeaf),
	} {
		if n != len(columns) {
			return errors.New("its node attributes differ in length")
		}
	}
	names := []string{"BRANCH_LEQ", "BRANCH_LT", "BRANCH_GTE", "BRANCH_GT", "BRANCH_EQ", "BRANCH_NEQ"}
	list := make([]treeNode, len(columns), len(columns)+len(targets))
	for i := range list {
		mode := toInt(modes.Values[i])
		if mode < 0 || mode >= len(names) || columns[i] < 0 || columns[i] > 1<<26 {
			return fmt.Errorf("invalid node: mode %d, feature %d", mode, columns[i])
		}
		test, _ := testOf(names[mode])
		b := Branch{Test: test, Column: columns[i], Edge: splits.Values[i], Yes: yes[i], No: no[i]}
		b.MissingYes = i < len(missing) && missing[i] != 0
		if yesLeaf[i] != 0 { // leaves stand behind the branches here
			b.Yes += len(columns)
		}
		if noLeaf[i] != 0 {
			b.No += len(columns)
		}
		list[i] = treeNode{id: i, branch: b}
	}
	leaves := make([]leafWeight, len(targets))
	for i, target := range targets {
		list = append(list, treeNode{id: len(columns) + i})
		leaves[i] = leafWeight{id: len(columns) + i, target: target, value: weights.Values[i]}
	}
	f, err := newForest(list, leaves, s.Int("n_targets", 1))
	if err != nil {
		return err
	}
	functions := []string{"AVERAGE", "SUM", "MIN", "MAX"}
	if err := f.aggregate(functions[within(s.Int("aggregate_function", 1), 0, 0, 3)]); err != nil {
		return err
	}
	x, err := r.grow(s, f)
	if err != nil {
		return err
	}
	posts := []string{"NONE", "SOFTMAX", "LOGISTIC", "SOFTMAX_ZERO", "PROBIT"}
	s.attributes["post_transform"] = posts[within(s.Int("post_transform", 0), 0, 0, 4)]
	if x, err = r.transform(s, x); err != nil {
		return err
	}
	return r.finish(s, x, s.output(0))
}
