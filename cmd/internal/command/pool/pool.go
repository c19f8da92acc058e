package pool

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/pool/membership"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const poolLong = `A pool is a key whose workers mine or validate without being members of the
cluster. An admitted pool is added by an admin, and is trusted like a node. A
bonded pool may be a stranger's: it puts units at risk, and works for one Brain.
See "cerberus mine --help" and docs/operate/workers.md.

POOL is the pool's key file or its address.`

// The roles of a pool.
const roleMiner, roleValidator = "miner", "validator"

// New returns the command "cerberus pool".
func New(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "pool", Short: "Manage the pools of workers", Long: poolLong,
		Example: "  cerberus pool add lab.key --roles miner,validator\n  cerberus pool list",
	}
	c.AddCommand(newAdd(env), newList(env), newBond(env), newRemove(env), newStake(env))
	for _, sub := range c.Commands() {
		env.AddWait(sub)
	}
	return c
}

func newAdd(env *cli.Env) *cobra.Command {
	var roles []string
	var account string
	c := &cobra.Command{
		Use: "add POOL", Short: "Admit a pool, and create its key file if it is missing (admins)",
		Example: "  cerberus pool add lab.key --roles miner,validator", Args: cobra.ExactArgs(1),
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) (err error) {
			terms := admin.PoolTerms{
				Miner: slices.Contains(roles, roleMiner), Validator: slices.Contains(roles, roleValidator),
			}
			if len(roles) == 0 || slices.ContainsFunc(roles, invalidRole) {
				return usage.Errorf("--roles takes miner, validator or both")
			}

			terms.Account, err = abi.ParseAddress(account)
			if err != nil && account != "" {
				return usage.Errorf("--account: %w", err)
			}

			pool, err := membership.Address(args[0], true)
			if err != nil {
				return err
			}

			if err := membership.Admit(ctx, conn.Client, pool, terms, account == ""); err != nil {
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

func newBond(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use: "bond POOL UNITS", Short: "Raise or lower the bond of your pool", Args: cobra.ExactArgs(2),
		Example: "  cerberus pool bond mine.key 800",
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
			bond, amountErr := cli.ParseAmount(args[1])
			pool, err := membership.Address(args[0], false)
			if err := errors.Join(err, amountErr); err != nil {
				return err
			}

			if err := membership.SetBond(ctx, conn.Client, pool, bond); err != nil {
				return err
			}
			return showPools(ctx, env, conn, pool)
		}),
	}
}

func newRemove(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use: "remove POOL", Short: "Remove a pool, and return its bond", Args: cobra.ExactArgs(1),
		Example: "  cerberus pool remove lab.key",
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
			pool, err := membership.Address(args[0], false)
			if err != nil {
				return err
			}

			removed, err := membership.Remove(ctx, conn.Client, pool)
			if err != nil || removed.GetBrain() == 0 {
				return err
			}
			return env.NoticeLine("the bond of " + display.Plain(removed.GetBond()) + " units was returned")
		}),
	}
}

func newStake(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use: "stake UNITS", Short: "Set the units that a bonded pool risks for each task (admins)",
		Long:    "A stake opens the cluster to bonded pools, and 0 closes it.",
		Example: "  cerberus pool stake 10", Args: cobra.ExactArgs(1),
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
			stake, err := cli.ParseAmount(args[0])
			if err != nil {
				return err
			}
			if err := admin.New(conn.Client).SetPoolStake(ctx, stake); err != nil || env.Quiet {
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
