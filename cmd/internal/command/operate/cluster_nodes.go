package operate

import (
	"context"
	"encoding/hex"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/cluster"
	"github.com/cerberus-host/cerberus/host/config"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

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
	// Account is the one that the node works for, which is its own address if it named none.
	Account string `json:"account"`
	// Setup compares the setup that the node has loaded with the cluster's.
	Setup cluster.SetupMatch `json:"setup"`
}

func newClusterNodes(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "nodes", Short: "List the nodes of the cluster", Args: cobra.NoArgs,
		Example: "  cerberus cluster nodes",
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			nodes, err := admin.New(conn.Client).Nodes(ctx)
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
				row.Setup = cluster.CompareSetup(s.GetSetup(), n.GetHealth())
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
					r.Running, r.Speed, r.worksFor(), string(r.Setup))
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
		Joined:     cluster.TimeText(n.GetJoinedMs()),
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
