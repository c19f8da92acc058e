package onnx

import (
	"encoding/binary"
	"fmt"
	"math"

	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
)

// element is the type of a tensor's elements. Its zero value is float32.
type element struct {
	Type   Type
	wide   bool // float64
	digits int  // the significant bits of a floating-point number of 16 bits
}

func elementOf(code int32) (element, error) {
	switch code {
	case int32(format.TensorProto_DOUBLE):
		return element{Type: Number, wide: true}, nil
	case int32(format.TensorProto_FLOAT):
		return element{Type: Number}, nil
	case int32(format.TensorProto_FLOAT16):
		return element{Type: Number, digits: 11}, nil
	case int32(format.TensorProto_BFLOAT16):
		return element{Type: Number, digits: 8}, nil
	case int32(format.TensorProto_INT8), int32(format.TensorProto_INT16),
		int32(format.TensorProto_INT32), int32(format.TensorProto_INT64),
		int32(format.TensorProto_UINT8), int32(format.TensorProto_UINT16),
		int32(format.TensorProto_UINT32), int32(format.TensorProto_UINT64):
		return element{Type: Whole}, nil
	case int32(format.TensorProto_BOOL):
		return element{Type: Truth}, nil
	case int32(format.TensorProto_STRING):
		return element{Type: Text}, nil
	default:
		name := format.TensorProto_DataType(code).String()
		return element{}, fmt.Errorf("element type %s is not supported; export float32", name)
	}
}

// decode returns the tensor that a file holds, within the limits.
func (r *reader) decode(p *format.TensorProto) (*Tensor, element, error) {
	kind, err := elementOf(p.GetDataType())
	if err != nil {
		return nil, kind, err
	}
	if len(p.GetDims()) > rankMax {
		return nil, kind, fmt.Errorf("it has %d axes", len(p.GetDims()))
	}
	shape := make([]int, len(p.GetDims()))
	for i, n := range p.GetDims() {
		shape[i] = int(n)
	}
	size, err := r.budget.allow(shape)
	if err != nil {
		return nil, kind, err
	}
	r.checkTensorData(p)
	if isExternal(p) && kind.Type != Text {
		raw, err := r.external.read(p, size*width(p.GetDataType()))
		if err != nil {
			return nil, kind, err
		}
		p = &format.TensorProto{DataType: p.DataType, RawData: raw}
	}
	if have := elements(p); have != size {
		return nil, kind, fmt.Errorf("shape %v needs %d elements, got %d", shape, size,
			have)
	}
	r.budget.alive += size
	t := &Tensor{Shape: shape}
	if kind.Type == Text {
		t.Texts = make([]string, size)
		for i, text := range p.GetStringData() {
			t.Texts[i] = string(text)
		}
		return t, kind, nil
	}
	t.Values = make([]float64, size)
	if raw := p.GetRawData(); len(raw) > 0 {
		decodeRaw(t.Values, raw, format.TensorProto_DataType(p.GetDataType()))
	} else {
		decodeLists(t.Values, p)
	}
	return t, kind, nil
}

// width returns how many bytes an element takes in raw data.
func width(code int32) int {
	switch format.TensorProto_DataType(code) {
	case format.TensorProto_DOUBLE, format.TensorProto_INT64, format.TensorProto_UINT64:
		return 8
	case format.TensorProto_FLOAT, format.TensorProto_INT32, format.TensorProto_UINT32:
		return 4
	case format.TensorProto_FLOAT16, format.TensorProto_BFLOAT16, format.TensorProto_INT16,
		format.TensorProto_UINT16:
		return 2
	default:
		return 1
	}
}

// elements returns the number of elements that the file stores for a tensor.
func elements(p *format.TensorProto) int {
	if raw := p.GetRawData(); len(raw) > 0 && p.GetDataType() != int32(format.TensorProto_STRING) {
		if len(raw)%width(p.GetDataType()) != 0 {
			return -1
		}
		return len(raw) / width(p.GetDataType())
	}
	switch format.TensorProto_DataType(p.GetDataType()) {
	case format.TensorProto_STRING:
		return len(p.GetStringData())
	case format.TensorProto_FLOAT:
		return len(p.GetFloatData())
	case format.TensorProto_DOUBLE:
		return len(p.GetDoubleData())
	case format.TensorProto_INT64:
		return len(p.GetInt64Data())
	case format.TensorProto_UINT32, format.TensorProto_UINT64:
		return len(p.GetUint64Data())
	default:
		return len(p.GetInt32Data())
	}
}

