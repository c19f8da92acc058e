package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const sealSellLong = `Sell lets a client ask a number of further questions. It adds them to the
client's quota, issues the units that pay for them at the current price, and
grants the client role. It then prints the command that the client runs.

You must be the seal's author and an admin of the cluster. Each row of a table
is one question. Running the command twice sells twice. Units are not money:
collect the payment yourself, and invoice it from "cerberus account export".`

// A sale is the result of "seal sell".
type sale struct {
	Seal      string      `json:"seal"`
	Client    abi.Address `json:"client"`
	Questions uint64      `json:"questions"`
	// Quota is the client's total, including earlier sales.
	Quota uint64 `json:"quota"`
	// Units were issued under Receipt. A free seal has neither.
	Units   string  `json:"units,omitempty"`
	Receipt *uint64 `json:"receipt,omitempty"`
	// Command is the client's command for a table.
	Command string `json:"command"`
}

func newSealSell(g *globals) *cobra.Command {
	var allowCopy bool
	c := &cobra.Command{
		Use: "sell NAME ADDRESS QUESTIONS", Short: "Give a client a quota and the units for it (vendors)",
		Long: sealSellLong, Example: "  cerberus seal sell risk 0x9e…41 10000", Args: cobra.ExactArgs(3),
	}
	c.RunE = func(c *cobra.Command, args []string) (err error) {
		s := &sale{Seal: args[0]}
		if s.Client, err = abi.ParseAddress(args[1]); err != nil {
			return usagef("%w; the client's `cerberus role whoami` prints its address", err)
		}
		s.Questions, err = strconv.ParseUint(args[2], 10, 64)
		if err != nil || s.Questions == 0 || s.Questions > seal.QuotaMax {
			return usagef("invalid number of questions %.20q: write one such as 10000", args[2])
		}
		return g.withClient(func(ctx context.Context, o *opened, _ []string) error {
			status, err := s.run(ctx, o, allowCopy)
			if err != nil {
				return err
			}
			o.progress.done()
			return errors.Join(g.printSale(s), unconfirmedError(status))
		})(c, nil)
	}
	g.addWait(c)
	addAllowCopy(c, &allowCopy)
	return c
}

// run makes the sale. The steps that can be refused or repeated come first, and an error in the
// last one names the command that completes the sale.
func (s *sale) run(ctx context.Context, o *opened, allowCopy bool) (*client.SealStatus, error) {
	status, err := o.SealStatus(ctx, s.Seal)
	if err != nil {
		return nil, err
	}
	price, _ := typed.ParseAmount(status.Price) // A free seal has none.
	units, ok := order.Times(s.Questions, uint64(price))
	switch {
	case !ok:
		return nil, usagef("%d questions cost more units than a cluster can have", s.Questions)
	case s.Client == status.Author:
		return nil, usagef("%s is the author's address; pass the client's", s.Client)
	}
	if err := checkAdmin(ctx, o); err != nil {
		return nil, err
	}
	if s.Seal, s.Quota = status.Name, s.Questions; status.Quotas != nil { // Otherwise SetSeal fails.
		s.Quota += status.Quotas.Accounts[s.Client]
	}
	status, err = o.SetSeal(ctx, s.Seal, client.SealTerms{
		Allow: map[abi.Address]uint64{s.Client: s.Quota}, AllowCopy: allowCopy,
	})
	if err != nil {
		return nil, err
	}
	rest := []string{fmt.Sprintf("`cerberus role grant %s client`", s.Client)}
	err = o.SetRole(ctx, s.Client, cerberusv1.Role_ROLE_CLIENT, true)
	if units > 0 {
		s.Units = typed.Amount(units).String()
		rest = append(rest, fmt.Sprintf("`cerberus network issue %s %s`", s.Client, s.Units))
	}
	if err == nil && units > 0 {
		rest, s.Receipt = rest[1:], new(uint64)
		*s.Receipt, err = o.IssueUnits(ctx, &cerberusv1.IssueUnitsRequest{
			To: s.Client[:], Amount: s.Units, Note: counted(int(s.Questions), "question") + " to " + s.Seal,
		})
	}
	if err != nil {
		return nil, fmt.Errorf("%w; the quota was raised, so do not sell again, but check `cerberus "+
			"account statement %s` and run %s", err, s.Client, strings.Join(rest, " and "))
	}
	s.Command = clientCommand(ctx, o, status.Seal)
	return status, nil
}

// checkAdmin refuses an author that cannot complete a sale.
func checkAdmin(ctx context.Context, o *opened) error {
	roles, err := o.Roles(ctx)
	if err != nil && !errors.Is(err, client.ErrRefused) {
		return err
	}
	for _, a := range roles.GetAccounts() {
		if self := o.Address(); string(a.GetAddress()) == string(self[:]) &&
			slices.Contains(a.GetRoles(), cerberusv1.Role_ROLE_ADMIN) {
			return nil
		}
	}
	return fmt.Errorf("%w: only an admin can admit a client and issue units, and %s is none; check "+
		"--home, or set the quota with `cerberus seal set NAME --allow ADDRESS=N` and ask an admin for "+
		"`cerberus role grant` and `cerberus network issue`", client.ErrRefused, o.Address())
}

// clientCommand returns the command with which a client asks a seal about a table. It pins a
// Brain's module, because a job with a new home directory for each run has no other record of it.
func clientCommand(ctx context.Context, o *opened, s *client.Seal) string {
	pinned := shellQuote(s.Name + "@" + s.Subject.String())
	command := "cerberus ask " + pinned + " @rows.csv --out scores.csv"
	if s.Kind == client.SealList {
		command = "cerberus ask " + shellQuote(s.Name) + " @rows.csv --csv"
	}
	nodes, _ := o.Nodes(ctx) // Without them, the client must name the node itself.
	var urls []string
	for _, n := range nodes {
		if len(n.GetAddress()) == abi.AddressBytes && n.GetEndpoint() != "" &&
			slices.Contains(s.Members, abi.Address(n.GetAddress())) {
			urls = append(urls, "https://"+n.GetEndpoint())
		}
	}
	if len(urls) > 0 {
		command += " --node " + shellQuote(strings.Join(urls, ","))
	}
	if command += " --author " + s.Author.String(); s.Price != "" {
		command += " --max-price " + s.Price
	}
	return command
}

func (g *globals) printSale(s *sale) error {
	if g.json {
		return g.printJSON(s)
	}
	text := fmt.Sprintf("sold %s to %s to %s, whose quota is now %d\n",
		counted(int(s.Questions), "question"), s.Seal, s.Client, s.Quota)
	if s.Receipt != nil {
		text += fmt.Sprintf("issued %s units to pay for them (receipt %d)\n", s.Units, *s.Receipt)
	}
	return g.printf("%sthe client runs:\n  %s\n", text, plain(s.Command))
}
