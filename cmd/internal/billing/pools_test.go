package billing

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func TestStatementOfPool(t *testing.T) {
	who, pool := abi.Address{1}, []byte{9}
	s := &Statement{Span: Month{time.UnixMilli(0), time.UnixMilli(1)}, who: who}
	for _, r := range slices.Backward(receiptLog{{
		Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_ISSUE, Payee: who[:], Amount: "500",
	}, {
		Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_TASK, Brain: 7, Node: pool, Payee: who[:],
		Amount: "100", ToMiner: "40", ToValidators: "60",
	}, {
		Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_VALIDATING, Brain: 7, Node: pool, Payee: who[:],
		Amount: "40", ToValidators: "40",
	}, {
		Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_FORFEIT, Brain: 7, Node: pool, Payer: who[:],
		Amount: "10", ToFund: "10",
	}}) {
		if err := s.take(r); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.close(&cerberusv1.Purse{Held: "80", Bonded: "490"}, false); err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{
		"40 task answer of Brain 7 computed by 0x09",
		"40 validating answer of Brain 7 checked by pool 0x09",
		"-10 forfeit wrong result for Brain 7: stake forfeited from the bond of pool 0x09",
	} {
		m := s.Rows[i+1]
		if got := strings.Join([]string{m.Amount, m.Kind, m.What}, " "); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// TestExportOfHalvedShare corrects a payment whose bonded validator belongs to the miner, the owner
// or a third account. Only the shares of the trusted validators and the fund must remain.
func TestExportOfHalvedShare(t *testing.T) {
	begin := time.UnixMilli(0)
	m := Month{begin, begin.AddDate(0, 1, 0)}
	payer, miner, owner, third := []byte{1}, []byte{2}, []byte{3}, []byte{4}
	for validator, taken := range map[byte][]string{
		miner[0]: {"80", "10"}, owner[0]: {"40", "50"}, third[0]: {"40", "10", "40"},
	} {
		h := receiptLog{{
			Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_TASK, Brain: 7, Payer: payer, Payee: miner,
			Owner: owner, Amount: "100", ToMiner: "40", ToValidators: "48", ToOwner: "10", ToFund: "2",
		}, {
			Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_VALIDATING, Number: 1, Brain: 7,
			Payee: []byte{validator}, Amount: "40", ToValidators: "40",
		}}
		for i, amount := range taken {
			h = append(h, &cerberusv1.Receipt{
				Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_CORRECTION, Number: uint64(len(h)),
				Payer: [][]byte{miner, owner, third}[i], Payee: payer, Amount: amount,
				Corrects: new(uint64(0)),
			})
		}
		for _, filter := range [][]byte{nil, payer} {
			sum := Shares{"0", "0", "0", "0", "0"}
			for _, q := range exported(t, h, m, filter) {
				for i, share := range q.All() {
					if err := sum.All()[i].Add(*share); err != nil {
						t.Fatal(err)
					}
				}
			}
			if want := (Shares{"10", "0", "8", "0", "2"}); sum != want {
				t.Errorf("validator %d, filter %x: got %v, want %v", validator, filter, sum, want)
			}
		}
		if rows := exported(t, h, m, third); len(rows) != 0 {
			t.Errorf("an account without questions has the row %+v", rows[0])
		}
	}
}
