package host_test

import (
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/host/hosttest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// TestNewcomerLeads: a node that was cut off while another one joined and began to lead follows
// that one when it is back, though its own state takes it for a stranger.
func TestNewcomerLeads(t *testing.T) {
	t.Parallel() // it waits for most of its time
	c := hosttest.StartCluster(t, time.Now, 3, nil)
	away := c.Others(0, c.Leader(0))[0]
	c.Isolate(away)
	young := c.Add(nil)
	address := c.Node(young).Address()
	leads := func() bool {
		leader := c.Leader(0)
		if leader == young {
			return true
		}
		_, err := c.Node(leader).Admin.Nodes.TransferLeadership(t.Context(),
			&cerberusv1.TransferLeadershipRequest{Address: address[:]})
		return err == nil && c.Leader(0) == young
	}
	c.Await("the newcomer leads", leads)
	// What the old leader had sent to the missing node is lost with its connections.
	for _, i := range c.Others(away, young) {
		c.Stop(i)
		c.Restart(i, nil)
	}
	c.Await("the newcomer leads again", leads)
	c.Heal()
	// Until the missing node is back, one late heartbeat causes an election.
	c.Await("the missing node follows the newcomer", func() bool {
		return leads() && c.Leader(away) == young
	})
}
