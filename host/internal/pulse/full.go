package pulse

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// A Census counts the live nodes and miners, and those of them that have room for some bytes.
type Census struct {
	Nodes, NodesWithRoom, Miners, MinersWithRoom int
}

// CountRoom takes a Census from the leader's heartbeats. A node that does not report its room is
// taken to have enough.
func (p *Pulse) CountRoom(ctx context.Context, bytes int64) (c Census, _ error) {
	heard := p.Heard(ctx, true)
	hasRoom := func(node abi.Address) bool {
		health := heard[node].GetHealth()
		return health == nil || health.RoomBytes == nil || health.GetRoomBytes() >= bytes
	}

	err := p.Raft.ReadStale(func(v *state.View) error {
		for _, n := range v.Nodes() {
			if !n.Released {
				c.add(n.Miner, hasRoom(n.Address))
			}
		}
		return nil
	})
	return c, err
}

func (c *Census) add(mines, hasRoom bool) {
	c.Nodes++
	if hasRoom {
		c.NodesWithRoom++
	}
	if mines {
		c.Miners++
	}
	if mines && hasRoom {
		c.MinersWithRoom++
	}
}