func decodeRaw(to []float64, raw []byte, code format.TensorProto_DataType) {
	order, size := binary.LittleEndian, width(int32(code))
	for i := range to {
		b := raw[i*size:]
		switch code {
		case format.TensorProto_DOUBLE:
			to[i] = math.Float64frombits(order.Uint64(b))
		case format.TensorProto_FLOAT:
			to[i] = float64(math.Float32frombits(order.Uint32(b)))
		case format.TensorProto_FLOAT16:
			to[i] = half(order.Uint16(b))
		case format.TensorProto_BFLOAT16:
			to[i] = float64(math.Float32frombits(uint32(order.Uint16(b)) << 16))
		case format.TensorProto_INT64:
			to[i] = float64(int64(order.Uint64(b)))
		case format.TensorProto_UINT64:
			to[i] = float64(order.Uint64(b))
		case format.TensorProto_INT32:
			to[i] = float64(int32(order.Uint32(b)))
		case format.TensorProto_UINT32:
			to[i] = float64(order.Uint32(b))
		case format.TensorProto_INT16:
			to[i] = float64(int16(order.Uint16(b)))
		case format.TensorProto_UINT16:
			to[i] = float64(order.Uint16(b))
		case format.TensorProto_INT8:
			to[i] = float64(int8(b[0]))
		default:
			to[i] = float64(b[0])
		}
	}
}

func decodeLists(to []float64, p *format.TensorProto) {
	code := format.TensorProto_DataType(p.GetDataType())
	for i := range to {
		switch code {
		case format.TensorProto_DOUBLE:
			to[i] = p.GetDoubleData()[i]
		case format.TensorProto_FLOAT:
			to[i] = float64(p.GetFloatData()[i])
		case format.TensorProto_INT64:
			to[i] = float64(p.GetInt64Data()[i])
		case format.TensorProto_UINT32, format.TensorProto_UINT64:
			to[i] = float64(p.GetUint64Data()[i])
		case format.TensorProto_FLOAT16:
			to[i] = half(uint16(p.GetInt32Data()[i]))
		case format.TensorProto_BFLOAT16:
			to[i] = float64(math.Float32frombits(uint32(p.GetInt32Data()[i]) << 16))
		default:
			to[i] = float64(p.GetInt32Data()[i])
		}
	}
}

// half reads a floating-point number of 16 bits.
func half(bits uint16) float64 {
	exponent, fraction := int(bits>>10&31), float64(bits&1023)
	var value float64
	switch exponent {
	case 0:
		value = math.Ldexp(fraction, -24)
	case 31:
		value = math.Inf(1)
		if fraction != 0 {
			value = math.NaN()
		}
	default:
		value = math.Ldexp(1024+fraction, exponent-25)
	}
	if bits>>15 != 0 {
		return -value
	}
	return value
}

// attributesOf returns the attributes of a node in types that Node knows. Graphs are left out.
func (r *reader) attributesOf(p *format.NodeProto) (map[string]any, error) {
	list := make(map[string]any, len(p.GetAttribute()))
	for _, a := range p.GetAttribute() {
		var value any
		switch a.GetType() {
		case format.AttributeProto_INT:
			value = int(a.GetI())
			if attributeType(a.GetName()) == "FLOAT" { // Python's make_node writes alpha=2 so.
				value = float64(a.GetI())
			}
		case format.AttributeProto_FLOAT:
			value = float64(a.GetF())
		case format.AttributeProto_STRING:
			value = string(a.GetS())
		case format.AttributeProto_INTS:
			value = converted[int](a.GetInts())
			if attributeType(a.GetName()) == "FLOATS" {
				value = converted[float64](a.GetInts())
			}
		case format.AttributeProto_FLOATS:
			value = converted[float64](a.GetFloats())
		case format.AttributeProto_STRINGS:
			texts := make([]string, len(a.GetStrings()))
			for i, s := range a.GetStrings() {
				texts[i] = string(s)
			}
			value = texts
		case format.AttributeProto_TENSOR:
			t, kind, err := r.decode(a.GetT())
			if err != nil {
				return nil, fmt.Errorf("its attribute %q: %w", a.GetName(), err)
			}
			value = t
			list[a.GetName()+" type"] = kind
		case format.AttributeProto_GRAPH:
			continue
		default:
			return nil, fmt.Errorf("its attribute %q has an unsupported type", a.GetName())
		}
		list[a.GetName()] = value
	}
	return list, nil
}

func converted[T int | float64, F int | int64 | float32](from []F) []T {
	to := make([]T, len(from))
	for i, v := range from {
		to[i] = T(v)
	}
	return to
}
