package onnx

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
)

// smallLimits let a model of one page pass, and end a hostile one in milliseconds.
func smallLimits() limits { return limits{tensor: 1 << 16, alive: 1 << 20, work: 1 << 22} }

// FuzzRead reads changed files of every operator, and evaluates the valid ones.
func FuzzRead(f *testing.F) {
	for _, c := range operatorCases(f) {
		f.Add(c.file(f))
	}
	for _, file := range graphSeeds(f) {
		f.Add(file)
	}
	dir := f.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "w"), make([]byte, 16), 0o600); err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		m, err := read(file, dir, newRunner(smallLimits(), 1))
		if err != nil {
			if !errors.Is(err, ErrFile) {
				t.Fatalf("an error of another kind: %v", err)
			}
			return
		}
		r := newRunner(smallLimits(), 2)
		given, want := map[string]*Tensor{}, []string{}
		for _, v := range m.Inputs {
			for i, n := range v.Shape {
				if n < 0 {
					v.Shape[i] = 3
				}
			}
			shape := append([]int{2}, v.Shape...)
			size, err := r.allow(shape)
			if err != nil {
				return
			}
			given[v.Name] = &Tensor{Shape: shape}
			if v.Type == Text {
				given[v.Name].Texts = make([]string, size)
			} else {
				given[v.Name].Values = make([]float64, size)
			}
		}
		for _, v := range m.Outputs {
			want = append(want, v.Name)
		}
		_, _ = m.runBatches(r.next(2), given, want, max(1, m.batch)) // it must not panic
		answer, err := m.run(r, given, want)
		for name, tensor := range answer {
			if err := tensor.check(); err != nil {
				t.Fatalf("the output %q: %v", name, err)
			}
		}
		if err == nil && len(answer) == 0 && len(want) > 0 {
			t.Fatal("there is no answer, and no error")
		}
	})
}

// graphSeeds returns files with several nodes: with external data, with a fixed batch size, with a
// branch behind arithmetic, and with sizes that are computed.
func graphSeeds(f *testing.F) [][]byte {
	f.Helper()
	weights := []*format.TensorProto{
		storedIn("w", []int64{3}, "location", "w", "offset", "4", "length", "12"),
		integersOf("flat", 12), integersOf("back", 4, 3),
	}
	return [][]byte{
		graphWith(f, 1, weights, nodeOf("MatMul", "y", "x", "w")),
		graphWith(f, 4, weights, nodeOf("Reshape", "a", "x", "flat"),
			nodeOf("Reshape", "y", "a", "back")),
		graphWith(f, 0, weights, nodeOf("Sub", "a", "x", "w"), nodeOf("Less", "b", "a", "w"),
			nodeOf("Where", "y", "b", "a", "x")),
		graphWith(f, 0, weights, nodeOf("Shape", "s", "x"), nodeOf("Expand", "y", "w", "s")),
		graphWith(f, 0, weights, nodeOf("Concat", "a", "x", ""), nodeOf("Shape", "y", "")),
	}
}

// graphOf returns the file of a model with one input x of 3 columns and the output y.
func graphOf(t *testing.T, nodes ...*format.NodeProto) []byte {
	t.Helper()
	return graphWith(t, 0, nil, nodes...)
}

