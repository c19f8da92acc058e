package raftstore

import (
	"fmt"

	"github.com/hashicorp/raft"
)

// installsMax is how many snapshots in a row a follower installs before it is taken for stuck.
const installsMax = 2

// wedge notices a follower that cannot use the snapshots that it installs. If it has entries
// of an older term at or beyond the snapshot's, the raft library goes on comparing with them,
// refuses what follows the snapshot, and is sent the snapshot again, for ever (raft issue
// 697). Its log is empty by then, so that another run of the library does not know the old
// entries any more. It is used by one goroutine.
type wedge struct{ installs int }

// saw takes an answer of the library, and reports whether it is stuck.
func (w *wedge) saw(request any, answer raft.RPCResponse) bool {
	if answer.Error != nil {
		return false
	}
	switch request.(type) {
	case *raft.AppendEntriesRequest:
		if resp, ok := answer.Response.(*raft.AppendEntriesResponse); ok && resp.Success {
			w.installs = 0
		}
	case *raft.InstallSnapshotRequest:
		if resp, ok := answer.Response.(*raft.InstallSnapshotResponse); ok && resp.Success {
			w.installs++
		}
	}
	return w.installs >= installsMax
}

// restart asks for another run of the library.
func (n *Node) restart(why string) {
	select {
	case n.wedged <- why:
	default: // somebody asked already
	}
}

// restartWedged begins another run of the library whenever the one before is stuck, until the
// node stops.
func (n *Node) restartWedged() {
	for {
		select {
		case <-n.stopped:
			return
		case why := <-n.wedged:
			n.cfg.Log.Warn("restarting raft", "why", why)
			if err := n.restartLibrary(); err != nil && n.usable() == nil {
				n.onFatal(fmt.Errorf("%w: restart raft: %w", ErrFailed, err))
			}
		}
	}
}
