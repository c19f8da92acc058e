package onnx

import (
	"context"
	"errors"
	"slices"
	"testing"

	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
)

// graphWith returns a file with the output y and an input x of 3 columns. A batch of 0 is open.
func graphWith(
	t testing.TB, batch int64, weights []*format.TensorProto, nodes ...*format.NodeProto,
) []byte {
	t.Helper()
	shape := &sample{Type: int32(format.TensorProto_FLOAT), Shape: []int64{1, 3}}
	x := valueOf("x", shape)
	x.GetType().GetTensorType().GetShape().Dim[0].Value = &format.TensorShapeProto_Dimension_DimValue{
		DimValue: batch,
	}
	return modelOf(t, &format.GraphProto{
		Initializer: weights, Node: nodes,
		Input: []*format.ValueInfoProto{x}, Output: []*format.ValueInfoProto{valueOf("y", shape)},
	})
}

func integersOf(name string, values ...int64) *format.TensorProto {
	return &format.TensorProto{
		Name: &name, Dims: []int64{int64(len(values))}, Int64Data: values,
		DataType: new(int32(format.TensorProto_INT64)),
	}
}

func mustRead(t *testing.T, file []byte) *Model {
	t.Helper()
	m, err := Read(file)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// outputOf returns y for rows of 3 columns.
func outputOf(t *testing.T, m *Model, x ...float64) []float64 {
	t.Helper()
	answer, err := m.Run(map[string]*Tensor{"x": {Shape: []int{len(x) / 3, 3}, Values: x}}, "y")
	if err != nil {
		t.Fatal(err)
	}
	return answer["y"].Values
}

// wideModel sums each row by way of a tensor of 3,000 elements a row.
func wideModel(t *testing.T) *Model {
	t.Helper()
	return mustRead(t, graphWith(t, 0,
		[]*format.TensorProto{integersOf("times", 1, 1000), integersOf("axes", 1)},
		nodeOf("Tile", "a", "x", "times"), nodeOf("ReduceSum", "b", "a", "axes"),
		nodeOf("Squeeze", "y", "b")))
}

func TestBatches(t *testing.T) {
	m, x := wideModel(t), ramp(1000, 3)
	given := map[string]*Tensor{"x": x}
	size := m.batchSize(newRunner(runLimits(), 1000), given, []string{"y"})
	if size*3000 > batchElements || size < 100 {
		t.Errorf("batches of %d rows", size)
	}
	// The limits leave no room for all rows at once, and the last batch has one row.
	r := newRunner(limits{tensor: 1 << 20, alive: 1 << 20, work: 1 << 30}, 1000)
	answer, err := m.runBatches(r, given, []string{"y", "x"}, 333)
	if err != nil {
		t.Fatal(err)
	}
	var want []float64
	for row := range slices.Chunk(x.Values, 3) {
		want = append(want, 1000*sum(row))
	}
	if !slices.Equal(answer["y"].Values, want) || !slices.Equal(outputOf(t, m, x.Values...), want) {
		t.Error("the sums differ")
	}
}

func TestFixedBatch(t *testing.T) {
	for _, c := range []struct {
		batch, want int
		through     []int64
	}{
		{1, 0, []int64{1, 3, 1}},
		{4, 0, []int64{4, 3, 1}},
		{1, 1, []int64{3}}, // these shapes hide the batch axis
		{4, 4, []int64{12}},
	} {
		m := mustRead(t, graphWith(t, int64(c.batch),
			[]*format.TensorProto{integersOf("s", c.through...), integersOf("back", int64(c.batch), 3)},
			nodeOf("Reshape", "a", "x", "s"), nodeOf("Abs", "b", "a"), nodeOf("Reshape", "y", "b", "back")))
		if m.batch != c.want {
			t.Errorf("%+v: the batch size is %d", c, m.batch)
		}
		for _, rows := range []int{1, 4, 7} {
			x := ramp(rows, 3).Values
			want := slices.Clone(x)
			for i, v := range want {
				want[i] = max(v, -v)
			}
			if got := outputOf(t, m, x...); !slices.Equal(got, want) {
				t.Errorf("%+v, %d rows: got %v, want %v", c, rows, got, want)
			}
		}
	}
}

func TestCancel(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := wideModel(t).RunContext(ctx, map[string]*Tensor{"x": ramp(1000, 3)}, "y")
	if !errors.Is(err, context.Canceled) {
		t.Errorf("a cancelled evaluation: %v", err)
	}
	// One long step looks at the context too.
	r := newRunner(runLimits(), 1)
	r.stopped = ctx.Err
	if _, err := r.matMul(ramp(4, 4), ramp(4, 4)); !errors.Is(err, context.Canceled) {
		t.Errorf("a cancelled product: %v", err)
	}
}
