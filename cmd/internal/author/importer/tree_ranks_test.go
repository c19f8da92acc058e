package importer_test

import (
	"math"
	"os"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
)

// day is a date that a float32 rounds down.
const day = 20261205

// dayTrees returns trees that answer 1 after day, plus 10 if column 1 exceeds 0.1, and rows.
func dayTrees() (trees []*split, rows [][]float64) {
	trees = []*split{
		{mode: "LEQ", threshold: day, missingYes: true, yes: leafOf(0), no: leafOf(1)},
		{mode: "LEQ", column: 1, threshold: 0.1, yes: leafOf(0), no: leafOf(10)},
	}
	for i := range 60 {
		rows = append(rows, []float64{float64(day - 5 + i%11), float64(i%7) / 20, 0})
	}
	return trees, rows
}

// widenFile gives the file of one node of trees a float64 input, and these thresholds.
func widenFile(t *testing.T, path string, thresholds ...float64) {
	t.Helper()
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var m format.ModelProto
	if err := proto.Unmarshal(raw, &m); err != nil {
		t.Fatal(err)
	}
	m.Graph.Input[0] = value("X", format.TensorProto_DOUBLE, treeColumns)
	for _, a := range m.GetGraph().GetNode()[0].GetAttribute() {
		if a.GetName() == "nodes_values" {
			a.Name, a.Type = new("nodes_values_as_tensor"), format.AttributeProto_TENSOR.Enum()
			a.Floats, a.T = nil, &format.TensorProto{
				DataType: new(int32(format.TensorProto_DOUBLE)), Dims: []int64{int64(len(thresholds))},
				DoubleData: thresholds,
			}
		}
	}
	if raw, err = proto.Marshal(&m); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, raw, 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestThresholdsOf64Bits(t *testing.T) {
	t.Parallel()
	trees, rows := dayTrees()
	want := func(row []float64) []float64 {
		return []float64{float64(btoi(row[0] > day) + 10*btoi(!(row[1] <= 0.1)))}
	}
	later := [][]float64{
		{day, 0.1, 0},
		{math.Nextafter(day, 1e9), math.Nextafter(0.1, 1), 0},
		{day - 1, math.Nextafter(0.1, 0), 0},
		{math.NaN(), math.NaN(), 0},
		{math.MaxFloat64, -math.MaxFloat64, 0},
	}
	for _, edges := range []string{"model", "walk"} {
		o := treeOptions(t, rows, regressor(trees, "X", "p"))
		widenFile(t, o.Model, day, 0, 0, 0.1, 0, 0)
		o.Edges = edges
		m := importTrees(t, o)
		if m.checkNumbers(t, later, want, 10); strings.Contains(m.Text(), "32-bit") {
			t.Errorf("--edges %s: %s", edges, m.Text())
		}
	}
}

func TestWarningOf32BitThresholds(t *testing.T) {
	t.Parallel()
	trees, rows := dayTrees()
	o := treeOptions(t, rows, regressor(trees, "X", "p"))
	o.Edges = "walk"
	warnings := strings.Join(importTrees(t, o).Warnings, "\n")
	if !strings.Contains(warnings, "apart in c0, so") {
		t.Errorf("got the warnings %q", warnings)
	}
}
