package host

import (
	"context"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/host/form"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
)

// openMeeting makes this node's part in bringing nodes together.
func (n *Node) openMeeting() error {
	cfg := n.opts.Config
	own := form.Config{
		Path: n.opts.path("promise"), Self: logbook.NodeRecord(n.record()), Endpoints: cfg.Join,
		Peers: n.net.peers, Cluster: form.LogOf(n.book.Raft),
		Now: n.opts.Now, Random: n.opts.Random, Log: n.opts.Log,
		Level: n.opts.knownLevel(), OldestLevel: n.opts.oldestLevel(),
	}
	if cfg.TokenFile == "" {
		if !own.Cluster.Begun() {
			if err := cfg.ValidateFirst(); err != nil {
				return err
			}
		}
		own.Endpoints = nil // a member meets nobody; see search
	}
	var err error
	if cfg.TokenFile != "" {
		own.Expect = cfg.Expect
		if own.Token, err = form.LoadToken(cfg.TokenFile); err != nil {
			return err
		}
	}
	n.meeting, err = form.New(own)
	return err
}

// meet looks for other nodes while the log is empty, and begins a cluster with them if that
// falls to this node.
func (n *Node) meet(ctx context.Context) error {
	if len(n.opts.Config.Join) == 0 {
		return nil
	}
	founders, err := n.meeting.Run(ctx)
	if err != nil || len(founders) == 0 {
		return err
	}
	if err := n.book.Raft.Found(founders); err != nil {
		return fmt.Errorf("bootstrap the cluster: %w", err)
	}
	return nil
}

// searchInterval is how often a member without a leader looks for the others.
const searchInterval = time.Second

// search looks for the other members where the operator says that nodes are, as long as there is no
// leader: they may all have moved.
func (n *Node) search(ctx context.Context) {
	tick := time.NewTicker(searchInterval)
	defer tick.Stop()
	for len(n.opts.Config.Join) > 0 {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if _, known := n.book.Raft.Leader(); !known {
			n.net.peers.Look(ctx, n.opts.Config.Join)
		}
	}
}
