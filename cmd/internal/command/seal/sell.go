package seal

import (
	"cmp"
	"context"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/seller"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/seal"
)

const sellLong = `Sell lets a client ask a number of further questions. It adds them to the
client's quota, issues the units that pay for them at the current price, and
grants the client role. It then prints the commands that the client runs.

With --offer, it also writes a signed file for the client, which "cerberus serve"
and "cerberus ask" read in place of a Brain's name. It has the nodes, your
address, the version and the price, and no secret. The nodes are those that your
--home records, or else those of --node.

The sale also covers each kept version at which the client has a quota. Running
the command twice sells twice, unless both have the same --order: the second run
then performs only the steps that the first one did not.

You must be the seal's author and an admin of the cluster. Each row of a table
is one question. Units are not money: collect the payment yourself, and invoice
it from "cerberus account export".`

// saleView is the JSON form of a sale.
type saleView struct {
	*publish.Sold

	// Quota is the client's total, including earlier sales, and Kept has those of kept versions.
	Quota uint64            `json:"quota"`
	Kept  map[string]uint64 `json:"kept,omitempty"`
	// Command is the client's command for a table.
	Command string `json:"command"`
	// ServeCommand is its command for a scoring server. A list has none.
	ServeCommand string `json:"serve_command,omitempty"`
	// Offer is the file of --offer.
	Offer string `json:"offer,omitempty"`
}

func newSell(env *cli.Env) *cobra.Command {
	var s publish.Sale
	var offer offerFlags
	c := &cobra.Command{
		Use: "sell NAME ADDRESS QUESTIONS", Short: "Give a client a quota and the units for it (vendors)",
		Long: sellLong, Args: cobra.ExactArgs(3),
		Example: "  cerberus seal sell risk 0x9e…41 10000\n" +
			"  cerberus seal sell risk 0x9e…41 10000 --order 1001 --offer risk.offer",
	}

	c.RunE = func(c *cobra.Command, args []string) (err error) {
		s.Seal = args[0]
		if s.Order == "" && c.Flags().Changed("order") {
			return usage.Errorf("--order is empty: give the order's ID")
		}

		s.Client, err = abi.ParseAddress(args[1])
		if err != nil {
			return usage.Errorf("%w; the client's `cerberus role whoami` prints its address", err)
		}

		s.Questions, err = strconv.ParseUint(args[2], 10, 64)
		if err != nil || s.Questions == 0 || s.Questions > seal.QuotaMax {
			return usage.Errorf("invalid number of questions %.20q: write one such as 10000", args[2])
		}

		request, err := offer.request(env, c)
		if err != nil {
			return err
		}

		return withSealLock(env, func(ctx context.Context, conn *cli.Conn, _ []string) error {
			return sell(ctx, env, conn, s, request)
		})(c, nil)
	}

	env.AddWait(c)
	offer.add(c)
	addAllowCopy(c, &s.AllowCopy)
	c.Flags().StringVar(&s.Order, "order", "", "`ID` of the order, which makes a repetition harmless")
	return c
}

func sell(
	ctx context.Context, env *cli.Env, conn *cli.Conn, s publish.Sale, offer *seller.OfferRequest,
) error {
	sold, err := seller.Sell(ctx, conn.Client, s, offer)
	if err != nil {
		return err
	}

	conn.Progress.Done()
	printErr := printSale(env, sold)
	noticeErr := noticeUncovered(env, sold.Seal, sold.Kept)
	if err := cmp.Or(printErr, noticeErr); err != nil {
		return err
	}

	for _, warning := range sold.Warnings {
		fmt.Fprintln(env.Err, "warning:", warning)
	}

	for _, status := range sold.Seals {
		if err := unconfirmedError(status); err != nil {
			err = fmt.Errorf("the sale is complete and must not be repeated, but a member's share of the "+
				"quota is unavailable until it responds: %w", err)
			if s.Order == "" {
				return err
			}
			fmt.Fprintln(env.Err, "warning:", err)
		}
	}

	return nil
}

func printSale(env *cli.Env, sold *seller.Sale) error {
	s := saleView{
		Sold:    sold.Sold,
		Quota:   seller.Granted(sold.Seals[0], sold.Client),
		Kept:    map[string]uint64{},
		Command: sold.Command, ServeCommand: sold.ServeCommand, Offer: sold.OfferFile,
	}

	goods := display.Counted(int(s.Questions), "prediction") + " of"
	if sold.Seals[0].Kind != client.SealBrain {
		goods = display.Counted(int(s.Questions), "lookup") + " in"
	}

	text := fmt.Sprintf("sold %s %s to %s, whose quota is now %d\n", goods, s.Seal, s.Client, s.Quota)
	if s.Repeated {
		text = "nothing has changed: order " + s.Order + " has already " + text
	}

	for _, kept := range s.Seals[1:] {
		if n := seller.Granted(kept, s.Client); n > 0 {
			s.Kept[kept.Name] = n
			text += fmt.Sprintf("its quota for the kept version %s is now %d, at %s units each\n",
				kept.Name, n, cmp.Or(kept.Price, "0"))
		}
	}

	if env.JSON {
		return env.PrintJSON(s)
	}

	if !s.Repeated && s.Receipt != nil {
		text += fmt.Sprintf("issued %s units to pay for them (receipt %d)\n", s.Units, *s.Receipt)
	}
	if s.Offer != "" {
		text += fmt.Sprintf("wrote %s, which holds no secret: send it to the client\n",
			display.Plain(s.Offer))
	}

	// Scripts take the command for a table from the last line.
	if s.Repeated {
		text += "for the current version and price, "
	}
	if s.ServeCommand != "" {
		text += "the client starts a scoring server with:\n  " + display.Plain(s.ServeCommand) +
			"\nfor a table, "
	}
	return env.Printf("%sthe client runs:\n  %s\n", text, display.Plain(s.Command))
}
