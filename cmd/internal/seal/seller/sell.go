package seller

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// A Sale is a completed sale, with what the vendor has to know or pass on.
type Sale struct {
	*publish.Sold

	// Command is what the client runs to ask about a table.
	Command string
	// ServeCommand starts the client's scoring server. It is empty for a list.
	ServeCommand string
	// OfferFile is empty unless an offer was written.
	OfferFile string
	// Kept has the seal's other versions, including those that the sale has not covered.
	Kept publish.KeptSeals
}

// Sell gives a client a quota, the units that pay for it, and the client role. Unless request is
// nil, it also writes an offer.
func Sell(
	ctx context.Context, c *client.Client, terms publish.Sale, request *OfferRequest,
) (*Sale, error) {
	_, admin, err := AdminRoles(ctx, c)
	if err != nil {
		return nil, err
	}
	if !admin {
		return nil, fmt.Errorf("%w: only an admin can admit a client and issue units, and %s is none; "+
			"check --home, or set the quota with `cerberus seal set NAME --allow ADDRESS=N` and ask an "+
			"admin for `cerberus role grant` and `cerberus network issue`", client.ErrRefused, c.Address())
	}

	if request != nil {
		if err := request.check(ctx, c, terms); err != nil {
			return nil, err
		}
	}

	sold, err := publish.New(c).Sell(ctx, terms)
	if err != nil {
		return nil, err
	}

	sale := &Sale{Sold: sold}
	sale.Kept, _ = publish.New(c).KeptSeals(ctx, sold.Seal) // The sale is complete without them.
	if request == nil {
		sale.setCommands(namedArguments(ctx, c, sold.Seals[0].Seal))
		return sale, nil
	}

	if err := request.write(c, sale); err != nil {
		return nil, fmt.Errorf("the sale is complete, but its offer was not written: %w; to write it "+
			"without selling twice, repeat the command with --order %s", err, display.ShellQuote(sold.Order))
	}
	return sale, nil
}

// setCommands sets the client's commands, given their first argument and their common flags.
func (s *Sale) setCommands(subject, flags string) {
	seal := s.Seals[0].Seal
	if seal.Price != "" {
		flags += " --max-price " + seal.Price
	}

	if seal.Kind == client.SealList {
		s.Command = "cerberus ask " + subject + " @rows.csv --csv" + flags
		return
	}

	s.Command = "cerberus ask " + subject + " @rows.csv --out scores.csv" + flags
	s.ServeCommand = "cerberus serve " + subject + flags

	price, _ := typed.ParseAmount(seal.Price) // A free seal has none.
	if cost, ok := order.Times(s.Questions, uint64(price)); ok && cost > 0 {
		s.ServeCommand += " --budget " + typed.Amount(cost).String()
	}
}

// namedArguments returns the arguments with which a client names a seal without an offer. They pin
// a Brain's module, because a job with a new home directory for each run has no other record of it.
func namedArguments(ctx context.Context, c *client.Client, s *client.Seal) (subject, flags string) {
	subject = s.Name
	if s.Kind == client.SealBrain {
		subject += "@" + s.Subject.String()
	}

	if urls := memberURLs(ctx, c, s); len(urls) > 0 {
		flags = " --node " + display.ShellQuote(strings.Join(urls, ","))
	}
	return display.ShellQuote(subject), flags + " --author " + s.Author.String()
}

// memberURLs returns the endpoints of a seal's members, as far as they are known.
func memberURLs(ctx context.Context, c *client.Client, s *client.Seal) []string {
	nodes, _ := admin.New(c).Nodes(ctx) // Without them, the client must name the node itself.

	var urls []string
	for _, n := range nodes {
		if len(n.GetAddress()) == abi.AddressBytes && n.GetEndpoint() != "" &&
			slices.Contains(s.Members, abi.Address(n.GetAddress())) {
			urls = append(urls, "https://"+n.GetEndpoint())
		}
	}
	return urls
}
