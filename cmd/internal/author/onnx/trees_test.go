package onnx

import (
	"encoding/json"
	"errors"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
)

// treeAttributes are the attributes of a node, as JSON.
type treeAttributes map[string]string

func (a treeAttributes) with(name, value string) treeAttributes {
	out := maps.Clone(a)
	out[name] = value
	return out
}

func classicNode(
	t testing.TB, op string, a treeAttributes, input string, outputs ...string,
) *format.NodeProto {
	t.Helper()
	n := &format.NodeProto{
		OpType: &op, Domain: new("ai.onnx.ml"), Input: []string{input}, Output: outputs,
	}
	for _, name := range slices.Sorted(maps.Keys(a)) {
		n.Attribute = append(n.Attribute, attributeOf(t, name, json.RawMessage(a[name])))
	}
	return n
}

// treeFile returns a model with the input x of 3 columns and the output y.
func treeFile(t testing.TB, nodes ...*format.NodeProto) []byte {
	t.Helper()
	version := int64(3)
	if nodes[len(nodes)-1].GetOpType() == "TreeEnsemble" {
		version = 5
	}
	model := new(format.ModelProto)
	if err := proto.Unmarshal(graphWith(t, 0, nil, nodes...), model); err != nil {
		t.Fatal(err)
	}
	model.OpsetImport = append(model.OpsetImport,
		&format.OperatorSetIdProto{Domain: new("ai.onnx.ml"), Version: &version})
	file, err := proto.Marshal(model)
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// categoryChain tests column 0 for the set {1, 4, 5} as onnxmltools writes it. Members go on to a
// test of column 1.
func categoryChain() treeAttributes {
	return treeAttributes{
		"nodes_treeids": "[0,0,0,0,0,0,0]", "nodes_nodeids": "[0,1,2,3,4,5,6]",
		"nodes_modes":      `["BRANCH_EQ","BRANCH_EQ","BRANCH_EQ","BRANCH_LEQ","LEAF","LEAF","LEAF"]`,
		"nodes_featureids": "[0,0,0,1,0,0,0]", "nodes_values": "[1.0,4,5,0.5,0,0,0]",
		"nodes_truenodeids": "[3,3,3,5,0,0,0]", "nodes_falsenodeids": "[1,2,4,6,0,0,0]",
		"target_treeids": "[0,0,0]", "target_nodeids": "[4,5,6]", "target_ids": "[0,0,0]",
		"target_weights": "[10.0,20,30]", "n_targets": "1",
	}
}

// sharedLeaves has two trees that share a leaf, an unused branch and an unused leaf. The first tree
// tests column 0 for the set {0, 2}, and the second tests column 1 for {7}.
func sharedLeaves() treeAttributes {
	return treeAttributes{
		"tree_roots": "[0,1]", "nodes_featureids": "[0,1,2]", "n_targets": "1",
		"nodes_modes":       `{"type":2,"shape":[3],"values":[6,6,0]}`,
		"nodes_splits":      `{"type":1,"shape":[3],"values":[0,0,0]}`,
		"membership_values": `{"type":1,"shape":[5],"values":[0,2,null,7,null]}`,
		"nodes_truenodeids": "[0,2,3]", "nodes_falsenodeids": "[1,1,1]",
		"nodes_trueleafs": "[1,1,1]", "nodes_falseleafs": "[1,1,1]",
		"nodes_missing_value_tracks_true": "[0,1,0]", "leaf_targetids": "[0,0,0,0,0]",
		"leaf_weights": `{"type":1,"shape":[5],"values":[1,10,100,1000,10000]}`,
	}
}

// TestTreeForms compares rare forms of ensembles with the answers of onnxruntime.
func TestTreeForms(t *testing.T) {
	const listed, indexed = "TreeEnsembleRegressor", "TreeEnsemble"
	nan := math.NaN()
	rows := []float64{1, 0, 0, 5, 1, 0, 2, 7, 0, 0, nan, 0, nan, 0, 0}
	for _, c := range []struct {
		name, op   string
		attributes treeAttributes
		want       []float64
	}{
		{"chain", listed, categoryChain(), []float64{20, 30, 10, 10, 10}},
		{
			"chain with missing values", listed,
			categoryChain().with("nodes_missing_value_tracks_true", "[1,1,1,0,0,0,0]"),
			[]float64{20, 30, 10, 10, 20},
		},
		{
			"shared subtree", listed, categoryChain().with("nodes_featureids", "[0,1,0,1,0,0,0]").
				with("nodes_values", "[1.0,7,5,0.5,0,0,0]").with("aggregate_function", `"AVERAGE"`),
			[]float64{20, 30, 30, 10, 10},
		},
		{
			"NaN is unequal", listed, categoryChain().with("nodes_modes",
				`["BRANCH_NEQ","BRANCH_LT","BRANCH_GT","BRANCH_LEQ","LEAF","LEAF","LEAF"]`),
			[]float64{20, 30, 30, 30, 20},
		},
		{"sets and shared leaves", indexed, sharedLeaves(), []float64{20, 20, 101, 101, 20}},
		{
			"average of shared leaves", indexed, sharedLeaves().with("aggregate_function", "0"),
			[]float64{10, 10, 50.5, 50.5, 10},
		},
		{
			"a single leaf", indexed,
			sharedLeaves().with("tree_roots", "[2]").with("nodes_falsenodeids", "[1,1,3]"),
			[]float64{1000, 1000, 1000, 1000, 1000},
		},
	} {
		m := mustRead(t, treeFile(t, classicNode(t, c.op, c.attributes, "x", "y")))
		if got := outputOf(t, m, rows...); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}

func TestChainBecomesSet(t *testing.T) {
	m := mustRead(t, treeFile(t, classicNode(t, "TreeEnsembleRegressor", categoryChain(), "x", "y")))
	tree := m.Nodes[0].Forest.Trees[0]
	if len(tree) != 5 || !slices.Equal(tree[0].Members, []float64{1, 4, 5}) {
		t.Errorf("the tree is %+v", tree)
	}
}

func TestZeroAsMissing(t *testing.T) {
	blank := classicNode(t, "Imputer", treeAttributes{"replaced_value_float": "0.0"}, "x", "sparse")
	blank.Attribute = append(blank.Attribute, &format.AttributeProto{
		Name: new("imputed_value_floats"), Type: format.AttributeProto_FLOATS.Enum(),
		Floats: []float32{float32(math.NaN())},
	})
	m := mustRead(t, treeFile(t, blank,
		classicNode(t, "TreeEnsembleRegressor", categoryChain(), "sparse", "y")))
	if got := outputOf(t, m, 1, 0, 0, 1, 0.25, 0); !slices.Equal(got, []float64{30, 20}) {
		t.Errorf("got %v, want [30 20]", got)
	}
	if in := m.Nodes[len(m.Nodes)-1].Inputs[0]; in != "x" {
		t.Errorf("the trees read %s, want x", in)
	}
}

// TestTiedVotes checks that a tie goes to the first class, although float32(0.1) is above 0.1.
func TestTiedVotes(t *testing.T) {
	ten, zeros := "[0,1,2,3,4,5,6,7,8,9]", "[0,0,0,0,0,0,0,0,0,0]"
	m := mustRead(t, treeFile(t, classicNode(t, "TreeEnsembleClassifier", treeAttributes{
		"nodes_treeids": ten, "nodes_nodeids": zeros, "nodes_featureids": zeros,
		"nodes_modes":       `["LEAF"` + strings.Repeat(`,"LEAF"`, 9) + "]",
		"nodes_values":      "[0.0,0,0,0,0,0,0,0,0,0]",
		"nodes_truenodeids": zeros, "nodes_falsenodeids": zeros,
		"class_treeids": ten, "class_nodeids": zeros, "class_ids": zeros,
		"class_weights": "[0.1,0.1,0.1,0.1,0.1,0,0,0,0,0]", "classlabels_int64s": "[3,4]",
	}, "x", "y")))
	if got := outputOf(t, m, 0, 0, 0); !slices.Equal(got, []float64{3}) {
		t.Errorf("the label is %v, want 3", got)
	}
}

func TestInvalidTrees(t *testing.T) {
	for want, a := range map[string]treeAttributes{
		"form a cycle":       categoryChain().with("nodes_falsenodeids", "[1,2,0,6,0,0,0]"),
		"a child of node 3":  categoryChain().with("nodes_falsenodeids", "[1,2,4,9,0,0,0]"),
		"is not a leaf":      categoryChain().with("target_nodeids", "[3,5,6]"),
		"adds to target 1":   categoryChain().with("target_ids", "[0,1,0]"),
		"function MAX is no": categoryChain().with("aggregate_function", `"MAX"`),
	} {
		refused(t, treeFile(t, classicNode(t, "TreeEnsembleRegressor", a, "x", "y")), want)
	}
	for want, a := range map[string]treeAttributes{
		"tree_roots lists":           sharedLeaves().with("tree_roots", "[3]"),
		"a child of node 0":          sharedLeaves().with("nodes_truenodeids", "[-1,2,3]"),
		"invalid aggregate_function": sharedLeaves().with("aggregate_function", "-1"),
		"has fewer sets": sharedLeaves().with("membership_values",
			`{"type":1,"shape":[2],"values":[0,null]}`),
	} {
		refused(t, treeFile(t, classicNode(t, "TreeEnsemble", a, "x", "y")), want)
	}
}

// TestSharedSubtreesAreBounded reads 100 nodes that stand for more than 2^60.
func TestSharedSubtreesAreBounded(t *testing.T) {
	g := &treeGraph{nodes: make([]Branch, 100), roots: []int{0}}
	for i := range len(g.nodes) - 2 {
		g.nodes[i] = Branch{Test: "<", Yes: i + 1, No: i + 2}
	}
	if _, err := g.forest(newRunner(runLimits(), 1), 1); !errors.Is(err, ErrLimit) {
		t.Errorf("the error is %v, want ErrLimit", err)
	}
}

// FuzzTreeGraph checks that the trees of a graph answer as the graph does.
func FuzzTreeGraph(f *testing.F) {
	f.Add([]byte{1, 3, 1, 5, 3, 2, 9, 3, 4, 2, 4, 5, 0, 0, 0, 0, 0, 0})
	f.Add([]byte{1, 2, 1, 5, 2, 2, 0, 0, 0})
	f.Add([]byte{1, 0, 0})
	f.Fuzz(func(t *testing.T, data []byte) {
		n := len(data) / 3
		g := &treeGraph{nodes: make([]Branch, n), roots: make([]int, min(n, 1))}
		for i := range g.nodes {
			kind := data[3*i]
			g.nodes[i] = Branch{
				Test: []string{"", "==", "<", "in"}[kind%4], Edge: float64(kind / 4 % 4),
				Members: []float64{float64(kind / 16 % 4)}, MissingYes: kind >= 128,
				Yes: int(data[3*i+1]) % n, No: int(data[3*i+2]) % n,
			}
			g.weights = append(g.weights, leafWeight{node: i, value: float64(i)})
		}
		trees, err := g.forest(newRunner(smallLimits(), 1), 1)
		if err != nil {
			return
		}
		for _, v := range []float64{0, 1, 2, 3, math.NaN()} {
			got, _ := trees.leaf(trees.Trees[0], []float64{v})
			want, _ := trees.leaf(g.nodes, []float64{v})
			if !slices.Equal(got.Adds, want.Adds) {
				t.Errorf("%v reaches leaf %v, want %v", v, got.Adds, want.Adds)
			}
		}
	})
}
