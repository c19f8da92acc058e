package operate

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/cluster"
)

const clusterInitLong = `Init writes the files for a new cluster into DIR, offline:

  founding.token  the secret with which the first nodes recognise each other,
                  as from "cerberus cluster token --founding"
  setup           an operator setup, as from "cerberus setup create"

It prints your address, for --admins, and trusts the setup on this client. Copy
DIR to the machine of every founding node.`

func newClusterInit(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use: "init DIR", Short: "Create the token and proving setup of a new cluster",
		Example: "  cerberus cluster init cluster",
		Long:    clusterInitLong, Args: cobra.ExactArgs(1),
		RunE: env.WithStore(func(ctx context.Context, conn *cli.Conn, args []string) error {
			return initCluster(ctx, env, conn, args[0])
		}),
	}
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
