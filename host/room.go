package host

import "context"

// taskRoomBytes is about what a task with a proof stores on its miner.
const taskRoomBytes = 4 << 20

// leavesTasks reports whether this node has no room for a task while another miner has. It would
// use up the task's attempts. If all miners are full, their tasks fail and name the cause.
func (n *Node) leavesTasks(ctx context.Context) bool {
	if room, err := n.replicas.Room(); err != nil || room >= taskRoomBytes {
		return false
	}

	found, err := n.pulse.CountRoom(ctx, taskRoomBytes)
	return err == nil && found.MinersWithRoom > 0
}
