package importer_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/internal/learn"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
)

// side is that of the pictures in these tests: a convolution of them has more than 2^20 weights,
// most of them 0.
const side = 34

func constant(name string, t *format.TensorProto, shape ...int64) *format.NodeProto {
	t.Dims = shape
	return node("Constant", "", nil, []string{name}, &format.AttributeProto{
		Name: new("value"), Type: format.AttributeProto_TENSOR.Enum(), T: t,
	})
}

func reals(values ...float32) *format.TensorProto {
	return &format.TensorProto{
		DataType: proto.Int32(int32(format.TensorProto_FLOAT)), FloatData: values,
	}
}

func wholes(name string, values ...int64) *format.AttributeProto {
	return &format.AttributeProto{Name: &name, Type: format.AttributeProto_INTS.Enum(), Ints: values}
}

func shapeOf(values ...int64) *format.TensorProto {
	return &format.TensorProto{
		DataType: proto.Int32(int32(format.TensorProto_INT64)), Int64Data: values,
	}
}

// stripes tells lines across from lines along: two kernels, ReLU, and the mean of each channel.
func stripes(t *testing.T, strides ...int64) string {
	t.Helper()
	return file(t, side*side,
		constant("picture", shapeOf(-1, 1, side, side), 4), constant("flat", shapeOf(-1, 2), 2),
		constant("kernels",
			reals(1, 1, 1, 0, 0, 0, -1, -1, -1, 1, 0, -1, 1, 0, -1, 1, 0, -1), 2, 1, 3, 3),
		constant("out", reals(9, -9, -9, 9), 2, 2),
		node("Reshape", "", []string{"X", "picture"}, []string{"x"}),
		node("Conv", "", []string{"x", "kernels"}, []string{"c"}, wholes("strides", strides...)),
		node("Relu", "", []string{"c"}, []string{"r"}),
		node("GlobalAveragePool", "", []string{"r"}, []string{"g"}),
		node("Reshape", "", []string{"g", "flat"}, []string{"f"}),
		node("MatMul", "", []string{"f", "out"}, []string{"scores"}),
		node("Softmax", "", []string{"scores"}, []string{"p"}),
	)
}

// lines returns a table of pictures with lines, and their labels.
func lines(t *testing.T) (data string, right []string) {
	t.Helper()
	random := learn.NewRandom(3)
	var b strings.Builder
	for i := range side * side {
		fmt.Fprintf(&b, "p%d,", i)
	}
	b.WriteString("lines\n")
	for i := range 60 {
		name := []string{"across", "along"}[i%2]
		every := 3 + int(random.Uint64()%4)
		for at := range side * side {
			along := []int{at / side, at % side}[i%2]
			fmt.Fprintf(&b, "%.2f,", 0.2*random.Float64()+0.8*float64(btoi(along%every == 0)))
		}
		b.WriteString(name + "\n")
		right = append(right, name)
	}
	data = filepath.Join(t.TempDir(), "rows.csv")
	if err := os.WriteFile(data, []byte(b.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	return data, right
}

// TestConvolution imports a convolution whose matrix is too large for one constant.
func TestConvolution(t *testing.T) {
	slowtest.Heavy(t)
	t.Parallel()
	data, right := lines(t)
	r := keepsAnswers(t, stripes(t, 1, 1), data, right, spec.EdgesData)
	if r.Costs.Params != "ckks-13" || len(r.Degrees) != 1 {
		t.Errorf("%s", r.Text())
	}
}

// TestWrongStrides checks that the refusal of an invalid attribute names it.
func TestWrongStrides(t *testing.T) {
	t.Parallel()
	data, _ := lines(t)
	_, err := importer.Import(t.Context(), options(t, stripes(t, 1, 1, 1), data))
	if err == nil || !strings.Contains(err.Error(), "strides or dilations have the wrong length") {
		t.Errorf("%v, %v", err, errors.Is(err, spec.ErrModel))
	}
}
