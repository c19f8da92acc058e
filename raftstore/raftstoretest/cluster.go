package raftstoretest

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// StartMS is where the clock of a cluster stands.
	StartMS = 1_800_000_000_000
	// heartbeat is short, so that elections are, and long enough for a busy machine.
	heartbeat = 150 * time.Millisecond
	// patience is how long a cluster may take for anything on a loaded machine.
	patience = 60 * time.Second
	// repeatPause is the delay before a retry. Every retry loop must sleep, because the clock of a
	// synctest bubble advances only while all goroutines are blocked.
	repeatPause = 5 * time.Millisecond
)

// Cluster is a number of nodes on one network. Its methods are for the goroutine of the test,
// but for Propose and Node, which are safe for concurrent use while no node is started.
type Cluster struct {
	Network *Network

	tb      testing.TB
	change  func(*raftstore.Config)
	members map[abi.Address]*member
	order   []abi.Address
	nonce   atomic.Uint64
}

type member struct {
	at   raftstore.Member
	dir  string
	node *raftstore.Node
}

// NewCluster opens a cluster of voters and waits until all of them answer. change, if not
// nil, changes the configuration of each node before it is opened.
func NewCluster(tb testing.TB, voters int, change func(*raftstore.Config)) *Cluster {
	tb.Helper()
	slowtest.Heavy(tb)
	c := &Cluster{
		Network: NewNetwork(), tb: tb, change: change, members: map[abi.Address]*member{},
	}
	var founders []raftstore.Member
	for range voters {
		founders = append(founders, c.place())
	}
	for i, m := range founders {
		if i == 0 {
			c.open(m.Address, founders)
		} else {
			c.Start(m.Address)
		}
	}
	for _, m := range founders {
		c.Wait(m.Address)
	}
	return c
}

// place gives the next node an identity, an endpoint and a directory.
func (c *Cluster) place() raftstore.Member {
	i := len(c.order) + 1
	m := raftstore.Member{
		Address: abi.Address{19: byte(i)}, Endpoint: fmt.Sprintf("node-%d:7411", i),
	}
	c.order = append(c.order, m.Address)
	c.members[m.Address] = &member{at: m, dir: c.tb.TempDir()}
	return m
}

// Blank opens one more node, with an empty directory. No cluster knows it yet.
func (c *Cluster) Blank() raftstore.Member {
	c.tb.Helper()
	m := c.place()
	c.Start(m.Address)
	return m
}

// Start opens a node that was stopped, in its directory.
func (c *Cluster) Start(id abi.Address) {
	c.tb.Helper()
	c.open(id, nil)
}

// Move gives a stopped node another endpoint, to be used when it is started again.
func (c *Cluster) Move(id abi.Address, endpoint string) raftstore.Member {
	c.members[id].at.Endpoint = endpoint
	return c.members[id].at
}

func (c *Cluster) open(id abi.Address, founders []raftstore.Member) {
	c.tb.Helper()
	m := c.members[id]
	peers := c.Network.Join(m.at)
	cfg := raftstore.Config{
		Dir: m.dir, NodeID: id, Heartbeat: heartbeat, Peers: peers, Endpoint: m.at.Endpoint,
		Members:   founders,
		Now:       func() time.Time { return time.UnixMilli(StartMS) },
		OnFatal:   func(err error) { c.tb.Errorf("node %s: fatal: %v", id, err) },
		FreeBytes: func() (uint64, error) { return 1 << 40, nil },
	}
	if c.change != nil {
		c.change(&cfg)
	}
	node, err := raftstore.Open(cfg)
	if err != nil {
		c.tb.Fatalf("open node %s: %v", id, err)
	}
	m.node = node
	peers.Serve(node)
	c.tb.Cleanup(func() { _ = node.Close() })
}

// Stop closes a node. It stays a member.
func (c *Cluster) Stop(id abi.Address) {
	c.tb.Helper()
	if err := c.members[id].node.Close(); err != nil {
		c.tb.Fatalf("close node %s: %v", id, err)
	}
}

// Wipe gives a stopped node an empty directory in place of its own.
func (c *Cluster) Wipe(id abi.Address) { c.members[id].dir = c.tb.TempDir() }

// Dir returns a node's directory.
func (c *Cluster) Dir(id abi.Address) string { return c.members[id].dir }

// Node returns a node as it was last opened.
func (c *Cluster) Node(id abi.Address) *raftstore.Node { return c.members[id].node }

// Member returns a node's identity and endpoint.
func (c *Cluster) Member(id abi.Address) raftstore.Member { return c.members[id].at }

// All returns every node that there ever was, in the order in which they came.
func (c *Cluster) All() []abi.Address { return append([]abi.Address(nil), c.order...) }

// Others returns all nodes but one.
func (c *Cluster) Others(than abi.Address) []abi.Address {
	var others []abi.Address
	for _, id := range c.order {
		if id != than {
			others = append(others, id)
		}
	}
	return others
}

