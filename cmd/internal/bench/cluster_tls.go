package bench

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/peer"
	"github.com/cerberus-host/cerberus/host/port"
	peerv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/peer/v1"
	"github.com/cerberus-host/cerberus/raftstore"
)

// errNotMeasured is what a node of the benchmark answers that only keeps the log.
var errNotMeasured = errors.New("this node only stores the log")

// secured connects nodes as in production: mutual TLS on one port, Connect for calls.
type secured struct {
	self   raftstore.Member
	port   *port.Port
	peers  *peer.Peers
	all    []*secured
	server atomic.Pointer[http.Server]
	work   sync.WaitGroup
}

func newSecured(ctx context.Context, nodes int) ([]*secured, error) {
	all := make([]*secured, nodes)
	for i := range all {
		key, err := identity.GenerateKey(rand.Reader)
		if err != nil {
			return nil, err
		}
		l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		s := &secured{all: all, self: raftstore.Member{
			Address: key.Address(), Endpoint: l.Addr().String(),
		}}
		own := identity.NewCertificates(key, time.Now)
		s.port, err = port.New(port.Config{
			Listener: l, Certificates: own, Now: time.Now, Member: s.member,
			Voter: s.member,
		})
		if err != nil {
			return nil, err
		}
		s.peers, err = peer.New(peer.Config{
			Dialer: &port.Dialer{Certificates: own, Now: time.Now}, Raft: s.port.Raft(),
		})
		if err != nil {
			return nil, err
		}
		all[i] = s
	}
	return all, nil
}

func (s *secured) member(id abi.Address) bool {
	for _, other := range s.all {
		if other.self.Address == id {
			return true
		}
	}
	return false
}

// place implements site.
func (s *secured) place() (raftstore.Member, raftstore.Peers) { return s.self, s.peers }

// serve implements site.
func (s *secured) serve(node *raftstore.Node) error {
	server, err := peer.NewServer(peer.ServerConfig{
		Log: node, Beats: s, Blobs: s, Forming: s, Member: s.member, Now: time.Now,
		Cluster: func() []byte { return nil },
	})
	if err != nil {
		return err
	}
	s.server.Store(server)
	s.work.Go(func() { _ = server.Serve(s.port.Peers()) })
	s.work.Go(func() { _ = s.port.Serve() })
	return nil
}

// close implements site.
func (s *secured) close() error {
	var err error
	if server := s.server.Load(); server != nil {
		err = server.Close()
	}
	err = errors.Join(err, s.port.Close())
	s.work.Wait()
	return err
}

// Heartbeat implements peer.Beats.
func (*secured) Heartbeat(context.Context, abi.Address, *peerv1.HeartbeatRequest) error {
	return nil
}

// Voters implements peer.Beats.
func (*secured) Voters(context.Context) ([]abi.Address, error) { return nil, nil }

// Latest implements peer.Beats.
func (*secured) Latest(context.Context) ([]*peerv1.Beat, error) { return nil, errNotMeasured }

// ReadBlob implements peer.Blobs.
func (*secured) ReadBlob(
	context.Context, abi.Address, abi.Digest, int64, int,
) (data []byte, total int64, err error) {
	return nil, 0, errNotMeasured
}

// CopyBlob implements peer.Blobs.
func (*secured) CopyBlob(context.Context, abi.Address, peer.Copy) error {
	return errNotMeasured
}

// SignHolding implements peer.Blobs.
func (*secured) SignHolding(
	context.Context, abi.Address, abi.Digest,
) (text []byte, sig identity.Signature, err error) {
	return nil, sig, errNotMeasured
}

// Announce implements peer.Forming.
func (*secured) Announce(
	context.Context, abi.Address, *peerv1.AnnounceRequest,
) (*peerv1.AnnounceResponse, error) {
	return nil, errNotMeasured
}

// Grant implements peer.Forming.
func (*secured) Grant(context.Context, abi.Address, *peerv1.GrantRequest) error {
	return errNotMeasured
}

// Join implements peer.Forming.
func (*secured) Join(
	context.Context, abi.Address, *peerv1.JoinRequest,
) (*peerv1.JoinResponse, error) {
	return nil, errNotMeasured
}
