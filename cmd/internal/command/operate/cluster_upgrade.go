package operate

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/cluster"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const upgradeLong = `Upgrade enables the features of a newer cerberus version by raising the cluster
level. First install the new binary on every node, one at a time. Until you run
this command, the cluster behaves as before and any node can be rolled back.
Afterwards, older binaries cannot take part in the cluster.

The command lists each node's version, saves a backup, and raises the level to
the highest that all nodes support. If a node is unreachable or outdated, it
names the node and changes nothing.`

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
				levels, err := cluster.ReadLevels(ctx, conn.Client, env.AcceptNew)
				if err != nil {
					return err
				}

				v := newUpgradeView(levels)
				if levels.Ready() && !dry {
					if !without {
						v.Backup = cmp.Or(file, backupName(levels, time.Now()))
					}

					v.Level, err = cluster.Upgrade(ctx, conn.Client, levels.Next, v.Backup)
					if err != nil {
						return err
					}
				}

				conn.Progress.Done()
				if err := printUpgrade(env, levels, v); err != nil {
					return err
				}
				return levels.Blocked()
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

func backupName(l *cluster.Levels, now time.Time) string {
	return fmt.Sprintf("before-level-%d-%s.backup", l.Next, now.UTC().Format("20060102-150405"))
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

func newUpgradeView(l *cluster.Levels) *upgradeView {
	v := &upgradeView{
		Level: l.Current, Before: l.Current, Ready: l.Ready(), Nodes: []programRow{},
	}
	for _, n := range l.Nodes {
		v.Nodes = append(v.Nodes, programRow{
			"0x" + hex.EncodeToString(n.GetAddress()), n.GetEndpoint(), n.GetAlive(), n.GetVersion(),
			n.GetLevelKnown(),
		})
	}
	return v
}

func printUpgrade(env *cli.Env, l *cluster.Levels, v *upgradeView) error {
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
	case l.Newest():
		return env.Printf("the cluster has level %d, and no node knows a higher one\n", v.Level)
	case l.Ready():
		return env.Printf("the cluster has level %d, and all nodes are ready for level %d\n",
			v.Level, l.Next)
	}

	return env.Printf("the cluster stays at level %d\n", v.Level)
}
