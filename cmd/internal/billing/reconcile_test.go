package billing

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Two members have counted 30 and 20 of a buyer's 100 rows, and 10 of the first have no receipt.
func TestReconcile(t *testing.T) {
	author, buyer := abi.Address{1}, abi.Address{2}
	risk, kept := order.SealSubject(author, "risk"), order.SealSubject(author, "kept")
	session := func(seal abi.Digest, node abi.Address, amount string) *cerberusv1.Receipt {
		return &cerberusv1.Receipt{
			Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_CALLS, ModuleDigest: seal[:], Work: 20,
			Amount: amount, Client: buyer[:], Node: node[:],
		}
	}
	booked := []*cerberusv1.Receipt{
		session(risk, abi.Address{8}, "20"), session(risk, abi.Address{9}, ""),
		session(kept, abi.Address{9}, "20"), session(abi.Digest{1}, abi.Address{9}, "20"),
		{Number: 2, Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_ISSUE, Payee: buyer[:], Amount: "50"},
		{Number: 1, Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_ISSUE, Payee: buyer[:], Amount: "50"},
	}
	settled := []*cerberusv1.Receipt{{
		Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_CORRECTION, Corrects: new(uint64(2)), Payer: buyer[:],
		Amount: "4", Note: settledNote,
	}}
	forOther := session(risk, abi.Address{8}, "20")
	forOther.Client, forOther.Payer = (&abi.Address{3})[:], buyer[:]
	for _, c := range []struct {
		absent  error
		later   []*cerberusv1.Receipt
		balance typed.Amount
		want    string
	}{
		{nil, nil, 50, ""},
		{nil, nil, 45, "cerberus network issue " + buyer.String() + " 5"},
		{nil, nil, 900, `cerberus account correct 2 --amount 10 --note "uninvoiced rows"`},
		{nil, settled, 900, `cerberus account correct 1 --amount 6 --note "uninvoiced rows"`},
		{nil, []*cerberusv1.Receipt{forOther}, 45, ""},
		{client.ErrUnreachable, nil, 45, ""},
	} {
		r := NewReconciliation(author)
		for _, name := range []string{"risk", "kept"} {
			for _, u := range []publish.SealUsage{
				{Member: abi.Address{8}, Asked: map[abi.Address]uint64{buyer: 30, author: 5}},
				{Member: abi.Address{9}, Asked: map[abi.Address]uint64{buyer: 20}, Err: c.absent},
			} {
				u.Seals, u.Quotas.Accounts = []abi.Digest{risk, kept}, map[abi.Address]uint64{buyer: 100}
				r.Add(&client.Seal{Author: author, Name: name}, u, true)
			}
		}
		list, err := r.Buyers(t.Context(), func(
			_ context.Context, _ *cerberusv1.ListReceiptsRequest, each func(*cerberusv1.Receipt) error,
		) (uint64, error) {
			for _, receipt := range slices.Concat(c.later, booked) {
				if err := each(receipt); err != nil {
					return 0, err
				}
			}
			return 0, nil
		})
		if err != nil || len(list) == 0 || list[0].Client != buyer.String() {
			t.Fatal(list, err)
		}
		b := list[0]
		if r.Advise(b, typed.Unit, c.balance*typed.Unit, true); b.Invoiced != 40 || b.Difference != 10 ||
			b.Unused != 50 || strings.Join(b.Repairs, "\n") != c.want ||
			(len(r.Incomplete) > 0) != (c.absent != nil) {
			t.Errorf("%+v: got %+v, incomplete: %q", c, b, r.Incomplete)
		}
	}
}
