package port_test

import (
	"crypto/tls"
	"errors"
	"testing"

	"github.com/cerberus-host/cerberus/host/port"
)

// TestOldProgramsAreKeptOut: two programs speak the protocol of the highest level that both know.
// One that does not know the level of the cluster gets no connection, whoever calls.
func TestOldProgramsAreKeptOut(t *testing.T) {
	for _, c := range []struct {
		name            string
		caller, callee  uint32
		callerIs, isNow uint32 // what the cluster needs, as caller and callee have it
		ok              bool
		level           uint32
	}{
		{name: "both from before levels", ok: true},
		{name: "a new caller", caller: 3, ok: true},
		{name: "a new callee", callee: 3, ok: true},
		{name: "the lower of two", caller: 7, callee: 3, ok: true, level: 3},
		{name: "both know the cluster's", caller: 2, callee: 3, callerIs: 2, isNow: 2, ok: true, level: 2},
		{name: "the caller has yet to hear of it", caller: 2, callee: 2, isNow: 2, ok: true, level: 2},
		{name: "the callee has yet to hear of it", caller: 2, callee: 2, callerIs: 2, ok: true, level: 2},
		{name: "an old caller", caller: 1, callee: 2, isNow: 2},
		{name: "an old callee", caller: 2, callee: 1, callerIs: 2},
		{name: "a caller from before levels", callee: 1, isNow: 1},
		{name: "a callee from before levels", caller: 1, callerIs: 1},
		{name: "a callee that is older than its own log", caller: 2, callee: 1, isNow: 2},
	} {
		t.Run(c.name, func(t *testing.T) {
			theirs, ours := port.NewLevels(c.callee, 0), port.NewLevels(c.caller, 0)
			theirs.Need(c.isNow)
			ours.Need(c.callerIs)
			s := newServer(t, func(cfg *port.Config) { cfg.Levels = theirs })
			member := s.join(t)
			member.Levels = ours
			dialed, err := member.DialRaft(t.Context(), s.endpoint(), s.own.Address())
			if !c.ok {
				if err == nil {
					dialed.Close()
					t.Fatalf("connected at level %d", port.LevelOf(dialed))
				}
				if errors.Is(err, port.ErrOutdated) != (c.callee < c.callerIs) {
					t.Error(err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			defer dialed.Close()
			accepted, err := s.Raft().Accept()
			if err != nil {
				t.Fatal(err)
			}
			defer accepted.Close()
			if a, b := port.LevelOf(dialed), port.LevelOf(accepted); a != c.level || b != c.level {
				t.Errorf("levels %d and %d, want %d", a, b, c.level)
			}
		})
	}
}

// TestRaftOfNoKnownForm: what only looks like a protocol of raft is none.
func TestRaftOfNoKnownForm(t *testing.T) {
	s := newServer(t, func(cfg *port.Config) { cfg.Levels = port.NewLevels(1, 0) })
	member := s.join(t)
	for _, protocol := range []string{
		"cerberus-raft/", "cerberus-raft/0", "cerberus-raft/01", "cerberus-raft/3", "cerberus-raft/x",
	} {
		conn, err := tls.Dial("tcp", s.endpoint(), member.TLS(s.own.Address(), protocol))
		if err == nil {
			conn.Close()
			t.Errorf("%q was taken", protocol)
		}
	}
	s.expectRefusals(t, port.Refusals{Nodes: 5})
}
