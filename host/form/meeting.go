package form

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/proofs/attest"
	peerv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/peer/v1"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
)

const (
	// ExpectMax bounds with how many voters a cluster begins.
	ExpectMax = 7
	// EndpointsMax bounds where others are looked for.
	EndpointsMax = 64
	// PauseDefault is the time between two looks around.
	PauseDefault = 500 * time.Millisecond
)

// Peers calls other nodes; peer.Peers does.
type Peers interface {
	Announce(ctx context.Context, endpoint string,
		ask func(callee abi.Address) *peerv1.AnnounceRequest) (
		callee abi.Address, resp *peerv1.AnnounceResponse, err error)
	Grant(ctx context.Context, to raftstore.Member, req *peerv1.GrantRequest) error
	Join(ctx context.Context, to raftstore.Member, req *peerv1.JoinRequest) (
		*peerv1.JoinResponse, error)
}

// Cluster is the replicated log as this node has it; [LogOf] makes one.
type Cluster interface {
	// Begun reports whether the node's log is not empty. It never becomes empty again.
	Begun() bool
	// ID is the cluster's id, "" while there is none.
	ID() string
	// Level is the cluster's level, which every member's program has to know.
	Level() uint32
	// Tokens are the digests of the tokens that let a node join now.
	Tokens() []abi.Digest
	// Voters are the nodes that vote.
	Voters() []*raftlogv1.NodeRecord
	// Join makes a node a member. It changes nothing for one that is a member already.
	Join(ctx context.Context, req *raftlogv1.Request, join *raftlogv1.JoinNode) error
}

// Config configures a [Meeting]. Path, Self, Peers, Cluster and Now are required.
type Config struct {
	// Path is the file of promises. Its directory is there.
	Path string
	// Self is this node's record, with an endpoint that others reach.
	Self *raftlogv1.NodeRecord
	// Level is the highest level of a cluster that this node's program knows.
	Level uint32
	// OldestLevel is the level that the programs of others must know to form a cluster with it.
	OldestLevel uint32
	// Expect is with how many voters to begin a cluster, this one included; 0 begins none.
	Expect int
	// Endpoints are where other nodes may be, HOST:PORT each; one may be this node's own.
	Endpoints []string
	// Token is the nodes' shared secret, or a join token that an admin made for this node. Without
	// one there is no discovery, which suffices for a single-node or existing cluster.
	Token Token
	// Peers calls other nodes.
	Peers Peers
	// Cluster is this node's log.
	Cluster Cluster
	// Now is the clock for the expiry of a request to join.
	Now func() time.Time
	// Random is the source of nonces; nil means crypto/rand.
	Random io.Reader
	// Pause is the time between two looks around; 0 is [PauseDefault].
	Pause time.Duration
	// Log receives messages; nil drops them.
	Log *slog.Logger
}

func (c *Config) validate() error {
	switch {
	case c.Path == "" || c.Self == nil || c.Peers == nil || c.Cluster == nil || c.Now == nil:
		return fmt.Errorf("%w: Path, Self, Peers, Cluster and Now are required", ErrConfig)
	case len(c.Self.GetAddress()) != abi.AddressBytes || c.Self.GetEndpoint() == "":
		return fmt.Errorf("%w: the node needs an address and an endpoint", ErrConfig)
	case c.Expect < 0 || c.Expect > ExpectMax:
		return fmt.Errorf("%w: a cluster starts with 1 to %d voters, not %d", ErrConfig,
			ExpectMax, c.Expect)
	case c.Expect > 0 && !c.Self.GetVoter():
		return fmt.Errorf("%w: a non-voting node cannot bootstrap a cluster", ErrConfig)
	case len(c.Endpoints) > EndpointsMax:
		return fmt.Errorf("%w: %d endpoints, at most %d", ErrConfig, len(c.Endpoints), EndpointsMax)
	case c.Token.IsZero() && (c.Expect > 1 || len(c.Endpoints) > 0):
		return fmt.Errorf("%w: contacting other nodes requires a token", ErrConfig)
	}
	return checkRecord(c.Self)
}

// Meeting is one node's side of cluster bootstrap. It implements peer.Forming and is safe for
// concurrent use, but calls of [Meeting.Run] must not overlap.
type Meeting struct {
	cfg  Config
	self abi.Address
	// misses counts, for each endpoint, the looks since a node was met there. Only Run's look uses
	// it, with a goroutine for each element.
	misses []int
	// unanswered counts the requests to join that no member answered, since one did.
	unanswered int

	mu sync.Mutex
	// promise is what stands in the file. It is replaced, never changed.
	promise *peerv1.Promise
	// levels are what the programs of others know, as they announced themselves.
	levels map[abi.Address]uint32
}

// New returns a Meeting that resumes from the promise file. It returns [ErrConfig], or
// [ErrPromise] for a corrupt file.
func New(cfg Config) (*Meeting, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	if cfg.Random == nil {
		cfg.Random = rand.Reader
	}
	if cfg.Pause == 0 {
		cfg.Pause = PauseDefault
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	promise, err := loadPromise(cfg.Path)
	if err != nil {
		return nil, err
	}
	return &Meeting{
		cfg: cfg, self: abi.Address(cfg.Self.GetAddress()), promise: promise,
		misses: make([]int, len(cfg.Endpoints)), levels: make(map[abi.Address]uint32),
	}, nil
}

// Vouches reports whether a node may make contact for raft although the log does not know it yet:
// one that this node was promised to begin with, or that votes in the cluster that it is joining.
// It does until [Meeting.Settle]: a new member may first receive a snapshot that is older than the
// members who send it.
func (m *Meeting) Vouches(node abi.Address) bool {
	return slices.ContainsFunc(m.held().GetNodes(), func(n *raftlogv1.NodeRecord) bool {
		return string(n.GetAddress()) == string(node[:])
	})
}

// held returns the promise that stands.
func (m *Meeting) held() *peerv1.Promise {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.promise
}

// replace puts next in the place of a promise, if that one still stands.
func (m *Meeting) replace(old, next *peerv1.Promise) (bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.promise != old {
		return false, nil
	}
	return true, m.storeLocked(next)
}

func (m *Meeting) storeLocked(next *peerv1.Promise) error {
	if err := storePromise(m.cfg.Path, next); err != nil {
		return err
	}
	m.promise = next
	return nil
}

// Settle discards the promises, once the log has everything that was committed.
func (m *Meeting) Settle() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := os.Remove(m.cfg.Path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove promises: %w", err)
	}
	m.promise = &peerv1.Promise{}
	return nil
}

// checkRecord refuses what a node says about itself if its own key has not signed the region.
func checkRecord(n *raftlogv1.NodeRecord) error {
	if n.GetRegion() == "" {
		return nil
	}
	if len(n.GetRegionSignature()) != identity.SignatureBytes {
		return fmt.Errorf("%w: the region is not signed", identity.ErrSignature)
	}
	node := abi.Address(n.GetAddress())
	signer, err := identity.Recover(attest.RegionDigest(node, n.GetRegion()),
		identity.Signature(n.GetRegionSignature()))
	if err == nil && signer != node {
		err = fmt.Errorf("%w: the region was not signed by %s", identity.ErrSignature, node)
	}
	return err
}

// sameRecord reports whether two nodes say the same about themselves.
func sameRecord(a, b *raftlogv1.NodeRecord) bool { return proto.Equal(a, b) }

// memberOf returns where a node is reached.
func memberOf(n *raftlogv1.NodeRecord) raftstore.Member {
	return raftstore.Member{Address: abi.Address(n.GetAddress()), Endpoint: n.GetEndpoint()}
}