func modelOf(t testing.TB, graph *format.GraphProto) []byte {
	t.Helper()
	data, err := proto.Marshal(&format.ModelProto{
		Graph: graph, OpsetImport: []*format.OperatorSetIdProto{{Version: new(int64(18))}},
	})
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func nodeOf(op, output string, inputs ...string) *format.NodeProto {
	return &format.NodeProto{
		OpType: &op, Name: new("my " + op), Input: inputs, Output: []string{output},
	}
}

func weightsOf(name string, shape []int64, values ...float32) *format.TensorProto {
	return &format.TensorProto{
		Name: &name, Dims: shape, FloatData: values,
		DataType: new(int32(format.TensorProto_FLOAT)),
	}
}

func refused(t *testing.T, file []byte, texts ...string) {
	t.Helper()
	_, err := Read(file)
	if err == nil {
		t.Fatal("the file was read")
	}
	for _, text := range texts {
		if !strings.Contains(err.Error(), text) {
			t.Errorf("the error lacks %q: %v", text, err)
		}
	}
}

// TestSmallFileAsksForMuch has files of a few bytes that ask for terabytes.
func TestSmallFileAsksForMuch(t *testing.T) {
	long := weightsOf("n", []int64{2}, 1<<21, 1<<21)
	long.DataType = new(int32(format.TensorProto_INT64))
	long.FloatData, long.Int64Data = nil, []int64{1 << 21, 1 << 21}
	filled := modelOf(t, &format.GraphProto{
		Initializer: []*format.TensorProto{long},
		Node:        []*format.NodeProto{nodeOf("ConstantOfShape", "y", "n")},
	})
	refused(t, filled, "my ConstantOfShape", "more than 67108864 elements")
	refused(t, modelOf(t, &format.GraphProto{
		Initializer: []*format.TensorProto{weightsOf("w", []int64{1 << 40, 1 << 40})},
		Node:        []*format.NodeProto{nodeOf("Relu", "y", "w")},
	}), `the weights "w"`, "has more than 67108864 elements")
	// Two bytes are an empty node, which takes hundreds in memory.
	many := make([]*format.NodeProto, nodesMax+1)
	for i := range many {
		many[i] = &format.NodeProto{}
	}
	refused(t, modelOf(t, &format.GraphProto{Node: many}), "more than 10000 nodes")
	// So are empty weights; there are six megabytes of them.
	weights := protowire.AppendBytes(protowire.AppendTag(nil, 5, protowire.BytesType), nil)
	empty := bytes.Repeat(weights, 3<<20)
	refused(t, protowire.AppendBytes(protowire.AppendTag(nil, 7, protowire.BytesType), empty),
		"more than 1024 MB of memory")
	nested := &format.GraphProto{}
	for range 30 {
		nested = &format.GraphProto{Node: []*format.NodeProto{{
			Attribute: []*format.AttributeProto{{G: nested}},
		}}}
	}
	refused(t, modelOf(t, nested), "nested more than 48 deep")
}

// TestWorkIsCounted has a product of matrices that are small and would take years.
func TestWorkIsCounted(t *testing.T) {
	r := newRunner(runLimits(), 1)
	a := &Tensor{Shape: []int{1 << 13, 1 << 13}}
	b := &Tensor{Shape: []int{1 << 13, 1 << 13}}
	for range 2 {
		r.alive = 0
		r.work = r.limits.work - 1<<38
		if _, err := r.matMul(a, b); !errors.Is(err, ErrLimit) {
			t.Fatalf("a product of 2^39 multiplications: %v", err)
		}
	}
}

// TestMemoryIsCounted has a chain whose tensors are needed one at a time, and the same tensors
// needed all at once.
func TestMemoryIsCounted(t *testing.T) {
	var chain, wide []*format.NodeProto
	names := []string{}
	last := "x"
	for name := range strings.SplitSeq("abcdefghij", "") {
		chain = append(chain, nodeOf("Relu", name, last))
		wide = append(wide, nodeOf("Relu", name, "x"))
		last = name
		names = append(names, name)
	}
	run := func(nodes []*format.NodeProto) error {
		m, err := Read(graphOf(t, nodes...))
		if err != nil {
			t.Fatal(err)
		}
		r := newRunner(limits{tensor: 1 << 10, alive: 100, work: 1 << 20}, 10)
		x := &Tensor{Shape: []int{10, 3}, Values: make([]float64, 30)}
		_, err = m.run(r, map[string]*Tensor{"x": x}, []string{"y"})
		return err
	}
	if err := run(append(chain, nodeOf("Relu", "y", last))); err != nil {
		t.Errorf("one tensor after the other: %v", err)
	}
	if err := run(append(wide, nodeOf("Sum", "y", names...))); !errors.Is(err, ErrLimit) {
		t.Errorf("ten tensors at a time: %v", err)
	}
}

func TestErrorsNameAllCauses(t *testing.T) {
	unknown := graphOf(t, nodeOf("NoSuchThing", "a", "x"), nodeOf("Relu", "b", "a"),
		nodeOf("Neither", "y", "b"))
	refused(t, unknown, `NoSuchThing ("my NoSuchThing"): unsupported operator`,
		`Neither ("my Neither")`)
	refused(t, graphOf(t, nodeOf("Relu", "y", "z")), `no node produces its input "z"`)
	refused(t, graphOf(t, nodeOf("Relu", "a", "b"), nodeOf("Relu", "b", "a"),
		nodeOf("Relu", "y", "a")), "has a cycle")
	external := weightsOf("w", []int64{3})
	external.ExternalData = []*format.StringStringEntryProto{
		{Key: new("location"), Value: new("w.bin")},
	}
	refused(t, modelOf(t, &format.GraphProto{
		Initializer: []*format.TensorProto{external},
		Node:        []*format.NodeProto{nodeOf("Relu", "y", "w")},
	}), `the file "w.bin"`, "external_data=False")
	refused(t, []byte("{\"this\": \"is JSON\"}"), "not an ONNX file")
	refused(t, nil, "no graph")
	nameless := &format.GraphProto{
		Input:  []*format.ValueInfoProto{valueOf("x", &sample{Type: 1})},
		Output: []*format.ValueInfoProto{valueOf("", &sample{Type: 1})},
		Node:   []*format.NodeProto{nodeOf("Relu", "y", "x")},
	}
	refused(t, modelOf(t, nameless), "an output has no name")
}

// TestUnknownEnd reads a model whose last node alone is not known, and runs it up to there.
func TestUnknownEnd(t *testing.T) {
	graph := &format.GraphProto{
		Initializer: []*format.TensorProto{weightsOf("w", []int64{3, 1}, 1, 2, 3)},
		Input:       []*format.ValueInfoProto{valueOf("x", &sample{Type: 1, Shape: []int64{1, 3}})},
		Output:      []*format.ValueInfoProto{valueOf("y", &sample{Type: 1, Shape: []int64{1, 1}})},
		Node:        []*format.NodeProto{nodeOf("MatMul", "a", "x", "w"), nodeOf("Strange", "y", "a")},
	}
	m, err := Read(modelOf(t, graph))
	if err != nil {
		t.Fatal(err)
	}
	if len(m.Unknown) != 1 || m.Unknown[0].Op != "Strange" {
		t.Errorf("unknown nodes: %v", m.Unknown)
	}
	x := map[string]*Tensor{"x": {Shape: []int{2, 3}, Values: []float64{1, 1, 1, 0, 0, 2}}}
	answer, err := m.Run(x, "a")
	if err != nil || answer["a"].Values[0] != 6 || answer["a"].Values[1] != 6 {
		t.Errorf("up to there: %v, %v", answer["a"], err)
	}
	if _, err := m.Run(x, ""); err == nil {
		t.Error("a tensor without a name was found")
	}
	if _, err := m.Run(x, "y"); err == nil || !strings.Contains(err.Error(), "my Strange") {
		t.Errorf("behind it: %v", err)
	}
	graph.Node = append(graph.Node[1:], nodeOf("MatMul", "z", "y", "w"))
	graph.Node[0].Input = []string{"x"}
	refused(t, modelOf(t, graph), "my Strange")
}

// TestOpenSizes finds the number of columns by the weights, and takes a file that was written for
// one row for several.
func TestOpenSizes(t *testing.T) {
	shape := weightsOf("s", []int64{2})
	shape.DataType, shape.Int64Data = new(int32(format.TensorProto_INT64)), []int64{1, 3}
	input := valueOf("x", &sample{Type: 1, Shape: []int64{1, 0}})
	dims := input.GetType().GetTensorType().GetShape().GetDim()
	dims[0].Value = &format.TensorShapeProto_Dimension_DimValue{DimValue: 1}
	graph := &format.GraphProto{
		Initializer: []*format.TensorProto{weightsOf("w", []int64{3, 1}, 1, 2, 3), shape},
		Input:       []*format.ValueInfoProto{input},
		Output:      []*format.ValueInfoProto{valueOf("y", &sample{Type: 1, Shape: []int64{1, 1}})},
		Node: []*format.NodeProto{
			nodeOf("Relu", "a", "x"), nodeOf("Reshape", "b", "a", "s"), nodeOf("MatMul", "y", "b", "w"),
		},
	}
	for _, width := range []int64{0, 3} {
		dims[1].Value = &format.TensorShapeProto_Dimension_DimValue{DimValue: width}
		m, err := Read(modelOf(t, graph))
		if err != nil {
			t.Fatal(err)
		}
		if width == 3 && m.batch != 0 {
			t.Error("a shape for one row was not opened")
		}
		x := &Tensor{Shape: []int{2, 3}, Values: []float64{1, 1, 1, 0, 0, 2}}
		answer, err := m.Run(map[string]*Tensor{"x": x}, "y")
		if err != nil || len(answer["y"].Values) != 2 || answer["y"].Values[1] != 6 {
			t.Errorf("%v: %v", answer["y"], err)
		}
	}
	graph.Node = []*format.NodeProto{nodeOf("Relu", "a", "x"), nodeOf("MatMul", "y", "a", "w")}
	dims[1].Value = &format.TensorShapeProto_Dimension_DimValue{DimValue: 0}
	if m, err := Read(modelOf(t, graph)); err != nil || m.Inputs[0].Shape[0] != 3 {
		t.Errorf("the columns that the weights need: %+v, %v", m, err)
	}
}
