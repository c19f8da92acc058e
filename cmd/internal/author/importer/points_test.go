package importer_test

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/learn"
	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
)

// plane builds a model of the two columns u and v, which are its input "X".
type plane struct{ nodes []*format.NodeProto }

// op adds a node with the given inputs and attributes, and returns the name of its output. An input
// is a name, a constant number, or a constant list.
func (p *plane) op(op string, arguments ...any) string {
	n := node(op, "", nil, nil)
	if slices.Contains([]string{
		"ArrayFeatureExtractor", "Scaler", "SVMClassifier", "TreeEnsembleRegressor",
	}, op) {
		n.Domain = new("ai.onnx.ml")
	}
	for _, argument := range arguments {
		switch a := argument.(type) {
		case string:
			n.Input = append(n.Input, a)
		case float64:
			n.Input = append(n.Input, p.constant("c", reals(float32(a))))
		case []float32:
			n.Input = append(n.Input, p.constant("c", reals(a...), int64(len(a))))
		case []int64:
			n.Input = append(n.Input, p.constant("c", shapeOf(a...), int64(len(a))))
		case *format.AttributeProto:
			n.Attribute = append(n.Attribute, a)
		}
	}
	n.Output = []string{fmt.Sprintf("t%d", len(p.nodes))}
	p.nodes = append(p.nodes, n)
	return n.GetOutput()[0]
}

func (p *plane) constant(prefix string, t *format.TensorProto, shape ...int64) string {
	name := fmt.Sprint(prefix, len(p.nodes))
	p.nodes = append(p.nodes, constant(name, t, shape...))
	return name
}

// dense multiplies a tensor with a matrix that has a column for each bias, and adds the biases.
func (p *plane) dense(in string, weights []float32, biases ...float32) string {
	matrix := p.constant("w", reals(weights...), int64(len(weights)/len(biases)), int64(len(biases)))
	return p.op("Add", p.op("MatMul", in, matrix), biases)
}

func integer(name string, v int64) *format.AttributeProto {
	return &format.AttributeProto{Name: &name, Type: format.AttributeProto_INT.Enum(), I: &v}
}

// bytes returns the model's file. Each output is declared with one column.
func (p *plane) bytes(outputs ...string) []byte {
	graph := &format.GraphProto{
		Node: p.nodes, Input: []*format.ValueInfoProto{value("X", format.TensorProto_FLOAT, 2)},
	}
	for _, name := range outputs {
		graph.Output = append(graph.Output, value(name, format.TensorProto_FLOAT, 1))
	}
	raw, err := proto.Marshal(&format.ModelProto{
		Graph: graph, OpsetImport: []*format.OperatorSetIdProto{
			{Version: new(int64(17))}, {Domain: new("ai.onnx.ml"), Version: new(int64(3))},
		},
	})
	if err != nil {
		panic(err)
	}
	return raw
}

// options writes the model and a table, and returns the default options for them.
func (p *plane) options(t *testing.T, table string, outputs ...string) spec.Options {
	t.Helper()
	return writeInputs(t, p.bytes(outputs...), table)
}

func writeInputs(t *testing.T, model []byte, table string) spec.Options {
	t.Helper()
	dir := t.TempDir()
	o := spec.Options{
		Model: filepath.Join(dir, "model.onnx"), Data: filepath.Join(dir, "rows.csv"), Out: dir,
		Agree: spec.DefaultAgree,
	}
	for path, content := range map[string][]byte{o.Model: model, o.Data: []byte(table)} {
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return o
}

// scatter returns n points with coordinates from -2 to 2.
func scatter(n int) [][2]float64 {
	random := learn.NewRandom(5)
	out := make([][2]float64, n)
	for i := range out {
		for c := range out[i] {
			out[i][c] = math.Round(4000*random.Float64()-2000) / 1000
		}
	}
	return out
}

// tableOf returns a table of points. If more names further columns, cells returns their cells.
func tableOf(points [][2]float64, more string, cells func(u, v float64) string) string {
	var b strings.Builder
	b.WriteString(strings.TrimSuffix("u,v,"+more, ",") + "\n")
	for _, p := range points {
		fmt.Fprintf(&b, "%v,%v", p[0], p[1])
		if more != "" {
			b.WriteString("," + cells(p[0], p[1]))
		}
		b.WriteString("\n")
	}
	return strings.ReplaceAll(b.String(), "NaN", "")
}

func converted(t *testing.T, o spec.Options) *importer.Draft {
	t.Helper()
	d, err := importer.Convert(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func askAt(t *testing.T, d *importer.Draft, u, v float64) hostcall.Answer {
	t.Helper()
	a, err := d.Ask(fmt.Sprintf(`{"features": {"u": %v, "v": %v}}`, u, v))
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func logistic(x float64) float64 { return 1 / (1 + math.Exp(-x)) }

// classifier ends a model of two classes as skl2onnx does, and returns its label and probabilities.
func (p *plane) classifier(logit string) (label, probabilities string) {
	second := p.op("Sigmoid", logit)
	probabilities = p.op("Concat", p.op("Sub", 1.0, second), second, integer("axis", 1))
	return p.op("ArgMax", probabilities, integer("axis", 1)), probabilities
}

// diamond adds a network whose only output is 3(|u| + |v|) - 6.
func (p *plane) diamond() string {
	hidden := p.op("Relu", p.dense("X", []float32{1, -1, 0, 0, 0, 0, 1, -1}, 0, 0, 0, 0))
	return p.dense(hidden, []float32{3, 3, 3, 3}, -6)
}

func diamondAt(u, v float64) float64 { return 3*(math.Abs(u)+math.Abs(v)) - 6 }

// stumps adds a tree of one split on the first feature for each threshold. A tree adds 1 unless the
// feature is below its threshold.
func (p *plane) stumps(features string, thresholds ...float32) string {
	var trees, ids, yes, no, leafTrees, leaves []int64
	var modes []string
	var edges, weights []float32
	for i, threshold := range thresholds {
		tree := int64(i)
		trees, ids = append(trees, tree, tree, tree), append(ids, 0, 1, 2)
		yes, no = append(yes, 1, 0, 0), append(no, 2, 0, 0)
		modes, edges = append(modes, "BRANCH_LT", "LEAF", "LEAF"), append(edges, threshold, 0, 0)
		leafTrees, leaves = append(leafTrees, tree, tree), append(leaves, 1, 2)
		weights = append(weights, 0, 1)
	}
	return p.op("TreeEnsembleRegressor", features, integer("n_targets", 1),
		wholes("nodes_treeids", trees...), wholes("nodes_nodeids", ids...),
		wholes("nodes_featureids", make([]int64, len(ids))...), wholes("nodes_truenodeids", yes...),
		wholes("nodes_falsenodeids", no...), floats("nodes_values", edges...),
		texts("nodes_modes", modes...), wholes("target_treeids", leafTrees...),
		wholes("target_nodeids", leaves...), wholes("target_ids", make([]int64, len(leaves))...),
		floats("target_weights", weights...))
}
