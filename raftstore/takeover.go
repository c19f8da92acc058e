package raftstore

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
)

// handoverHeartbeats is how many heartbeats a handover may keep a leader from working that did
// not succeed.
const handoverHeartbeats = 3

// takeOver waits until everything is applied that the log holds by now. While the library hands
// leadership over it refuses every entry, also those of a later term of this node, and when the
// term ended at the wrong moment it does so for ever (raft issue 696): the node would lead and
// never answer. Then another run of the library begins, and the others elect a leader.
func (n *Node) takeOver(l *library) error {
	const looks = 4 * handoverHeartbeats
	for range looks {
		err := l.answer(func() raft.Future { return l.raft.Barrier(0) })
		if !errors.Is(err, raft.ErrLeadershipTransferInProgress) {
			return err
		}
		if !l.pause(n.cfg.Heartbeat / 4) {
			return fmt.Errorf("%w: raft stopped", ErrUnavailable)
		}
	}
	n.restart("a leadership transfer is stuck")
	return fmt.Errorf("%w: a leadership transfer is stuck", ErrUnavailable)
}
