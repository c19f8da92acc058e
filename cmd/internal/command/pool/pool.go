package pool

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/host/identity"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const poolLong = `A pool is a key whose workers mine or validate without being members of the
cluster. An admitted pool is added by an admin, and is trusted like a node. A
bonded pool may be a stranger's: it puts units at risk, and works for one Brain.
See "cerberus mine --help" and docs/operate/workers.md.

POOL is the pool's key file or its address.`

// The roles of a pool.
const roleMiner, roleValidator = "miner", "validator"

func New(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "pool", Short: "Manage the pools of workers", Long: poolLong,
		Example: "  cerberus pool add lab.key --roles miner,validator\n  cerberus pool list",
	}
	c.AddCommand(newPoolAdd(env), newPoolList(env), newPoolBond(env), newPoolRemove(env),
		newPoolStake(env))
	for _, sub := range c.Commands() {
		env.AddWait(sub)
	}
	return c
}

func newPoolAdd(env *cli.Env) *cobra.Command {
	var roles []string
	var account string
	c := &cobra.Command{
		Use: "add POOL", Short: "Admit a pool, and create its key file if it is missing (admins)",
		Example: "  cerberus pool add lab.key --roles miner,validator", Args: cobra.ExactArgs(1),
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) (err error) {
			terms := client.PoolTerms{
				Miner: slices.Contains(roles, roleMiner), Validator: slices.Contains(roles, roleValidator),
			}
			if len(roles) == 0 || slices.ContainsFunc(roles, invalidRole) {
				return usage.Errorf("--roles takes miner, validator or both")
			}

			terms.Account, err = abi.ParseAddress(account)
			if err != nil && account != "" {
				return usage.Errorf("--account: %w", err)
			}

			pool, err := poolAddress(args[0], true)
			if err != nil {
				return err
			}

			old, err := findPool(ctx, conn, pool)
			if err != nil {
				return err
			}
			if account == "" {
				copy(terms.Account[:], old.GetAccount())
			}
			if err := conn.SetPool(ctx, pool, terms); err != nil {
				return err
			}

			return showPools(ctx, env, conn, pool)
		}),
	}

	c.Flags().StringSliceVar(&roles, "roles", []string{roleMiner}, "miner, validator or both")
	c.Flags().StringVar(&account, "account", "", "account that gets the pool's pay (default: yours)")
	return c
}

func invalidRole(role string) bool { return role != roleMiner && role != roleValidator }

func newPoolList(env *cli.Env) *cobra.Command {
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

func newPoolBond(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use: "bond POOL UNITS", Short: "Raise or lower the bond of your pool", Args: cobra.ExactArgs(2),
		Example: "  cerberus pool bond mine.key 800",
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
			bond, amountErr := cli.ParseAmount(args[1])
			pool, err := poolAddress(args[0], false)
			if err := errors.Join(err, amountErr); err != nil {
				return err
			}

			old, err := findPool(ctx, conn, pool)
			switch {
			case err != nil:
				return err
			case old.GetBrain() == 0:
				return usage.Errorf("%s is not a bonded pool; see `cerberus pool list --own`", pool)
			case bond == "0":
				return usage.Errorf("to withdraw the whole bond, run `cerberus pool remove %s`", pool)
			}

			err = conn.SetPool(ctx, pool, client.PoolTerms{
				Miner: old.GetMiner(), Validator: old.GetValidator(), Brain: abi.BrainID(old.GetBrain()),
				Bond: bond,
			})
			if err != nil {
				return err
			}
			return showPools(ctx, env, conn, pool)
		}),
	}
}

func newPoolRemove(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use: "remove POOL", Short: "Remove a pool, and return its bond", Args: cobra.ExactArgs(1),
		Example: "  cerberus pool remove lab.key",
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
			pool, err := poolAddress(args[0], false)
			if err != nil {
				return err
			}
			return removePool(ctx, env, conn, pool)
		}),
	}
}

// removePool removes a pool, and reports the fate of its bond.
func removePool(ctx context.Context, env *cli.Env, conn *cli.Conn, pool abi.Address) error {
	old, err := findPool(ctx, conn, pool)
	if err != nil {
		return err
	}

	err = conn.SetPool(ctx, pool, client.PoolTerms{})
	switch refusal, refused := errors.AsType[*client.RPCError](err); {
	case old.GetBrain() == 0:
	case refused && refusal.Reason == "bond_too_small":
		return fmt.Errorf("%w To withdraw the rest now, lower the bond with `cerberus pool bond`", err)
	case refused && refusal.Reason == "permission_denied":
		return fmt.Errorf("%w: the pool belongs to the account %#x: use the --home that created it",
			client.ErrRefused, old.GetAccount())
	case err == nil && !env.Quiet:
		return env.NoticeLine("the bond of " + display.Plain(old.GetBond()) + " units was returned")
	}

	return err
}

func newPoolStake(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use: "stake UNITS", Short: "Set the units that a bonded pool risks for each task (admins)",
		Long:    "A stake opens the cluster to bonded pools, and 0 closes it.",
		Example: "  cerberus pool stake 10", Args: cobra.ExactArgs(1),
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
			stake, err := cli.ParseAmount(args[0])
			if err != nil {
				return err
			}
			if err := conn.SetPoolStake(ctx, stake); err != nil || env.Quiet {
				return err
			}
			if stake == "0" {
				return env.NoticeLine("the cluster is closed to bonded pools")
			}

			return env.NoticeLine("bonded pools risk " + stake + " units for each task; an owner opens " +
				"a Brain to them with `cerberus brain members`")
		}),
	}
}

// poolAddress returns the address in an argument, or that of the key file that it names.
func poolAddress(arg string, create bool) (abi.Address, error) {
	if strings.HasPrefix(arg, "0x") {
		address, err := abi.ParseAddress(arg)
		if err != nil {
			return address, usage.Wrap(err)
		}
		return address, nil
	}

	key, err := poolKey(arg, create)
	if err != nil {
		return abi.Address{}, err
	}
	return key.Address(), nil
}

// poolKey reads a pool's key. The file may have any mode, as a mounted secret does.
func poolKey(path string, create bool) (*identity.Key, error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) && create {
		key, _, err := identity.LoadOrCreateKey(path, rand.Reader)
		return key, err
	}

	var key *identity.Key
	if err == nil {
		text, readErr := io.ReadAll(io.LimitReader(f, 1<<10))
		err = errors.Join(readErr, f.Close())
		if err == nil {
			key, err = identity.ParseKey(text)
		}
	}

	if err != nil {
		return nil, usage.Errorf("read the pool's key: %w; `cerberus pool add` creates such a file, and "+
			"--bond creates one in --home", err)
	}
	return key, nil
}

// findPool returns the record of a pool, or an empty one.
func findPool(ctx context.Context, conn *cli.Conn, pool abi.Address) (*cerberusv1.Pool, error) {
	resp, err := conn.Pools(ctx, 0, pool)
	for _, p := range resp.GetPools() {
		if slices.Equal(p.GetAddress(), pool[:]) {
			return p, nil
		}
	}
	return &cerberusv1.Pool{}, err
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
	resp, err := conn.Pools(ctx, 0, address)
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
