package seal

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/seller"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/seal"
)

const sealSellLong = `Sell lets a client ask a number of further questions. It adds them to the
client's quota, issues the units that pay for them at the current price, and
grants the client role. It then prints the command that the client runs.

The sale also covers each kept version at which the client has a quota. Running
the command twice sells twice, unless both have the same --order: the second run
then performs only the steps that the first one did not.

You must be the seal's author and an admin of the cluster. Each row of a table
is one question. Units are not money: collect the payment yourself, and invoice
it from "cerberus account export".`

// A sale is the result of "seal sell".
type sale struct {
	*client.Sold

	// Quota is the client's total, including earlier sales, and Kept has those of kept versions.
	Quota uint64            `json:"quota"`
	Kept  map[string]uint64 `json:"kept,omitempty"`
	// Command is the client's command for a table.
	Command string `json:"command"`
}

func newSealSell(env *cli.Env) *cobra.Command {
	var s client.Sale
	c := &cobra.Command{
		Use: "sell NAME ADDRESS QUESTIONS", Short: "Give a client a quota and the units for it (vendors)",
		Long: sealSellLong, Example: "  cerberus seal sell risk 0x9e…41 10000", Args: cobra.ExactArgs(3),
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

		return withSealLock(env, func(ctx context.Context, conn *cli.Conn, _ []string) error {
			return sell(ctx, env, conn, s)
		})(c, nil)
	}

	env.AddWait(c)
	addAllowCopy(c, &s.AllowCopy)
	c.Flags().StringVar(&s.Order, "order", "", "`ID` of the order, which makes a repetition harmless")
	return c
}

func sell(ctx context.Context, env *cli.Env, conn *cli.Conn, s client.Sale) error {
	if _, admin, err := seller.AdminRoles(ctx, conn.Client); !admin {
		return cmp.Or(err, fmt.Errorf("%w: only an admin can admit a client and issue units, and %s is "+
			"none; check --home, or set the quota with `cerberus seal set NAME --allow ADDRESS=N` and ask "+
			"an admin for `cerberus role grant` and `cerberus network issue`", client.ErrRefused,
			conn.Address()))
	}

	sold, err := conn.Sell(ctx, s)
	if err != nil {
		return err
	}

	command := clientCommand(ctx, conn, sold.Seals[0].Seal)
	kept, _ := conn.KeptSeals(ctx, sold.Seal) // The sale is complete without the notice.
	conn.Progress.Done()
	if err := cmp.Or(printSale(env, sold, command), noticeUncovered(env, sold.Seal,
		kept)); err != nil {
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

// clientCommand returns the command with which a client asks a seal about a table. It pins a
// Brain's module, because a job with a new home directory for each run has no other record of it.
func clientCommand(ctx context.Context, conn *cli.Conn, s *client.Seal) string {
	pinned := display.ShellQuote(s.Name + "@" + s.Subject.String())
	command := "cerberus ask " + pinned + " @rows.csv --out scores.csv"
	if s.Kind == client.SealList {
		command = "cerberus ask " + display.ShellQuote(s.Name) + " @rows.csv --csv"
	}

	nodes, _ := conn.Nodes(ctx) // Without them, the client must name the node itself.
	var urls []string
	for _, n := range nodes {
		if len(n.GetAddress()) == abi.AddressBytes && n.GetEndpoint() != "" &&
			slices.Contains(s.Members, abi.Address(n.GetAddress())) {
			urls = append(urls, "https://"+n.GetEndpoint())
		}
	}

	if len(urls) > 0 {
		command += " --node " + display.ShellQuote(strings.Join(urls, ","))
	}

	command += " --author " + s.Author.String()
	if s.Price != "" {
		command += " --max-price " + s.Price
	}
	return command
}

func printSale(env *cli.Env, sold *client.Sold, command string) error {
	quota := func(of *client.SealStatus) uint64 {
		return grantedQuotas(*cmp.Or(of.Quotas, new(client.SealQuotas)), of.Totals).Accounts[sold.Client]
	}
	s := sale{sold, quota(sold.Seals[0]), map[string]uint64{}, command}

	goods := display.Counted(int(s.Questions), "prediction") + " of"
	if sold.Seals[0].Kind != client.SealBrain {
		goods = display.Counted(int(s.Questions), "lookup") + " in"
	}
	text := fmt.Sprintf("sold %s %s to %s, whose quota is now %d\n", goods, s.Seal, s.Client, s.Quota)
	if s.Repeated {
		text = "nothing has changed: order " + s.Order + " has already " + text
	}
	for _, kept := range s.Seals[1:] {
		if n := quota(kept); n > 0 {
			s.Kept[kept.Name] = n
			text += fmt.Sprintf("its quota for the kept version %s is now %d, at %s units each\n",
				kept.Name, n, cmp.Or(kept.Price, "0"))
		}
	}
	if env.JSON {
		return env.PrintJSON(s)
	}
	if s.Repeated {
		text += "for the current version and price, "
	} else if s.Receipt != nil {
		text += fmt.Sprintf("issued %s units to pay for them (receipt %d)\n", s.Units, *s.Receipt)
	}
	return env.Printf("%sthe client runs:\n  %s\n", text, display.Plain(s.Command))
}
