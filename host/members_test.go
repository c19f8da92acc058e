package host_test

import (
	"context"
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/form"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/peer"
	"github.com/cerberus-host/cerberus/host/port"
	peerv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/peer/v1"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// callAs returns the calling side of a node with a key, which need not run the node's program.
func callAs(t *testing.T, c *hosttest.Cluster, key *identity.Key) (*peer.Peers, *port.Dialer) {
	t.Helper()
	dialer := &port.Dialer{
		Certificates: identity.NewCertificates(key, time.Now), Now: time.Now, Connect: c.Connect,
		Levels: port.NewLevels(state.Level, 0),
	}
	peers, err := peer.New(peer.Config{Dialer: dialer})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := peers.Close(); err != nil {
			t.Error(err)
		}
	})
	return peers, dialer
}

func memberOf(c *hosttest.Cluster, i int) raftstore.Member {
	return raftstore.Member{Address: c.Node(i).Address(), Endpoint: c.Endpoint(i)}
}

func nodeOf(t *testing.T, c *hosttest.Cluster, from, i int) *cerberusv1.Node {
	t.Helper()
	list, err := c.Node(from).Admin.Nodes.ListNodes(t.Context(), &cerberusv1.ListNodesRequest{})
	if err != nil {
		return nil // there is no leader now
	}
	for _, n := range list.GetNodes() {
		if c.Index(n.GetAddress()) == i {
			return n
		}
	}
	return nil
}

