package brain

import (
	"fmt"
	"strconv"

	"google.golang.org/protobuf/proto"

	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
)

const (
	// machineLearning is the domain of OneHotEncoder.
	machineLearning = "ai.onnx.ml"

	irVersion, opset, machineLearningOpset = 8, 18, 1
)

// A graph is an ONNX graph of doubles that is being written.
type graph struct {
	*format.GraphProto

	// output is the name of the last tensor, after which the importer names a linear model's answer.
	// The other tensors have this name with a number.
	output  string
	tensors int
}

// onnx returns the model as an ONNX file that has an input for each predictor.
func (m *Model) onnx() ([]byte, error) {
	g := &graph{GraphProto: &format.GraphProto{Name: new("study")}, output: m.outcome.Name}
	var (
		features []string
		weights  []float64
	)
	for _, p := range m.predictors {
		feature, w := g.encode(p)
		features, weights = append(features, feature), append(weights, w...)
	}
	row := g.node("Concat", features, integer("axis", 1))
	product := g.node("MatMul", []string{row, g.constant(weights, int64(len(weights)), 1)})
	g.node("Add", []string{product, g.constant([]float64{m.intercept}, 1)})
	if m.logistic() {
		g.node("Sigmoid", g.last().GetOutput())
	}
	g.last().Output = []string{g.output}
	g.Output = []*format.ValueInfoProto{column(g.output, format.TensorProto_DOUBLE)}
	file, err := proto.Marshal(&format.ModelProto{
		IrVersion: new(int64(irVersion)), Graph: g.GraphProto,
		OpsetImport: []*format.OperatorSetIdProto{
			{Version: new(int64(opset))},
			{Domain: new(machineLearning), Version: new(int64(machineLearningOpset))},
		},
	})
	if err != nil {
		return nil, fmt.Errorf("encode the model: %w", err)
	}
	return file, nil
}

// encode adds a predictor's input. It returns the tensor of its features, and their weights.
func (g *graph) encode(p predictor) (string, []float64) {
	input, double := g.name(), integer("to", int64(format.TensorProto_DOUBLE))
	switch {
	case p.Cuts != nil:
		g.Input = append(g.Input, column(input, format.TensorProto_DOUBLE))
		steps := make([]float64, len(p.Cuts))
		for i := range steps {
			steps[i] = p.weights[i+1] - p.weights[i]
		}
		reached := g.node("GreaterOrEqual", []string{input, g.constant(p.Cuts, int64(len(p.Cuts)))})
		return g.node("Cast", []string{reached}, double), steps
	case len(p.Values) > 0:
		g.Input = append(g.Input, column(input, format.TensorProto_STRING))
		values := &format.AttributeProto{
			Name: new("cats_strings"), Type: format.AttributeProto_STRINGS.Enum(),
		}
		for _, v := range p.Values {
			values.Strings = append(values.Strings, []byte(v))
		}
		indicators := g.node("OneHotEncoder", []string{input}, values, integer("zeros", 0))
		g.last().Domain = new(machineLearning)
		flat := g.node("Flatten", []string{indicators})
		return g.node("Cast", []string{flat}, double), p.weights
	}
	g.Input = append(g.Input, column(input, format.TensorProto_DOUBLE))
	return input, p.weights
}

func (g *graph) name() string {
	g.tensors++
	return g.output + " " + strconv.Itoa(g.tensors)
}

// node adds a node, and returns its output.
func (g *graph) node(op string, inputs []string, attributes ...*format.AttributeProto) string {
	name := g.name()
	g.Node = append(g.Node, &format.NodeProto{
		OpType: &op, Input: inputs, Output: []string{name}, Attribute: attributes,
	})
	return name
}

func (g *graph) last() *format.NodeProto { return g.Node[len(g.Node)-1] }

func (g *graph) constant(values []float64, shape ...int64) string {
	name := g.name()
	g.Initializer = append(g.Initializer, &format.TensorProto{
		Name: &name, Dims: shape, DoubleData: values, DataType: new(int32(format.TensorProto_DOUBLE)),
	})
	return name
}

func integer(name string, value int64) *format.AttributeProto {
	return &format.AttributeProto{Name: &name, Type: format.AttributeProto_INT.Enum(), I: &value}
}

// column describes a tensor with one element for each row.
func column(name string, element format.TensorProto_DataType) *format.ValueInfoProto {
	shape := &format.TensorShapeProto{Dim: []*format.TensorShapeProto_Dimension{
		{Value: &format.TensorShapeProto_Dimension_DimParam{DimParam: "rows"}},
		{Value: &format.TensorShapeProto_Dimension_DimValue{DimValue: 1}},
	}}
	return &format.ValueInfoProto{Name: &name, Type: &format.TypeProto{
		Value: &format.TypeProto_TensorType{
			TensorType: &format.TypeProto_Tensor{ElemType: new(int32(element)), Shape: shape},
		},
	}}
}
