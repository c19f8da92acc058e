package raftstore

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// Only what was sent after a question answers it, in the same term, and only voters count.
func TestMajority(t *testing.T) {
	at := time.UnixMilli(startMS)
	f := newFollowers(func() time.Time { return at })
	members := func(voters int) raft.Configuration {
		var c raft.Configuration
		for i, id := range []raft.ServerID{"self", "a", "b", "c", "d"} {
			s := raft.Server{ID: id}
			if i >= voters {
				s.Suffrage = raft.Nonvoter
			}
			c.Servers = append(c.Servers, s)
		}
		return c
	}
	answered := func(question uint64, voters int) bool {
		number, _, _ := f.majority(members(voters), "self", 7)
		return number >= question
	}
	early, sent := f.begin()
	at = at.Add(time.Second)
	question, _ := f.begin()
	if !answered(question, 1) {
		t.Error("a voter alone needs others")
	}
	f.answered("a", early, sent, 7, true, 5)
	if answered(question, 3) || !answered(early, 3) {
		t.Error("an earlier message answers a later question")
	}
	late, sent := f.begin()
	f.answered("b", late, sent, 6, true, 5)
	f.answered("c", late, sent, 7, true, 5)
	f.answered("d", late, sent, 7, false, 0)
	if answered(question, 3) {
		t.Error("another term, or one that does not vote, answers")
	}
	_, _, changed := f.majority(members(3), "self", 7)
	f.answered("a", late, sent, 7, true, 9)
	select {
	case <-changed:
	default:
		t.Error("whoever waits is not told")
	}
	if !answered(question, 3) || !answered(question, 4) {
		t.Error("a majority of the voters does not answer")
	}
	if _, since, _ := f.majority(members(3), "self", 7); !since.Equal(sent) {
		t.Errorf("since %s", since)
	}
	if one := f.of("a"); one.index != 9 || !one.contact.Equal(at) {
		t.Errorf("%+v", one)
	}
}

// A moment counts when all entries up to the leader's commit index of then are applied.
func TestFreshness(t *testing.T) {
	at := func(s int) time.Time { return time.Unix(int64(s), 0) }
	last := func(i LogIndex, ok bool) func() (LogIndex, bool) {
		return func() (LogIndex, bool) { return i, ok }
	}
	var f freshness
	for i, step := range []struct {
		heard   int
		applied LogIndex
		last    LogIndex
		ok      bool
		want    int // 0 for never
	}{
		{heard: 1, applied: 0, ok: false, want: 0},
		{heard: 2, applied: 5, last: 5, ok: true, want: 2},
		{heard: 3, applied: 5, last: 8, ok: true, want: 2},
		{heard: 4, applied: 7, last: 9, ok: true, want: 2},
		{heard: 5, applied: 8, last: 9, ok: true, want: 3},
		{heard: 6, applied: 9, last: 9, ok: true, want: 6},
	} {
		f.heard(at(step.heard), step.applied, last(step.last, step.ok))
		got := f.since(step.applied)
		if step.want == 0 && !got.IsZero() || step.want != 0 && !got.Equal(at(step.want)) {
			t.Errorf("step %d: fresh since %v, want %d", i, got, step.want)
		}
	}
}

// Entries that change no state count as applied, but only those that the leader is known to have.
func TestHeardCommit(t *testing.T) {
	n := openNode(t, testConfig(t, t.TempDir()))
	end, err := n.log.LastIndex() // the barrier of its term
	if err != nil {
		t.Fatal(err)
	}
	last, applied := LogIndex(end), n.fsm.appliedIndex()
	if applied >= last {
		t.Fatalf("entry %d of %d is applied before it is heard of", applied, last)
	}
	for has, want := range map[LogIndex]LogIndex{last - 1: applied, last: last} {
		n.fsm.applied, n.fresh = applied, freshness{}
		n.heardCommit(n.cfg.Now(), last, has)
		got, fresh := n.fsm.appliedIndex(), !n.fresh.since(last).IsZero()
		if got != want || fresh != (has == last) {
			t.Errorf("with the log up to %d of %d: %d applied, want %d; fresh: %t", has, last, got,
				want, fresh)
		}
	}
}

type position struct{ commit, last, term uint64 }

func (p position) CommitIndex() uint64 { return p.commit }
func (p position) LastIndex() uint64   { return p.last }
func (p position) CurrentTerm() uint64 { return p.term }

func TestCommitNoticeIsCurrent(t *testing.T) {
	notice := &raft.AppendEntriesRequest{Term: 2, LeaderCommitIndex: 7}
	for p, want := range map[position]bool{
		{7, 7, 2}: true, {6, 7, 2}: false, {7, 8, 2}: false, {8, 8, 2}: false, {7, 7, 3}: false,
	} {
		if got := isCurrent(notice, p); got != want {
			t.Errorf("isCurrent at %+v = %t, want %t", p, got, want)
		}
	}
}
