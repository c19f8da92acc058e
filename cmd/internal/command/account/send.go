package account

import (
	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func newSend(env *cli.Env) *cobra.Command {
	f := new(cli.ActFlags)
	what := new(typed.Send)
	c := &cobra.Command{
		Use: "send ADDRESS AMOUNT", Short: "Send units to another account", Args: cobra.ExactArgs(2),
		Example: "  cerberus account send 0x00000000000000000000000000000000000000aa 12.5 --note rent",
	}

	c.RunE = func(c *cobra.Command, args []string) (err error) {
		what.To, err = abi.ParseAddress(args[0])
		if err != nil {
			return usage.Wrap(err)
		}

		what.Amount, err = cli.ParseTypedAmount(args[1])
		if err != nil {
			return err
		}
		if what.Amount == 0 {
			return usage.Errorf("the amount must be greater than 0")
		}
		if err := checkNote(what.Note); err != nil {
			return err
		}

		return env.Act(f, what, func(_ *cli.Conn, r *cerberusv1.ActResponse) error {
			return env.PrintReceiptLine(r.GetReceipt(), "%s has %s units more", what.To, what.Amount)
		})(c, args)
	}

	env.AddWait(c)
	c.Flags().StringVar(&what.Note, "note", "", "note to record in the receipt")
	f.Add(c)
	return c
}
