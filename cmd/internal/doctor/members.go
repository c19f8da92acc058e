package doctor

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cluster"
	"github.com/cerberus-host/cerberus/internal/health"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// silentWait is longer than a node may be silent before the leader says so.
	silentWait = 15 * time.Second
	// heardPause is the time between two looks at the heartbeats.
	heardPause = 250 * time.Millisecond
)

// heardNodes lists the nodes once the leader has a new heartbeat from each, or knows that it is
// silent. A node counts as alive for some seconds after it fails, and under a new leader even if
// it failed long ago.
func heardNodes(ctx context.Context, c *client.Client) ([]*cerberusv1.Node, error) {
	end := time.After(silentWait)
	tick := time.NewTicker(heardPause)
	defer tick.Stop()

	var sinceMS int64
	for {
		nodes, err := admin.New(c).Nodes(ctx)
		if nowMS := leaderClockMS(nodes); sinceMS == 0 || nowMS < sinceMS {
			sinceMS = nowMS
		}
		if err != nil || !unheard(nodes, sinceMS) {
			return nodes, err
		}

		select {
		case <-tick.C:
		case <-end:
			return admin.New(c).Nodes(ctx)
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// unheard reports whether the leader has not heard a live node after a time on its own clock.
func unheard(nodes []*cerberusv1.Node, sinceMS int64) bool {
	if !slices.ContainsFunc(nodes, (*cerberusv1.Node).GetLeader) {
		return false
	}
	return slices.ContainsFunc(nodes, func(n *cerberusv1.Node) bool {
		return n.GetAlive() && !n.GetLeader() && n.GetHeardMs() <= sinceMS
	})
}

// checkSilent names the nodes that the leader does not hear.
func checkSilent(nodes []*cerberusv1.Node, cuts cutLinks) error {
	var silent, cutOff []string
	for _, n := range nodes {
		switch {
		case n.GetAlive():
		case cuts.touch(n):
			cutOff = append(cutOff, cluster.NodeText(n)+" runs, but is cut off from the leader")
		default:
			silent = append(silent, cluster.NodeText(n))
		}
	}

	if len(silent) == 0 {
		return problems(cutOff, "it gets no work until its links are repaired")
	}
	if slices.ContainsFunc(nodes, health.MayBeLeftOut) {
		return fmt.Errorf("silent: %s. %s. Restart any other with `cerberus node`",
			strings.Join(silent, ", "), health.RemoveLeftOut)
	}

	return fmt.Errorf("silent: %s; check its process, disk and network, and restart it with "+
		"`cerberus node`; if it is lost for good, take it out with `cerberus cluster remove`",
		strings.Join(silent, ", "))
}

// checkVoters looks at how many nodes the cluster can lose.
func checkVoters(nodes []*cerberusv1.Node, cuts cutLinks) (string, error) {
	voters := 0
	var alive []*cerberusv1.Node
	var lost []string
	for _, n := range nodes {
		switch {
		case !n.GetVoter():
		case health.MayBeLeftOut(n):
			lost = append(lost, "`cerberus cluster remove 0x"+hex.EncodeToString(n.GetAddress())+"`")
		case n.GetSuffrage() != cerberusv1.Suffrage_SUFFRAGE_VOTER:
			return "", fmt.Errorf("%s is to vote and does not yet: it is given its vote when it has "+
				"caught up and was healthy for a while", cluster.NodeText(n))
		default:
			voters++
			if n.GetAlive() {
				alive = append(alive, n)
			}
		}
	}

	quorum := voters/2 + 1
	spare := cuts.tolerance(alive, quorum)
	switch {
	case len(lost) > 0:
		return "", fmt.Errorf("%d of %d nodes that are to vote are silent and have no vote, as after a "+
			"recovery: take them out (%s), then add others (`cerberus cluster token FILE`)", len(lost),
			voters+len(lost), strings.Join(lost, ", "))

	case voters == 1:
		return "1: the state is lost with this node's disk; keep backups", nil
	case voters == 2:
		return "", errors.New("2 voters: if either stops, the cluster does; add a third")
	case spare < 1 && len(cuts) > 0:
		return "", fmt.Errorf("with the failed links, the %d voters may not survive the loss of one",
			voters)
	case spare < 1:
		return "", fmt.Errorf("%d of %d voters are alive: if one more stops, the cluster does",
			len(alive), voters)
	case voters%2 == 0:
		return "", fmt.Errorf("%d voters survive the loss of %d, no more than %d would: add one, or "+
			"start one without the role voter", voters, voters-quorum, voters-1)
	default:
		return fmt.Sprintf("%d: the cluster survives the loss of %d", voters, spare), nil
	}
}
