package operate

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/cluster"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/rollback"
)

const restoreLong = `Restore replaces the state of the whole cluster with one of its backups. All
later changes are lost, including tasks, roles and Brains, and nodes that joined
later must join again. Blobs deleted since the backup are not recovered, and
running tasks are aborted. Save a fresh backup first. Restore lists the records
that it drops, reverts or brings back, and then asks for confirmation.

Use --new-cluster when all machines of the backed-up cluster are lost, with
--node pointing to a new cluster that has no Brains or tasks. The new cluster
gets the backup's roles, limits, Brains and audit log, and keeps its own
identity, nodes, admins and proving setup. Tasks, studies and their results are
not restored. This mode asks for no confirmation. Clients must accept the new
cluster with --accept-new.

Restore then lists each Brain, library, seal and setup to supply again.
In a cluster with units, priced questions, admin commands and changes to Brains
and prices are then refused for up to ten minutes, and transfers for up to an
hour, so that none is applied twice. Seals can be published at once.`

// restoreView is the JSON form of "backup restore".
type restoreView struct {
	*cluster.Backup

	// Changes is nil if the replaced state could not be read.
	Changes []rollback.Change `json:"changes"`
	cluster.Gaps
}

func newBackupRestore(env *cli.Env) *cobra.Command {
	var yes, newCluster bool
	c := &cobra.Command{
		Use: "restore FILE", Short: "Replace the cluster state with a backup",
		Example: "  cerberus backup restore cluster.backup\n" +
			"  cerberus backup restore cluster.backup --new-cluster --accept-new",
		Long: restoreLong, Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			b, err := cluster.ReadBackup(args[0])
			if err != nil {
				return err
			}
			return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
				if !newCluster {
					return rollBack(ctx, env, conn, b, yes)
				}
				if err := admin.New(conn.Client).RestoreNew(ctx, b.Data()); err != nil {
					return err
				}
				return printRestore(ctx, env, conn, b, b.ChangesInNewCluster(), true)
			})(c, nil)
		},
	}

	env.AddWait(c)
	c.Flags().BoolVar(&yes, "yes", false, "do not ask for confirmation")
	c.Flags().BoolVar(&newCluster, "new-cluster", false,
		"restore a lost cluster's backup into a new cluster")
	return c
}

// rollBack restores a backup into its own cluster.
func rollBack(
	ctx context.Context, env *cli.Env, conn *cli.Conn, b *cluster.Backup, confirmed bool,
) error {
	if !confirmed {
		fmt.Fprint(env.Err, changesText(changesSince(ctx, env, conn, b)))
		err := env.Confirm(fmt.Sprintf("replace the state of cluster %.16s… with the backup of %s? "+
			"All later changes will be lost", b.Cluster, b.Made))
		if err != nil {
			return err
		}
	}

	changes := changesSince(ctx, env, conn, b) // the state may have changed during the prompt
	if err := admin.New(conn.Client).Restore(ctx, b.Data()); err != nil {
		return err
	}
	return printRestore(ctx, env, conn, b, changes, false)
}

// changesSince compares a backup with the cluster's state. If that state is unreadable, it warns
// and returns nil, because a restore may be the only repair.
func changesSince(
	ctx context.Context, env *cli.Env, conn *cli.Conn, b *cluster.Backup,
) []rollback.Change {
	changes, err := b.Changes(ctx, conn.Client)
	conn.Progress.Done()
	if err != nil {
		fmt.Fprintf(env.Err, "cannot list the changes since the backup: %v\n", err)
	}
	return changes
}

// printRestore prints the restored state, the missing blobs and the next steps.
func printRestore(
	ctx context.Context, env *cli.Env, conn *cli.Conn, b *cluster.Backup, changes []rollback.Change,
	newCluster bool,
) error {
	conn.Progress.Done()
	gaps, err := b.FindGaps(ctx, conn.Client)
	if err != nil {
		// The restore has succeeded, and must not be repeated because of an exit code.
		fmt.Fprintf(env.Err, "run `cerberus doctor` to see what is missing; checking failed: %v\n", err)
	}

	if env.JSON {
		return env.PrintJSON(restoreView{Backup: b, Changes: changes, Gaps: gaps})
	}

	text := fmt.Sprintf("cluster %s is as it was at %s\n", b.Cluster, b.Made)
	if newCluster {
		text = fmt.Sprintf("the new cluster has the roles, limits and Brains of cluster %s, as of %s\n",
			b.Cluster, b.Made)
	}

	text += changesText(changes)
	for _, m := range gaps.Missing {
		text += fmt.Sprintf("  %s is missing. %s\n", display.Plain(m.Subject), display.Plain(m.Fix))
	}

	if newCluster && b.Seals > 0 {
		text += "with several nodes, `seal publish` needs --member for each member; it then prints how " +
			"to grant the old quotas\n"
	}
	if gaps.PricesPausedUntil != "" {
		text += "priced questions and admin commands are refused until " + gaps.PricesPausedUntil +
			", so that none is applied twice\n"
	}

	if newCluster {
		text += "clients accept the new cluster once: `cerberus status --accept-new`\n"
	}
	return env.Printf("%s", text)
}

func changesText(changes []rollback.Change) string {
	var b strings.Builder
	for _, c := range changes {
		b.WriteString("  " + display.Plain(c.String()) + "\n")
	}
	return b.String()
}
