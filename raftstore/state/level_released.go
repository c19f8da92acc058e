//go:build !next

package state

import (
	"google.golang.org/protobuf/reflect/protoreflect"

	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// Level is the highest level of a cluster that this program knows. A level is a set of
// commands, fields and records that all members know; programs from before there were levels
// know level 0.
const Level = 9

// trial holds the extra state of a build that tests the next level; see level_next.go. It is empty
// in other builds.
type trial struct{}

func (*trial) code(*coder) {}

// trialRows returns the command rows that only such a binary has.
func trialRows() []commandRow { return nil }

// commandTypes lists the types of commands.
func commandTypes() protoreflect.EnumDescriptor { return raftlogv1.CommandType(0).Descriptor() }
