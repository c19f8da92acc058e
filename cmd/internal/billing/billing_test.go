package billing

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// december are receipts of an account around a month, newest first: it sends 10, has a price given
// back, pays 0.05, and was given 100 before.
func december(who abi.Address) []*cerberusv1.Receipt {
	at := func(month time.Month, day int) int64 {
		return time.Date(2026, month, day, 12, 0, 0, 0, time.UTC).UnixMilli()
	}
	other := abi.Address{2}
	return []*cerberusv1.Receipt{
		{
			Number: 4, Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_SEND, EndedMs: at(time.December, 31),
			Payer: who[:], Payee: other[:], Amount: "10",
		},
		{
			Number: 3, Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_TASK, EndedMs: at(time.December, 20),
			Payer: who[:], Refund: cerberusv1.RefundReason_REFUND_REASON_PROOF_LATE,
		},
		{
			Number: 2, Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_TASK, EndedMs: at(time.December, 3),
			Payer: who[:], Payee: other[:], Amount: "0.05", ToMiner: "0.04", Done: true,
		},
		{
			Number: 1, Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_ISSUE, EndedMs: at(time.November, 30),
			Payee: who[:], Amount: "100",
		},
	}
}

func TestStatement(t *testing.T) {
	m, err := ParseMonth("2026-12", time.Date(2027, 1, 15, 0, 0, 0, 0, time.UTC))
	if err != nil {
		t.Fatal(err)
	}
	who := abi.Address{1}
	closed := func(list []*cerberusv1.Receipt, free string) (*Statement, error) {
		s := &Statement{Span: m, who: who}
		for _, r := range list {
			if err := s.take(r); err != nil {
				t.Fatal(err)
			}
		}
		return s, s.close(&cerberusv1.Purse{Free: free, Held: "0.95", Open: "1"}, false)
	}
	s, err := closed(december(who), "88")
	if err != nil || s.Opening != "100" || s.Closing != "89.95" || len(s.Rows) != 3 ||
		s.Rows[0].Balance != "99.95" || s.Rows[1].Amount != "0" || s.Rows[2].Amount != "-10" {
		t.Errorf("%+v, %v", s, err)
	}
	if _, err = closed(december(who), "89"); !errors.Is(err, client.ErrVerification) {
		t.Errorf("a unit too many is no error: %v", err)
	}
	if _, err = closed(december(who)[1:], "88"); !errors.Is(err, client.ErrVerification) {
		t.Errorf("a receipt is missing: %v", err)
	}
}

// nameless is a cluster that has an account, and whose receipts do not name it any more.
type nameless struct{ looks int }

func (n *nameless) Account(context.Context, abi.Address) (*cerberusv1.Purse, error) {
	n.looks++
	return &cerberusv1.Purse{Free: "5"}, nil
}

func (*nameless) BookedReceipts(
	context.Context, *cerberusv1.ListReceiptsRequest, func(*cerberusv1.Receipt) error,
) (uint64, error) {
	return 0, nil
}

func (*nameless) SealNames(context.Context) (map[abi.Digest]string, error) {
	return SealNames{}, nil
}

// TestNoStatement: an account whose receipts never make what it has is an error, and no statement.
func TestNoStatement(t *testing.T) {
	m, err := ParseMonth("", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	c := new(nameless)
	s, err := Settled(t.Context(), c, abi.Address{1}, m)
	if s != nil || !errors.Is(err, client.ErrVerification) || c.looks != statementTries {
		t.Errorf("%+v, %v after %d looks", s, err, c.looks)
	}
}

// TestStudyPay checks that the contributor is not credited with the fund's part.
func TestStudyPay(t *testing.T) {
	owner, site := abi.Address{1}, abi.Address{2}
	r := &cerberusv1.Receipt{
		Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_STUDY_PAY, Payer: owner[:], Payee: site[:],
		Amount: "102", ToMiner: "100", ToFund: "2",
	}
	for who, want := range map[abi.Address]string{
		owner: "-102 pay for a study's contributor " + site.String(),
		site:  "100 pay from a study of " + owner.String(),
	} {
		micro, err := effect(r, who)
		if m := (&Statement{who: who}).newMoved(r, micro); err != nil || m.Amount+" "+m.What != want {
			t.Errorf("got %s %s, %v, want %s", m.Amount, m.What, err, want)
		}
	}
}

func TestCalls(t *testing.T) {
	payer, operator, owner := abi.Address{1}, abi.Address{2}, abi.Address{3}
	r := &cerberusv1.Receipt{
		Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_CALLS, Brain: 7, Task: make([]byte, 32), Work: 5,
		Refund: cerberusv1.RefundReason_REFUND_REASON_NOT_COVERED, Node: []byte{9}, Payer: payer[:],
		Payee: operator[:], Owner: owner[:], Amount: "1", ToMiner: "0.8", ToOwner: "0.1", ToFund: "0.1",
	}
	for who, want := range map[abi.Address]string{
		payer:    "-1 calls to Brain 7, not fully covered",
		operator: "0.8 calls served for Brain 7 on node 0x09, not fully covered",
		owner:    "0.1 your part as owner of Brain 7, not fully covered",
	} {
		micro, err := effect(r, who)
		if m := (&Statement{who: who}).newMoved(r, micro); err != nil || m.Amount+" "+m.What != want {
			t.Errorf("got %s %s, %v, want %s", m.Amount, m.What, err, want)
		}
	}
	e := Export{
		Name: func(address string) string { return address },
		Receipts: func(
			_ context.Context, _ *cerberusv1.ListReceiptsRequest, each func(*cerberusv1.Receipt) error,
		) (uint64, error) {
			return 0, each(r)
		},
	}
	var q Question
	err := e.Each(t.Context(), &cerberusv1.ListReceiptsRequest{}, time.Time{}, time.Time{},
		func(row *Question) error {
			q = *row
			return nil
		})
	if err != nil || q.State != StateCalls || q.Reason != "not_covered" || q.Proof != "none" ||
		q.Task != "" || q.Work != 5 || q.Price != "1" {
		t.Errorf("the export has %+v, %v", q, err)
	}
}
