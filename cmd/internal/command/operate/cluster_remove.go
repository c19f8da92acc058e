package operate

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/cluster"
)

const clusterRemoveLong = `Remove ends a node's membership and reassigns its tasks. A running node first
hands over the blobs that no other live node holds, and then exits.

The command warns of every Brain, library, seal, study and setup that the removal
breaks or leaves with too few copies or members. Use --dry-run to see the
warnings first.`

func newClusterRemove(env *cli.Env) *cobra.Command {
	var dryRun, force bool
	c := &cobra.Command{
		Use: "remove NODE", Short: "Remove a node and reassign its tasks", Long: clusterRemoveLong,
		Example: "  cerberus cluster remove 0x31…aa --dry-run\n" +
			"  cerberus cluster remove 0x31…aa",
		Args: cobra.ExactArgs(1), ValidArgsFunction: env.CompleteNodes,
	}

	c.RunE = withNode(env, func(ctx context.Context, conn *cli.Conn, node abi.Address) error {
		// The node that answers may be the one that leaves, so it is asked beforehand.
		warnings, err := cluster.RemovalRisks(ctx, conn.Client, node, force)
		if err != nil {
			warnings = []string{"data may be at risk, so run `cerberus doctor`: " + err.Error()}
		}

		switch {
		case dryRun:
		case force:
			err = admin.New(conn.Client).ForceRemoveNode(ctx, node)
		default:
			err = admin.New(conn.Client).RemoveNode(ctx, node)
		}
		if err != nil {
			return err
		}

		conn.Progress.Done()
		if env.JSON {
			return env.PrintJSON(map[string]any{"removed": !dryRun, "warnings": warnings})
		}

		for _, w := range warnings {
			fmt.Fprintf(env.Err, "warning: without this node, %s\n", w)
		}

		if dryRun {
			return env.Printf("nothing was changed\n")
		}
		return nil
	})

	env.AddWait(c)
	c.Flags().BoolVar(&dryRun, "dry-run", false, "print the warnings and change nothing")
	c.Flags().BoolVar(&force, "force", false, "do not wait for the node to hand over its blobs")
	return c
}
