package state

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"os"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/goldentest"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// Nodes of different releases apply the same log. What came after the cluster's level is refused
// by all of them with the same code and field, and leaves the same state.
//
// Each file has entries and their answers, one on each line, and the digest of the state that they
// lead to. The program of that level wrote it: for level 0 it is commit 73d09b4, for level 2
// cad0399. A program that
// knows more never does; run this with -update in a checkout of the release.
func TestLaterCommandsAndFields(t *testing.T) {
	for file, script := range map[string]string{
		"testdata/formats/v3/later.txt": clusterScript,
		"testdata/formats/v4/later.txt": clusterScript + levelScript,
		"testdata/formats/v5/later.txt": clusterScript + levelScript + libraryScript,
	} {
		if goldentest.Missing(file) {
			writeLater(t, file, script)
		}
		applyLater(t, file)
	}
}

func applyLater(t *testing.T, file string) {
	t.Helper()
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(string(b)), "\n")
	// The text of a refusal is not part of the state. The files have the wording of their release.
	reworded := strings.NewReplacer(
		"has not the role", "lacks the role",
		"0 is no level to raise to", "cannot raise the level to 0",
		"the pages from", "only the pages from",
		"page 0 is the next, and has", "the next page is 0, and it has",
	)
	s := New()
	for _, line := range lines[:len(lines)-1] {
		text, want, _ := strings.Cut(line, " ")
		entry, err := hex.DecodeString(text)
		if err != nil {
			t.Fatal(err)
		}
		if got := answer(s.Apply(s.Index()+1, entry)); got != reworded.Replace(want) {
			t.Errorf("%s, entry %d: %s, want %s", file, s.Index(), got, want)
		}
	}
	if got := abi.SumDigest(encode(t, s)).String(); got != lines[len(lines)-1] {
		t.Errorf("%s leads to state %s, want %s", file, got, lines[len(lines)-1])
	}
}

func answer(r Response, _ []Event) string {
	if err := r.Err(); err != nil {
		return err.Error()
	}
	return "ok"
}

func writeLater(t *testing.T, file, before string) {
	t.Helper()
	x := newScript(t)
	var out strings.Builder
	add := func(cmd *raftlogv1.Command) {
		entry, err := EncodeCommand(cmd, x.nowMS)
		if err != nil {
			t.Fatal(err)
		}
		x.index++
		resp, events := x.s.Apply(x.index, entry)
		if resp.Fence != 0 {
			x.fences[x.names[resp.Task.String()]] = resp.Fence
		}
		fmt.Fprintf(&out, "%x %s\n", entry, answer(resp, events))
	}
	script := func(line string) *raftlogv1.Command {
		verb, f := parseLine(line)
		cmd, err := x.build(verb, f)
		if err != nil {
			t.Fatal(err)
		}
		return cmd
	}
	later := func(by string, kind raftlogv1.CommandType, body []byte) {
		cmd := script("forget by=" + by)
		cmd.Type, cmd.Body = kind, body
		add(cmd)
	}
	later("alice", 15, []byte{8, 1}) // before the cluster has a name
	for line := range strings.Lines(before) {
		add(script(strings.TrimSpace(line)))
	}
	// RaiseLevel where it has no effect at level 0.
	later("dora", 15, []byte{8, 1})
	later("alice", 15, nil)
	later("alice", 15, []byte{8, 0})
	later("alice", 15, []byte{0xff})
	// Field 13 of SubmitTask.
	submit := script("submit by=dora task=t9 module=m1 input=anywhere")
	for _, more := range [][]byte{
		{13 << 3, 2},
		{13 << 3, 0},
		{13<<3 | 2, 1, 9},
		{13 << 3, 2, 0xff},
		{13 << 3},
		{13 << 3, 2, 1<<3 | 2, 9},
		{13 << 3, 2, 12<<3 | 2, 1, 0xff},
	} {
		later("dora", submit.GetType(), append(bytes.Clone(submit.GetBody()), more...))
	}
	// What the build tag "next" brings: a type of command, and a field inside a message.
	later("alice", 9000, []byte{10, 2, 'h', 'i'})
	later("dora", 9000, []byte{0xff})
	policy, err := proto.Marshal(&raftlogv1.Policy{LiveTasksMax: 9})
	if err != nil {
		t.Fatal(err)
	}
	for _, remark := range []string{"hi", "", "\xff"} {
		more := protowire.AppendTag(bytes.Clone(policy), 100, protowire.BytesType)
		more = protowire.AppendString(more, remark)
		body := protowire.AppendBytes(protowire.AppendTag(nil, 1, protowire.BytesType), more)
		later("alice", raftlogv1.CommandType_COMMAND_TYPE_SET_POLICY, body)
	}
	add(script("submit by=dora task=t9 module=m1 input=anywhere"))
	fmt.Fprintln(&out, abi.SumDigest(encode(t, x.s)))
	if err := os.WriteFile(file, []byte(out.String()), 0o600); err != nil {
		t.Fatal(err)
	}
}
