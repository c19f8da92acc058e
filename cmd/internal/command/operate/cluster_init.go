package operate

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/cluster"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
)

const clusterInitLong = `Init writes the files for a new cluster into DIR, offline:

  founding.token  the secret with which the first nodes recognise each other,
                  as from "cerberus cluster token --founding"
  setup           an operator setup, as from "cerberus setup create"

It prints your address, for --admins, and trusts the setup on this client. Copy
DIR to the machine of every founding node.

With --vendor, it also writes a directory for each node: DIR/node1, DIR/node2 and
so on. It has all that the node needs, including its secret key. The first node
runs on this machine, where it renews your seals. Your --home records the nodes,
for "cerberus seal publish --own-nodes" and "cerberus seal sell --offer".`

func newClusterInit(env *cli.Env) *cobra.Command {
	var hosts []string
	c := &cobra.Command{
		Use: "init DIR", Short: "Create the token and proving setup of a new cluster",
		Example: "  cerberus cluster init cluster\n" +
			"  cerberus cluster init cluster --vendor host1,host2,host3",
		Long: clusterInitLong, Args: cobra.ExactArgs(1),
	}

	c.RunE = env.WithStore(func(ctx context.Context, conn *cli.Conn, args []string) error {
		if c.Flags().Changed("vendor") {
			return initVendorCluster(ctx, env, conn, args[0], hosts)
		}
		return initCluster(ctx, env, conn, args[0])
	})

	c.Flags().StringSliceVar(&hosts, "vendor", nil,
		"configure your own nodes at these `HOST[:PORT]`, beginning with this machine")
	return c
}

func initCluster(ctx context.Context, env *cli.Env, conn *cli.Conn, dir string) error {
	f, err := cluster.Init(ctx, conn.Client, dir, conn.Progress.Steps)
	conn.Progress.Done()
	if err != nil {
		return err
	}

	if env.JSON {
		return env.PrintJSON(f)
	}

	return env.Printf("wrote %s, which is secret, and the operator setup %s\n"+
		"copy %s to every node, and start each with:\n"+
		"  --token-file %[1]s --setup-dir %[2]s --admins %[4]s\n"+
		"this client trusts the setup; other clients that trust you run:\n"+
		"  cerberus setup trust %s\n", f.TokenFile, f.SetupDir, dir, f.Admin, f.Setup)
}

func initVendorCluster(
	ctx context.Context, env *cli.Env, conn *cli.Conn, dir string, hosts []string,
) error {
	vendor := cluster.Vendor{Client: conn.Client, Store: conn.Store, Home: env.Home}
	f, err := vendor.Init(ctx, dir, hosts, conn.Progress.Steps)
	conn.Progress.Done()
	if err != nil {
		return err
	}

	if env.JSON {
		return env.PrintJSON(f)
	}

	var commands strings.Builder
	var urls []string
	for _, n := range f.Nodes {
		fmt.Fprintf(&commands, "  cerberus node --config %s  # %s\n", display.ShellQuote(n.Config), n.URL)
		urls = append(urls, n.URL)
	}

	return env.Printf("wrote a secret directory for each node, and recorded the nodes in your home\n"+
		"move each directory to its machine, and start the nodes, the first one here:\n%s"+
		"for other commands than `seal publish --own-nodes` and `seal sell --offer`, run:\n"+
		"  export CERBERUS_NODE=%s\n", &commands, display.ShellQuote(strings.Join(urls, ",")))
}
