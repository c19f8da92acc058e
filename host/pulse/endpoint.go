package pulse

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/logbook"
	"github.com/cerberus-host/cerberus/host/peer"
	"github.com/cerberus-host/cerberus/internal/retry"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// unreachableMax is the bound of NodeHealth.unreachable_nodes.
const unreachableMax = 256

// WatchEndpoints keeps this node listed at the endpoint own until ctx ends. On the leader it also
// probes the endpoints of the others. It must be called only once the node is ready, so that a copy
// of its directory that never gets the log does not compete for the record.
func (p *Pulse) WatchEndpoints(ctx context.Context, own string) {
	var failed map[abi.Address]time.Time
	for retry.Sleep(ctx, p.SilenceMax/2) == nil {
		var self state.Node
		var probed []state.Node
		leading := p.Leading()
		bounded, stop := context.WithTimeout(ctx, p.SilenceMax/2)
		err := p.Raft.Read(bounded, func(v *state.View) error {
			if self, _ = v.Node(p.Self()); leading {
				probed = v.Nodes()
			}
			return nil
		})
		stop()
		// The read fails if the leader sends the log to another endpoint.
		if err != nil || !self.Address.IsZero() && self.Endpoint != own {
			p.reclaim(ctx, own, self.Endpoint)
		}
		failed = p.probe(ctx, probed, failed)
	}
}

// reclaim records this node's endpoint. That has no effect if it is listed there already.
func (p *Pulse) reclaim(ctx context.Context, own, listed string) {
	ctx, stop := context.WithTimeout(ctx, p.SilenceMax/2)
	defer stop()
	self := p.Self()
	resp, err := logbook.ProposeOwn(ctx, p.Book, &raftlogv1.ChangeNode{
		Node: &raftlogv1.NodeRecord{Address: self[:], Endpoint: own}, Moved: true,
	})
	// The command also changes the record of a node that was silent, which proves no other endpoint.
	if err == nil && !resp.Existing && listed != "" {
		p.Log.ErrorContext(ctx, "corrected this node's endpoint; unless a backup was restored, its key "+
			"is in use elsewhere: stop the node that runs from a copy of this data directory",
			"listed", listed, "endpoint", own)
	} else if err == nil && !resp.Existing {
		p.Log.WarnContext(ctx, "announced this node's endpoint again because the log did not arrive: "+
			"the node was cut off, or its key is in use elsewhere", "endpoint", own)
	}
}

// probe calls the live nodes, and returns when each failed call ended. A node is unreachable if it
// sent a heartbeat between two failures in a row, which a restart does not cause.
func (p *Pulse) probe(
	ctx context.Context, nodes []state.Node, before map[abi.Address]time.Time,
) map[abi.Address]time.Time {
	ctx, stop := context.WithTimeout(ctx, p.SilenceMax/2)
	defer stop()
	errs := make([]error, len(nodes))
	heard := make([]time.Time, len(nodes))
	var calls sync.WaitGroup
	for i, n := range nodes {
		if n.Address != p.Self() && !n.Released {
			heard[i], _ = p.Last(n.Address)
			calls.Go(func() {
				_, errs[i] = p.AskVoters(ctx, raftstore.Member{Address: n.Address, Endpoint: n.Endpoint})
			})
		}
	}
	calls.Wait()
	failed := make(map[abi.Address]time.Time)
	var unreachable [][]byte
	for i, n := range nodes {
		if !errors.Is(errs[i], peer.ErrUnreachable) {
			continue
		}
		failed[n.Address] = p.Now()
		if at, again := before[n.Address]; again && heard[i].After(at) {
			unreachable = append(unreachable, n.Address[:])
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.unreachable = unreachable[:min(len(unreachable), unreachableMax)]
	return failed
}

// Unreachable returns the addresses of the nodes that send heartbeats but do not answer at their
// endpoints. Only the leader knows any. The caller must not modify the result.
func (p *Pulse) Unreachable() [][]byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.unreachable
}
