package host

import (
	"context"
	"errors"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/host/port"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// knownLevel returns the highest level that the node says to know.
func (o *Options) knownLevel() uint32 { return state.Level - o.LevelsBehind }

// oldestLevel returns the level that the programs of other nodes must know in every cluster.
func (o *Options) oldestLevel() uint32 {
	if o.AnyPeers {
		return 0
	}
	return min(port.OldestLevel, o.knownLevel())
}

// beginLevel gives a new cluster the highest level that all its founders announced. If that fails
// the cluster begins without: an operator can do it later.
func (n *Node) beginLevel(ctx context.Context, admin abi.Address) {
	var founders []abi.Address
	for _, m := range n.book.Raft.Members().List() {
		founders = append(founders, m.Address)
	}
	level := n.meeting.Level(founders)
	if level == 0 {
		return
	}
	_, err := logbook.ProposeAs(ctx, n.book, admin, &raftlogv1.RaiseLevel{Level: level})
	if err != nil {
		n.opts.Log.WarnContext(ctx,
			"the cluster starts without a level; run `cerberus cluster upgrade` to set one", "error", err)
	}
}

// outdated notes whether the cluster refuses this node's program because it is too old, and tells
// the operator once.
func (n *Node) outdated(err error) {
	if !errors.Is(err, port.ErrOutdated) {
		n.tooOld.Store(nil)
		return
	}
	if n.tooOld.Swap(&err) == nil {
		n.opts.Log.Error("this binary is too old for the cluster and cannot participate: install a "+
			"newer one and start it on the same data directory", "knows_level", n.net.levels.Known(),
			"error", err)
	}
}
