package seller

import (
	"context"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// AuthorPart returns the author's part of a question's price, and its percentage. The part is empty
// for a free seal, for other accounts, and if the cluster's terms cannot be read.
func AuthorPart(
	ctx context.Context, c *client.Client, s *client.Seal,
) (part string, percent uint32) {
	price, err := typed.ParseAmount(s.Price)
	if err != nil || s.Author != c.Address() {
		return "", 0
	}

	network, err := admin.New(c).Network(ctx)
	if err != nil {
		return "", 0
	}

	percent = network.GetTerms().GetOwnerShare()
	return billing.Part(price, percent), percent
}

// BlockCredit returns the credit that the members of a Brain must give for a block of
// [squeeze.BlockScoresMax] rows. It reports false if the default suffices, or if no amount does.
func BlockCredit(s *client.Seal) (typed.Amount, bool) {
	price, err := typed.ParseAmount(s.Price)
	if err != nil || s.Kind != client.SealBrain {
		return 0, false
	}
	if price <= config.CreditDefault/squeeze.BlockScoresMax {
		return 0, false
	}

	credit, ok := order.Times(squeeze.BlockScoresMax, uint64(price))
	return typed.Amount(credit), ok
}
