package rules

import (
	"errors"
	"fmt"

	"buf.build/gen/go/bufbuild/protovalidate/protocolbuffers/go/buf/validate"
	"buf.build/go/protovalidate"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

// Image reads an image of schemas, as `buf build` writes it.
func Image(data []byte) (*protoregistry.Files, error) {
	var set descriptorpb.FileDescriptorSet
	if err := proto.Unmarshal(data, &set); err != nil {
		return nil, fmt.Errorf("rules: no image of schemas: %w", err)
	}
	files, err := protodesc.NewFiles(&set)
	if err != nil {
		return nil, fmt.Errorf("rules: no image of schemas: %w", err)
	}
	return files, nil
}

// Stricter compares the messages of a package. It returns one line for each rule of the
// later schemas that refuses what the earlier ones allowed.
func Stricter(before, after *protoregistry.Files, pkg protoreflect.FullName) ([]string, error) {
	var lines []string
	var err error
	before.RangeFilesByPackage(pkg, func(f protoreflect.FileDescriptor) bool {
		for i := range f.Messages().Len() {
			var more []string
			if more, err = compareMessage(f.Messages().Get(i), after); err != nil {
				return false
			}
			lines = append(lines, more...)
		}
		return true
	})
	return lines, err
}

// compareMessage leaves out what is gone: `buf breaking` finds that.
func compareMessage(
	was protoreflect.MessageDescriptor, after *protoregistry.Files,
) ([]string, error) {
	found, err := after.FindDescriptorByName(was.FullName())
	if errors.Is(err, protoregistry.NotFound) {
		return nil, nil
	}
	is, ok := found.(protoreflect.MessageDescriptor)
	if !ok {
		return nil, fmt.Errorf("rules: %s: %w", was.FullName(), err)
	}
	lines := compareRules(was, is, validate.E_Message)
	for i := range is.Oneofs().Len() {
		now := is.Oneofs().Get(i)
		lines = append(lines, compareRules(was.Oneofs().ByName(now.Name()), now, validate.E_Oneof)...)
	}
	for i := range is.Fields().Len() {
		now := is.Fields().Get(i)
		if old := was.Fields().ByNumber(now.Number()); old != nil {
			lines = append(lines, compareRules(old, now, validate.E_Field)...)
		}
	}
	wanted, err := newlyWanted(was, is)
	lines = append(lines, wanted...)
	for i := 0; i < was.Messages().Len() && err == nil; i++ {
		var more []string
		more, err = compareMessage(was.Messages().Get(i), after)
		lines = append(lines, more...)
	}
	return lines, err
}

// newlyWanted names new fields that are not valid in an empty message.
func newlyWanted(was, is protoreflect.MessageDescriptor) ([]string, error) {
	err := protovalidate.Validate(dynamicpb.NewMessage(is))
	var invalid *protovalidate.ValidationError
	if err != nil && !errors.As(err, &invalid) {
		return nil, fmt.Errorf("rules: %s: %w", is.FullName(), err)
	}
	if invalid == nil {
		return nil, nil
	}
	var lines []string
	for _, v := range invalid.Violations {
		if f := v.FieldDescriptor; f != nil && was.Fields().ByNumber(f.Number()) == nil {
			lines = append(lines, fmt.Sprintf("rule %s is new and must be set", f.FullName()))
		}
	}
	return lines, nil
}

// compareRules compares the buf.validate options of two descriptors; was may be nil.
func compareRules(was, is protoreflect.Descriptor, kind protoreflect.ExtensionType) []string {
	var lines []string
	for _, change := range stricter(optionsOf(was, kind), optionsOf(is, kind), nil) {
		lines = append(lines, fmt.Sprintf("rule %s, %s", is.FullName(), change))
	}
	return lines
}

func optionsOf(d protoreflect.Descriptor, kind protoreflect.ExtensionType) protoreflect.Message {
	if d == nil {
		return kind.Zero().Message()
	}
	return kind.ValueOf(proto.GetExtension(d.Options(), kind)).Message()
}
