package webui

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// correctedTreasury also has a correction of the question, which returns the owner's share.
type correctedTreasury struct{ *fakeTreasury }

func (f correctedTreasury) BookedReceipts(
	ctx context.Context, req *cerberusv1.ListReceiptsRequest, each func(*cerberusv1.Receipt) error,
) (uint64, error) {
	who := f.Address()
	if err := each(&cerberusv1.Receipt{
		Number: 3, Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_CORRECTION, EndedMs: f.now.UnixMilli(),
		Payer: who[:], Payee: who[:], Amount: "1", Corrects: new(uint64(2)),
	}); err != nil {
		return 0, err
	}
	return f.fakeTreasury.BookedReceipts(ctx, req, each)
}

func TestMonthlySumsIncludeCorrections(t *testing.T) {
	v := newVisitor(t)
	f := withUnits(v)
	v.server.units = correctedTreasury{f}
	month, err := billing.ParseMonth("", f.now)
	if err != nil {
		t.Fatal(err)
	}
	sums := make(brainSums)
	if _, err := v.server.sumMonth(t.Context(), month, sums, nil); err != nil {
		t.Fatal(err)
	}
	want := brainSum{
		Number: 7, Asked: 1, Work: 123_456, Paid: "10", AsNode: "0", AsOwner: "0", AsValidator: "0",
		Forfeited: "0",
	}
	if got := *sums.of(7); got != want || len(sums) != 1 {
		t.Errorf("%d Brains; the sums of Brain 7 are %+v, want %+v", len(sums), got, want)
	}
}

func TestFormRefusesWrongChecksum(t *testing.T) {
	v := newVisitor(t)
	withUnits(v)
	code, page := v.call("POST /act", url.Values{
		"do": {"send"}, "to": {"0x19E7E376E7C213B7E7e7e46cc70A5dD086DAff2B"}, "amount": {"1"},
	})
	if code != http.StatusUnprocessableEntity || !strings.Contains(page, "wrong checksum") {
		t.Errorf("%d: %s", code, page)
	}
}
