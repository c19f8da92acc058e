package operate

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/form"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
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

//nolint:gosec // help text, not a token
const tokenLong = `Token writes a secret join token to FILE.

By default the token admits one node, once, within --life, and creating it
requires the admin role. With --founding the token is created offline and shared
by all founding nodes of a new cluster. It becomes invalid once that cluster
exists.`

func NewCluster(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "cluster", Short: "Manage a cluster's nodes, limits and upgrades",
		Example: "  cerberus cluster nodes\n" +
			"  cerberus cluster token join.token",
		Long: clusterLong, Args: cobra.NoArgs,
	}
	c.AddCommand(newClusterInit(env), newClusterNodes(env), newClusterToken(env),
		newClusterRemove(env),
		newClusterTransfer(env), newClusterPolicy(env), newClusterAudit(env),
		newClusterTime(env), newClusterSetTime(env), newClusterUnban(env),
		newClusterUpgrade(env), newClusterRecover(env))
	return c
}

// nodeRow is one node in the listing.
type nodeRow struct {
	Address  string   `json:"address"`
	Endpoint string   `json:"endpoint"`
	Roles    []string `json:"roles"`
	Raft     string   `json:"raft"`
	Leader   bool     `json:"leader"`
	Alive    bool     `json:"alive"`
	Region   string   `json:"region_declared"`
	Running  uint64   `json:"tasks_running"`
	Owed     uint64   `json:"proofs_owed"`
	// Speed is in rounds of the standard challenge a second; 0 for a node never measured.
	Speed      float64 `json:"speed"`
	SlashMarks uint64  `json:"slash_marks"`
	Joined     string  `json:"joined"`
	// Version is that of the node's program; empty for a node that the leader has not heard.
	Version    string `json:"version"`
	LevelKnown uint32 `json:"level_known"`
	// Account is for whom the node works: its own address, if it named nobody.
	Account string `json:"account"`
	// Setup compares the setup that the node has loaded with the cluster's: see setupState.
	Setup string `json:"setup"`
}

func newClusterNodes(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "nodes", Short: "List the nodes of the cluster", Args: cobra.NoArgs,
		Example: "  cerberus cluster nodes",
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			nodes, err := conn.Nodes(ctx)
			if err != nil {
				return err
			}

			s, err := conn.Connect(ctx, false)
			if err != nil {
				return err
			}

			conn.Progress.Done()
			rows := make([]nodeRow, 0, len(nodes))
			for _, n := range nodes {
				row := newNodeRow(n)
				row.Setup = setupState(s.GetSetup(), n.GetHealth())
				rows = append(rows, row)
			}

			if env.JSON {
				return env.PrintJSON(rows)
			}

			t := cli.NewTable("node", "endpoint", "state", "raft", "roles", "region (declared)", "tasks",
				"speed", "works for", "setup")
			for _, r := range rows {
				state := "silent"
				if r.Alive {
					state = "alive"
				}
				t.Row(r.Address, r.Endpoint, state, r.Raft, strings.Join(r.Roles, ","), r.Region,
					r.Running, r.Speed, r.worksFor(), r.Setup)
			}

			return t.Print(env)
		}),
	}

	env.AddWait(c)
	env.AddStale(c)
	return c
}

// worksFor names the account that a node works for, if that is not its own.
func (r *nodeRow) worksFor() string {
	if r.Account == r.Address {
		return "itself"
	}
	return r.Account
}

func newNodeRow(n *cerberusv1.Node) nodeRow {
	r := nodeRow{
		Address: "0x" + hex.EncodeToString(n.GetAddress()), Endpoint: n.GetEndpoint(),
		Raft:   strings.ToLower(strings.TrimPrefix(n.GetSuffrage().String(), "SUFFRAGE_")),
		Leader: n.GetLeader(), Alive: n.GetAlive(), Region: n.GetRegion(),
		Running: n.GetTasksRunning(), Owed: n.GetProofsOwed(), SlashMarks: n.GetSlashMarks(),
		Speed: float64(n.GetSpeedMilli()) / 1000, Version: n.GetVersion(),
		LevelKnown: n.GetLevelKnown(),
		Joined:     time.UnixMilli(n.GetJoinedMs()).UTC().Format(time.RFC3339),
		Roles:      []string{},
	}

	r.Account = r.Address
	if len(n.GetAccount()) > 0 {
		r.Account = "0x" + hex.EncodeToString(n.GetAccount())
	}
	if r.Leader {
		r.Raft = "leader"
	}

	for _, role := range []struct {
		word string
		has  bool
	}{
		{config.RoleVoter, n.GetVoter()},
		{config.RoleMiner, n.GetMiner()},
		{config.RoleValidator, n.GetValidator()},
	} {
		if role.has {
			r.Roles = append(r.Roles, role.word)
		}
	}

	return r
}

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
			if err := conn.AddToken(ctx, token.Digest(), wanted, life); err != nil {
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

func nodeRoles(words []string) (client.NodeRoles, error) {
	known := strings.Split(config.RolesDefault, ",")
	for _, w := range words {
		if !slices.Contains(known, w) {
			return client.NodeRoles{}, usage.Errorf("unknown node role %.20q; the roles are %s",
				w, config.RolesDefault)
		}
	}
	return client.NodeRoles{
		Voter:     slices.Contains(words, config.RoleVoter),
		Miner:     slices.Contains(words, config.RoleMiner),
		Validator: slices.Contains(words, config.RoleValidator),
	}, nil
}

// writeToken makes a new file that only its owner may read.
func writeToken(env *cli.Env, path string, token form.Token) error {
	if err := userfile.Create(path, []byte(token.Text()+"\n"), 0o600); err != nil {
		return err
	}
	if env.JSON {
		return env.PrintJSON(map[string]string{"file": path})
	}
	return env.Printf("wrote %s: keep it secret, because it admits a node to the cluster\n", path)
}

func newClusterTransfer(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "transfer [NODE]",
		Short:   "Transfer leadership to another voter",
		Example: "  cerberus cluster transfer 0x31…aa",
		Args:    cobra.MaximumNArgs(1), ValidArgsFunction: env.CompleteNodes,
		RunE: withNode(env, func(ctx context.Context, conn *cli.Conn, node abi.Address) error {
			return conn.TransferLeadership(ctx, node)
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
