package account

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Addresses of three people and a node, as tables have them.
const (
	north = "0x0000000000000000000000000000000000000001"
	east  = "0x0000000000000000000000000000000000000002"
	both  = "0x0000000000000000000000000000000000000003"
	miner = "0x0000000000000000000000000000000000000009"
)

func TestMonths(t *testing.T) {
	now := time.Date(2026, 12, 24, 23, 30, 0, 0, time.FixedZone("", 2*3600))
	for text, want := range map[string]string{"": "2026-12", "2026-02": "2026-02"} {
		if m, err := parseMonth(text, now); err != nil || m.String() != want {
			t.Errorf("%q is %s, %v", text, m, err)
		}
	}
	for _, text := range []string{"2027-01", "2026-13", "december", "12-2026", "2026-12-01"} {
		if m, err := parseMonth(text, now); !errors.Is(err, client.ErrUsage) {
			t.Errorf("%q is %s, %v", text, m, err)
		}
	}
}

func writeText(t *testing.T, text string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "sites.csv")
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func person(t *testing.T, address string) []byte {
	t.Helper()
	a, err := abi.ParseAddress(address)
	if err != nil {
		t.Fatal(err)
	}
	return a[:]
}

// december are receipts of a month and around it, newest first.
func december(t *testing.T) []*cerberusv1.Receipt {
	t.Helper()
	at := func(month time.Month, day int) int64 {
		return time.Date(2026, month, day, 12, 0, 0, 0, time.UTC).UnixMilli()
	}
	question := func(number uint64, day int, payer, price, toMiner string) *cerberusv1.Receipt {
		return &cerberusv1.Receipt{
			Number: number, Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_TASK, EndedMs: at(time.December, day),
			Done: true, Proven: true, Work: 1000, Amount: price, ToMiner: toMiner, Brain: 1,
			Client: person(t, payer), Payer: person(t, payer), Payee: person(t, miner),
			Node: person(t, miner),
		}
	}
	failed := question(5, 20, north, "", "")
	failed.Done, failed.Proven, failed.Work = false, false, 0
	failed.Refund = cerberusv1.RefundReason_REFUND_REASON_PROOF_LATE
	return []*cerberusv1.Receipt{
		{
			Number: 6, Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_SEND, EndedMs: at(time.December, 31),
			Payer: person(t, north), Payee: person(t, east), Amount: "10", Note: "=SUM(A1)",
		},
		failed,
		question(4, 12, east, "0.5", "0.4"), question(3, 11, both, "0.25", "0.2"),
		question(2, 3, north, "0.05", "0.04"),
		{
			Number: 1, Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_ISSUE, EndedMs: at(time.November, 30),
			Payee: person(t, north), Amount: "100",
		},
	}
}

// listed answers as a node does.
func listed(list []*cerberusv1.Receipt) billing.Receipts {
	return func(
		_ context.Context, req *cerberusv1.ListReceiptsRequest, each func(*cerberusv1.Receipt) error,
	) (uint64, error) {
		for _, r := range list {
			if r.GetEndedMs() >= req.GetFromMs() && r.GetEndedMs() < req.GetUntilMs() {
				if err := each(r); err != nil {
					return 0, err
				}
			}
		}
		return 0, nil
	}
}

func exported2026(t *testing.T, list []*cerberusv1.Receipt, f exportFlags) string {
	t.Helper()
	var out strings.Builder
	f.month = "2026-12"
	e, err := newExporter(&cli.Env{Streams: cli.Streams{Out: &out}}, &f,
		time.Date(2027, 1, 15, 0, 0, 0, 0, time.UTC))
	if err != nil {
		t.Fatal(err)
	}
	e.Receipts = listed(list)
	run := e.rows
	if len(f.by) > 0 {
		run = e.sums
	}
	if err := run(t.Context(), &cerberusv1.ListReceiptsRequest{}); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestExport(t *testing.T) {
	sites := writeText(t, "address,name\n"+north+",=1+1\n"+both+",=1+1\n"+east+",Ost\n"+miner+
		",Keller\n")
	got := exported2026(t, december(t), exportFlags{
		separator: ";", names: sites, by: []string{"payer", "node"},
	})
	const want = "\ufeffpayer;node;questions;done;proven;refunded;work;price;to_miner;to_validators;" +
		"to_owner;to_fund;rows\n'=1+1;Keller;3;2;2;1;2000;0,3;0,24;0;0;0;0\n" +
		"Ost;Keller;1;1;1;0;1000;0,5;0,4;0;0;0;0\n"
	if got != want {
		t.Errorf("sums:\n%s\nwant\n%s", got, want)
	}
	rows := strings.Split(exported2026(t, december(t), exportFlags{separator: ","}), "\n")
	if len(rows) != 6 || !strings.HasPrefix(rows[1], "2026-12-03 12:00:00,2,") ||
		!strings.Contains(rows[4], ",failed,proof_late,none,0,0,") {
		t.Errorf("rows:\n%s", strings.Join(rows, "\n"))
	}
}

// TestEdgesOfAMonth: what ended in its first or last millisecond is in a month, what ended before
// or after is not.
func TestEdgesOfAMonth(t *testing.T) {
	december := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
	january := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
	var list []*cerberusv1.Receipt
	for i, ms := range []int64{january, january - 1, december, december - 1} {
		list = append(list, &cerberusv1.Receipt{
			Number: uint64(4 - i), Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_TASK, EndedMs: ms,
			Payer: person(t, north), Node: person(t, miner), Done: true,
		})
	}
	rows := exported2026(t, list, exportFlags{separator: ","})
	sums := exported2026(t, list, exportFlags{separator: ",", by: []string{"payer"}})
	if strings.Count(rows, "\n") != 3 || !strings.Contains(rows, "2026-12-01 00:00:00,2,") ||
		!strings.Contains(rows, "2026-12-31 23:59:59,3,") || !strings.Contains(sums, north+",2,2,") {
		t.Errorf("%s%s", rows, sums)
	}
}
