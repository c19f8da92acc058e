package doctor

import (
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/cluster"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// nodeReport is a node's report on itself, from its status or its latest heartbeat.
type nodeReport struct {
	*cerberusv1.NodeHealth

	address []byte
	name    string
	// offset is how far its clock is ahead of this machine's.
	offset time.Duration
	// unusable is set if the node is at one of the client's addresses and serves no requests, and
	// leaderless if it knows no leader.
	unusable, leaderless bool
}

// nodeReports returns the reports of the nodes that answered and of the other live members. The
// members were listed at the time now.
func nodeReports(reached []Contact, nodes []*cerberusv1.Node, now time.Time) []nodeReport {
	var reports []nodeReport
	seen := make(map[string]bool)
	for _, c := range reached {
		s := c.Status
		if seen[string(s.GetNodeAddress())] {
			continue
		}

		seen[string(s.GetNodeAddress())] = true
		reports = append(reports, nodeReport{
			NodeHealth: s.GetHealth(), offset: c.Offset,
			address:  s.GetNodeAddress(),
			name:     cluster.NodeText(&cerberusv1.Node{Address: s.GetNodeAddress(), Endpoint: c.URL}),
			unusable: !s.GetReady(), leaderless: len(s.GetLeaderAddress()) == 0,
		})
	}

	leaderMS := leaderClockMS(nodes)
	for _, n := range nodes {
		if n.GetAlive() && n.GetHealth() != nil && leaderMS != 0 && !seen[string(n.GetAddress())] {
			reports = append(reports, nodeReport{
				NodeHealth: n.GetHealth(), address: n.GetAddress(), name: cluster.NodeText(n),
				offset: time.UnixMilli(leaderMS + n.GetClockOffsetMs()).Sub(now),
			})
		}
	}

	return reports
}

// leaderClockMS returns the leader's clock when the nodes were listed, or 0 if it did not say.
func leaderClockMS(nodes []*cerberusv1.Node) int64 {
	for _, n := range nodes {
		if n.GetLeader() {
			return n.GetHealth().GetTimeMs()
		}
	}
	return 0
}
