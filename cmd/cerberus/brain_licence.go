package main

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const mintLong = `Mint gets you the licence for the lowest free number, in a cluster where a Brain takes one. Who has it
decides what runs there and what it costs, and gets the owner's share of each price.

With --burn the units are gone, and each such licence makes the next one dearer. With --stake they are
locked for 90 days and come back when you release the Brain; a staked licence cannot be handed on.`

func newBrainMint(g *globals) *cobra.Command {
	f, what := new(actFlags), new(typed.MintBrain)
	var burn, stake, yes bool
	var most string
	c := &cobra.Command{
		Use: "mint --burn|--stake", Short: "Get a number for a Brain of your own", Long: mintLong,
		Args: cobra.NoArgs,
	}
	c.RunE = func(c *cobra.Command, args []string) (err error) {
		if burn == stake {
			return usagef("give --burn or --stake: `%s --help` says what they mean", c.CommandPath())
		}
		if _, err := f.signer(); err != nil {
			return err
		}
		what.Route = "burn"
		if stake {
			what.Route = "stake"
		}
		if most != "" {
			if what.MaxCost, err = typedAmount(most); err != nil {
				return err
			}
		} else if err := g.agreeToCost(c, what, yes || f.typed); err != nil {
			return err
		}
		return g.act(f, what, func(o *opened, r *cerberusv1.ActResponse) error {
			return g.printMinted(c.Context(), o, r.GetBrain())
		})(c, args)
	}
	g.addWait(c)
	c.Flags().BoolVar(&burn, "burn", false, "pay for it for good")
	c.Flags().BoolVar(&stake, "stake", false, "lock units for it, for 90 days at least")
	c.Flags().StringVar(&most, "max-cost", "", "what it may cost at most (default: what it costs now, "+
		"which you are asked about)")
	c.Flags().BoolVar(&yes, "yes", false, "do not ask for confirmation")
	f.add(c)
	return c
}

// agreeToCost asks whether a licence may cost what it costs now.
func (g *globals) agreeToCost(c *cobra.Command, what *typed.MintBrain, yes bool) error {
	return g.withClient(func(ctx context.Context, o *opened, _ []string) error {
		n, err := o.Network(ctx)
		if err != nil {
			return err
		}
		cost, question := n.GetBurnCost(), " units for a Brain? They do not come back"
		if what.Route == "stake" {
			cost, question = n.GetStakeCost(), " units for a Brain, for 90 days at least?"
		}
		if cost == "" {
			return usagef("a Brain takes no licence in this cluster: `cerberus brain register` takes any " +
				"free number")
		}
		if what.MaxCost, err = billing.QuantityOf(cost).Units(); err != nil || yes {
			return err
		}
		o.progress.done()
		return g.confirm(what.Route + " " + grouped(cost) + question)
	})(c, nil)
}

// printMinted says what was got, and until when it binds.
func (g *globals) printMinted(ctx context.Context, o *opened, number uint32) error {
	if err := g.printf("Brain %d is yours.", number); err != nil {
		return err
	}
	_, empty, err := o.Slots(ctx)
	i := slices.IndexFunc(empty, func(b *cerberusv1.Brain) bool { return b.GetNumber() == number })
	if err != nil || i < 0 {
		return g.printf("\n") // it is minted all the same
	}
	l := newSlotRow(empty[i]).Licence
	if l.LockedUntil == "" {
		return g.printf(" %s units were burnt for it.\n", grouped(l.Paid))
	}
	return g.printf(" %s units are locked until %s; until then it cannot be released.\n",
		grouped(l.Paid), dayText(l.lockedUntil))
}

// grouped writes an amount with marks between the thousands, for people.
func grouped(amount string) string {
	whole, decimals, fraction := strings.Cut(amount, ".")
	for i := len(whole) - 3; i > 0; i -= 3 {
		whole = whole[:i] + "," + whole[i:]
	}
	if fraction {
		whole += "." + decimals
	}
	return whole
}

func newBrainPrice(g *globals) *cobra.Command {
	f, what := new(actFlags), new(typed.SetPrice)
	c := &cobra.Command{
		Use: "price BRAIN UNITS", Short: "Say what a run of your Brain costs from now on",
		Long: "Price says what a run of a Brain costs from now on; 0 for nothing. It is for the owner: who\n" +
			"has the licence, or the author where a Brain takes none. Admins may set it, too. Questions\n" +
			"that were asked before cost what they did. When the Brain is retired the price goes with it.",
		Args: cobra.ExactArgs(2), Example: "  cerberus brain price 17 0.05",
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		id, err := parseBrainNumber(args[0])
		if err != nil {
			return err
		}
		what.Brain = uint64(id)
		if what.Price, err = typedAmount(args[1]); err != nil {
			return err
		}
		return g.act(f, what, func(*opened, *cerberusv1.ActResponse) error {
			if what.Price == 0 {
				return g.printf("a run of Brain %d costs nothing from now on\n", id)
			}
			return g.printf("a run of Brain %d costs %s units from now on\n", id, what.Price)
		})(c, args)
	}
	g.addWait(c)
	f.add(c)
	return c
}

func newBrainTransfer(g *globals) *cobra.Command {
	f, what := new(actFlags), new(typed.TransferBrain)
	c := &cobra.Command{
		Use: "transfer BRAIN ADDRESS", Short: "Give your Brain to another owner",
		Long: "Transfer gives the licence for a Brain's number to another owner, with the Brain and its\n" +
			"price. From then on he decides what runs there, also if you made it. To register versions he\n" +
			"needs the role author. A staked licence cannot be handed on.",
		Args: cobra.ExactArgs(2),
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		id, err := parseBrainNumber(args[0])
		if err != nil {
			return err
		}
		what.Brain = uint64(id)
		if what.To, err = abi.ParseAddress(args[1]); err != nil {
			return usageError{err}
		}
		return g.act(f, what, func(*opened, *cerberusv1.ActResponse) error {
			return g.printf("Brain %d belongs to %s\n", id, what.To)
		})(c, args)
	}
	g.addWait(c)
	f.add(c)
	return c
}

func newBrainRelease(g *globals) *cobra.Command {
	f, what := new(actFlags), new(typed.ReleaseBrain)
	var yes bool
	c := &cobra.Command{
		Use: "release BRAIN", Short: "Give the number of your Brain back",
		Long: "Release retires a Brain and gives its number back. What was staked for it comes back when its\n" +
			"last question has ended; what was burnt does not. A staked one can be released after 90 days.",
		Args: cobra.ExactArgs(1),
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		id, err := parseBrainNumber(args[0])
		if err != nil {
			return err
		}
		what.Brain = uint64(id)
		if !yes && !f.typed {
			if err := g.confirm("retire Brain " + args[0] + " and give its number back?"); err != nil {
				return err
			}
		}
		return g.act(f, what, func(_ *opened, r *cerberusv1.ActResponse) error {
			if r.Receipt != nil {
				return g.printReceiptLine(r.GetReceipt(), "Brain %d is released, and your units are free", id)
			}
			return g.printf("Brain %d is released; its number is free when its last question has ended\n",
				id)
		})(c, args)
	}
	g.addWait(c)
	c.Flags().BoolVar(&yes, "yes", false, "do not ask for confirmation")
	f.add(c)
	return c
}
