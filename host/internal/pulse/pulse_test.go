package pulse

import (
	"bytes"
	"context"
	"crypto/rand"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/host/peer"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// newLeader returns the Pulse of a leader whose clock shows *now, and its log.
func newLeader(t *testing.T, now *time.Time) (*Pulse, *bytes.Buffer) {
	t.Helper()
	key, err := identity.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	log := new(bytes.Buffer)
	p := New(Config{Book: &logbook.Book{
		Key: key, Now: func() time.Time { return *now }, Log: slog.New(slog.NewTextHandler(log, nil)),
	}})
	p.lead(true)
	return p, log
}

func TestPausedLeaderBlamesNoNode(t *testing.T) {
	now, other := time.Unix(1e9, 0), &state.Node{}
	p, log := newLeader(t, &now)
	// round reports whether the other node is overdue, after pauses before and within the round.
	round := func(before, within time.Duration) bool {
		now = now.Add(before)
		p.beginRound(t.Context())
		p.lead(true)
		now = now.Add(within)
		return p.silent(other, nil) >= p.SilenceMax
	}
	if round(0, 0) || round(25*time.Second, 0) || round(time.Second, 25*time.Second) || round(0, 0) {
		t.Error("the leader's pause counts as another node's silence")
	}
	for i := 1; i <= pulsesInSilence; i++ {
		if overdue := round(time.Second, 0); overdue != (i == pulsesInSilence) {
			t.Errorf("after %d silent seconds: overdue is %t", i, overdue)
		}
	}
	if strings.Count(log.String(), "this node was paused") != 2 {
		t.Errorf("want two pauses in the log:\n%s", log)
	}
}

func TestProbe(t *testing.T) {
	now := time.Unix(1e9, 0)
	p, _ := newLeader(t, &now)
	nodes := []state.Node{{NodeRecord: state.NodeRecord{Address: abi.Address{1}}}}
	for i, step := range []struct {
		heard bool
		err   error
		want  int
	}{
		{true, peer.ErrUnreachable, 0},
		{false, peer.ErrUnreachable, 0}, // it is down
		{true, peer.ErrUnreachable, 1},
		{true, nil, 0},
		{true, peer.ErrUnreachable, 0},
		{true, peer.ErrUnreachable, 0}, // it may have just moved
	} {
		if now = now.Add(probeTimeout); step.heard {
			p.hear(nodes[0].Address, nil)
		}
		p.Probe = func(context.Context, raftstore.Member) (peer.LinkReport, error) {
			return peer.LinkReport{}, step.err
		}
		if p.probeAll(t.Context(), nodes); len(p.Unreachable()) != step.want {
			t.Errorf("step %d: %x are unreachable", i, p.Unreachable())
		}
	}
}

// Leadership moves only to a voter that can keep it.
func TestSuccessor(t *testing.T) {
	a, b := abi.Address{1}, abi.Address{2}
	for name, test := range map[string]struct {
		heard, linked []abi.Address
		want          bool
	}{
		"the followers reach only each other": {nil, []abi.Address{b}, true},
		"one follower reaches the leader":     {[]abi.Address{b}, []abi.Address{b}, false},
		"no two voters reach each other":      {nil, nil, false},
		"the report lists no other voter":     {nil, []abi.Address{a, {3}}, false},
	} {
		now := time.Unix(1e9, 0)
		p, _ := newLeader(t, &now)
		var members []raftstore.MemberStatus
		for _, node := range []abi.Address{p.Self(), a, b} {
			members = append(members,
				raftstore.MemberStatus{Member: raftstore.Member{Address: node}, Voter: true})
		}
		p.round, p.links = now, map[abi.Address]*link{a: {report: &peer.LinkReport{Linked: test.linked}}}
		if _, ok := p.successor(members); ok {
			t.Errorf("%s: a new leader hands over", name)
		}
		now = now.Add(p.SilenceMax)
		p.round = now
		for _, node := range test.heard {
			p.hear(node, nil)
		}
		if next, ok := p.successor(members); ok != test.want || ok && next != a {
			t.Errorf("%s: successor = %s, %t", name, next, ok)
		}
	}
}
