package onnx

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
)

// messagesOf returns the error of a file, or else its warnings and notes.
func messagesOf(m *Model, err error) string {
	if err != nil {
		return err.Error()
	}
	return strings.Join(slices.Concat(m.Warnings, m.Notes), "\n")
}

// layersAndTrees returns a valid model with weights, attributes and trees.
func layersAndTrees(t *testing.T) *format.ModelProto {
	t.Helper()
	model := new(format.ModelProto)
	file := treeFile(t, with(t, nodeOf("Gemm", "a", "x", "w"), "alpha=2.0"),
		with(t, nodeOf("LeakyRelu", "c", "a"), "alpha=0.5"),
		classicNode(t, "TreeEnsembleRegressor", categoryChain(), "c", "d"), nodeOf("Add", "y", "d", "b"))
	if err := proto.Unmarshal(file, model); err != nil {
		t.Fatal(err)
	}
	model.Graph.Initializer = []*format.TensorProto{
		weightsOf("w", []int64{3, 2}, 1, 2, 3, 4, 5, 6), weightsOf("b", []int64{1}, 7),
	}
	return model
}

// TestEveryElementCounts adds one element to a valid file. Each change returns its name.
func TestEveryElementCounts(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var (
		g *format.GraphProto
		n *format.NodeProto
		w *format.TensorProto
		a *format.AttributeProto
	)
	changes := []func() string{
		func() string { with(t, n, "surplus=1"); return "surplus" },
		func() string { n.Attribute = append(n.Attribute, a); return a.GetName() },
		func() string { a.Tp = new(format.TypeProto); return a.GetName() },
		func() string {
			n.Attribute = append(n.Attribute, &format.AttributeProto{
				Name: new("body"), Type: format.AttributeProto_GRAPH.Enum(), G: new(format.GraphProto),
			})
			return "body"
		},
		func() string { with(t, g.GetNode()[0], "transB=1.0"); return "transB" },
		func() string { g.Initializer = append(g.Initializer, w); return `"` + w.GetName() },
		func() string {
			g.Initializer = append(g.Initializer, weightsOf("spare", nil, 1))
			return "spare"
		},
		func() string { g.Node = append(g.Node, nodeOf("Tanh", "spare", "a")); return "my Tanh" },
		func() string { w.FloatData = append(w.FloatData, 1); return `"` + w.GetName() },
		func() string { w.DoubleData = []float64{1}; return "double_data" },
		func() string { w.RawData = make([]byte, 4*len(w.GetFloatData())); return "float_data" },
		func() string {
			message := []proto.Message{g, n, w, a}[random.IntN(4)].ProtoReflect()
			message.SetUnknown(append(protowire.AppendTag(nil, 99, protowire.VarintType), 1))
			return "field 99"
		},
	}

	for i := range 10 * len(changes) {
		model := layersAndTrees(t)
		valid, _ := proto.Marshal(model)
		if got := messagesOf(Read(valid)); got != "" {
			t.Fatalf("the valid file: %s", got)
		}

		g = model.GetGraph()
		n, w = g.GetNode()[random.IntN(3)], g.GetInitializer()[random.IntN(2)]
		a = n.GetAttribute()[random.IntN(len(n.GetAttribute()))]
		want := changes[i%len(changes)]()

		file, _ := proto.Marshal(model)
		if got := messagesOf(Read(file)); !strings.Contains(got, want) {
			t.Errorf("change %d: got %q, want %q", i%len(changes), got, want)
		}
	}
}

func TestJoinedFiles(t *testing.T) {
	first := graphOf(t, nodeOf("Relu", "y", "x"))
	other := modelOf(t, &format.GraphProto{Node: []*format.NodeProto{nodeOf("Tanh", "z", "x")}})
	for _, second := range [][]byte{first, other} {
		got := messagesOf(Read(slices.Concat(first, second)))
		if !strings.Contains(got, "several models") {
			t.Errorf("got %q", got)
		}
	}
}

// TestIntegerForFloat has an attribute as onnx.helper.make_node writes alpha=2.
func TestIntegerForFloat(t *testing.T) {
	m := mustRead(t, graphOf(t, with(t, nodeOf("LeakyRelu", "y", "x"), "alpha=2")))
	if got := outputOf(t, m, -1, 0, 1); !slices.Equal(got, []float64{-2, 0, 1}) {
		t.Errorf("got %v, want -2, 0 and 1", got)
	}
}

func TestUnusedExternalData(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "model.onnx")
	for _, c := range []struct {
		size    int
		entries []string
		want    string
	}{
		{12, nil, ""},
		{24, nil, `12 of the 24 bytes of "w.data"`},
		{16, []string{"offset", "4"}, `4 of the 16 bytes of "w.data"`},
		{12, []string{"ofset", "4"}, `"ofset"`},
		{12, []string{"offset", "4", "offset", "0"}, `"offset"`},
	} {
		w := storedIn("w", []int64{3, 1}, append(c.entries, "location", "w.data")...)
		file := graphWith(t, 0, []*format.TensorProto{w}, nodeOf("MatMul", "y", "x", "w"))
		for name, data := range map[string][]byte{"model.onnx": file, "w.data": make([]byte, c.size)} {
			if err := os.WriteFile(filepath.Join(dir, name), data, 0o600); err != nil {
				t.Fatal(err)
			}
		}

		got := messagesOf(ReadFile(t.Context(), path))
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
