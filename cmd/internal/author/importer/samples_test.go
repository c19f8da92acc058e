package importer_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/internal/compileonce"
	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
)

// node makes a node of a graph. attributes are lists of floats, texts, and whole numbers.
func node(
	op, domain string, in, out []string, attributes ...*format.AttributeProto,
) *format.NodeProto {
	return &format.NodeProto{
		OpType: &op, Domain: &domain, Name: new("my " + op), Input: in, Output: out,
		Attribute: attributes,
	}
}

func floats(name string, values ...float32) *format.AttributeProto {
	return &format.AttributeProto{
		Name: &name, Type: format.AttributeProto_FLOATS.Enum(), Floats: values,
	}
}

func texts(name string, values ...string) *format.AttributeProto {
	a := &format.AttributeProto{Name: &name, Type: format.AttributeProto_STRINGS.Enum()}
	for _, v := range values {
		a.Strings = append(a.Strings, []byte(v))
	}
	return a
}

func value(name string, kind format.TensorProto_DataType, columns int64) *format.ValueInfoProto {
	dim := func(n int64) *format.TensorShapeProto_Dimension {
		return &format.TensorShapeProto_Dimension{
			Value: &format.TensorShapeProto_Dimension_DimValue{DimValue: n},
		}
	}
	t := &format.TypeProto_Tensor{
		ElemType: new(int32(kind)),
		Shape: &format.TensorShapeProto{Dim: []*format.TensorShapeProto_Dimension{
			{Value: &format.TensorShapeProto_Dimension_DimParam{DimParam: "n"}}, dim(columns),
		}},
	}
	return &format.ValueInfoProto{
		Name: &name, Type: &format.TypeProto{Value: &format.TypeProto_TensorType{TensorType: t}},
	}
}

// file writes a model with the input X and the output p, and label if a node makes it.
func file(t *testing.T, columns int64, nodes ...*format.NodeProto) string {
	t.Helper()
	outputs := []*format.ValueInfoProto{value("p", format.TensorProto_FLOAT, 2)}
	if slices.Contains(nodes[len(nodes)-1].GetOutput(), "label") {
		outputs = append(outputs, value("label", format.TensorProto_STRING, 1))
	}
	raw, err := proto.Marshal(&format.ModelProto{
		IrVersion: new(int64(8)),
		OpsetImport: []*format.OperatorSetIdProto{
			{Domain: new(""), Version: new(int64(17))},
			{Domain: new("ai.onnx.ml"), Version: new(int64(3))},
		},
		Graph: &format.GraphProto{
			Name: new("g"), Node: nodes,
			Input:  []*format.ValueInfoProto{value("X", format.TensorProto_FLOAT, columns)},
			Output: outputs,
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "risk.onnx")
	if err := os.WriteFile(path, raw, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// risk is ill above a line through the two columns: (chol - 240)/50 + (age - 50)/20 > 0.
func risk() *format.NodeProto {
	return node("LinearClassifier", "ai.onnx.ml", []string{"X"}, []string{"label", "p"},
		floats("coefficients", -0.05, -0.02, 0.05, 0.02), floats("intercepts", 7.3, -7.3),
		texts("classlabels_strings", ">50 % (gut)", "krank"),
		&format.AttributeProto{
			Name: new("post_transform"), Type: format.AttributeProto_STRING.Enum(),
			S: []byte("LOGISTIC"),
		})
}

// unnamed is the same model without names for its labels.
func unnamed() *format.NodeProto {
	weights := risk().GetAttribute()[:2]
	n := node("LinearRegressor", "ai.onnx.ml", []string{"X"}, []string{"p"}, weights...)
	n.Attribute = append(n.Attribute, &format.AttributeProto{
		Name: new("targets"), Type: format.AttributeProto_INT.Enum(), I: new(int64(2)),
	})
	return n
}

// people writes a table for the model of [risk]: age, chol and the correct label.
func people(t *testing.T, n int, header string) string {
	t.Helper()
	var b strings.Builder
	b.WriteString(header + "\n")
	seed := uint32(7)
	next := func(n uint32) int {
		seed = seed*1664525 + 1013904223
		return int(seed >> 8 % n)
	}
	for range n {
		age, chol := 20+next(60), 130+next(220)
		right := ">50 % (gut)"
		if 5*age+2*chol > 730 {
			right = "krank"
		}
		if strings.HasPrefix(header, "id,") {
			fmt.Fprintf(&b, "%d,", next(1000))
		}
		fmt.Fprintf(&b, "%d,%d,%s\n", age, chol, right)
	}
	path := filepath.Join(t.TempDir(), "rows.csv")
	if err := os.WriteFile(path, []byte(b.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func options(t *testing.T, model, data string) spec.Options {
	t.Helper()
	return spec.Options{
		Compiler: compileonce.Command(),
		Model:    model, Data: data, Out: t.TempDir(), Agree: 0.99,
	}
}
