package raftstore

import (
	"errors"
	"fmt"
)

// Found begins a cluster with the given voters, this node among them, on a node that was opened
// with Peers and without Members. Exactly one of the founders calls it. It changes nothing on a
// node that has been contacted by a cluster, or has founded one, so that it may be repeated.
func (n *Node) Found(members []Member) error {
	with := n.cfg
	with.Members = members
	if err := with.validatePeers(); err != nil {
		return err
	}
	n.starting.Lock()
	defer n.starting.Unlock()
	if err := n.usable(); err != nil {
		return err
	}
	if err := n.library.Load().wait(); err != nil {
		return fmt.Errorf("stop raft: %w", err)
	}
	// The library must not run meanwhile: it would not notice that it has a vote now.
	if err := n.bootstrap(members); err != nil {
		return err
	}
	if err := n.startLibrary(); err != nil {
		return err
	}
	return n.library.Load().campaign()
}

// campaign starts the first election of a new cluster at once, since there is no leader to wait
// for. The library has no such call, but a follower checks its last contact when its heartbeat
// timeout is lowered.
func (l *library) campaign() error {
	if l.raft.LastIndex() > 1 {
		return nil
	}
	usual := l.raft.ReloadableConfig()
	longer := usual
	longer.HeartbeatTimeout++
	longer.ElectionTimeout++
	return errors.Join(l.raft.ReloadConfig(longer), l.raft.ReloadConfig(usual))
}
