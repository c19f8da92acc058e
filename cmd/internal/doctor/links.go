package doctor

import (
	"slices"

	"github.com/cerberus-host/cerberus/internal/health"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// A cutLink holds the addresses of two running nodes, of which the first cannot connect to the
// second.
type cutLink struct{ from, to string }

type cutLinks []cutLink

// findCuts returns the failed links that either end reports.
func findCuts(reports []nodeReport) (cuts cutLinks) {
	seen := make(map[cutLink]bool)
	add := func(from, to []byte) {
		if l := (cutLink{string(from), string(to)}); !seen[l] {
			cuts = append(cuts, l)
			seen[l] = true
		}
	}

	for _, r := range reports {
		for _, to := range r.GetUnreachableNodes() {
			add(r.address, to)
		}
		for _, from := range r.GetUnreachableFrom() {
			add(from, r.address)
		}
	}

	return cuts
}

// check names the failed links. Nodes that are not listed are named as the client reached them.
func (c cutLinks) check(nodes []*cerberusv1.Node, reached []Contact) error {
	nodes = slices.Clone(nodes)
	for _, r := range reached {
		nodes = append(nodes, &cerberusv1.Node{Address: r.Status.GetNodeAddress(), Endpoint: r.URL})
	}

	var faults []string
	for _, l := range c {
		faults = append(faults, health.NodeName([]byte(l.from), nodes)+" cannot connect to "+
			health.NodeName([]byte(l.to), nodes))
	}

	return problems(faults, "both ends are running: open that port in the firewall, or correct "+
		"`cerberus node --advertise`, and stop any node that runs from a copied data directory")
}

// touch reports whether a node is at one end of a failed link.
func (c cutLinks) touch(n *cerberusv1.Node) bool {
	return slices.ContainsFunc(c, func(l cutLink) bool {
		return l.from == string(n.GetAddress()) || l.to == string(n.GetAddress())
	})
}

// tolerance returns how many of the voters may fail in the worst case, such that one of the others
// still has working links with a quorum. It is negative if none has them now.
func (c cutLinks) tolerance(voters []*cerberusv1.Node, quorum int) int {
	if len(c) == 0 || len(voters) > state.VotersMax {
		return len(voters) - quorum
	}

	canLead := func(leader *cerberusv1.Node) bool {
		linked := 0
		for _, n := range voters {
			a := string(leader.GetAddress())
			b := string(n.GetAddress())
			if !slices.Contains(c, cutLink{a, b}) && !slices.Contains(c, cutLink{b, a}) {
				linked++
			}
		}
		return linked >= quorum
	}

	if !slices.ContainsFunc(voters, canLead) {
		return -1
	}

	least := len(voters)
	for i := range voters {
		least = min(least, 1+c.tolerance(slices.Concat(voters[:i], voters[i+1:]), quorum))
	}

	return least
}
