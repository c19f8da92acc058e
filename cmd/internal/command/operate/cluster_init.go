package operate

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/setups"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/host/form"
)

const clusterInitLong = `Init writes the files for a new cluster into DIR, offline:

  founding.token  the secret with which the first nodes recognise each other,
                  as from "cerberus cluster token --founding"
  setup           an operator setup, as from "cerberus setup create"

It prints your address, for --admins, and trusts the setup on this client. Copy
DIR to the machine of every founding node.`

// clusterFiles is the JSON form of `cluster init`.
type clusterFiles struct {
	Admin     abi.Address `json:"admin"`
	TokenFile string      `json:"token_file"`
	SetupDir  string      `json:"setup_dir"`
	Setup     abi.Digest  `json:"setup"`
}

func newClusterInit(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use: "init DIR", Short: "Create the token and proving setup of a new cluster",
		Example: "  cerberus cluster init cluster",
		Long:    clusterInitLong, Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			return env.WithStore(func(_ context.Context, conn *cli.Conn, _ []string) error {
				return initCluster(c.Context(), env, conn, args[0])
			})(c, nil)
		},
	}
}

func initCluster(ctx context.Context, env *cli.Env, conn *cli.Conn, dir string) error {
	if err := userfile.CheckEmptyDir(dir); err != nil {
		return err
	}

	token, err := form.NewToken(rand.Reader)
	if err != nil {
		return err
	}

	f := clusterFiles{
		Admin: conn.Address(), TokenFile: filepath.Join(dir, "founding.token"),
		SetupDir: filepath.Join(dir, "setup"),
	}

	//nolint:gosec // a node's user must reach the setup; the token has its own permissions
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return usage.Wrap(fmt.Errorf("create directory: %w", err))
	}

	setup, err := setups.Create(ctx, conn.Client, f.SetupDir, conn.Progress.Steps)
	conn.Progress.Done()
	if err != nil {
		return err
	}

	f.Setup = setup.Digest
	if err := userfile.Create(f.TokenFile, []byte(token.Text()+"\n"), 0o600); err != nil {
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
