package raftstore

import (
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cerberus-host/cerberus/abi"
)

// IgnoreStalls lets a node lead while its disk hangs, as the raft library alone would. It is
// called before the disk does.
func IgnoreStalls(n *Node) {
	n.log.writing <- struct{}{}
	n.log.stall.max, n.log.stall.last = 1000*time.Hour, 1000*time.Hour
	<-n.log.writing
}

// Transfer hands leadership over as the raft library does it, to whoever it is, once an earlier
// handover has ended.
func (n *Node) Transfer(to abi.Address) error {
	id := to.String()
	for {
		err := n.library.Load().raft.LeadershipTransferToServer(raft.ServerID(id),
			raft.ServerAddress(id)).Error()
		if !errors.Is(err, raft.ErrLeadershipTransferInProgress) {
			return err
		}
	}
}

// RestartWhileClosing starts a worker that restarts raft once Close has stopped it, as the worker
// of a stuck follower may. The channel receives the result.
func RestartWhileClosing(n *Node) <-chan error {
	result, l := make(chan error, 1), n.library.Load()
	n.workers.Go(func() {
		<-l.ended
		result <- n.restartLibrary()
	})
	return result
}
