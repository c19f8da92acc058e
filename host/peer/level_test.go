package peer_test

import (
	"context"
	"errors"
	"io"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/peer"
	"github.com/cerberus-host/cerberus/host/port"
	peerv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/peer/v1"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// TestOldProgramsTakeNoPart: a member whose program does not know the cluster's level proposes
// nothing and is not taken for alive, and hears nothing that it would take for its removal.
func TestOldProgramsTakeNoPart(t *testing.T) {
	members := &membership{}
	leader := startAs(t, members, 2, nil)
	var proposed, beats int
	leader.propose = func(context.Context, *raftlogv1.Command) (state.Response, error) {
		proposed++
		return state.Response{}, nil
	}
	leader.beat = func(abi.Address, *peerv1.HeartbeatRequest) error {
		beats++
		return nil
	}
	leader.joined = func(abi.Address) (*peerv1.JoinResponse, error) {
		return &peerv1.JoinResponse{}, nil
	}
	call := func(n *node) error {
		_, err := n.peers.Propose(t.Context(), leader.member(), n.command(1))
		return errors.Join(err, n.peers.Heartbeat(t.Context(), leader.member(),
			&peerv1.HeartbeatRequest{}))
	}
	nodes := []*node{start(t, members), startAs(t, members, 1, nil), startAs(t, members, 2, nil)}
	for i, n := range nodes {
		if err := call(n); err != nil {
			t.Errorf("level %d in a cluster without: %v", i, err)
		}
	}
	leader.peers.Need(2)
	for range 3 {
		for i, n := range nodes[:2] {
			err := call(n)
			expect(t, "an old program", err, raftstore.ErrUnavailable)
			if !errors.Is(err, port.ErrOutdated) {
				t.Errorf("level %d: %v", i, err)
			}
		}
	}
	if err := call(nodes[2]); err != nil || proposed != 4 || beats != 4 {
		t.Errorf("%v after %d proposals and %d beats", err, proposed, beats)
	}
	// Who joins is told by those who let nodes in.
	_, err := nodes[0].peers.Join(t.Context(), leader.member(), joinRequest(nodes[0]))
	if err != nil {
		t.Error(err)
	}
	if got := leader.said.times("too old for the cluster"); got != 2 {
		t.Errorf("%d lines about two nodes", got)
	}
}

func joinRequest(n *node) *peerv1.JoinRequest {
	self := n.key.Address()
	return &peerv1.JoinRequest{
		Node:        &raftlogv1.NodeRecord{Address: self[:], Endpoint: n.member().Endpoint},
		TokenSecret: make([]byte, 32), Request: n.command(1).GetRequest(),
	}
}

// TestConnectionsEndWhenTheLevelRises: those with old programs do, at both ends, and no other.
func TestConnectionsEndWhenTheLevelRises(t *testing.T) {
	members := &membership{}
	leader, old, current := startAs(t, members, 2, nil), startAs(t, members, 1, nil),
		startAs(t, members, 2, nil)
	type pipe struct{ dialed, accepted io.ReadWriteCloser }
	connect := func(from, to *node) pipe {
		t.Helper()
		dialed, err := from.peers.Dial(t.Context(), to.member())
		if err != nil {
			t.Fatal(err)
		}
		accepted, err := to.peers.Accept()
		if err != nil {
			t.Fatal(err)
		}
		return pipe{dialed, accepted}
	}
	whole := func(p pipe) bool {
		if _, err := p.dialed.Write([]byte{1}); err != nil {
			return false
		}
		_, err := p.accepted.Read(make([]byte, 1))
		return err == nil
	}
	pipes := map[string]pipe{
		"to the old one": connect(leader, old), "from the old one": connect(old, leader),
		"to another": connect(leader, current), "from another": connect(current, leader),
	}
	for name, p := range pipes {
		if !whole(p) {
			t.Errorf("%s: broken before", name)
		}
	}
	leader.peers.Need(2)
	for name, p := range pipes {
		if whole(p) != (name == "to another" || name == "from another") {
			t.Errorf("%s: open: %t", name, whole(p))
		}
	}
	if _, err := leader.peers.Dial(t.Context(), old.member()); !errors.Is(err, port.ErrOutdated) {
		t.Errorf("a new connection: %v", err)
	}
}

// TestLeaderAloneRaisesTheLevel: it knows who is ready, others do not.
func TestLeaderAloneRaisesTheLevel(t *testing.T) {
	members := &membership{}
	leader, follower := start(t, members), start(t, members)
	cmd := follower.command(1)
	cmd.Type = raftlogv1.CommandType_COMMAND_TYPE_RAISE_LEVEL
	_, err := follower.peers.Propose(t.Context(), leader.member(), cmd)
	expect(t, "a raise", err, peer.ErrRefused)
}

func TestBeatsCross(t *testing.T) {
	members := &membership{}
	leader, follower := start(t, members), start(t, members)
	self := leader.key.Address()
	leader.beats = []*peerv1.Beat{{Address: self[:], Version: "1.2", Level: 3, HeardMs: 4}}
	got, err := follower.peers.Beats(t.Context(), leader.member())
	if err != nil || len(got) != 1 || got[0].GetLevel() != 3 || got[0].GetVersion() != "1.2" {
		t.Errorf("%v, %v", got, err)
	}
	leader.beats[0].Address = self[:19]
	got, err = follower.peers.Beats(t.Context(), leader.member())
	if !errors.Is(err, peer.ErrAnswer) {
		t.Errorf("%v, %v", got, err)
	}
}
