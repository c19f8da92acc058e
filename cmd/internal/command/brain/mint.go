package brain

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const mintLong = `Mint buys the licence for the lowest free number, in a cluster that requires
licences. The holder decides which module runs, sets the price, and receives
the owner's share of each payment.

With --burn the units are destroyed, and each such licence raises the cost of
the next. With --stake they are locked for at least 90 days and returned when
you release the Brain. A staked licence cannot be transferred.`

func newMint(env *cli.Env) *cobra.Command {
	f := new(cli.ActFlags)
	what := new(typed.MintBrain)
	var burn, stake, yes bool
	var most string
	c := &cobra.Command{
		Use: "mint --burn|--stake", Short: "Buy a licence for a free Brain number", Long: mintLong,
		Example: "  cerberus brain mint --stake",
		Args:    cobra.NoArgs,
	}

	c.RunE = func(c *cobra.Command, args []string) (err error) {
		if burn == stake {
			return usage.Errorf("specify either --burn or --stake; see `%s --help`", c.CommandPath())
		}
		if _, err := f.Signer(); err != nil {
			return err
		}

		what.Route = "burn"
		if stake {
			what.Route = "stake"
		}

		if most != "" {
			what.MaxCost, err = cli.ParseTypedAmount(most)
			if err != nil {
				return err
			}
		} else if err := agreeToCost(env, c, what, yes || f.Typed); err != nil {
			return err
		}

		return env.Act(f, what, func(conn *cli.Conn, r *cerberusv1.ActResponse) error {
			return printMinted(c.Context(), env, conn, r.GetBrain())
		})(c, args)
	}

	env.AddWait(c)
	c.Flags().BoolVar(&burn, "burn", false, "pay by burning units, which are never returned")
	c.Flags().BoolVar(&stake, "stake", false, "pay by locking units for at least 90 days")
	c.Flags().StringVar(&most, "max-cost", "",
		"maximum cost in units (default: confirm the current cost)")
	c.Flags().BoolVar(&yes, "yes", false, "do not ask for confirmation")
	f.Add(c)
	return c
}

// agreeToCost asks whether a licence may cost what it costs now.
func agreeToCost(env *cli.Env, c *cobra.Command, what *typed.MintBrain, yes bool) error {
	return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
		n, err := admin.New(conn.Client).Network(ctx)
		if err != nil {
			return err
		}

		cost := n.GetBurnCost()
		question := " units for a licence? They will not be returned"
		if what.Route == "stake" {
			cost = n.GetStakeCost()
			question = " units for a licence, for at least 90 days?"
		}
		if cost == "" {
			return usage.Errorf(
				"this cluster does not use licences; `cerberus brain register` accepts any free slot")
		}

		what.MaxCost, err = billing.QuantityOf(cost).Units()
		if err != nil || yes {
			return err
		}

		conn.Progress.Done()
		return env.Confirm(what.Route + " " + display.Grouped(cost) + question)
	})(c, nil)
}

// printMinted says what was got, and until when it binds.
func printMinted(ctx context.Context, env *cli.Env, conn *cli.Conn, number uint32) error {
	if err := env.Printf("Brain %d is yours.", number); err != nil {
		return err
	}

	_, empty, err := admin.New(conn.Client).Slots(ctx)
	i := slices.IndexFunc(empty, func(b *cerberusv1.Brain) bool { return b.GetNumber() == number })
	if err != nil || i < 0 {
		return env.Printf("\n") // it is minted all the same
	}

	l := newSlotRow(empty[i]).Licence
	if l.LockedUntil == "" {
		return env.Printf(" %s units were burnt for it.\n", display.Grouped(l.Paid))
	}

	return env.Printf(" %s units are locked until %s; until then it cannot be released.\n",
		display.Grouped(l.Paid), display.Day(l.lockedUntil))
}
