package rules_test

import (
	"os"
	"strings"
	"testing"

	"buf.build/gen/go/bufbuild/protovalidate/protocolbuffers/go/buf/validate"
	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/cerberus-host/cerberus/tools/internal/rules"
)

// schema makes a message M of package p. A field is written as "name type", then its rules
// as text.
func schema(t *testing.T, fields ...string) *protoregistry.Files {
	t.Helper()
	m := &descriptorpb.DescriptorProto{Name: new("M")}
	for i, text := range fields {
		name, rest, _ := strings.Cut(text, " ")
		kind, written, _ := strings.Cut(rest, " ")
		f := &descriptorpb.FieldDescriptorProto{
			Name:  new(name),
			Label: descriptorpb.FieldDescriptorProto_LABEL_OPTIONAL.Enum(),
		}
		f.Number = new(int32(i + 1))
		f.Type = descriptorpb.FieldDescriptorProto_Type(
			descriptorpb.FieldDescriptorProto_Type_value["TYPE_"+strings.ToUpper(kind)]).Enum()
		if written != "" {
			var r validate.FieldRules
			if err := prototext.Unmarshal([]byte(written), &r); err != nil {
				t.Fatal(err)
			}
			f.Options = &descriptorpb.FieldOptions{}
			proto.SetExtension(f.GetOptions(), validate.E_Field, &r)
		}
		m.Field = append(m.Field, f)
	}
	file, err := protodesc.NewFile(&descriptorpb.FileDescriptorProto{
		Name: new("m.proto"), Package: new("p"), Syntax: new("proto3"),
		MessageType: []*descriptorpb.DescriptorProto{m},
	}, protoregistry.GlobalFiles)
	if err != nil {
		t.Fatal(err)
	}
	files := new(protoregistry.Files)
	if err := files.RegisterFile(file); err != nil {
		t.Fatal(err)
	}
	return files
}

func TestStricter(t *testing.T) {
	tests := []struct{ name, before, after, want string }{
		{"same", "a string string:{max_len:9}", "a string string:{max_len:9}", ""},
		{
			"shorter", "a string string:{max_len:1024}", "a string string:{max_len:16}",
			"rule p.M.a, string.max_len: 16 instead of 1024",
		},
		{"longer", "a string string:{max_len:16}", "a string string:{max_len:17}", ""},
		{"gone", "a string string:{max_len:16}", "a string", ""},
		{
			"limited", "a string", "a string string:{max_len:16}",
			"rule p.M.a, string.max_len: 16 instead of no rule",
		},
		{
			"more at least", "a int64 int64:{gte:-1}", "a int64 int64:{gte:0}",
			"rule p.M.a, int64.gte: 0 instead of -1",
		},
		{"less at least", "a uint32 uint32:{gte:2}", "a uint32 uint32:{gte:1}", ""},
		{
			"less at most", "a double double:{lt:2}", "a double double:{lt:1.5}",
			"rule p.M.a, double.lt: 1.5 instead of 2",
		},
		{
			"required", "a string", "a string required:true",
			"rule p.M.a, required: true instead of no rule",
		},
		{"no longer required", "a string required:true", "a string", ""},
		{
			"fewer values", "a int32 int32:{in:[1,2]}", "a int32 int32:{in:[2,3]}",
			"rule p.M.a, int32.in: [2, 3] instead of [1, 2]",
		},
		{"more values", "a int32 int32:{in:[1,2]}", "a int32 int32:{in:[2,3,1]}", ""},
		{"fewer forbidden", "a int32 int32:{not_in:[1,2]}", "a int32 int32:{not_in:[2]}", ""},
		{
			"another pattern", "a string string:{pattern:'a+'}", "a string string:{pattern:'a*'}",
			"rule p.M.a, string.pattern: a* instead of a+",
		},
		{
			"no longer ignored", "a string ignore:IGNORE_ALWAYS required:true", "a string required:true",
			"rule p.M.a, ignore: no rule instead of 3",
		},
		{"new", "a string", "a string|b string string:{max_len:1}", ""},
		{
			"new and required", "a string", "a string|b string required:true",
			"rule p.M.b is new and must be set",
		},
		{
			"new and not empty", "a string", "a string|b string string:{min_len:1}",
			"rule p.M.b is new and must be set",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			before := schema(t, strings.Split(test.before, "|")...)
			after := schema(t, strings.Split(test.after, "|")...)
			got, err := rules.Stricter(before, after, "p")
			if err != nil || strings.Join(got, "\n") != test.want {
				t.Errorf("got %q, %v, want %q", got, err, test.want)
			}
		})
	}
}

func TestImage(t *testing.T) {
	data, err := os.ReadFile("../../../proto/image.binpb")
	if err != nil {
		t.Fatal(err)
	}
	files, err := rules.Image(data)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []protoreflect.FullName{
		"cerberus.v1.BrainService.SetBrainQuorum", "cerberus.v1.SubmitTaskRequest",
	} {
		if _, err := files.FindDescriptorByName(name); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := rules.Image(data[:len(data)-1]); err == nil {
		t.Error("half an image is read")
	}
}
