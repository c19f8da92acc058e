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
// hundreds.
type scales struct {
	memory, nodes int
}

func weigh(file []byte) error {
	if len(file) > fileMax {
		return fmt.Errorf("the file is %d MB; the limit is %d MB", len(file)>>20, fileMax>>20)
	}
	return new(scales).message(file, new(format.ModelProto).ProtoReflect().Descriptor(), 0)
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
		if field := fields.ByNumber(number); field != nil {
			if err := s.field(data[:length], wire, field, depth); err != nil {
				return err
			}
		}
		data = data[length:]
	}
	return nil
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
