package pulse

import (
	"context"

	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/internal/retry"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// WatchEndpoints keeps this node listed at the endpoint own until ctx ends. It must be called only
// once the node is ready, so that a copy of its directory that never gets the log does not compete
// for the record.
func (p *Pulse) WatchEndpoints(ctx context.Context, own string) {
	for retry.Sleep(ctx, p.SilenceMax/2) == nil {
		var self state.Node
		bounded, stop := context.WithTimeout(ctx, p.SilenceMax/2)
		err := p.Raft.Read(bounded, func(v *state.View) error {
			self, _ = v.Node(p.Self())
			return nil
		})
		stop()
		leader, known := p.Raft.Leader()
		triesOwn := func(l *link) bool { return l.blocked() && l.report.UnreachableAt == own }
		if l := p.link(leader); triesOwn(&l) || !known && p.peersWith(triesOwn) != nil {
			continue // the endpoint is right, and the command would mark an unreachable node as alive
		}
		// The read fails if the leader sends the log to another endpoint.
		if err != nil || !self.Address.IsZero() && self.Endpoint != own {
			p.reclaim(ctx, own, self.Endpoint)
		}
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
