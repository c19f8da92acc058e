package account

import (
	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

const bondLong = `Bond sets how many of your units back a node. A node receives paid questions
only while its bond covers their price several times over; "cerberus network"
shows the factor. AMOUNT is the new total. An AMOUNT of 0 withdraws the bond,
except for what open questions still need.

The node must also name your account: start it with --account ADDRESS.`

func newBond(env *cli.Env) *cobra.Command {
	f := new(cli.ActFlags)
	what := new(typed.SetBond)
	c := &cobra.Command{
		Use: "bond NODE AMOUNT", Short: "Set the bond of a node that works for you", Long: bondLong,
		Example: "  cerberus account bond 0x31…aa 5",
		Args:    cobra.ExactArgs(2), ValidArgsFunction: env.CompleteNodes,
	}

	c.RunE = func(c *cobra.Command, args []string) (err error) {
		what.Node, err = abi.ParseAddress(args[0])
		if err != nil {
			return usage.Wrap(err)
		}
		what.Amount, err = cli.ParseTypedAmount(args[1])
		if err != nil {
			return err
		}
		return env.Act(f, what, nil)(c, args)
	}

	env.AddWait(c)
	f.Add(c)
	return c
}
