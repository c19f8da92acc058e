package operate

import (
	"context"
	"crypto/rand"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/cluster"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/form"
)

//nolint:gosec // help text, not a token
const tokenLong = `Token writes a secret join token to FILE.

By default the token admits one node, once, within --life, and creating it
requires the admin role. With --founding the token is created offline and shared
by all founding nodes of a new cluster. It becomes invalid once that cluster
exists.`

func newClusterToken(env *cli.Env) *cobra.Command {
	var (
		founding bool
		life     time.Duration
		roles    []string
	)

	c := &cobra.Command{
		Use: "token FILE", Short: "Create a join token for a node", Long: tokenLong,
		Example: "  cerberus cluster token join.token\n" +
			"  cerberus cluster token join.token --life 1h --roles miner,validator",
		Args: cobra.ExactArgs(1),
	}

	c.RunE = func(c *cobra.Command, args []string) error {
		token, err := form.NewToken(rand.Reader)
		if err != nil {
			return err
		}
		if founding {
			return writeToken(env, args[0], token)
		}

		wanted, err := nodeRoles(roles)
		if err != nil {
			return err
		}

		return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			if err := admin.New(conn.Client).AddToken(ctx, token.Digest(), wanted, life); err != nil {
				return err
			}
			return writeToken(env, args[0], token)
		})(c, nil)
	}

	env.AddWait(c)
	c.Flags().BoolVar(&founding, "founding", false,
		"create the shared token for a new cluster's first nodes")
	c.Flags().DurationVar(&life, "life", time.Hour, "how long the token is valid")
	c.Flags().StringSliceVar(&roles, "roles", strings.Split(config.RolesDefault, ","),
		"roles that the node may have")
	return c
}

func nodeRoles(words []string) (admin.NodeRoles, error) {
	known := strings.Split(config.RolesDefault, ",")
	for _, w := range words {
		if !slices.Contains(known, w) {
			return admin.NodeRoles{}, usage.Errorf("unknown node role %.20q; the roles are %s",
				w, config.RolesDefault)
		}
	}
	return admin.NodeRoles{
		Voter:     slices.Contains(words, config.RoleVoter),
		Miner:     slices.Contains(words, config.RoleMiner),
		Validator: slices.Contains(words, config.RoleValidator),
	}, nil
}

// writeToken saves a token, and prints where.
func writeToken(env *cli.Env, path string, token form.Token) error {
	if err := cluster.WriteToken(path, token); err != nil {
		return err
	}
	if env.JSON {
		return env.PrintJSON(map[string]string{"file": path})
	}
	return env.Printf("wrote %s: keep it secret, because it admits a node to the cluster\n", path)
}
