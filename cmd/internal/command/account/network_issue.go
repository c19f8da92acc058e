package account

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func newNetworkIssue(env *cli.Env) *cobra.Command {
	req := &cerberusv1.IssueUnitsRequest{}
	c := &cobra.Command{
		Use:   "issue ADDRESS AMOUNT",
		Short: "Issue new units, or units from the fund, to an account (admins)",
		Example: "  cerberus network issue 0x00000000000000000000000000000000000000aa 500 " +
			"--note \"budget of 2027\"",
		Args: cobra.ExactArgs(2),
	}

	c.RunE = func(c *cobra.Command, args []string) error {
		to, err := abi.ParseAddress(args[0])
		if err != nil {
			return usage.Wrap(err)
		}

		req.Amount, err = parsePositiveAmount(args[1])
		if err != nil {
			return err
		}
		if err := checkNote(req.GetNote()); err != nil {
			return err
		}

		req.To = to[:]
		return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			receipt, err := admin.New(conn.Client).IssueUnits(ctx, req)
			if err != nil {
				return err
			}
			conn.Progress.Done()
			return env.PrintReceiptLine(receipt, "%s has %s units more", to, req.GetAmount())
		})(c, nil)
	}

	env.AddWait(c)
	c.Flags().StringVar(&req.Note, "note", "", "note to record in the receipt")
	c.Flags().BoolVar(&req.FromFund, "from-fund", false,
		"pay from the fund instead of creating units")
	return c
}
