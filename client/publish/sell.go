package publish

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// A Sale lets a client ask further questions of a seal.
type Sale struct {
	Seal      string      `json:"seal"`
	Client    abi.Address `json:"client"`
	Questions uint64      `json:"questions"`
	// Order identifies the sale in the cluster, with up to 40 ASCII characters and no spaces. Empty
	// means a random one.
	Order string `json:"order"`
	// AllowCopy is that of [SealTerms].
	AllowCopy bool `json:"-"`
}

// Sold is a completed [Sale].
type Sold struct {
	Sale

	// Repeated reports that the order was already complete, so that nothing has changed.
	Repeated bool `json:"repeated,omitempty"`
	// Units were issued under Receipt. A free seal has neither.
	Units   string  `json:"units,omitempty"`
	Receipt *uint64 `json:"receipt,omitempty"`
	// Seals has the seal, followed by the kept versions that this call has covered.
	Seals []*SealStatus `json:"-"`
	// Warnings name the kept versions that needed no new quota and could not be renewed, and the seals
	// whose members cannot sign all of the client's remainder.
	Warnings []string `json:"warnings,omitempty"`
}

// Sell adds questions to a client's quota for a seal, and for each kept version at which the client
// has one. It then grants the client role, and issues the units for the questions at the seal's
// price. The caller must be the author and an admin, and must not change seals with the same store
// concurrently.
//
// Repeating an order performs only its missing steps, and is refused if the terms differ. For that,
// the store records the order together with each quota that includes it. The units come last, and
// their receipt names the order, so that it proves a complete sale even to a restored store.
func (c *Client) Sell(ctx context.Context, sale Sale) (_ *Sold, err error) {
	defer c.conn.Closing(ctx, &err)
	status, err := c.SealStatus(ctx, sale.Seal)
	if err != nil {
		return nil, err
	}
	units, err := sale.check(status.Seal)
	if err != nil {
		return nil, err
	}
	book, err := c.readOrders(status.Signed.Cluster)
	if sale.Seal = status.Name; sale.Order == "" {
		sale.Order = rand.Text()[:12]
	} else if err == nil {
		err = c.updateOrders(ctx, book)
	}
	if err != nil {
		return nil, err
	}
	switch o, known := book.Orders[sale.Order]; {
	case known && (o.Client != sale.Client || o.Note != sale.note()):
		return nil, fmt.Errorf("%w: this order exists with other terms, %q for %s: give each sale its "+
			"own --order", client.ErrUsage, o.Note, o.Client)
	case o.Done:
		if err := c.checkBooked(ctx, o); err != nil {
			return nil, err
		}
		return &Sold{sale, true, o.Units, o.Receipt, []*SealStatus{status}, nil}, nil
	}
	kept, err := c.KeptSeals(ctx, sale.Seal)
	if err != nil {
		return nil, err
	}
	var steps []quotaStep
	for _, s := range slices.Insert(kept.Covered, 0, status.Seal) {
		step, err := c.planQuota(ctx, s.Name, sale, book)
		if err != nil {
			return nil, err
		}
		steps = append(steps, step)
	}
	sold := &Sold{Sale: sale}
	if err := c.completeSale(ctx, sold, steps, units, book); err != nil {
		return nil, fmt.Errorf("%w; the sale may be incomplete: to complete it without selling twice, "+
			"repeat it with --order %s", err, sale.Order)
	}
	return sold, nil
}

// check validates a sale, and returns its price.
func (s *Sale) check(of *client.Seal) (typed.Amount, error) {
	price, _ := typed.ParseAmount(of.Price) // A free seal has none.
	units, ok := order.Times(s.Questions, uint64(price))
	switch {
	case s.Questions == 0 || s.Questions > seal.QuotaMax:
		return 0, fmt.Errorf("%w: a sale has 1 to %d questions", client.ErrUsage, uint64(seal.QuotaMax))
	case !ok:
		return 0, fmt.Errorf("%w: %d questions cost more units than a cluster can have", client.ErrUsage,
			s.Questions)
	case s.Client == of.Author:
		return 0, fmt.Errorf("%w: %s is the author's address; pass the client's", client.ErrUsage, s.Client)
	case len(s.Order) > orderBytesMax ||
		strings.ContainsFunc(s.Order, func(r rune) bool { return r <= ' ' || r > '~' }):
		return 0, fmt.Errorf("%w: an order has up to %d ASCII characters and no spaces", client.ErrUsage,
			orderBytesMax)
	}
	return typed.Amount(units), nil
}

// A quotaStep publishes the record of one name in a sale, and adds the outcome to it.
type quotaStep func(*Sold) error

// planQuota checks the new quota under one name, so that a refused sale changes no name. A name
// that needs no new quota is only renewed.
func (c *Client) planQuota(
	ctx context.Context, name string, sale Sale, book *orderBook,
) (quotaStep, error) {
	d, secret, err := c.draftRenewal(ctx, name)
	if err != nil {
		return nil, err
	}
	p, terms := *d.previous, SealTerms{}
	p.Orders = slices.DeleteFunc(slices.Clone(p.Orders), func(id string) bool {
		return book.Orders[id].Done
	})
	admitted := p.Quotas.Accounts[sale.Client] > 0 || p.Entitlements[sale.Client].Kept
	if moved, found := p.Moves[sale.Client]; found && !admitted && name == sale.Seal {
		return nil, fmt.Errorf("%w: the key of %s was replaced, and its purchases have moved: sell to %s",
			client.ErrUsage, sale.Client, moved.To)
	}
	if !slices.Contains(p.Orders, sale.Order) && (admitted || name == sale.Seal) {
		terms = p.saleTerms(sale.Client, sale.Questions)
		terms.AllowCopy, p.Orders = sale.AllowCopy, append(p.Orders, sale.Order)
	}
	d.previous = &p
	step := func(s *Sold) error {
		switch status, err := d.renew(ctx, secret, terms); {
		case err == nil:
			s.Seals = append(s.Seals, status)
			s.Warnings = append(s.Warnings, d.signatureWarnings(status, sale.Client)...)
		case name == sale.Seal:
			return err
		case terms.Allow != nil:
			return fmt.Errorf("the kept version %s: %w", name, err)
		default:
			s.Warnings = append(s.Warnings, fmt.Sprintf("the kept version %s was not renewed: %v", name, err))
		}
		return nil
	}
	return step, d.applyTerms(ctx, p.sealSubject, secret, terms)
}

func (c *Client) completeSale(
	ctx context.Context, s *Sold, steps []quotaStep, units typed.Amount, book *orderBook,
) error {
	save := func(done bool) error {
		book.Orders[s.Order] = storedOrder{s.Client, s.note(), done, s.Units, s.Receipt}
		return c.writeSealFile(book.path, book)
	}
	if err := save(false); err != nil {
		return err
	}
	for _, step := range steps {
		if err := step(s); err != nil {
			return err
		}
	}
	if err := c.admin.SetRole(ctx, s.Client, cerberusv1.Role_ROLE_CLIENT, true); err != nil {
		return err
	}
	if units > 0 {
		receipt, err := c.admin.IssueUnits(ctx, &cerberusv1.IssueUnitsRequest{
			To: s.Client[:], Amount: units.String(), Note: s.note(),
		})
		if err != nil {
			return err
		}
		s.Units, s.Receipt = units.String(), &receipt
	}
	return save(true)
}
