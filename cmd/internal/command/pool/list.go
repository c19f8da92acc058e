package pool

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func newList(env *cli.Env) *cobra.Command {
	var own bool
	c := &cobra.Command{
		Use: "list", Short: "List the pools with their bonds, work and earnings", Args: cobra.NoArgs,
		Example: "  cerberus pool list --own",
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			if own {
				return showPools(ctx, env, conn, conn.Address())
			}
			return showPools(ctx, env, conn, abi.Address{})
		}),
	}

	c.Flags().BoolVar(&own, "own", false, "list only the pools of your account")
	return c
}

// poolRow is a pool as --json prints it.
type poolRow struct {
	Address   string   `json:"address"`
	Account   string   `json:"account"`
	Roles     []string `json:"roles"`
	Brain     uint32   `json:"brain,omitempty"`
	Bond      string   `json:"bond"`
	Reserved  string   `json:"reserved"`
	Frozen    string   `json:"frozen"`
	Forfeited string   `json:"forfeited"`
	Earned    string   `json:"earned"`
	Accepted  uint64   `json:"accepted"`
	Working   uint32   `json:"working"`
	Obstacle  string   `json:"obstacle,omitempty"`
}

func poolRows(pools []*cerberusv1.Pool) []poolRow {
	rows := make([]poolRow, len(pools))
	for i, p := range pools {
		rows[i] = poolRow{
			Address: fmt.Sprintf("%#x", p.GetAddress()), Account: fmt.Sprintf("%#x", p.GetAccount()),
			Brain: p.GetBrain(), Bond: p.GetBond(), Reserved: p.GetReserved(), Frozen: p.GetFrozen(),
			Forfeited: p.GetForfeited(), Earned: p.GetEarned(), Accepted: p.GetAccepted(),
			Working: p.GetWorking(), Obstacle: p.GetObstacle(),
		}
		if p.GetMiner() {
			rows[i].Roles = []string{roleMiner}
		}
		if p.GetValidator() {
			rows[i].Roles = append(rows[i].Roles, roleValidator)
		}
	}
	return rows
}

// showPools prints the pools with an address or account, or all of them.
func showPools(ctx context.Context, env *cli.Env, conn *cli.Conn, address abi.Address) error {
	resp, err := admin.New(conn.Client).Pools(ctx, 0, address)
	if err != nil {
		return err
	}

	conn.Progress.Done()
	rows := poolRows(resp.GetPools())
	if env.JSON {
		return env.PrintJSON(map[string]any{"stake": resp.GetStake(), "pools": rows})
	}
	if err := printPools(env, rows); err != nil || resp.GetStake() == "0" {
		return err
	}
	return env.Printf("a bonded pool stakes %s units for each task\n", display.Plain(resp.GetStake()))
}

func printPools(env *cli.Env, rows []poolRow) error {
	if len(rows) == 0 {
		return env.Printf("no pools\n")
	}

	t := cli.NewTable("POOL", "ROLES", "BRAIN", "WORKING", "ACCEPTED", "EARNED", "BOND", "FROZEN",
		"FORFEITED")
	var notes strings.Builder
	for _, r := range rows {
		var brain any = r.Brain
		if r.Brain == 0 {
			brain = "any"
			r.Bond = "-"
			r.Frozen = "-"
			r.Forfeited = "-"
		}

		t.Row(r.Address, strings.Join(r.Roles, ","), brain, r.Working, r.Accepted, r.Earned, r.Bond,
			r.Frozen, r.Forfeited)
		if r.Obstacle != "" {
			fmt.Fprintf(&notes, "%s gets no work: %s\n", r.Address, display.Plain(r.Obstacle))
		}
	}

	return errors.Join(t.Print(env), env.Printf("%s", &notes))
}