// TestNodesComeAndGo: a node joins with a token while tasks run, votes when it has caught up,
// may act for nobody but itself, and learns that it was removed.
func TestNodesComeAndGo(t *testing.T) {
	t.Parallel() // it waits for most of its time
	dirs := make(directories, 5)
	c := hosttest.StartCluster(t, time.Now, 3, dirs.remember)
	installed := c.Node(0).Install(1, hosttest.Square(t, "square"))
	client := c.Node(1).Stranger()
	values := []float64{3}
	q := client.Encrypt(client.Plan(installed), values)
	var ids [][]byte
	for range 6 {
		ids = append(ids, submit(t, client, client.Submission(1, installed, q)))
	}
	voter := c.Add(nil)
	miner := c.Add(func(o *host.Options) { o.Config.Roles = []string{config.RoleMiner} })
	for _, id := range ids {
		wantSquares(t, client.Decrypt(q, client.Await(id)), values)
	}
	// Clients are served by whoever they ask.
	got, _ := c.Node(miner).Stranger().Ask(1, installed, values)
	wantSquares(t, got, values)
	c.Await("the new node votes", func() bool {
		return nodeOf(t, c, 0, voter).GetSuffrage() == cerberusv1.Suffrage_SUFFRAGE_VOTER
	})
	if s := nodeOf(t, c, 0, miner).GetSuffrage(); s == cerberusv1.Suffrage_SUFFRAGE_VOTER {
		t.Error("a node votes that was not to")
	}
	testImposture(t, c, dirs[miner], client, ids[0])

	gone := c.Node(voter).Address()
	_, err := c.Node(0).Admin.Nodes.RemoveNode(t.Context(), &cerberusv1.RemoveNodeRequest{
		Address: gone[:],
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithTimeout(t.Context(), hosttest.Patience)
	defer stop()
	if err := c.Node(voter).Wait(ctx); !errors.Is(err, host.ErrRemoved) {
		t.Errorf("the removed node ends with %v", err)
	}
	// So does one that is started again, whose own log may not have it any more.
	c.Stop(voter)
	c.Begin(voter, nil)
	if err := c.Node(voter).Wait(ctx); !errors.Is(err, host.ErrRemoved) {
		t.Errorf("the removed node, started again, ends with %v", err)
	}
	// It is let in nowhere any more.
	key, err := identity.LoadKey(filepath.Join(dirs[voter], "node.key"))
	if err != nil {
		t.Fatal(err)
	}
	peers, dialer := callAs(t, c, key)
	if err := withLeader(c, func(leader int) error {
		return peers.Heartbeat(ctx, memberOf(c, leader), &peerv1.HeartbeatRequest{})
	}); !errors.Is(err, peer.ErrRefused) {
		t.Errorf("a removed node's sign of life: %v", err)
	}
	refusedByRaft(t, c, dialer, c.Leader(0))
	testRemovedWhileAway(ctx, t, c)
}

// testRemovedWhileAway has a node come back that was stopped when it was removed: its own log says
// that it is a member, and nobody sends it another one.
func testRemovedWhileAway(ctx context.Context, t *testing.T, c *hosttest.Cluster) {
	t.Helper()
	founder := c.Others(0, c.Leader(0))[0]
	c.Stop(founder)
	gone := c.Node(founder).Address()
	_, err := c.Node(0).Admin.Nodes.RemoveNode(ctx, &cerberusv1.RemoveNodeRequest{Address: gone[:]})
	if err != nil {
		t.Fatal(err)
	}
	c.Begin(founder, nil)
	if err := c.Node(founder).Wait(ctx); !errors.Is(err, host.ErrRemoved) {
		t.Errorf("a node that was removed while it was stopped ends with %v", err)
	}
}

// testImposture has a node that does not vote claim to act for others.
func testImposture(
	t *testing.T, c *hosttest.Cluster, dir string, client *hosttest.Client, task []byte,
) {
	t.Helper()
	key, err := identity.LoadKey(filepath.Join(dir, "node.key"))
	if err != nil {
		t.Fatal(err)
	}
	peers, dialer := callAs(t, c, key)
	self, other, victim := key.Address(), c.Node(0).Address(), client.Key.Address()
	propose := func(cmd *raftlogv1.Command, err error) error {
		if err != nil {
			return err
		}
		return withLeader(c, func(leader int) error {
			_, err := peers.Propose(t.Context(), memberOf(c, leader), cmd)
			return err
		})
	}
	request := func(signer abi.Address, nonce byte) state.Request {
		return state.Request{
			Signer: signer, Nonce: append(make([]byte, 15), nonce),
			ExpiryMS: time.Now().Add(time.Minute).UnixMilli(),
		}
	}
	err = propose(state.NewCommand(request(victim, 1), &raftlogv1.CancelTask{TaskId: task}))
	if !errors.Is(err, peer.ErrRefused) {
		t.Errorf("a command in a client's name that the client did not send: %v", err)
	}
	lease := &raftlogv1.LeaseTask{
		TaskId: task, Node: other[:], DeadlineMs: time.Now().Add(time.Minute).UnixMilli(),
	}
	if err = propose(state.NewCommand(request(other, 2), lease)); !errors.Is(err, peer.ErrRefused) {
		t.Errorf("a command in another node's name: %v", err)
	}
	denied := &state.Error{Code: state.CodePermissionDenied}
	if err = propose(state.NewCommand(request(self, 3), lease)); !errors.Is(err, denied) {
		t.Errorf("a lease for another node: %v", err)
	}
	err = propose(state.NewCommand(request(self, 4), &raftlogv1.ReleaseNode{Address: other[:]}))
	if !errors.Is(err, denied) {
		t.Errorf("a node without a vote releases another one: %v", err)
	}
	// Whoever speaks for raft is believed to lead.
	refusedByRaft(t, c, dialer, c.Leader(0))
}

// refusedByRaft asks a node for a connection for raft, which it must end.
func refusedByRaft(t *testing.T, c *hosttest.Cluster, dialer *port.Dialer, to int) {
	t.Helper()
	before := metric(t, c.Node(to), `cerberus_connections_refused_total{reason="node"}`)
	m := memberOf(c, to)
	conn, err := dialer.DialRaft(t.Context(), m.Endpoint, m.Address)
	if err == nil {
		// A member would wait for an answer in vain.
		err = conn.SetReadDeadline(time.Now().Add(hosttest.Patience))
		if err == nil {
			_, err = conn.Read(make([]byte, 1))
		}
		_ = conn.Close() // the other end has
		if errors.Is(err, os.ErrDeadlineExceeded) {
			err = nil
		}
	}
	if err == nil {
		t.Error("a stranger takes part in raft")
	}
	eventually(t, "the refusal is counted", func() bool {
		return metric(t, c.Node(to), `cerberus_connections_refused_total{reason="node"}`) != before
	})
}

// TestStrangersAreRefused: who has no token, a used one, or a certificate of his own making.
func TestStrangersAreRefused(t *testing.T) {
	c := hosttest.StartCluster(t, time.Now, 3, nil)
	stranger := hosttest.Key(t)
	peers, dialer := callAs(t, c, stranger)
	refusedByRaft(t, c, dialer, 0)
	self := stranger.Address()
	leader := memberOf(c, c.Leader(0))
	if _, err := peers.ReadIndex(t.Context(), leader); !errors.Is(err, peer.ErrRefused) {
		t.Errorf("a stranger reads: %v", err)
	}
	token, err := form.NewToken(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	join := func(key *identity.Key, nonce byte) error {
		peers, _ := callAs(t, c, key)
		node := key.Address()
		_, err := peers.Join(t.Context(), leader, &peerv1.JoinRequest{
			Node: &raftlogv1.NodeRecord{
				Address: node[:], Endpoint: "stranger:7411", Miner: true,
			},
			TokenSecret: token.Secret(), Request: &raftlogv1.Request{
				Signer: node[:], Nonce: append(make([]byte, 15), nonce),
				ExpiryMs: time.Now().Add(time.Minute).UnixMilli(),
			},
			Level: state.Level,
		})
		return err
	}
	refused := &state.Error{Code: state.CodeTokenRefused}
	if err := join(stranger, 1); !errors.Is(err, refused) {
		t.Errorf("a token that no admin made: %v", err)
	}
	c.AddToken(token.Digest())
	if err := join(stranger, 2); err != nil {
		t.Fatal(err)
	}
	if err := join(hosttest.Key(t), 3); !errors.Is(err, refused) {
		t.Errorf("a token that was used: %v", err)
	}
	list, err := c.Node(0).Admin.Nodes.ListNodes(t.Context(), &cerberusv1.ListNodesRequest{})
	if err != nil || len(list.GetNodes()) != 4 {
		t.Errorf("%v, %v", list, err)
	}
	if _, err := c.Node(0).Admin.Nodes.RemoveNode(t.Context(), &cerberusv1.RemoveNodeRequest{
		Address: self[:],
	}); err != nil {
		t.Error(err)
	}
}

// withLeader calls f with the leader, and again if another node leads afterwards.
func withLeader(c *hosttest.Cluster, f func(leader int) error) error {
	for {
		leader := c.Leader(0)
		if err := f(leader); c.Leader(0) == leader {
			return err
		}
	}
}