// Wait waits until a node answers reads.
func (c *Cluster) Wait(id abi.Address) {
	c.tb.Helper()
	ctx, cancel := context.WithTimeout(c.tb.Context(), patience)
	defer cancel()
	if err := c.Node(id).WaitReady(ctx); err != nil {
		c.tb.Fatalf("node %s is not ready: %v", id, err)
	}
}

// Leader returns the node that leads, as one of the given nodes knows it once it answers
// reads; without any, as the first node does.
func (c *Cluster) Leader(among ...abi.Address) abi.Address {
	c.tb.Helper()
	from := append(among, c.order[0])[0]
	for {
		c.Wait(from)
		if leader, ok := c.Node(from).Leader(); ok {
			return leader
		}
		_ = retry.Sleep(c.tb.Context(), repeatPause)
	}
}

// Request returns who asks for a command, with a nonce that no other one has.
func (c *Cluster) Request(signer abi.Address) state.Request {
	nonce := binary.BigEndian.AppendUint64(make([]byte, 8), c.nonce.Add(1))
	return state.Request{Signer: signer, Nonce: nonce, ExpiryMS: StartMS + time.Hour.Milliseconds()}
}

// Propose proposes a command on a node, and repeats it until its outcome is known.
func (c *Cluster) Propose(on abi.Address, cmd *raftlogv1.Command) (state.Response, error) {
	ctx, cancel := context.WithTimeout(c.tb.Context(), patience)
	defer cancel()
	return Propose(ctx, c.Node(on), cmd)
}

// Read reads on a node, retrying while there is no leader. fn may run more than once only if it
// returns ErrUnavailable itself.
func (c *Cluster) Read(on abi.Address, fn func(*state.View) error) error {
	ctx, cancel := context.WithTimeout(c.tb.Context(), patience)
	defer cancel()
	for {
		err := c.Node(on).Read(ctx, fn)
		if !errors.Is(err, raftstore.ErrUnavailable) || ctx.Err() != nil {
			return err
		}
		if err := c.Node(on).WaitReady(ctx); err != nil {
			return err
		}
	}
}

// Change makes a change of the members on whichever node leads, and repeats it until its
// outcome is known. The node that is asked first must be one that answers.
func (c *Cluster) Change(first abi.Address, change func(context.Context, *raftstore.Members) error,
) error {
	ctx, cancel := context.WithTimeout(c.tb.Context(), patience)
	defer cancel()
	for {
		err := change(ctx, c.Node(c.Leader(first)).Members())
		again := errors.Is(err, raftstore.ErrUnavailable) || errors.Is(err, raftstore.ErrNotLeader) ||
			errors.Is(err, raftstore.ErrMaybeApplied)
		if !again || ctx.Err() != nil {
			return err
		}
		_ = retry.Sleep(ctx, repeatPause)
	}
}

// Propose proposes a command on a node, and repeats it until its outcome is known, the node
// is of no use any more, or the context ends.
func Propose(ctx context.Context, node *raftstore.Node, cmd *raftlogv1.Command,
) (state.Response, error) {
	for {
		resp, err := node.Propose(ctx, cmd)
		open := errors.Is(err, raftstore.ErrMaybeApplied) || errors.Is(err, raftstore.ErrUnavailable)
		if !open || errors.Is(err, raftstore.ErrFailed) || errors.Is(err, raftstore.ErrClosed) {
			return resp, err
		}
		select {
		case <-ctx.Done():
			return resp, err
		case <-time.After(repeatPause):
		}
	}
}

// Agree waits until the given nodes, or all, have applied the same last command, and compares their
// states. No command may be proposed meanwhile; commands whose callers have left are awaited.
func (c *Cluster) Agree(nodes ...abi.Address) {
	c.tb.Helper()
	if len(nodes) == 0 {
		nodes = c.order
	}
	ctx, cancel := context.WithTimeout(c.tb.Context(), patience)
	defer cancel()
	for {
		states, proposals := map[state.Index]abi.Digest{}, 0
		for _, id := range nodes {
			c.Wait(id)
			stats, err := c.Node(id).Stats()
			if err != nil {
				c.tb.Fatal(err)
			}
			proposals += stats.Proposals
			index, digest, err := c.Node(id).Digest()
			if err != nil {
				c.tb.Fatal(err)
			}
			if other, ok := states[index]; ok && other != digest {
				c.tb.Fatalf("the state of node %s differs from the other nodes' at command %d", id, index)
			}
			states[index] = digest
		}
		if len(states) == 1 && proposals == 0 {
			return
		}
		if ctx.Err() != nil {
			c.tb.Fatalf("the nodes do not end with the same command: %v", states)
		}
		_ = retry.Sleep(ctx, repeatPause)
	}
}
