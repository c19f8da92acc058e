package billing

import (
	"bytes"
	"context"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// receiptLog is a cluster's receipts, oldest first.
type receiptLog []*cerberusv1.Receipt

func (h receiptLog) list(
	_ context.Context, req *cerberusv1.ListReceiptsRequest, each func(*cerberusv1.Receipt) error,
) (uint64, error) {
	for _, r := range slices.Backward(h) {
		named := len(req.GetAddress()) == 0 || slices.ContainsFunc(
			[][]byte{r.GetPayer(), r.GetPayee(), r.GetOwner()},
			func(a []byte) bool { return bytes.Equal(a, req.GetAddress()) })
		if named && r.GetEndedMs() >= req.GetFromMs() && r.GetEndedMs() < req.GetUntilMs() {
			if err := each(r); err != nil {
				return 0, err
			}
		}
	}
	return 0, nil
}

// randomHistory returns payments among three accounts in the days around begin, and corrections of
// some, up to a day later. It also counts the corrections from begin on.
func randomHistory(rnd *rand.Rand, begin time.Time, linked bool) (h receiptLog, corrected int) {
	account := func() []byte { return (&abi.Address{byte(1 + rnd.IntN(3))})[:] }
	text := func(micro uint64) string { return typed.Amount(micro).String() }
	now := begin.Add(-30 * time.Hour)
	add := func(r *cerberusv1.Receipt) {
		r.Number, r.EndedMs = uint64(len(h)), now.UnixMilli()
		h = append(h, r)
	}
	var held []*cerberusv1.Receipt
	for range 40 {
		now = now.Add(time.Duration(1+rnd.IntN(200)) * time.Minute)
		switch n := 1 + rnd.Uint64N(3); {
		case rnd.IntN(8) == 0: // the reversal of an issue
			add(&cerberusv1.Receipt{
				Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_CORRECTION, Payer: account(), Amount: "5",
				Corrects: new(uint64(1 << 20)),
			})
		case len(held) == 0 || rnd.IntN(2) == 0:
			paid := &cerberusv1.Receipt{
				Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_TASK, Payer: account(), Payee: account(),
				Owner: account(), Amount: text(100 * n), ToMiner: text(80 * n), ToOwner: text(10 * n),
				ToFund: text(10 * n), Brain: 1 + rnd.Uint32N(5),
			}
			if rnd.IntN(4) == 0 {
				paid.Kind = cerberusv1.ReceiptKind_RECEIPT_KIND_CALLS
			}
			add(paid)
			held = append(held[max(0, len(held)-2):], paid)
		default:
			paid := held[0]
			if held = held[1:]; now.Sub(time.UnixMilli(paid.GetEndedMs())) > 24*time.Hour {
				continue
			}
			earners := slices.CompactFunc([][]byte{paid.GetPayee(), paid.GetOwner()}, bytes.Equal)
			for _, from := range earners {
				r := &cerberusv1.Receipt{
					Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_CORRECTION, Payer: from, Payee: paid.GetPayer(),
					Amount: string(earned(paid, from)),
				}
				if linked {
					r.Corrects = new(paid.GetNumber())
				}
				add(r)
			}
			if !now.Before(begin) {
				corrected++
			}
		}
	}
	return h, corrected
}

// TestExportAgreesWithStatements checks, for random histories across the end of a month, that the
// export's row for a receipt moves the same units as each account's statement does.
func TestExportAgreesWithStatements(t *testing.T) {
	begin := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	for seed := range uint64(100) {
		linked := seed%2 == 0
		h, corrected := randomHistory(rand.New(rand.NewPCG(seed, 0)), begin, linked)
		for _, m := range []Month{{begin.AddDate(0, -1, 0), begin}, {begin, begin.AddDate(0, 1, 0)}} {
			for _, who := range []abi.Address{{1}, {2}, {3}} {
				s := &Statement{Span: m, who: who}
				for _, r := range slices.Backward(h) {
					if !IsReversal(r) && s.take(r) != nil {
						t.Fatalf("seed %d: the statement refuses receipt %d", seed, r.GetNumber())
					}
				}
				for _, filter := range [][]byte{nil, who[:]} {
					if got := net(t, h, exported(t, h, m, filter), who); got != Quantity(signed(s.within)) {
						t.Fatalf("seed %d, %s, %s: the export has %s, the statement %s", seed, m, who, got,
							signed(s.within))
					}
				}
			}
		}
		refunded := 0
		for _, q := range exported(t, h, Month{begin, begin.AddDate(0, 1, 0)}, nil) {
			if q.Refunded {
				refunded++
			}
			if q.State != StateCorrected {
				continue
			}
			paid := h[h[q.Receipt].GetCorrects()]
			if q.Brain == "" || linked && q.Brain != (&Export{Name: same}).question(paid).Brain {
				t.Fatalf("seed %d: correction %d is booked on Brain %q", seed, q.Receipt, q.Brain)
			}
		}
		if refunded != corrected {
			t.Fatalf("seed %d: %d questions count as refunded, want %d", seed, refunded, corrected)
		}
	}
}

func TestExportOmitsCorrectedPayOfStudies(t *testing.T) {
	begin := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	owner, site := (&abi.Address{1})[:], (&abi.Address{2})[:]
	h := receiptLog{{
		Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_STUDY_PAY, EndedMs: begin.UnixMilli(), Payer: owner,
		Payee: site, Amount: "102", ToMiner: "100", ToFund: "2",
	}, {
		Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_CORRECTION, EndedMs: begin.UnixMilli() + 1, Number: 1,
		Payer: site, Payee: owner, Amount: "100", Corrects: new(uint64(0)),
	}}
	if rows := exported(t, h, Month{begin, begin.AddDate(0, 1, 0)}, nil); len(rows) != 0 {
		t.Errorf("the export of questions has the row %+v", rows[0])
	}
}

func same(address string) string { return address }

// exported returns the rows of a month, as seen on a machine whose clock is behind log time.
func exported(t *testing.T, h receiptLog, m Month, address []byte) (rows []*Question) {
	t.Helper()
	e := &Export{Receipts: h.list, Name: same}
	err := e.Days(t.Context(), &cerberusv1.ListReceiptsRequest{Address: address}, m,
		m.Begin.Add(25*time.Hour), func(list []*Question) error {
			rows = append(rows, list...)
			return nil
		})
	if err != nil {
		t.Fatal(err)
	}
	return rows
}

// net returns an account's earnings less its payments, according to the rows of an export.
func net(t *testing.T, h receiptLog, rows []*Question, who abi.Address) Quantity {
	t.Helper()
	sum := Quantity("0")
	add := func(whose bool, q Quantity, negate bool) {
		a, negative, err := q.magnitude()
		if err != nil || whose && sum.Add(quantity(a, negative != negate)) != nil {
			t.Fatalf("cannot add %q", q)
		}
	}
	for _, q := range rows {
		miner, owner := h[q.Receipt].GetPayee(), h[q.Receipt].GetOwner()
		if q.State == StateCorrected {
			miner, owner = h[q.Receipt].GetPayer(), h[q.Receipt].GetPayer()
			if number, ok := Corrects(h[q.Receipt]); ok {
				miner, owner = h[number].GetPayee(), h[number].GetOwner()
			}
		}
		add(q.Payer == who.String(), q.Price, true)
		add(bytes.Equal(miner, who[:]), q.ToMiner, false)
		add(bytes.Equal(owner, who[:]), q.ToOwner, false)
	}
	return sum
}
