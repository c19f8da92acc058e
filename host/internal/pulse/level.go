package pulse

import (
	"context"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	peerv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/peer/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore"
)

// beatsTimeout is how long [Pulse.Heard] waits for the leader.
const beatsTimeout = 2 * time.Second

// Latest implements peer.Beats.
func (p *Pulse) Latest(context.Context) ([]*peerv1.Beat, error) {
	if !p.Leading() {
		return nil, raftstore.ErrNotLeader
	}
	return p.all(), nil
}

// Report returns this node's report on itself, or nil without [Config.Health].
func (p *Pulse) Report() *cerberusv1.NodeHealth {
	if p.Health == nil {
		return nil
	}
	return p.Health()
}

// all returns what this node last heard of each other one as the leader, and the same of itself.
func (p *Pulse) all() []*peerv1.Beat {
	self, health := p.Self(), p.Report()
	list := []*peerv1.Beat{{
		Address: self[:], HeardMs: p.Now().UnixMilli(), Version: p.Version, Level: p.Level,
		Health: health,
	}}
	p.mu.Lock()
	defer p.mu.Unlock()
	for node, last := range p.heard {
		list = append(list, &peerv1.Beat{
			Address: node[:], HeardMs: last.at.UnixMilli(), Version: last.version, Level: last.level,
			Health: last.health,
		})
	}
	return list
}

// Heard returns what the leader last heard of each node. If another node leads, that one is asked
// if ask is set. Without its answer there is nothing to return: its program may be from before
// there was such a question.
func (p *Pulse) Heard(ctx context.Context, ask bool) map[abi.Address]*peerv1.Beat {
	list, err := p.Latest(ctx)
	if err != nil && ask {
		list, err = p.askLeader(ctx)
	}
	if err != nil {
		p.Log.DebugContext(ctx, "fetching heartbeats from the leader failed", "error", err)
	}
	heard := make(map[abi.Address]*peerv1.Beat, len(list))
	for _, beat := range list {
		heard[abi.Address(beat.GetAddress())] = beat
	}
	return heard
}

func (p *Pulse) askLeader(ctx context.Context) ([]*peerv1.Beat, error) {
	leader, known := p.Raft.Leader()
	if !known {
		return nil, raftstore.ErrUnavailable
	}
	to, err := p.Member(leader)
	if err != nil {
		return nil, err
	}
	ctx, stop := context.WithTimeout(ctx, beatsTimeout)
	defer stop()
	return p.AskBeats(ctx, to)
}
