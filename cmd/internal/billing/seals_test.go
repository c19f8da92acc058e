package billing

import (
	"maps"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// TestSoldRowsAreCountedOnce has a second member sign 300 rows, and the same author sell another
// seal.
func TestSoldRowsAreCountedOnce(t *testing.T) {
	author, buyer, now := abi.Address{1}, abi.Address{2}, time.Now()
	risk, other := order.SealSubject(author, "risk"), order.SealSubject(author, "other")
	session := func(seal abi.Digest, rows uint64, amount, part string) *cerberusv1.Receipt {
		return &cerberusv1.Receipt{
			Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_CALLS, ModuleDigest: seal[:], Work: rows,
			Amount: amount, ToOwner: part, Client: buyer[:], Payer: buyer[:], Owner: author[:],
			EndedMs: now.UnixMilli(),
		}
	}
	h := receiptLog{
		session(risk, 300, "3", "2.7"), session(risk, 300, "", ""), session(risk, 1, "0.01", "0.009"),
		session(other, 7, "7", "6.3"),
	}
	for i, want := range []int64{300, 0, 1, 0} {
		if _, rows := (SealNames{risk: "risk"}).Sold(h[i]); rows != want {
			t.Errorf("receipt %d has %d rows, want %d", i, rows, want)
		}
	}
	month, _ := ParseMonth("", now)
	earned, err := Earnings(t.Context(), h.list, author, "risk", month)
	want := map[string]Quantity{buyer.String(): "2.709"}
	if err != nil || !maps.Equal(earned, want) {
		t.Errorf("earned %v, %v; want %v", earned, err, want)
	}
}

func TestPart(t *testing.T) {
	for _, test := range []struct {
		price   typed.Amount
		percent uint32
		want    string
	}{{10_000, 90, "0.009"}, {1, 35, "0.00000035"}, {100 * typed.Unit, 100, "100"}, {5, 0, "0"}} {
		if got := Part(test.price, test.percent); got != test.want {
			t.Errorf("%d %% of %s is %s, want %s", test.percent, test.price, got, test.want)
		}
	}
}
