package account

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const budgetLong = `Budget sets the account that an address's questions are charged to, and how much
work an account may use per month. Settings without a flag are unchanged.

Work is measured as in "cerberus account export", which shows how much a month
uses. When a budget is exhausted, the account's questions are rejected until the
next month (UTC). Work done before the budget was set does not count.`

func newBudget(env *cli.Env) *cobra.Command {
	var (
		on   string
		work uint64
	)

	c := &cobra.Command{
		Use: "budget ADDRESS", Short: "Set an address's paying account or monthly work limit (admins)",
		Long: budgetLong, Args: cobra.ExactArgs(1),
		Example: "  cerberus account budget 0x00000000000000000000000000000000000000aa " +
			"--monthly-work 5000000000000\n" +
			"  cerberus account budget 0x00000000000000000000000000000000000000bb " +
			"--on 0x00000000000000000000000000000000000000aa",
	}

	c.RunE = func(c *cobra.Command, args []string) error {
		who, err := abi.ParseAddress(args[0])
		if err != nil {
			return usage.Wrap(err)
		}

		booked := c.Flags().Changed("on")
		limited := c.Flags().Changed("monthly-work")
		if !booked && !limited {
			return usage.Errorf("specify --on ACCOUNT, --monthly-work N, or both")
		}

		var payer abi.Address
		if booked {
			payer, err = abi.ParseAddress(on)
			if err != nil {
				return usage.Wrap(err)
			}
		}

		return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			now, err := conn.Account(ctx, who)
			if err != nil {
				return err
			}
			if !booked && len(now.GetPayer()) > 0 {
				payer = abi.Address(now.GetPayer())
			}
			if !limited {
				work = now.GetWorkMonthly()
			}

			if payer == who {
				payer = abi.Address{}
			}
			return admin.New(conn.Client).SetBudget(ctx, who, payer, work)
		})(c, nil)
	}

	env.AddWait(c)
	c.Flags().StringVar(&on, "on", "", "account to charge; use ADDRESS itself to reset")
	c.Flags().Uint64Var(&work, "monthly-work", 0, "monthly work limit; 0 means no limit")
	return c
}
