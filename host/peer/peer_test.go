package peer_test

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/peer"
	"github.com/cerberus-host/cerberus/host/port"
	peerv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/peer/v1"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

func cluster() []byte { return []byte("cluster") }

func testKey(t testing.TB) *identity.Key {
	t.Helper()
	k, err := identity.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return k
}

// backend answers as a test wants. A nil function is one that must not be called.
type backend struct {
	propose func(context.Context, *raftlogv1.Command) (state.Response, error)
	index   func(context.Context) (raftstore.LogIndex, error)
	beat    func(abi.Address, *peerv1.HeartbeatRequest) error
	voters  []abi.Address
	beats   []*peerv1.Beat
	// blank is set while the node does not know its cluster.
	blank  atomic.Bool
	read   func(to abi.Address, d abi.Digest, offset int64, limit int) ([]byte, int64, error)
	copied func(from abi.Address, c peer.Copy) error
	sign   func(to abi.Address, d abi.Digest) ([]byte, identity.Signature, error)
	joined func(from abi.Address) (*peerv1.JoinResponse, error)
}

func (b *backend) ProposeHere(ctx context.Context, cmd *raftlogv1.Command) (state.Response, error) {
	return b.propose(ctx, cmd)
}

func (b *backend) ReadIndexHere(ctx context.Context) (raftstore.LogIndex, error) {
	return b.index(ctx)
}

func (b *backend) Heartbeat(_ context.Context, a abi.Address, r *peerv1.HeartbeatRequest) error {
	return b.beat(a, r)
}

func (b *backend) Voters(context.Context) ([]abi.Address, error) { return b.voters, nil }

func (b *backend) Latest(context.Context) ([]*peerv1.Beat, error) { return b.beats, nil }

func (*node) ReportLinks(abi.Address) peer.LinkReport { return peer.LinkReport{} }

func (b *backend) ReadBlob(
	_ context.Context, to abi.Address, d abi.Digest, offset int64, limit int,
) ([]byte, int64, error) {
	return b.read(to, d, offset, limit)
}

func (b *backend) CopyBlob(_ context.Context, from abi.Address, c peer.Copy) error {
	return b.copied(from, c)
}

func (b *backend) SignHolding(
	_ context.Context, to abi.Address, d abi.Digest,
) ([]byte, identity.Signature, error) {
	return b.sign(to, d)
}

func (b *backend) Announce(
	context.Context, abi.Address, *peerv1.AnnounceRequest,
) (*peerv1.AnnounceResponse, error) {
	return &peerv1.AnnounceResponse{}, nil
}

func (b *backend) Grant(context.Context, abi.Address, *peerv1.GrantRequest) error { return nil }

func (b *backend) Join(
	_ context.Context, from abi.Address, _ *peerv1.JoinRequest,
) (*peerv1.JoinResponse, error) {
	return b.joined(from)
}

// errRegion stands for an error of another package.
var errRegion = errors.New("wrong region")

func words() []peer.Sentinel { return []peer.Sentinel{{Word: "region", Err: errRegion}} }

// node is one node's end of everything in this package.
type node struct {
	*backend

	key    *identity.Key
	dialer *port.Dialer
	port   *port.Port
	server *http.Server
	peers  *peer.Peers
	said   journal
}

// journal is what a node writes into its log.
type journal struct {
	mu   sync.Mutex
	text strings.Builder
}

// Write implements io.Writer.
func (j *journal) Write(b []byte) (int, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.text.Write(b)
}

// times returns how often the log has a text.
func (j *journal) times(text string) int {
	j.mu.Lock()
	defer j.mu.Unlock()
	return strings.Count(j.text.String(), text)
}

func (n *node) member() raftstore.Member {
	return raftstore.Member{Address: n.key.Address(), Endpoint: n.port.Addr().String()}
}

// membership is who belongs to the cluster, for all nodes of a test.
type membership struct{ sync.Map }

func (m *membership) has(a abi.Address) bool {
	_, ok := m.Load(a)
	return ok
}

// start brings up a node on a port of this machine.
func start(t testing.TB, members *membership) *node {
	t.Helper()
	return startAs(t, members, 0, nil)
}

// startAs brings up a node whose program knows a level. It answers other nodes with a handler of
// the test's, if there is one.
func startAs(t testing.TB, members *membership, level uint32, answers http.Handler) *node {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	n := &node{backend: &backend{}, key: testKey(t)}
	members.Store(n.key.Address(), true)
	own := identity.NewCertificates(n.key, time.Now)
	levels := port.NewLevels(level, 0)
	n.dialer = &port.Dialer{Certificates: own, Now: time.Now, Levels: levels}
	n.port, err = port.New(port.Config{
		Listener: l, Certificates: own, Now: time.Now, Member: members.has,
		Voter: members.has, Levels: levels,
	})
	if err != nil {
		t.Fatal(err)
	}
	n.server, err = peer.NewServer(peer.ServerConfig{
		Log: n, Beats: n, Blobs: n, Forming: n, Member: members.has,
		Cluster: func() []byte {
			if n.blank.Load() {
				return nil
			}
			return cluster()
		}, Now: time.Now, Levels: levels, Errors: words(),
		Messages: slog.New(slog.NewTextHandler(&n.said, nil)),
	})
	if err != nil {
		t.Fatal(err)
	}
	if answers != nil {
		n.server.Handler = answers
	}
	n.peers, err = peer.New(peer.Config{Dialer: n.dialer, Raft: n.port.Raft(), Errors: words()})
	if err != nil {
		t.Fatal(err)
	}
	var work sync.WaitGroup
	work.Go(func() {
		if err := n.server.Serve(n.port.Peers()); !errors.Is(err, http.ErrServerClosed) {
			t.Errorf("serve: %v", err)
		}
	})
	work.Go(func() {
		if err := n.port.Serve(); err != nil {
			t.Errorf("port: %v", err)
		}
	})
	t.Cleanup(func() {
		if err := errors.Join(n.peers.Close(), n.server.Close(), n.port.Close()); err != nil {
			t.Error(err)
		}
		work.Wait()
	})
	return n
}

// command is one of the node's own.
func (n *node) command(body int) *raftlogv1.Command {
	self := n.key.Address()
	return &raftlogv1.Command{
		Type: raftlogv1.CommandType_COMMAND_TYPE_LEASE_TASK, Body: make([]byte, body),
		Request: &raftlogv1.Request{Signer: self[:], Nonce: make([]byte, 16), ExpiryMs: 1},
	}
}
