package onnx

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
)

const (
	fileMax    = 256 << 20
	nodesMax   = 10_000
	memoryMax  = 1 << 30 // of a file's decoded messages
	depthMax   = 48      // of messages within messages
	messageFee = 384     // the largest message, empty
)

// scales estimates the memory of a file before it is decoded: two bytes can stand for a message of
// hundreds. It also sees the fields that decoding drops or merges.
type scales struct {
	memory, nodes int
	warnings      warnings
}

func weigh(file []byte) (warnings, error) {
	if len(file) > fileMax {
		return nil, fmt.Errorf("the file is %d MB; the limit is %d MB", len(file)>>20, fileMax>>20)
	}

	var s scales
	err := s.message(file, new(format.ModelProto).ProtoReflect().Descriptor(), 0)
	return s.warnings, err
}

func (s *scales) add(bytes int) error {
	s.memory += bytes
	if s.memory > memoryMax {
		return fmt.Errorf("it would need more than %d MB of memory", memoryMax>>20)
	}
	return nil
}

func (s *scales) message(data []byte, kind protoreflect.MessageDescriptor, depth int) error {
	if depth > depthMax {
		return fmt.Errorf("messages are nested more than %d deep", depthMax)
	}
	if kind.Name() == "NodeProto" {
		s.nodes++
		if s.nodes > nodesMax {
			return fmt.Errorf("the graph has more than %d nodes", nodesMax)
		}
	}
	if err := s.add(messageFee); err != nil {
		return err
	}
	fields := kind.Fields()
	var seen uint64 // has a bit for each field, by its index
	for len(data) > 0 {
		number, wire, n := protowire.ConsumeTag(data)
		if n < 0 {
			return fmt.Errorf("not an ONNX file: %w", protowire.ParseError(n))
		}
		data = data[n:]
		length := protowire.ConsumeFieldValue(number, wire, data)
		if length < 0 {
			return fmt.Errorf("not an ONNX file, or truncated: %w", protowire.ParseError(length))
		}
		if field := fields.ByNumber(number); field == nil {
			s.warnings.addf("a %s of the ONNX file has the unknown field %d, which is ignored: export the "+
				"model for an earlier version", kind.Name(), number)
		} else {
			if seen&(1<<field.Index()) != 0 && !field.IsList() {
				s.repeated(field)
			}
			seen |= 1 << field.Index()

			if err := s.field(data[:length], wire, field, depth); err != nil {
				return err
			}
		}
		data = data[length:]
	}
	return nil
}

// repeated warns of a second value for a field that has only one.
func (s *scales) repeated(field protoreflect.FieldDescriptor) {
	if field.Parent().Name() == "ModelProto" {
		s.warnings.addf("%s", severalModels)
		return
	}
	s.warnings.addf("the ONNX file repeats %s, and the values are merged: export the model again",
		field.FullName())
}

func (s *scales) field(
	data []byte, wire protowire.Type, field protoreflect.FieldDescriptor, depth int,
) error {
	if wire != protowire.BytesType {
		return s.add(16) // an element of a list that grows
	}
	value, n := protowire.ConsumeBytes(data)
	if n < 0 {
		return fmt.Errorf("not an ONNX file: %w", protowire.ParseError(n))
	}
	switch field.Kind() {
	case protoreflect.MessageKind:
		return s.message(value, field.Message(), depth+1)
	case protoreflect.StringKind, protoreflect.BytesKind:
		return s.add(len(value) + 48)
	case protoreflect.FloatKind, protoreflect.DoubleKind:
		return s.add(len(value))
	default:
		return s.add(8 * len(value)) // numbers of one byte each become 8
	}
}
