package operate

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const clusterLong = `Cluster manages the nodes, limits and level of a cluster.

To create a cluster of three nodes, create its files, copy them to every machine,
and start a node on each. The flags can stay for later restarts.

  cerberus cluster init DIR
  cerberus node --expect 3 --join A:7411,B:7411,C:7411 \
    --token-file DIR/founding.token --setup-dir DIR/setup …

To add a node, an admin creates a token for it, and the new machine joins:

  cerberus cluster token FILE
  cerberus node --join A:7411 --token-file FILE …`

// NewCluster returns the command "cerberus cluster".
func NewCluster(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "cluster", Short: "Manage a cluster's nodes, limits and upgrades",
		Example: "  cerberus cluster nodes\n" +
			"  cerberus cluster token join.token",
		Long: clusterLong, Args: cobra.NoArgs,
	}
	c.AddCommand(
		newClusterInit(env), newClusterNodes(env), newClusterToken(env), newClusterRemove(env),
		newClusterTransfer(env), newClusterPolicy(env), newClusterAudit(env), newClusterTime(env),
		newClusterSetTime(env), newClusterUnban(env), newClusterUpgrade(env), newClusterRecover(env),
	)
	return c
}

func newClusterTransfer(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "transfer [NODE]",
		Short:   "Transfer leadership to another voter",
		Example: "  cerberus cluster transfer 0x31…aa",
		Args:    cobra.MaximumNArgs(1), ValidArgsFunction: env.CompleteNodes,
		RunE: withNode(env, func(ctx context.Context, conn *cli.Conn, node abi.Address) error {
			return admin.New(conn.Client).TransferLeadership(ctx, node)
		}),
	}
	env.AddWait(c)
	return c
}

// withNode makes the body of a command about one node, the zero address if none is named.
func withNode(
	env *cli.Env, body func(ctx context.Context, conn *cli.Conn, node abi.Address) error,
) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) error {
		var node abi.Address
		if len(args) > 0 {
			var err error
			node, err = abi.ParseAddress(args[0])
			if err != nil {
				return usage.Wrap(err)
			}
		}
		return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			return body(ctx, conn, node)
		})(c, nil)
	}
}
