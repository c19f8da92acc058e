package account

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const accountLong = `Account shows the balance of an address, by default your own. To see another
account, you must have an allowance from it or be an admin.

The cluster records every question against an account: the work that it took
and, if it had a price, the units that it cost. Use "cerberus account export"
for a month's usage as CSV, and "cerberus account statement" for an account's
income and spending. Months and days are in UTC.`

// New returns the command "cerberus account".
func New(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "account [ADDRESS]", Short: "Show balances, send units and export usage",
		Example: "  cerberus account\n" +
			"  cerberus account statement --month 2026-12",
		Long: accountLong, Args: cobra.MaximumNArgs(1), SuggestionsMinimumDistance: 2,
	}

	c.RunE = func(c *cobra.Command, args []string) error {
		var who abi.Address
		if len(args) > 0 {
			var err error
			who, err = abi.ParseAddress(args[0])
			if err != nil {
				return noAddress(c, args[0], err)
			}
		}
		return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			p, err := conn.Account(ctx, who)
			if err != nil {
				return err
			}

			conn.Progress.Done()
			v := newPurseView(p)
			if env.JSON {
				return env.PrintJSON(v)
			}
			return v.print(env)
		})(c, nil)
	}

	env.AddWait(c)
	env.AddStale(c)
	c.AddCommand(
		newList(env), newSend(env), newBond(env), newAllow(env), newAct(env), newStatement(env),
		newExport(env), newReceipt(env), newBudget(env), newForget(env), newCorrect(env),
	)
	return c
}

// noAddress is the error of a word that is no address, and perhaps a command.
func noAddress(c *cobra.Command, word string, err error) error {
	hint := ""
	if near := c.SuggestionsFor(word); len(near) > 0 {
		hint = fmt.Sprintf("; did you mean %q?", near[0])
	}
	return usage.Errorf("%w; it is not a subcommand of `%s` either%s", err, c.CommandPath(), hint)
}

func newList(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "list", Short: "List accounts that have units or a budget (admins)",
		Example: "  cerberus account list",
		Args:    cobra.NoArgs,
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			purses, err := admin.New(conn.Client).Accounts(ctx)
			if err != nil {
				return err
			}

			conn.Progress.Done()
			rows := make([]*purseView, 0, len(purses))
			for _, p := range purses {
				rows = append(rows, newPurseView(p))
			}

			if env.JSON {
				return env.PrintJSON(rows)
			}

			t := cli.NewTable("account", "to spend", "held", "bonds", "locked", "open", "work this month",
				"of", "booked on")
			for _, v := range rows {
				of := "no limit"
				if v.WorkMonthly > 0 {
					of = fmt.Sprint(v.WorkMonthly)
				}
				t.Row(v.Address, v.Free, v.Held, v.Bonded, v.Locked, v.Open, v.WorkUsed, of, v.Payer)
			}

			return t.Print(env)
		}),
	}

	env.AddWait(c)
	env.AddStale(c)
	return c
}
