package operate

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/cluster"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
)

const backupLong = `Backup saves and restores a cluster's replicated state: nodes, roles, Brains,
tasks and the locations of blobs. A backup contains neither the blobs themselves
nor the nodes' keys. The cluster keeps running while a backup is saved. Saving
and restoring require the admin role.`

const saveLong = `Save writes a backup of the cluster to a new file. It also works when the nodes'
disks are full.

If the cluster cannot run or has no quorum, stop a node and name its directory
with --data-dir. That needs no role and writes nothing there, but the backup
lacks any later commands that only other nodes have.`

// NewBackup returns the command "cerberus backup".
func NewBackup(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "backup", Short: "Back up and restore the cluster state (admins)",
		Example: "  cerberus backup save cluster.backup\n" +
			"  cerberus backup restore cluster.backup",
		Long: backupLong, Args: cobra.NoArgs,
	}
	c.AddCommand(newBackupSave(env), newBackupVerify(env), newBackupInspect(env),
		newBackupRestore(env))
	return c
}

func newBackupVerify(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use: "verify FILE", Short: "Check offline that a backup can be restored",
		Example: "  cerberus backup verify cluster.backup",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			b, err := cluster.ReadBackup(args[0])
			if err != nil {
				return err
			}
			return printBackup(env, b, false)
		},
	}
}

func newBackupInspect(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use: "inspect FILE", Short: "Check a backup offline and show its contents",
		Example: "  cerberus backup inspect cluster.backup",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			b, err := cluster.ReadBackup(args[0])
			if err != nil {
				return err
			}
			return printBackup(env, b, true)
		},
	}
}

func newBackupSave(env *cli.Env) *cobra.Command {
	var dir string
	c := &cobra.Command{
		Use: "save FILE", Short: "Write a backup to a new file", Long: saveLong,
		Example: "  cerberus backup save cluster.backup",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if dir != "" {
				b, err := cluster.SaveStoppedBackup(dir, args[0], time.Now())
				if err != nil {
					return err
				}
				return printBackup(env, b, false)
			}

			return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
				b, err := cluster.SaveBackup(ctx, conn.Client, args[0])
				if err != nil {
					return err
				}
				conn.Progress.Done()
				return printBackup(env, b, false)
			})(c, nil)
		},
	}

	env.AddWait(c)
	c.Flags().StringVar(&dir, "data-dir", "", "read a stopped node's data directory instead")
	return c
}

func printBackup(env *cli.Env, b *cluster.Backup, all bool) error {
	if env.JSON {
		return env.PrintJSON(b)
	}

	err := env.Printf("%s  whole, made %s of cluster %s\n", b.File, b.Made, b.Cluster)
	if err != nil || !all {
		return err
	}

	err = env.Printf("  %s, last command %d\n  %d Brains, %d tasks (%d open), %d blobs named, "+
		"%d accounts with roles\n  %d libraries, %d seals, %d studies\n",
		display.Kilobytes(int64(b.Bytes)),
		b.Index, b.Brains, b.Tasks, b.Open, b.Blobs, b.Roles, b.Libraries, b.Seals, b.Studies)
	if err != nil {
		return err
	}

	t := cli.NewTable("node", "endpoint", "votes")
	for _, n := range b.Nodes {
		t.Row(n.Address, n.Endpoint, n.Voter)
	}

	return t.Print(env)
}
