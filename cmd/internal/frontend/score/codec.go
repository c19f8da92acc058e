package score

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

// unknownName is the number of the unknown field in which [jsonCodec] passes a name to the handler.
// A codec has no other way to it.
const unknownName = protowire.MaxValidNumber

// A jsonCodec is Connect's codec for JSON, except that it records the fields that it discards.
type jsonCodec struct{ name string }

// Name implements [connect.Codec].
func (c jsonCodec) Name() string { return c.name }

// Marshal implements [connect.Codec].
func (jsonCodec) Marshal(message any) ([]byte, error) {
	m, ok := message.(proto.Message)
	if !ok {
		return nil, fmt.Errorf("%T is not a protobuf message", message)
	}
	return protojson.Marshal(m)
}

// Unmarshal implements [connect.Codec].
func (jsonCodec) Unmarshal(data []byte, message any) error {
	m, ok := message.(proto.Message)
	if !ok {
		return fmt.Errorf("%T is not a protobuf message", message)
	}
	if protojson.Unmarshal(data, m) == nil {
		return nil
	}

	lenient := protojson.UnmarshalOptions{DiscardUnknown: true}
	if err := lenient.Unmarshal(data, m); err != nil {
		return fmt.Errorf("unmarshal into %T: %w", message, err)
	}
	fields, err := ingest.ParseFields(data)
	if err != nil {
		return fmt.Errorf("unmarshal into %T: %w", message, err)
	}

	var unknown []byte
	known := m.ProtoReflect().Descriptor().Fields()
	for _, f := range fields {
		if known.ByJSONName(f.Name) == nil && known.ByTextName(f.Name) == nil && !isNull(f.Value) {
			unknown = protowire.AppendTag(unknown, unknownName, protowire.BytesType)
			unknown = protowire.AppendString(unknown, f.Name)
		}
	}
	m.ProtoReflect().SetUnknown(unknown)
	return nil
}

// unknownFields returns the names that [jsonCodec] has recorded in a message.
func unknownFields(m proto.Message) (names []string) {
	for rest := m.ProtoReflect().GetUnknown(); ; {
		number, kind, tagBytes := protowire.ConsumeTag(rest)
		if number != unknownName || kind != protowire.BytesType {
			return names
		}

		name, n := protowire.ConsumeString(rest[tagBytes:])
		if n < 0 {
			return names
		}
		names = append(names, name)
		rest = rest[tagBytes+n:]
	}
}

func isNull(value []byte) bool { return string(value) == "null" }
