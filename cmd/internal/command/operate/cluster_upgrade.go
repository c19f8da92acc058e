package operate

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const upgradeLong = `Upgrade enables the features of a newer cerberus version by raising the cluster
level. First install the new binary on every node, one at a time. Until you run
this command, the cluster behaves as before and any node can be rolled back.
Afterwards, older binaries cannot take part in the cluster.

The command lists each node's version, saves a backup, and raises the level to
the highest that all nodes support. If a node is unreachable or outdated, it
names the node and changes nothing.`

// heardWait is how long the command waits for a new leader to hear of all nodes.
const heardWait = 10 * time.Second

func newClusterUpgrade(env *cli.Env) *cobra.Command {
	var (
		file         string
		without, dry bool
	)

	c := &cobra.Command{
		Use: "upgrade", Short: "Raise the cluster level after upgrading all nodes (admins)",
		Example: "  cerberus cluster upgrade --dry-run\n" +
			"  cerberus cluster upgrade",
		Long: upgradeLong, Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if file != "" && (without || dry) {
				return usage.Errorf("--backup cannot be combined with --no-backup or --dry-run")
			}
			return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
				levels, err := readLevels(ctx, env, conn)
				if err != nil {
					return err
				}

				v := newUpgradeView(levels)
				if levels.blocked() == nil && !levels.done() && !dry {
					if !without {
						v.Backup = cmp.Or(file, backupName(levels, time.Now()))
						if _, err := writeBackup(ctx, conn, v.Backup); err != nil {
							return err
						}
					}
					v.Level, err = conn.RaiseLevel(ctx, levels.next)
					if err != nil {
						return err
					}
				}

				conn.Progress.Done()
				if err := printUpgrade(env, levels, v); err != nil {
					return err
				}
				return levels.blocked()
			})(c, nil)
		},
	}

	env.AddWait(c)
	c.Flags().StringVar(&file, "backup", "",
		"backup file (default: before-level-LEVEL-TIME.backup)")
	c.Flags().BoolVar(&without, "no-backup", false, "skip the backup")
	c.Flags().BoolVar(&dry, "dry-run", false, "only show which nodes are ready")
	return c
}

func backupName(l *levels, now time.Time) string {
	return fmt.Sprintf("before-level-%d-%s.backup", l.next, now.UTC().Format("20060102-150405"))
}

// levels are what a cluster has and what its nodes' programs know.
type levels struct {
	// level is the cluster's, next the one that it is to be raised to; the same if there is none.
	level, next uint32
	nodes       []*cerberusv1.Node
	// behind says of each node why the cluster cannot be raised to next.
	behind []string
}

func newLevels(s *cerberusv1.GetStatusResponse, nodes []*cerberusv1.Node) *levels {
	l := &levels{level: s.GetLevel(), next: s.GetLevel(), nodes: nodes}
	lowest := s.GetLevelKnown()
	highest := s.GetLevelKnown()
	for _, n := range nodes {
		lowest, highest = min(lowest, n.GetLevelKnown()), max(highest, n.GetLevelKnown())
	}

	l.next = max(l.next, lowest)
	if l.next == l.level {
		l.next = max(l.next, highest)
	}
	if l.done() {
		return l
	}

	i := slices.IndexFunc(nodes, (*cerberusv1.Node).GetLeader)
	if i >= 0 && nodes[i].GetVersion() == "" {
		// It is from before nodes told each other what they know, and says nothing of anybody.
		l.behind = []string{nodeText(nodes[i]) + " leads with a program that is too old"}
		return l
	}

	for _, n := range nodes {
		switch {
		case !n.GetAlive():
			l.behind = append(l.behind, nodeText(n)+" is silent")
		case n.GetLevelKnown() < l.next:
			l.behind = append(l.behind, fmt.Sprintf("%s has %s, which knows level %d", nodeText(n),
				programText(n), n.GetLevelKnown()))
		}
	}

	return l
}

// done reports whether the cluster has the highest level that its nodes know.
func (l *levels) done() bool { return l.next == l.level }

