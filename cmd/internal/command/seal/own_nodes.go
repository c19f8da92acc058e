package seal

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/cluster"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// useOwnNodes returns the nodes that the user's home records, if any. The command then connects to
// them, unless the user has named a node.
func useOwnNodes(env *cli.Env, c *cobra.Command) (nodes []cluster.OwnNode, err error) {
	err = env.WithStore(func(_ context.Context, conn *cli.Conn, _ []string) error {
		nodes, err = cluster.OwnNodes(conn.Store)
		return err
	})(c, nil)
	if err != nil || nodes == nil || cli.NodeGiven(c) {
		return nodes, err
	}

	var urls []string
	for _, n := range nodes {
		urls = append(urls, n.URL)
	}
	env.Node = strings.Join(urls, ",")
	return nodes, nil
}

// ownMembers returns the members that --own-nodes stands for.
func ownMembers(env *cli.Env, c *cobra.Command) ([]abi.Address, error) {
	if c.Flags().Changed("member") {
		return nil, usage.Errorf("--own-nodes cannot be combined with --member")
	}

	nodes, err := useOwnNodes(env, c)
	if err != nil {
		return nil, err
	}
	if nodes == nil {
		return nil, usage.Errorf("--own-nodes: your home records no nodes; pass the --home with which " +
			"you ran `cerberus cluster init --vendor`, or name each node with --member")
	}

	var members []abi.Address
	for _, n := range nodes {
		members = append(members, n.Address)
	}
	return members, nil
}
