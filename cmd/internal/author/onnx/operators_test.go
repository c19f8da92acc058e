package onnx

import (
	"bufio"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
)

// sample is a tensor as testdata/operators.py writes it. A number that is null is NaN.
type sample struct {
	Type   int32      `json:"type"`
	Shape  []int64    `json:"shape"`
	Values []*float64 `json:"values"`
	Texts  []string   `json:"texts"`
}

// operatorCase is a model of one operator, with inputs and the answers of onnxruntime.
type operatorCase struct {
	Op         string                     `json:"op"`
	Domain     string                     `json:"domain"`
	Version    int64                      `json:"version"`
	Fixed      int                        `json:"fixed"`
	Attributes map[string]json.RawMessage `json:"attributes"`
	Inputs     []*sample                  `json:"inputs"`
	Outputs    []*sample                  `json:"outputs"`
}

func operatorCases(t testing.TB) []operatorCase {
	t.Helper()
	file, err := os.Open("testdata/operators.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	var list []operatorCase
	lines := bufio.NewScanner(file)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		var c operatorCase
		if err := json.Unmarshal(lines.Bytes(), &c); err != nil {
			t.Fatal(err)
		}
		list = append(list, c)
	}
	if lines.Err() != nil || len(list) < 200 {
		t.Fatalf("%d cases: %v", len(list), lines.Err())
	}
	return list
}

// TestOperators compares each operator with onnxruntime, in the versions that exporters write.
func TestOperators(t *testing.T) {
	for i, c := range operatorCases(t) {
		t.Run(fmt.Sprintf("%s-%d", c.Op, i+1), func(t *testing.T) {
			m, err := Read(c.file(t))
			if err != nil {
				t.Fatal(err)
			}
			given := map[string]*Tensor{}
			for k, x := range c.Inputs {
				if x != nil && k < c.Fixed {
					given[fmt.Sprintf("i%d", k)] = x.tensor()
				}
			}
			var want []string
			for k := range c.Outputs {
				want = append(want, fmt.Sprintf("o%d", k))
			}
			answer, err := m.Run(given, want...)
			if err != nil {
				t.Fatal(err)
			}
			for k, name := range want {
				sameTensor(t, answer[name], c.Outputs[k].tensor())
			}
		})
	}
}

func sameTensor(t *testing.T, got, want *Tensor) {
	t.Helper()
	if !slices.Equal(got.Shape, want.Shape) || !slices.Equal(got.Texts, want.Texts) {
		t.Fatalf("got the shape %v, want %v; texts %q, want %q", got.Shape, want.Shape, got.Texts,
			want.Texts)
	}
	for i, x := range want.Values {
		y := got.Values[i]
		if x != y && !(math.Abs(x-y) <= 2e-5*(1+math.Abs(x))) && !(math.IsNaN(x) && math.IsNaN(y)) {
			t.Fatalf("got %v, want %v", got.Values, want.Values)
		}
	}
}

func (c *sample) tensor() *Tensor {
	t := &Tensor{Texts: c.Texts}
	for _, n := range c.Shape {
		t.Shape = append(t.Shape, int(n))
	}
	for _, v := range c.Values {
		if v == nil {
			v = new(math.NaN())
		}
		t.Values = append(t.Values, *v)
	}
	return t
}

// proto returns the sample as weights of a file.
func (c *sample) proto(name string) *format.TensorProto {
	p := &format.TensorProto{Name: &name, DataType: &c.Type, Dims: c.Shape}
	for _, text := range c.Texts {
		p.StringData = append(p.StringData, []byte(text))
	}
	for _, v := range c.tensor().Values {
		switch format.TensorProto_DataType(c.Type) {
		case format.TensorProto_FLOAT:
			p.FloatData = append(p.FloatData, float32(v))
		case format.TensorProto_INT64:
			p.Int64Data = append(p.Int64Data, int64(v))
		default:
			p.Int32Data = append(p.Int32Data, int32(v))
		}
	}
	return p
}

