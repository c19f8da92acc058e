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

const forgetLong = `Forget erases an address from all of the cluster's receipts, whether it asked,
paid or was paid. The receipts keep their work and amounts and can still be
verified. The account's balance is unchanged.

This cannot be undone. Afterwards "cerberus account statement" cannot total the
address's receipts, so print the statements that you need first.`

func newForget(env *cli.Env) *cobra.Command {
	var yes bool
	c := &cobra.Command{
		Use: "forget ADDRESS", Short: "Erase an address from all receipts (admins)", Long: forgetLong,
		Example: "  cerberus account forget 0x31…aa",
		Args:    cobra.ExactArgs(1),
	}

	c.RunE = func(c *cobra.Command, args []string) error {
		who, err := abi.ParseAddress(args[0])
		if err != nil {
			return usage.Wrap(err)
		}
		return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			if !yes {
				conn.Progress.Done()
				if err := env.Confirm(fmt.Sprintf("permanently erase %s from all receipts?", who)); err != nil {
					return err
				}
			}
			return admin.New(conn.Client).EraseNames(ctx, who)
		})(c, nil)
	}

	env.AddWait(c)
	c.Flags().BoolVar(&yes, "yes", false, "do not ask for confirmation")
	return c
}
