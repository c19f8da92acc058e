package seller

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
)

// A Sale is a completed sale, with what the vendor has to know or pass on.
type Sale struct {
	*client.Sold

	// Command is what the client runs to ask about a table.
	Command string
	// Kept has the seal's other versions, including those that the sale has not covered.
	Kept client.KeptSeals
}

// Sell gives a client a quota, the units that pay for it, and the client role.
func Sell(ctx context.Context, c *client.Client, order client.Sale) (*Sale, error) {
	_, admin, err := AdminRoles(ctx, c)
	if err != nil {
		return nil, err
	}
	if !admin {
		return nil, fmt.Errorf("%w: only an admin can admit a client and issue units, and %s is none; "+
			"check --home, or set the quota with `cerberus seal set NAME --allow ADDRESS=N` and ask an "+
			"admin for `cerberus role grant` and `cerberus network issue`", client.ErrRefused, c.Address())
	}

	sold, err := c.Sell(ctx, order)
	if err != nil {
		return nil, err
	}

	command := clientCommand(ctx, c, sold.Seals[0].Seal)
	kept, _ := c.KeptSeals(ctx, sold.Seal) // The sale is complete without them.
	return &Sale{Sold: sold, Command: command, Kept: kept}, nil
}

// clientCommand returns the command with which a client asks a seal about a table. It pins a
// Brain's module, because a job with a new home directory for each run has no other record of it.
func clientCommand(ctx context.Context, c *client.Client, s *client.Seal) string {
	pinned := display.ShellQuote(s.Name + "@" + s.Subject.String())
	command := "cerberus ask " + pinned + " @rows.csv --out scores.csv"
	if s.Kind == client.SealList {
		command = "cerberus ask " + display.ShellQuote(s.Name) + " @rows.csv --csv"
	}

	if urls := memberURLs(ctx, c, s); len(urls) > 0 {
		command += " --node " + display.ShellQuote(strings.Join(urls, ","))
	}

	command += " --author " + s.Author.String()
	if s.Price != "" {
		command += " --max-price " + s.Price
	}
	return command
}

// memberURLs returns the endpoints of a seal's members, as far as they are known.
func memberURLs(ctx context.Context, c *client.Client, s *client.Seal) []string {
	nodes, _ := c.Nodes(ctx) // Without them, the client must name the node itself.

	var urls []string
	for _, n := range nodes {
		if len(n.GetAddress()) == abi.AddressBytes && n.GetEndpoint() != "" &&
			slices.Contains(s.Members, abi.Address(n.GetAddress())) {
			urls = append(urls, "https://"+n.GetEndpoint())
		}
	}
	return urls
}
