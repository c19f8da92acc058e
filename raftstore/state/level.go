package state

import (
	"errors"
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/cerberus-host/cerberus/internal/level"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// ErrLevel is returned when the level of the cluster is above [Level].
var ErrLevel = errors.New("install a newer release")

// CheckLevel returns ErrLevel if this program does not know a level of the cluster.
func CheckLevel(level int) error {
	if level <= Level {
		return nil
	}
	return fmt.Errorf("the cluster's level is %d, but this binary supports only %d: %w", level, Level,
		ErrLevel)
}

// Err returns [ErrLevel] after an entry that raises the cluster's level above [Level]. That entry
// is not applied, and neither is any after it: the state is no longer usable.
func (s *State) Err() error {
	return CheckLevel(s.beyond)
}

// Level returns the cluster level, which determines the commands and fields that members may write
// to the log. It never decreases.
func (v *View) Level() int { return v.s.level }

// HasLibraries reports whether the cluster's level has collections of texts.
func (v *View) HasLibraries() bool { return v.s.level >= level.Libraries }

// KeepLevel raises the level of a state that is restored from a backup to that of the cluster: its
// members have written data that older programs cannot read.
func (s *State) KeepLevel(level int) { s.level = max(s.level, level) }

func (c *call) raiseLevel(m *raftlogv1.RaiseLevel) *Error {
	if err := c.need(RoleAdmin); err != nil {
		return err
	}
	level := int(m.GetLevel())
	switch {
	case level == 0:
		return refuse(CodeInvalidArgument, "level", "cannot raise the level to 0")
	case level > Level:
		c.beyond = level
		return refuse(CodeUnsupported, "level", "%s", c.Err())
	case level <= c.level:
		c.resp.Existing = true
		return nil
	}
	c.level = level
	c.useAllLicences()
	c.note("raise_level", "level", level)
	c.emit(Event{Kind: EventLevel})
	return nil
}

// unknownType refuses a command of a type that the cluster's level does not have.
func unknownType(kind raftlogv1.CommandType) *Error {
	return refuse(CodeUnsupported, "type", "command type %d is unknown", kind)
}

// typeLevel returns the lowest level that accepts a command type, as the schema declares it.
func typeLevel(kind raftlogv1.CommandType) int {
	v := commandTypes().Values().ByNumber(kind.Number())
	if v == nil {
		return 0
	}
	return optionLevel(v.Options(), raftlogv1.E_CommandLevel)
}

// fieldLevel returns the lowest level that accepts a field, as the schema declares it.
func fieldLevel(f protoreflect.FieldDescriptor) int {
	return optionLevel(f.Options(), raftlogv1.E_Level)
}

func optionLevel(options proto.Message, option protoreflect.ExtensionType) int {
	level, _ := proto.GetExtension(options, option).(uint32)
	return int(level)
}

// withoutNewer returns an encoded message without the fields above a level, and whether it has any.
// A program of that level treats them as unknown even if they are malformed or zero, and a decoded
// message cannot distinguish zero from absent. Other malformed data is left for the decoder to
// refuse.
func withoutNewer(b []byte, m protoreflect.MessageDescriptor, level int) (rest []byte, newer bool) {
	rest = make([]byte, 0, len(b))
	for len(b) > 0 {
		number, kind, n := protowire.ConsumeField(b)
		if n < 0 {
			return append(rest, b...), newer
		}
		field := b[:n]
		b = b[n:]
		f := m.Fields().ByNumber(number)
		if f != nil && fieldLevel(f) > level {
			newer = true
			continue
		}
		if f != nil && f.Message() != nil && kind == protowire.BytesType {
			_, _, tag := protowire.ConsumeTag(field)
			inner, _ := protowire.ConsumeBytes(field[tag:])
			if less, found := withoutNewer(inner, f.Message(), level); found {
				newer = true
				field = protowire.AppendBytes(protowire.AppendTag(nil, number, kind), less)
			}
		}
		rest = append(rest, field...)
	}
	return rest, newer
}