// blocked returns why the cluster cannot be raised now; nil if it can, or needs not.
func (l *levels) blocked() error {
	if len(l.behind) == 0 {
		return nil
	}
	return fmt.Errorf("%w: not all nodes are ready for level %d: %s. Install the new binary on "+
		"those nodes, or remove permanently lost ones with `cerberus cluster remove`",
		client.ErrRefused, l.next,
		strings.Join(l.behind, "; "))
}

// text says in a line what the operator may want to do.
func (l *levels) text() string {
	switch {
	case l.done():
		return fmt.Sprint(l.level)
	case len(l.behind) == 0:
		return fmt.Sprintf("%d; all nodes are ready for %d: `cerberus cluster upgrade`", l.level, l.next)
	default:
		return fmt.Sprintf("%d; not ready for %d: %s", l.level, l.next, strings.Join(l.behind, "; "))
	}
}

// programText names the program that a node runs.
func programText(n *cerberusv1.Node) string {
	if n.GetVersion() == "" {
		return "an unknown program"
	}
	return "program " + display.Plain(n.GetVersion())
}

// readLevels asks the cluster. A leader that was just elected has not heard all nodes yet.
func readLevels(ctx context.Context, env *cli.Env, conn *cli.Conn) (*levels, error) {
	s, err := conn.Connect(ctx, env.AcceptNew)
	if err != nil {
		return nil, err
	}
	if s.GetLevelKnown() == 0 {
		return nil, fmt.Errorf("%w: the node at %s is too old for this command: install the new binary "+
			"on it first", client.ErrRefused, conn.Node())
	}

	end := time.After(heardWait)
	tick := time.NewTicker(heardWait / 20)
	defer tick.Stop()

	for {
		nodes, err := conn.Nodes(ctx)
		if err != nil {
			return nil, err
		}

		l := newLevels(s, nodes)
		unheard := func(n *cerberusv1.Node) bool { return n.GetAlive() && n.GetVersion() == "" }
		if l.blocked() == nil || !slices.ContainsFunc(nodes, unheard) {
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

// upgradeView is the JSON form of what the command found and did.
type upgradeView struct {
	// Level is the cluster's now, Before the one that it had.
	Level  uint32 `json:"level"`
	Before uint32 `json:"level_before"`
	// Ready tells whether all nodes know a higher level than the one before.
	Ready bool         `json:"ready"`
	Nodes []programRow `json:"nodes"`
	// Backup is the file that was written; empty for none.
	Backup string `json:"backup"`
}

type programRow struct {
	Address  string `json:"address"`
	Endpoint string `json:"endpoint"`
	Alive    bool   `json:"alive"`
	// Version is empty for a node that the leader has not heard.
	Version    string `json:"version"`
	LevelKnown uint32 `json:"level_known"`
}

func newUpgradeView(l *levels) *upgradeView {
	v := &upgradeView{
		Level: l.level, Before: l.level, Ready: !l.done() && l.blocked() == nil, Nodes: []programRow{},
	}
	for _, n := range l.nodes {
		v.Nodes = append(v.Nodes, programRow{
			"0x" + hex.EncodeToString(n.GetAddress()), n.GetEndpoint(), n.GetAlive(), n.GetVersion(),
			n.GetLevelKnown(),
		})
	}
	return v
}

func printUpgrade(env *cli.Env, l *levels, v *upgradeView) error {
	if env.JSON {
		return env.PrintJSON(v)
	}

	t := cli.NewTable("node", "endpoint", "state", "program", "knows level")
	for _, n := range v.Nodes {
		state := "silent"
		if n.Alive {
			state = "alive"
		}
		t.Row(n.Address, n.Endpoint, state, cmp.Or(n.Version, "unknown"), n.LevelKnown)
	}

	if err := t.Print(env); err != nil {
		return err
	}

	switch {
	case v.Level > v.Before:
		backup := ""
		if v.Backup != "" {
			backup = "; the backup from before is " + v.Backup
		}
		return env.Printf("the cluster has level %d now%s\n", v.Level, backup)
	case l.done():
		return env.Printf("the cluster has level %d, and no node knows a higher one\n", v.Level)
	case l.blocked() == nil:
		return env.Printf("the cluster has level %d, and all nodes are ready for level %d\n", v.Level,
			l.next)
	}

	return env.Printf("the cluster stays at level %d\n", v.Level)
}
