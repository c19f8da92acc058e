package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// heardWait is how long [ReadLevels] waits for a new leader to hear of all nodes.
const heardWait = 10 * time.Second

// Levels compares the level of a cluster with those that its nodes' programs know.
type Levels struct {
	// Current is the cluster's level, and Next the one that it is to be raised to. They are equal if
	// no node knows a higher one.
	Current, Next uint32
	Nodes         []*cerberusv1.Node
	// obstacles has a sentence for each node that keeps the cluster below Next.
	obstacles []string
}

// ReadLevels asks the cluster for its levels, and waits for a leader that was just elected to hear
// all nodes. acceptNew is that of [client.Client.Connect].
func ReadLevels(ctx context.Context, c *client.Client, acceptNew bool) (*Levels, error) {
	status, err := c.Connect(ctx, acceptNew)
	if err != nil {
		return nil, err
	}

	end := time.After(heardWait)
	tick := time.NewTicker(heardWait / 20)
	defer tick.Stop()

	unheard := func(n *cerberusv1.Node) bool { return n.GetAlive() && n.GetVersion() == "" }
	for {
		nodes, err := admin.New(c).Nodes(ctx)
		if err != nil {
			return nil, err
		}

		l := NewLevels(status, nodes)
		if l.Blocked() == nil || !slices.ContainsFunc(nodes, unheard) {
			return l, nil
		}

		select {
		case <-tick.C:
		case <-end:
			return l, nil
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// NewLevels returns the levels that a node's status and the list of nodes show.
func NewLevels(status *cerberusv1.GetStatusResponse, nodes []*cerberusv1.Node) *Levels {
	lowest := status.GetLevelKnown()
	highest := status.GetLevelKnown()
	for _, n := range nodes {
		lowest = min(lowest, n.GetLevelKnown())
		highest = max(highest, n.GetLevelKnown())
	}

	// A level that all nodes know comes before one that only some know.
	l := &Levels{Current: status.GetLevel(), Next: lowest, Nodes: nodes}
	if lowest <= l.Current {
		l.Next = max(l.Current, highest)
	}

	if !l.Newest() {
		l.obstacles = obstaclesTo(l.Next, nodes)
	}
	return l
}

// obstaclesTo describes each node that is not ready for a level.
func obstaclesTo(level uint32, nodes []*cerberusv1.Node) []string {
	var obstacles []string
	for _, n := range nodes {
		switch {
		case !n.GetAlive():
			obstacles = append(obstacles, NodeText(n)+" is silent")
		case n.GetLevelKnown() < level:
			obstacles = append(obstacles, fmt.Sprintf("%s has %s, which knows level %d",
				NodeText(n), programText(n), n.GetLevelKnown()))
		}
	}
	return obstacles
}

// programText names the program that a node runs.
func programText(n *cerberusv1.Node) string {
	if n.GetVersion() == "" {
		return "an unknown program"
	}
	return "program " + display.Plain(n.GetVersion())
}

// Newest reports whether the cluster has the highest level that any of its nodes knows.
func (l *Levels) Newest() bool { return l.Next == l.Current }

// Ready reports whether there is a higher level, and all nodes are ready for it.
func (l *Levels) Ready() bool { return !l.Newest() && len(l.obstacles) == 0 }

// Blocked returns an error if there is a higher level, but not all nodes are ready for it.
func (l *Levels) Blocked() error {
	if len(l.obstacles) == 0 {
		return nil
	}
	return fmt.Errorf("%w: not all nodes are ready for level %d: %s. Install the new binary on "+
		"those nodes, or remove permanently lost ones with `cerberus cluster remove`",
		client.ErrRefused, l.Next, strings.Join(l.obstacles, "; "))
}

// String returns the cluster's level and the operator's next step, in one line.
func (l *Levels) String() string {
	switch {
	case l.Newest():
		return fmt.Sprint(l.Current)
	case l.Ready():
		return fmt.Sprintf("%d; all nodes are ready for %d: `cerberus cluster upgrade`",
			l.Current, l.Next)
	default:
		return fmt.Sprintf("%d; not ready for %d: %s", l.Current, l.Next, strings.Join(l.obstacles, "; "))
	}
}

// Upgrade raises the cluster to a level, and returns the level that it has then. That cannot be
// undone, so it first saves a backup, unless backupFile is empty.
func Upgrade(
	ctx context.Context, c *client.Client, level uint32, backupFile string,
) (uint32, error) {
	if backupFile != "" {
		if _, err := SaveBackup(ctx, c, backupFile); err != nil {
			return 0, err
		}
	}
	return admin.New(c).RaiseLevel(ctx, level)
}
