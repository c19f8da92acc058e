package billing

import (
	"context"
	"math"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/order"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// SealNames maps the digest that a seal's receipts have in place of a module to the seal's name.
type SealNames map[abi.Digest]string

// Sold returns the name of the seal that a receipt is for, and the number of questions that it
// charges. The name is empty for any other receipt.
//
// A session without a price charges none. It may be that of a second member, which signs questions
// that another receipt has already counted.
func (names SealNames) Sold(r *cerberusv1.Receipt) (name string, questions int64) {
	id, err := abi.DigestFromBytes(r.GetModuleDigest())
	if name = names[id]; err != nil || name == "" || !IsCalls(r) {
		return "", 0
	}
	if QuantityOf(r.GetAmount()) == "0" && r.GetRefund() == 0 {
		return name, 0
	}
	return name, int64(min(r.GetWork()/order.SealWork, math.MaxInt32))
}

// Earnings returns an author's income from one seal in a month, by the client's address.
// Corrections are subtracted.
func Earnings(
	ctx context.Context, receipts Receipts, author abi.Address, name string, m Month,
) (map[string]Quantity, error) {
	id := order.SealSubject(author, name)
	e := Export{Receipts: receipts, Name: func(address string) string { return address }}
	e.seals = SealNames{id: name}
	earned := make(map[string]Quantity)
	req := &cerberusv1.ListReceiptsRequest{Address: author[:]}
	err := e.Each(ctx, req, m.Begin, m.End, func(q *Question) error {
		if q.Version != digestText(id[:]) {
			return nil
		}
		sum := QuantityOf(string(earned[q.Client]))
		err := sum.Add(q.ToOwner)
		earned[q.Client] = sum
		return err
	})
	return earned, err
}
