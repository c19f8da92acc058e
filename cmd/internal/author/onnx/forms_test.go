package onnx

import (
	"encoding/json"
	"math"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
)

// with adds attributes to a node. They are written as name=JSON, with spaces between them.
func with(t *testing.T, n *format.NodeProto, attributes string) *format.NodeProto {
	for entry := range strings.FieldsSeq(attributes) {
		name, value, _ := strings.Cut(entry, "=")
		n.Attribute = append(n.Attribute, attributeOf(t, name, json.RawMessage(value)))
	}
	return n
}

// TestWidth has values that equal an attribute only after rounding to float32.
func TestWidth(t *testing.T) {
	for _, c := range []struct {
		op, attributes string
		want           []float64
	}{
		{"Imputer", "imputed_value_floats=[5.0] replaced_value_float=-99.9", []float64{5, 0.1, 0.3}},
		{"LabelEncoder", "keys_floats=[0.1,-99.9] values_int64s=[1,2]", []float64{2, 1, -1}},
		{"Binarizer", "threshold=0.3", []float64{0, 0, 0}},
	} {
		m := mustRead(t, graphOf(t, with(t, nodeOf(c.op, "y", "x"), c.attributes)))
		if got := outputOf(t, m, -99.9, 0.1, 0.3); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", c.op, got, c.want)
		}
	}
	m := mustRead(t, graphOf(t, with(t, nodeOf("ArgMax", "y", "x"), "axis=1")))
	if got := outputOf(t, m, 0.5, 0.5+1e-9, 0); got[0] != 0 {
		t.Errorf("a tie in float32 chose element %v, want the first", got[0])
	}
}

// TestRoundingDecides puts each threshold at the value that a scaler gives in float32. The same
// evaluation returns the scaled values in float64.
func TestRoundingDecides(t *testing.T) {
	const offset, scale = float32(5.03), float32(0.97)
	x := []float64{4.9, 5.1, 6.3}
	var thresholds []float32
	for _, v := range x {
		thresholds = append(thresholds, (float32(v)-offset)*scale)
	}
	m := mustRead(t, graphWith(t, 0, []*format.TensorProto{weightsOf("t", []int64{3}, thresholds...)},
		with(t, nodeOf("Scaler", "s", "x"), "offset=[5.03] scale=[0.97]"),
		nodeOf("Equal", "y", "s", "t")))
	answer, err := m.Run(map[string]*Tensor{"x": {Shape: []int{1, 3}, Values: x}}, "y", "s")
	if err != nil {
		t.Fatal(err)
	}
	for i, v := range x {
		precise := (v - float64(offset)) * float64(scale)
		if answer["y"].Values[i] != 1 || math.Abs(answer["s"].Values[i]-precise) > 1e-15 {
			t.Errorf("%v: equal is %v, and the scaled value is %v, want 1 and %v",
				v, answer["y"].Values[i], answer["s"].Values[i], precise)
		}
	}
}

// TestRefusedForms has forms whose meaning is disputed or unsupported. The node behind each
// must not add a problem of its own.
func TestRefusedForms(t *testing.T) {
	const linear = "coefficients=[1.0,2.0,3.0] intercepts=[0.0] "
	for _, c := range []struct{ op, attributes, want string }{
		{"LinearClassifier", linear + `classlabels_ints=[0,1] post_transform="SOFTMAX"`, "one score"},
		{"LinearRegressor", linear + `post_transform="LOGISTIC"`, "of one target"},
		{"LinearRegressor", linear + "targets=3", "1 intercepts for 3 targets"},
		{"SVMRegressor", `kernel_type="OTHER"`, "kernel_type=OTHER is not"},
		{"SVMClassifier", `post_transform="SOFTMAX"`, "post_transform=SOFTMAX is not"},
		{"Pad", `pads=[0,0,0,0] mode="symmetric"`, "mode=symmetric is not"},
		{"LpNormalization", "p=3", "p=3 is not"},
		{"LSTM", "input_forget=1", "input_forget=1 is not"},
		{"GRU", "activation_alpha=[0.5]", `"activation_alpha" is not`},
		{"Add", "broadcast=1 axis=0", `"axis" is not`},
		{"Shape", "fixed=[1]", `"fixed" is not`},
	} {
		n := with(t, nodeOf(c.op, "a", "x"), c.attributes)
		_, err := Read(graphOf(t, n, nodeOf("MatMul", "y", "a")))
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Count(err.Error(), "\n") != 1 {
			t.Errorf("%s %s: got %v, want one problem with %q", c.op, c.attributes, err, c.want)
		}
	}
}

func TestFutureOperatorSet(t *testing.T) {
	var p format.ModelProto
	if err := proto.Unmarshal(graphOf(t, nodeOf("Relu", "y", "x")), &p); err != nil {
		t.Fatal(err)
	}
	p.OpsetImport[0].Version = new(int64(99))
	file, _ := proto.Marshal(&p)
	refused(t, file, "version 99", "opset_version")
}

// TestSizesThatLevelOff has a size that grows with two and three rows, but not beyond four.
func TestSizesThatLevelOff(t *testing.T) {
	m := mustRead(t, graphWith(t, 0, []*format.TensorProto{integersOf("four", 4)},
		nodeOf("Shape", "s", "x"), nodeOf("Min", "y", "s", "four")))
	if got := outputOf(t, m, make([]float64, 30)...); !slices.Equal(got, []float64{4, 3}) {
		t.Errorf("got %v, want [4 3]", got)
	}
}
