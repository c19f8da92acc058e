package form_test

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"net/http"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/form"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/peer"
	"github.com/cerberus-host/cerberus/host/port"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// patience is far more than a cluster needs on a busy machine.
const patience = 90 * time.Second

// realNode is a node with its own port, connections and log, as package host wires them.
type realNode struct {
	peer.Beats
	peer.Blobs

	key     *identity.Key
	raft    *raftstore.Node
	meeting *form.Meeting
	port    *port.Port
	peers   *peer.Peers
	stop    func()
}

// member reports who may call: the log knows, or for an empty one the meeting does.
func (n *realNode) member(a abi.Address) bool {
	known := n.meeting.Vouches(a)
	for _, m := range n.raft.Members().List() {
		known = known || m.Address == a
	}
	return known
}

func (n *realNode) cluster() []byte { return []byte(form.LogOf(n.raft).ID()) }

// startReal starts a node in a directory, at an address that others know.
func startReal(
	t *testing.T, dir, listen string, endpoints []string, expect int, token form.Token,
) *realNode {
	t.Helper()
	slowtest.Heavy(t)
	key, _, err := identity.LoadOrCreateKey(filepath.Join(dir, "node.key"), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	n := &realNode{key: key}
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", listen)
	if err != nil {
		t.Fatal(err)
	}
	own := identity.NewCertificates(key, time.Now)
	n.port, err = port.New(port.Config{
		Listener: listener, Certificates: own, Now: time.Now, Member: n.member,
		Voter: n.member,
	})
	if err != nil {
		t.Fatal(err)
	}
	n.peers, err = peer.New(peer.Config{
		Dialer: &port.Dialer{Certificates: own, Now: time.Now}, Raft: n.port.Raft(),
	})
	if err != nil {
		t.Fatal(err)
	}
	endpoint := n.port.Addr().String()
	n.raft, err = raftstore.Open(raftstore.Config{
		Dir: filepath.Join(dir, "raft"), NodeID: key.Address(), Now: time.Now, Peers: n.peers,
		Endpoint: endpoint, OnFatal: func(err error) { t.Error(err) }, FreeBytesFloor: 1,
	})
	if err != nil {
		t.Fatal(err)
	}
	self := key.Address()
	n.meeting, err = form.New(form.Config{
		Path: filepath.Join(dir, "promise"), Expect: expect, Endpoints: endpoints, Token: token,
		Self:  &raftlogv1.NodeRecord{Address: self[:], Endpoint: endpoint, Voter: true},
		Peers: n.peers, Cluster: form.LogOf(n.raft), Now: time.Now, Pause: 50 * time.Millisecond,
	})
	if err != nil {
		t.Fatal(err)
	}
	n.serve(t)
	return n
}

// serve answers other nodes and looks for them.
func (n *realNode) serve(t *testing.T) {
	t.Helper()
	server, err := peer.NewServer(peer.ServerConfig{
		Log: n.raft, Beats: n, Blobs: n, Forming: n.meeting, Member: n.member, Cluster: n.cluster,
		Now: time.Now,
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var work sync.WaitGroup
	work.Go(func() {
		if err := server.Serve(n.port.Peers()); !errors.Is(err, http.ErrServerClosed) {
			t.Error(err)
		}
	})
	work.Go(func() {
		if err := n.port.Serve(); err != nil {
			t.Error(err)
		}
	})
	work.Go(func() {
		members, err := n.meeting.Run(ctx)
		if err == nil && members != nil {
			err = n.raft.Found(members)
		}
		if err != nil && ctx.Err() == nil {
			t.Error(err)
		}
	})
	n.stop = sync.OnceFunc(func() {
		cancel()
		if err := errors.Join(n.raft.Close(), server.Close(), n.port.Close()); err != nil {
			t.Error(err)
		}
		work.Wait()
	})
	t.Cleanup(n.stop)
}

// propose has a node propose a command in its own name, until there is a leader.
func (n *realNode) propose(t *testing.T, body func(state.Request) (*raftlogv1.Command, error)) {
	t.Helper()
	nonce := make([]byte, 16)
	if _, err := rand.Read(nonce); err != nil {
		t.Fatal(err)
	}
	cmd, err := body(state.Request{
		Signer: n.key.Address(), Nonce: nonce, ExpiryMS: time.Now().Add(time.Minute).UnixMilli(),
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	for {
		_, err := n.raft.Propose(ctx, cmd)
		if err == nil {
			return
		}
		if !errors.Is(err, raftstore.ErrUnavailable) && !errors.Is(err, raftstore.ErrMaybeApplied) ||
			ctx.Err() != nil {
			t.Fatal(err)
		}
		rest(20 * time.Millisecond)
	}
}

// members waits until a node's log has that many members.
func (n *realNode) members(t *testing.T, count int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	for len(n.raft.Members().List()) != count {
		if ctx.Err() != nil {
			t.Fatalf("%d members, want %d", len(n.raft.Members().List()), count)
		}
		rest(20 * time.Millisecond)
	}
}

// endpoints finds free ports for nodes that have to know each other before they start.
func endpoints(t *testing.T, count int) []string {
	t.Helper()
	list := make([]string, count)
	for i := range list {
		l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		list[i] = l.Addr().String()
	}
	return list
}

// Three nodes with real connections and logs become a cluster; the first command is proposed by
// any of them, and a fourth joins with an admin's token.
func TestClusterOverTheNetwork(t *testing.T) {
	token, err := form.NewToken(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	at := endpoints(t, 4)
	var nodes []*realNode
	dirs := []string{t.TempDir(), t.TempDir(), t.TempDir()}
	for i, dir := range dirs {
		nodes = append(nodes, startReal(t, dir, at[i], at[:3], 3, token))
	}
	for _, n := range nodes {
		n.members(t, 3)
	}
	admin := nodes[1]
	self := admin.key.Address()
	admin.propose(t, func(r state.Request) (*raftlogv1.Command, error) {
		var founders []*raftlogv1.NodeRecord
		for _, m := range admin.raft.Members().List() {
			founders = append(founders, &raftlogv1.NodeRecord{
				Address: m.Address[:], Endpoint: m.Endpoint, Voter: true, Miner: true,
			})
		}
		return state.NewCommand(r, &raftlogv1.Bootstrap{
			ClusterId: "test", Admin: self[:], Node: self[:], Nodes: founders,
			Policy: &raftlogv1.Policy{},
		})
	})
	admins, err := form.NewToken(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	digest := admins.Digest()
	admin.propose(t, func(r state.Request) (*raftlogv1.Command, error) {
		return state.NewCommand(r, &raftlogv1.AddToken{
			SecretDigest: digest[:], ExpiresMs: time.Now().Add(time.Hour).UnixMilli(), Voter: true,
		})
	})
	late := startReal(t, t.TempDir(), at[3], at[:3], 0, admins)
	joined := func(v *state.View) error {
		if _, ok := v.Node(late.key.Address()); !ok {
			return errLost
		}
		return nil
	}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	for admin.raft.Read(ctx, joined) != nil {
		if ctx.Err() != nil {
			t.Fatal("the fourth node has not joined")
		}
		rest(20 * time.Millisecond)
	}
	for _, n := range nodes { // raft makes contact; in a node, the leader's chores do this
		err := n.raft.Members().Add(ctx, raftstore.Member{Address: late.key.Address(), Endpoint: at[3]})
		if err != nil && !errors.Is(err, raftstore.ErrNotLeader) {
			t.Fatal(err)
		}
	}
	late.members(t, 4)

	// Started again with the same flags, a node is what it was.
	nodes[0].stop()
	again := startReal(t, dirs[0], at[0], at[:3], 3, token)
	again.members(t, 4)
	again.propose(t, func(r state.Request) (*raftlogv1.Command, error) {
		return state.NewCommand(r, &raftlogv1.ExpireLeases{Limit: 1})
	})
}
