//go:build next

package state

import (
	"sync"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// The build tag "next" makes a program that knows one more level, to test cluster upgrades. That
// level has a remark: a record in the snapshot, a command that sets it, and a field inside another
// command that does so, too. None of it is ever released.
const (
	// Level is one more than that of the program without the tag.
	Level = 10
	// remarkType is the type of the command; its body is a google.protobuf.StringValue.
	remarkType raftlogv1.CommandType = 9000
	// remarkField is the number of the field in the policy of SetPolicy.
	remarkField = 100
	// snapshotRemark is the first version with the remark.
	snapshotRemark = snapshotClustered + Level
	remarkBytesMax = 64
)

// trial holds the state that the trial level adds.
type trial struct{ remark string }

func (x *trial) code(c *coder) {
	if c.version >= snapshotRemark {
		c.str(&x.remark, remarkBytesMax)
	}
}

// Remark returns the remark.
func (v *View) Remark() string { return v.s.trial.remark }

// NewRemark returns the command that sets the remark.
func NewRemark(r Request, remark string) (*raftlogv1.Command, error) {
	cmd, err := NewCommand(r, &raftlogv1.ExpireBlobs{})
	if err != nil {
		return nil, err
	}
	cmd.Type = remarkType
	cmd.Body, err = proto.Marshal(wrapperspb.String(remark))
	return cmd, err
}

// trialRows adds the command that sets the remark, and replaces the row of SetPolicy with one that
// decodes the extended message.
func trialRows() []commandRow {
	policy := newRow(raftlogv1.CommandType_COMMAND_TYPE_SET_POLICY, (*call).setPolicy, signed)
	policy.apply = func(c *call, body []byte) *Error {
		m := dynamicpb.NewMessage(trialSchema().Messages().ByName("SetPolicy"))
		return run(c, body, m, (*call).setPolicyAndRemark)
	}
	return []commandRow{newRow(remarkType, (*call).setRemark, 0), policy}
}

func (c *call) setRemark(m *wrapperspb.StringValue) *Error {
	if err := c.need(RoleAdmin); err != nil {
		return err
	}
	if len(m.GetValue()) > remarkBytesMax {
		return refuse(CodeInvalidArgument, "value", "the remark is too long")
	}
	c.trial.remark = m.GetValue()
	return nil
}

// setPolicyAndRemark takes the remark out of the message, for the released one to do the rest.
func (c *call) setPolicyAndRemark(m *dynamicpb.Message) *Error {
	remark := ""
	if f := m.Descriptor().Fields().ByName("policy"); m.Has(f) {
		policy := m.Get(f).Message()
		field := policy.Descriptor().Fields().ByNumber(remarkField)
		remark = policy.Get(field).String()
		policy.Clear(field)
	}
	released := &raftlogv1.SetPolicy{}
	b, err := proto.Marshal(m)
	if err == nil {
		err = proto.Unmarshal(b, released)
	}
	if err != nil {
		return refuse(CodeUndecodable, "", "%s", err)
	}
	if refused := c.setPolicy(released); refused != nil || remark == "" {
		return refused
	}
	return c.setRemark(wrapperspb.String(remark))
}

// trialSchema is the file with SetPolicy, and the remark in it.
//
//nolint:gochecknoglobals // never written
var trialSchema = sync.OnceValue(func() protoreflect.FileDescriptor {
	return extend((&raftlogv1.Policy{}).ProtoReflect().Descriptor().ParentFile(),
		func(file *descriptorpb.FileDescriptorProto) {
			options := &descriptorpb.FieldOptions{}
			proto.SetExtension(options, raftlogv1.E_Level, uint32(Level))
			for _, m := range file.GetMessageType() {
				if m.GetName() == "Policy" {
					m.Field = append(m.Field, &descriptorpb.FieldDescriptorProto{
						Name: new("remark"), Number: proto.Int32(remarkField),
						Type:  descriptorpb.FieldDescriptorProto_TYPE_STRING.Enum(),
						Label: descriptorpb.FieldDescriptorProto_LABEL_OPTIONAL.Enum(), Options: options,
					})
				}
			}
		})
})

// commandTypes lists the types of commands, that of the remark among them.
//
//nolint:gochecknoglobals // never written
var commandTypes = sync.OnceValue(func() protoreflect.EnumDescriptor {
	released := raftlogv1.CommandType(0).Descriptor()
	return extend(released.ParentFile(), func(file *descriptorpb.FileDescriptorProto) {
		options := &descriptorpb.EnumValueOptions{}
		proto.SetExtension(options, raftlogv1.E_CommandLevel, uint32(Level))
		file.EnumType[0].Value = append(file.GetEnumType()[0].GetValue(),
			&descriptorpb.EnumValueDescriptorProto{
				Name: new("COMMAND_TYPE_REMARK"), Number: new(int32(remarkType)),
				Options: options,
			})
	}).Enums().ByName(released.Name())
})

// extend returns a changed copy of a file of the schema. Where the change is wrong it returns the
// file itself, so that nothing knows the remark, which the tests find out.
func extend(file protoreflect.FileDescriptor, change func(*descriptorpb.FileDescriptorProto),
) protoreflect.FileDescriptor {
	p := protodesc.ToFileDescriptorProto(file)
	change(p)
	changed, err := protodesc.NewFile(p, protoregistry.GlobalFiles)
	if err != nil {
		return file
	}
	return changed
}
