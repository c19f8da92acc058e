package publish

import (
	"context"
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// orderBytesMax bounds the ID of an order, so that it fits in a receipt's note.
	orderBytesMax = 40
	// orderSeparator precedes the ID in that note.
	orderSeparator = ", order "
)

// An orderBook has an author's sales in one cluster. It is kept in seals/ID.orders.json.
type orderBook struct {
	Format int `json:"format"`
	// ReadMS is the time up to which the cluster's receipts have been searched for orders.
	ReadMS int64                  `json:"read_ms"`
	Orders map[string]storedOrder `json:"orders"`

	path string
}

type storedOrder struct {
	Client abi.Address `json:"client"`
	// Note states the other terms, as in the receipt.
	Note    string  `json:"note"`
	Done    bool    `json:"done"`
	Units   string  `json:"units,omitempty"`
	Receipt *uint64 `json:"receipt,omitempty"`
}

// note returns the note of a sale's receipt. A digest replaces a name that does not fit.
func (s *Sale) note() string {
	terms := fmt.Sprintf("%d questions to ", s.Questions)
	if s.Questions == 1 {
		terms = "1 question to "
	}
	if note := terms + s.Seal + orderSeparator + s.Order; len(note) <= receipt.NoteBytesMax {
		return note
	}
	digest := abi.SumDigest([]byte(s.Seal))
	return fmt.Sprintf("%s#%x%s%s", terms, digest[:10], orderSeparator, s.Order)
}

func (c *Client) readOrders(cluster string) (*orderBook, error) {
	b := &orderBook{Format: authoredFormat, path: c.sealPath(cluster, "orders", nil) + ".orders.json"}
	err := c.readSealFile(b.path, b, &b.Format)
	if b.Orders == nil {
		b.Orders = map[string]storedOrder{}
	}
	return b, err
}

// updateOrders adds the orders in the cluster's newer receipts to b. The store lacks them if it is
// a backup, or if the response to an issue was lost. Only issues count, because any account can
// write the note of a transfer.
func (c *Client) updateOrders(ctx context.Context, b *orderBook) error {
	req := &cerberusv1.ListReceiptsRequest{FromMs: b.ReadMS}
	_, err := c.admin.BookedReceipts(ctx, req, func(r *cerberusv1.Receipt) error {
		b.ReadMS = max(b.ReadMS, min(r.GetEndedMs(), c.conn.Now().UnixMilli()))
		_, id, found := strings.Cut(r.GetNote(), orderSeparator)
		if found && r.GetKind() == cerberusv1.ReceiptKind_RECEIPT_KIND_ISSUE &&
			len(r.GetPayee()) == abi.AddressBytes && !b.Orders[id].Done {
			b.Orders[id] = storedOrder{
				Client: abi.Address(r.GetPayee()), Note: r.GetNote(), Done: true, Units: r.GetAmount(),
				Receipt: new(r.GetNumber()),
			}
		}
		return nil
	})
	return err
}

// checkBooked refuses a complete order whose receipt the cluster has lost in a restore.
func (c *Client) checkBooked(ctx context.Context, o storedOrder) error {
	if o.Receipt == nil {
		return nil
	}
	found := false
	req := &cerberusv1.ListReceiptsRequest{Address: o.Client[:]}
	oldest, err := c.admin.BookedReceipts(ctx, req, func(r *cerberusv1.Receipt) error {
		found = found || r.GetNumber() == *o.Receipt && r.GetNote() == o.Note
		return nil
	})
	if err != nil || found || *o.Receipt < oldest {
		return err
	}
	return fmt.Errorf("%w: this order was sold, but the cluster has lost its units in a restore; run "+
		"`cerberus seal set NAME`, and then the repairs of `cerberus seal reconcile NAME`", client.ErrRefused)
}
