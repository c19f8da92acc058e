package state

import (
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
)

// keptScript has what came with level 8. It leaves m1 kept and in use, m2 removed and m3 active.
const keptScript = `bootstrap by=n1 cluster=test admin=alice node=n1
raise by=alice level=8
role by=alice who=bob role=author
role by=alice who=dora role=client
blob by=n1 name=program kind=program
blob by=n1 name=plan kind=plan
blob by=dora name=in kind=ciphertext
blob by=bob name=m1 kind=module
blob by=bob name=m2 kind=module
blob by=bob name=m3 kind=module
register by=bob name=risk module=m1
register by=bob name=risk module=m2
register by=bob name=risk module=m3
activate by=bob module=m1
activate by=bob module=m2 keep=yes
activate by=bob module=m3 keep=yes
retire by=bob module=m2
at ms=2000
submit by=dora task=t1 module=m1 input=in
`

func TestKeptVersionsInTheView(t *testing.T) {
	v := goldenStateOf(t, keptScript).View()
	kept, active := abi.SumDigest([]byte("m1")), abi.SumDigest([]byte("m3"))

	got := v.Assets()
	if len(got) != 2 || got[0].Name != "risk" || !slices.Equal(got[0].Blobs, []abi.Digest{active}) ||
		!strings.HasPrefix(got[1].Name, "risk@") || !slices.Equal(got[1].Blobs, []abi.Digest{kept}) {
		t.Errorf("want an asset for the active version and one for the kept one, got %+v", got)
	}
	if used, idle := v.LastTaskMS(1, kept), v.LastTaskMS(1, active); used != 2000 || idle != 0 {
		t.Errorf("the last tasks are at %d and %d, want 2000 and 0", used, idle)
	}
}

func TestBusyBrainHidesNoActiveTask(t *testing.T) {
	s := goldenStateOf(t, keptScript)
	if last := s.View().LastActiveTasksMS(); len(last) != 0 {
		t.Errorf("a kept version's task counts for the active one: %v", last)
	}

	for i := range timesLooked + 2 {
		task := &Task{Brain: 2, Module: abi.SumDigest([]byte("m3")), SubmittedMS: int64(3000 + i)}
		if i < 2 {
			task.Brain = 1
		}

		id := abi.TaskID{1, byte(i), byte(i >> 8)}
		s.tasks[id] = task
		s.order = append(s.order, taskRef{id: id})
	}

	if last := s.View().LastActiveTasksMS()[1]; last != 3001 {
		t.Errorf("the last task is at %d, want 3001", last)
	}
}

func TestKeptVersionsAreChecked(t *testing.T) {
	for name, spoil := range map[string]func(*State, *Brain){
		"level 7":           func(s *State, _ *Brain) { s.level = 7 },
		"no active version": func(_ *State, b *Brain) { b.Versions[2].State = ModuleVerified },
		"a language Brain": func(_ *State, b *Brain) {
			b.Versions[0].Params, b.Versions[0].Variants = abi.ParamsMasked, nil
		},
		"four versions": func(_ *State, b *Brain) {
			b.Versions = append(b.Versions, b.Versions[0], b.Versions[0], b.Versions[0])
		},
	} {
		s := goldenStateOf(t, keptScript)
		spoil(s, s.brains[1])
		if s.checkKept(s.brains[1]) == nil {
			t.Errorf("%s: the state is accepted", name)
		}
	}
}
