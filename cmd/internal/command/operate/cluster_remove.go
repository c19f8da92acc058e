package operate

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/health"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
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
		warnings, err := removalWarnings(ctx, conn, node, force)
		if err != nil {
			warnings = []string{"data may be at risk, so run `cerberus doctor`: " + err.Error()}
		}

		switch {
		case dryRun:
		case force:
			err = conn.ForceRemoveNode(ctx, node)
		default:
			err = conn.RemoveNode(ctx, node)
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

// removalWarnings describes the risks that the removal of a node adds or changes.
func removalWarnings(
	ctx context.Context, conn *cli.Conn, node abi.Address, force bool,
) ([]string, error) {
	nodes, err := conn.Nodes(ctx)
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(nodes,
		func(n *cerberusv1.Node) bool { return bytes.Equal(n.GetAddress(), node[:]) }) {
		return nil, usage.Errorf("%s is not a member: see `cerberus cluster nodes`", node)
	}

	before, err := conn.Health(ctx)
	if err != nil {
		return nil, err
	}

	after, err := conn.HealthAfterRemoval(ctx, node, force)
	if err != nil || !after.GetSurveyed() {
		return nil, cmp.Or(err, errors.New(noSurvey))
	}

	known := health.Risks(before, nodes)
	added := slices.DeleteFunc(health.Risks(after, nodes), func(r *cerberusv1.Risk) bool {
		return slices.ContainsFunc(known, func(k *cerberusv1.Risk) bool { return proto.Equal(k, r) })
	})
	return health.Describe(added), nil
}