// file returns the model as a file.
func (c *operatorCase) file(t testing.TB) []byte {
	t.Helper()
	node := &format.NodeProto{OpType: &c.Op, Domain: &c.Domain}
	graph := &format.GraphProto{Node: []*format.NodeProto{node}}
	for k, x := range c.Inputs {
		if x == nil {
			node.Input = append(node.Input, "")
			continue
		}
		name := fmt.Sprintf("i%d", k)
		node.Input = append(node.Input, name)
		if k >= c.Fixed {
			graph.Initializer = append(graph.Initializer, x.proto(name))
		} else {
			graph.Input = append(graph.Input, valueOf(name, x))
		}
	}
	for k, y := range c.Outputs {
		name := fmt.Sprintf("o%d", k)
		node.Output = append(node.Output, name)
		graph.Output = append(graph.Output, valueOf(name, y))
	}
	for name, value := range c.Attributes {
		node.Attribute = append(node.Attribute, attributeOf(t, name, value))
	}
	slices.SortFunc(node.GetAttribute(), func(a, b *format.AttributeProto) int {
		return strings.Compare(a.GetName(), b.GetName())
	})
	model := &format.ModelProto{Graph: graph}
	for domain, version := range map[string]int64{"": c.Version, "ai.onnx.ml": 3} {
		model.OpsetImport = append(model.OpsetImport,
			&format.OperatorSetIdProto{Domain: &domain, Version: &version})
	}
	data, err := proto.Marshal(model)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// valueOf declares an input or output whose batch is open.
func valueOf(name string, c *sample) *format.ValueInfoProto {
	shape := &format.TensorShapeProto{}
	for i, n := range c.Shape {
		d := &format.TensorShapeProto_Dimension{}
		if i > 0 {
			d.Value = &format.TensorShapeProto_Dimension_DimValue{DimValue: n}
		}
		shape.Dim = append(shape.Dim, d)
	}
	return &format.ValueInfoProto{Name: &name, Type: &format.TypeProto{
		Value: &format.TypeProto_TensorType{TensorType: &format.TypeProto_Tensor{
			ElemType: &c.Type, Shape: shape,
		}},
	}}
}

func attributeOf(t testing.TB, name string, value json.RawMessage) *format.AttributeProto {
	t.Helper()
	a := &format.AttributeProto{Name: &name}
	kind := func(k format.AttributeProto_AttributeType) *format.AttributeProto {
		a.Type = &k
		return a
	}
	var text string
	var number float64
	var texts []string
	var list []json.Number
	var tensor sample
	switch {
	case string(value) == "null":
		a.F = new(float32(math.NaN()))
		return kind(format.AttributeProto_FLOAT)
	case json.Unmarshal(value, &text) == nil:
		a.S = []byte(text)
		return kind(format.AttributeProto_STRING)
	case json.Unmarshal(value, &number) == nil && strings.ContainsAny(string(value), ".e"):
		a.F = new(float32(number))
		return kind(format.AttributeProto_FLOAT)
	case json.Unmarshal(value, &number) == nil:
		a.I = new(int64(number))
		return kind(format.AttributeProto_INT)
	case json.Unmarshal(value, &texts) == nil:
		for _, s := range texts {
			a.Strings = append(a.Strings, []byte(s))
		}
		return kind(format.AttributeProto_STRINGS)
	case json.Unmarshal(value, &list) == nil:
		return numbersOf(t, a, list)
	case json.Unmarshal(value, &tensor) == nil:
		a.T = tensor.proto("")
		return kind(format.AttributeProto_TENSOR)
	}
	t.Fatalf("the attribute %s=%s", name, value)
	return nil
}

func numbersOf(t testing.TB, a *format.AttributeProto, list []json.Number) *format.AttributeProto {
	t.Helper()
	kind := format.AttributeProto_INTS
	for _, n := range list {
		if strings.ContainsAny(n.String(), ".e") {
			kind = format.AttributeProto_FLOATS
		}
	}
	for _, n := range list {
		v, err := n.Float64()
		if err != nil {
			t.Fatal(err)
		}
		if kind == format.AttributeProto_INTS {
			a.Ints = append(a.Ints, int64(v))
		} else {
			a.Floats = append(a.Floats, float32(v))
		}
	}
	a.Type = &kind
	return a
}
