//go:build next

package state

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"

	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// What a level brings is refused before the raise, works after it, and is in the snapshot.
func TestNextLevel(t *testing.T) {
	x := runScript(t, clusterScript+levelScript+libraryScript)
	remark := func(text string) string {
		t.Helper()
		cmd, err := NewRemark(x.request(fields{"by": "alice"}), text)
		if err != nil {
			t.Fatal(err)
		}
		return x.applyCommand(cmd)
	}
	policy := func(text string) string {
		t.Helper()
		cmd, err := x.build("policy", fields{"by": "alice"})
		if err != nil {
			t.Fatal(err)
		}
		inner := protowire.AppendString(protowire.AppendTag(nil, remarkField, protowire.BytesType), text)
		cmd.Body = protowire.AppendBytes(protowire.AppendTag(nil, 1, protowire.BytesType), inner)
		return x.applyCommand(cmd)
	}
	for _, got := range []string{remark("early"), policy("early")} {
		if !strings.HasPrefix(got, CodeUnsupported.String()) || x.s.View().Remark() != "" {
			t.Errorf("before the raise: %s, remark %q", got, x.s.View().Remark())
		}
	}
	x.command("raise by=alice level=10")
	for text, set := range map[string]func(string) string{"a command": remark, "a field": policy} {
		got := set(text)
		x.restore()
		if !strings.HasPrefix(got, "ok") || x.s.View().Remark() != text {
			t.Errorf("after the raise %s answers %s, the remark is %q", text, got, x.s.View().Remark())
		}
	}
	if got := x.s.View().Level(); got != Level {
		t.Errorf("the level is %d", got)
	}
}

func (x *script) applyCommand(cmd *raftlogv1.Command) string {
	x.t.Helper()
	entry, err := EncodeCommand(cmd, x.nowMS)
	if err != nil {
		x.t.Fatal(err)
	}
	x.index++
	return x.print(x.s.Apply(x.index, entry))
}
