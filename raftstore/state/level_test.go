package state

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
)

// A replica that meets a level that it does not know applies neither that entry nor later ones,
// and says which release is needed.
func TestLevelBeyondThisProgram(t *testing.T) {
	x := runScript(t, clusterScript+levelScript)
	beyond := fmt.Sprintf("raise level=%d by=", Level+1)
	if got := x.command(beyond + "dora"); x.s.Err() != nil || !strings.Contains(got, "permission") {
		t.Fatalf("somebody who is no admin stops the replica: %s, %v", got, x.s.Err())
	}
	x.quick = true
	accounts := len(x.s.View().Accounts())
	for _, line := range []string{beyond + "alice", "role by=alice who=zoe role=client"} {
		if got := x.command(line); !strings.HasPrefix(got, CodeUnsupported.String()) {
			t.Errorf("%s: %s", line, got)
		}
	}
	want := fmt.Sprintf(
		"the cluster's level is %d, but this binary supports only %d: install a newer release",
		Level+1, Level)
	if err := x.s.Err(); !errors.Is(err, ErrLevel) || err.Error() != want {
		t.Errorf("the replica says %v", err)
	}
	if n := len(x.s.View().Accounts()); n != accounts {
		t.Errorf("there are %d accounts instead of %d", n, accounts)
	}
}

// A snapshot of a level that this program does not know is refused with the level in the text.
func TestSnapshotBeyondThisProgram(t *testing.T) {
	b := encode(t, levelState(t))
	binary.BigEndian.PutUint16(b[len(snapshotMagic):], snapshotNewest+1)
	_, err := Decode(bytes.NewReader(resum(b)))
	want := fmt.Sprintf("the cluster's level is %d, but this binary supports only %d", Level+1, Level)
	if !errors.Is(err, ErrLevel) || !errors.Is(err, ErrSnapshot) ||
		!strings.Contains(err.Error(), want) {
		t.Errorf("got %v", err)
	}
}

func TestLevelInSnapshots(t *testing.T) {
	s := decode(t, encode(t, levelState(t)))
	if got := s.View().Level(); got != 1 {
		t.Errorf("the level is %d", got)
	}
	task, ok := s.View().Task(abi.TaskID(abi.SumDigest([]byte("t5"))))
	if !ok || task.ProofVersion != 2 {
		t.Errorf("the version of the task's proof is %d", task.ProofVersion)
	}
	old := clusterState(t)
	if old.KeepLevel(1); old.View().Level() != 1 {
		t.Errorf("a restored state has level %d", old.View().Level())
	}
	if s.KeepLevel(0); s.View().Level() != 1 {
		t.Error("an older backup lowers the level")
	}
}
