package brain

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const priceLong = `Price sets the price of one run of BRAIN, which is a name or a number; 0 makes
it free. Only the owner or an admin may set it. The owner is the licence holder
or, in a cluster without licences, the author.

For a language Brain it is the price of a block of 64 tokens, paid without a
proof.

Questions that were already asked keep their price. Retiring a Brain clears its
price.`

func newPrice(env *cli.Env) *cobra.Command {
	f := new(cli.ActFlags)
	what := new(typed.SetPrice)
	c := &cobra.Command{
		Use: "price BRAIN UNITS", Short: "Set the price of a run",
		Long: priceLong,
		Args: cobra.ExactArgs(2), Example: "  cerberus brain price 17 0.05",
	}

	c.RunE = func(c *cobra.Command, args []string) error {
		id, err := env.FindBrain(c, args[0])
		if err != nil {
			return err
		}

		what.Brain = uint64(id)
		what.Price, err = cli.ParseTypedAmount(args[1])
		if err != nil {
			return err
		}

		return env.Act(f, what, func(*cli.Conn, *cerberusv1.ActResponse) error {
			if what.Price == 0 {
				return env.Printf("a run of Brain %d costs nothing from now on\n", id)
			}
			return env.Printf("a run of Brain %d costs %s units from now on\n", id, what.Price)
		})(c, args)
	}

	env.AddWait(c)
	f.Add(c)
	return c
}

const transferLong = `Transfer gives the licence for BRAIN, a name or a number, along with its Brain
and price, to another address. The new owner then decides which module runs,
even if you wrote the Brain, and needs the author role to register versions. A
staked licence cannot be transferred.`

func newTransfer(env *cli.Env) *cobra.Command {
	f := new(cli.ActFlags)
	what := new(typed.TransferBrain)
	c := &cobra.Command{
		Use: "transfer BRAIN ADDRESS", Short: "Transfer a Brain and its licence to another owner",
		Example: "  cerberus brain transfer 17 0x9a…41",
		Long:    transferLong,
		Args:    cobra.ExactArgs(2),
	}

	c.RunE = func(c *cobra.Command, args []string) error {
		id, err := env.FindBrain(c, args[0])
		if err != nil {
			return err
		}

		what.Brain = uint64(id)
		what.To, err = abi.ParseAddress(args[1])
		if err != nil {
			return usage.Wrap(err)
		}

		return env.Act(f, what, func(*cli.Conn, *cerberusv1.ActResponse) error {
			return env.Printf("Brain %d belongs to %s\n", id, what.To)
		})(c, args)
	}

	env.AddWait(c)
	f.Add(c)
	return c
}

const releaseLong = `Release retires BRAIN, a name or a number, and frees the number. Staked units
are returned when its last question has finished; burnt units are not. A staked
licence can be released only after 90 days.`

func newRelease(env *cli.Env) *cobra.Command {
	f := new(cli.ActFlags)
	what := new(typed.ReleaseBrain)
	var yes bool
	c := &cobra.Command{
		Use: "release BRAIN", Short: "Retire a Brain and give up its licence",
		Example: "  cerberus brain release 17",
		Long:    releaseLong,
		Args:    cobra.ExactArgs(1),
	}

	c.RunE = func(c *cobra.Command, args []string) error {
		id, err := env.FindBrain(c, args[0])
		if err != nil {
			return err
		}

		what.Brain = uint64(id)
		if !yes && !f.Typed {
			if err := env.Confirm("retire Brain " + args[0] + " and give up its licence?"); err != nil {
				return err
			}
		}

		return env.Act(f, what, func(_ *cli.Conn, r *cerberusv1.ActResponse) error {
			if r.Receipt != nil {
				return env.PrintReceiptLine(r.GetReceipt(), "Brain %d is released, and your units are free", id)
			}
			return env.Printf("Brain %d is released; its number is free when its last question has ended\n",
				id)
		})(c, args)
	}

	env.AddWait(c)
	c.Flags().BoolVar(&yes, "yes", false, "do not ask for confirmation")
	f.Add(c)
	return c
}

const reclaimLong = `Reclaim frees the number of an idle Brain while all 1,024 numbers are taken.

The first call gives notice to a licence that has had no task, voucher,
activation or transfer for 180 days. Any such use cancels the notice. A second
call, 30 days later, retires the Brain or removes its seal, and returns staked
units to their owner. Anyone can then take the number with "brain mint".`

func newReclaim(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "reclaim BRAIN", Short: "Free the number of an idle Brain", Long: reclaimLong,
		Example: "  cerberus brain reclaim 17",
		Args:    cobra.ExactArgs(1),
		RunE: env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
			id, err := conn.FindBrain(ctx, args[0])
			if err != nil {
				return err
			}

			ends, err := admin.New(conn.Client).ReclaimBrain(ctx, id)
			text := ends.UTC().Format(time.RFC3339)
			conn.Progress.Done()
			switch {
			case err != nil:
				return err
			case env.JSON && ends.IsZero():
				return env.PrintJSON(map[string]any{"brain": id, "free": true})
			case env.JSON:
				return env.PrintJSON(map[string]any{"brain": id, "free": false, "notice_ends": text})
			case ends.IsZero():
				return env.Printf("licence %d has ended; `cerberus brain mint` takes its number\n", id)
			}

			return env.Printf("licence %d has notice until %s; unless it is used, run this again then\n", id,
				text)
		}),
	}
	env.AddWait(c)
	return c
}
