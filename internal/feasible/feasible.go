// Package feasible finds the limits of a cluster's policy that its nodes cannot meet.
package feasible

import (
	"fmt"
	"slices"
	"time"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// deadlineMin is the shortest deadline that leaves time for a few round trips through the log.
	deadlineMin = time.Second
	// quotaBytesMin is less than the keys and inputs of a typical question.
	quotaBytesMin = 1 << 20
	// A cluster of any size works with these defaults: it stores as many copies as it can, and only
	// priced questions need a verdict.
	copiesDefault, quorumDefault = 2, 1
)

// Unmet returns a sentence for each limit of p that the cluster's members cannot meet, with the
// command that restores its default. Members count whether or not they are running. The result is
// empty for the default policy.
func Unmet(p *cerberusv1.Policy, nodes []*cerberusv1.Node, pools ...*cerberusv1.Pool) []string {
	var list []string
	add := func(flag string, value any, problem string) {
		list = append(list, fmt.Sprintf("%s is %v, %s; `cerberus cluster policy --%[1]s 0` restores the "+
			"default", flag, value, problem))
	}
	machines := slices.Clone(nodes)
	for _, x := range pools {
		if x.GetBrain() == 0 { // an admitted pool counts in quorums
			machines = append(machines, &cerberusv1.Node{Miner: x.GetMiner(), Validator: x.GetValidator()})
		}
	}
	quorum, most := int(p.GetVerdictQuorum()), verdictsMax(machines)
	if quorum > max(most, quorumDefault) {
		add("verdict-quorum", quorum, fmt.Sprintf("but a proof can get at most %d verdicts, so none is "+
			"accepted", most))
	}
	if copies := int(p.GetBlobCopies()); copies > max(len(nodes), copiesDefault) {
		add("blob-copies", copies, fmt.Sprintf("but the nodes can store only %d", len(nodes)))
	}
	if quota := p.GetBlobBytesPerOwnerMax(); quota > 0 && quota < quotaBytesMin {
		add("blob-bytes-per-owner-max", quota, "too few bytes for a question's keys and inputs")
	}
	for _, d := range []struct {
		flag, purpose string
		ms            int64
	}{
		{"proof-deadline", "generate a proof", p.GetProofDeadlineMs()},
		{"verdict-deadline", "verify a proof", p.GetVerdictDeadlineMs()},
		{"queue-deadline", "find a node for a task", p.GetQueueDeadlineMs()},
	} {
		if d.ms > 0 && d.ms < deadlineMin.Milliseconds() {
			add(d.flag, time.Duration(d.ms)*time.Millisecond, "too short to "+d.purpose+" reliably")
		}
	}
	return list
}

// verdictsMax returns the most verdicts that a proof can get. No node judges its own proof.
func verdictsMax(nodes []*cerberusv1.Node) int {
	validators, own := 0, 1
	for _, n := range nodes {
		if n.GetValidator() {
			validators++
		} else if n.GetMiner() {
			own = 0
		}
	}
	return max(0, validators-own)
}
