package account

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const statementLong = `Statement prints an account's opening balance for a month, every transaction,
and the closing balance. Balances include units that are held, bonded, staked or
reserved for open questions.

The command totals all of the account's receipts and compares the result with
the current balance that the cluster reports. If they differ, it prints no
statement and exits with status 4. If the oldest receipts have been pruned, the
opening balance is derived from the current one, and the statement says so.`

func newStatement(env *cli.Env) *cobra.Command {
	var which string
	c := &cobra.Command{
		Use: "statement [ADDRESS]", Short: "Print an account's monthly statement",
		Long: statementLong, Args: cobra.MaximumNArgs(1),
		Example: "  cerberus account statement --month 2026-12",
	}

	c.RunE = func(c *cobra.Command, args []string) error {
		m, err := parseMonth(which, time.Now())
		if err != nil {
			return err
		}

		var who abi.Address
		if len(args) > 0 {
			who, err = abi.ParseAddress(args[0])
			if err != nil {
				return usage.Wrap(err)
			}
		}

		return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			if who.IsZero() {
				who = conn.Address()
			}

			s, err := billing.Settled(ctx, admin.New(conn.Client), who, m)
			if err != nil {
				return err
			}

			conn.Progress.Done()
			if env.JSON {
				return env.PrintJSON(s)
			}
			return printStatement(env, s)
		})(c, nil)
	}

	env.AddWait(c)
	c.Flags().StringVar(&which, "month", "", "month, such as 2026-12 (default: the current month)")
	return c
}

func printStatement(env *cli.Env, s *billing.Statement) error {
	err := env.Printf("account %s, %s (UTC)\n", s.Account, s.Span.Begin.Format("January 2006"))
	if err != nil {
		return err
	}
	if len(s.Rows) == 0 && s.Closing == "0" {
		return env.Printf(
			"No units moved. What questions took in work is in `cerberus account export`.\n")
	}

	t := cli.NewTable("time", "receipt", "amount", "balance", "what")
	t.Row("", "", "", s.Opening, "at the beginning")
	for _, r := range s.Rows {
		what := r.What
		if r.Note != "" {
			what += ": " + r.Note
		}
		t.Row(r.Time, r.Receipt, r.Amount, r.Balance, what)
	}

	t.Row("", "", "", s.Closing, "at the end")
	if err := t.Print(env); err != nil {
		return err
	}
	if s.Complete {
		return env.Printf("It adds up, with all receipts of the account since the first.\n")
	}

	return env.Printf(
		"It adds up. The cluster does not keep the oldest receipts any more: the balance at " +
			"the beginning follows from the one of now.\n")
}
