package webui

import (
	"context"
	"encoding/hex"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// friend is another user's address.
const friend = "0x00000000000000000000000000000000000000aa"

// fakeTreasury is a cluster where this account has 90 units, one Brain with a hostile name, and one
// question behind it. The keys are those of a real client.
type fakeTreasury struct {
	*client.Client

	free bool
	// gate holds receipts back until it is closed; nil for never.
	gate chan struct{}
	now  time.Time
	// done are the messages that were handed in with a signature that holds.
	done []*typed.Data
	// pools and poolsErr are the results of Pools.
	pools    *cerberusv1.ListPoolsResponse
	poolsErr error
}

// withUnits gives the page of a visitor a cluster with units.
func withUnits(v *visitor) *fakeTreasury {
	f := &fakeTreasury{Client: v.server.client, now: time.Now()}
	v.server.units = f
	return f
}

func (f *fakeTreasury) Network(ctx context.Context) (*cerberusv1.GetNetworkResponse, error) {
	if _, ends := ctx.Deadline(); !ends {
		return nil, errors.New("this could wait for ever")
	}
	if f.free {
		return &cerberusv1.GetNetworkResponse{Preset: "free", Terms: &cerberusv1.Terms{}}, nil
	}
	return &cerberusv1.GetNetworkResponse{
		Preset: "community", Terms: &cerberusv1.Terms{Licences: true, Transfers: true},
		Books: &cerberusv1.Books{}, BurnCost: "1000", StakeCost: "100000",
	}, nil
}

func (f *fakeTreasury) Account(context.Context, abi.Address) (*cerberusv1.Purse, error) {
	who := f.Address()
	return &cerberusv1.Purse{
		Address: who[:], Free: "89.5", Held: "0.5", Bonded: "0", Locked: "0", Open: "0", Earned: "1.5",
		Bonds:      []*cerberusv1.Bond{{Node: who[:], Amount: "5", Needed: "1", BarredUntilMs: 1}},
		Allowances: []*cerberusv1.Allowance{{Payer: who[:], Spender: who[:], Until: 1 << 63}},
	}, nil
}

func (f *fakeTreasury) BookedReceipts(
	_ context.Context, req *cerberusv1.ListReceiptsRequest, each func(*cerberusv1.Receipt) error,
) (uint64, error) {
	if f.gate != nil {
		<-f.gate
	}
	who := f.Address()
	for _, r := range []*cerberusv1.Receipt{
		{
			Number: 2, Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_TASK, EndedMs: f.now.UnixMilli(),
			Brain: 7, Client: who[:], Payer: who[:], Owner: who[:], Work: 123_456, Amount: "11",
			ToOwner: "1", Done: true,
		},
		{
			Number: 1, Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_ISSUE, EndedMs: f.now.UnixMilli(),
			Payee: who[:], Amount: "100", Note: hostile,
		},
	} {
		at := r.GetEndedMs()
		if req.GetUntilMs() > 0 && (at < req.GetFromMs() || at >= req.GetUntilMs()) {
			continue
		}
		if err := each(r); err != nil {
			return 0, err
		}
	}
	return 0, nil
}

func (f *fakeTreasury) Brains(context.Context) ([]*cerberusv1.Brain, error) {
	who := f.Address()
	return []*cerberusv1.Brain{
		{Number: 7, Name: "=1+1" + hostile, Price: "0.05", Licence: &cerberusv1.Licence{
			Owner: who[:], Route: "stake", Paid: "100000", SinceMs: 1, LockedUntilMs: 2,
		}, Versions: []*cerberusv1.ModuleVersion{{Version: "1"}}},
		{Number: 8, Name: "not-mine", Licence: &cerberusv1.Licence{Owner: make([]byte, 20)}},
	}, nil
}

func (f *fakeTreasury) Slots(ctx context.Context) (brains, empty []*cerberusv1.Brain, err error) {
	brains, err = f.Brains(ctx)
	return brains, nil, err
}

func (f *fakeTreasury) SealNames(context.Context) (map[abi.Digest]string, error) {
	return map[abi.Digest]string{}, nil
}

func (f *fakeTreasury) Nodes(context.Context) ([]*cerberusv1.Node, error) {
	return []*cerberusv1.Node{{
		Address: make([]byte, 20), Endpoint: hostile, Region: hostile, Miner: true, SlashMarks: 1,
	}}, nil
}

func (f *fakeTreasury) Accounts(context.Context) ([]*cerberusv1.Purse, error) {
	return nil, client.ErrRefused
}

func (f *fakeTreasury) TypedData(
	_ context.Context, from abi.Address, what typed.What,
) (*typed.Data, error) {
	return &typed.Data{From: from, What: what, Expires: uint64(f.now.Unix()) + 3000}, nil
}

func (f *fakeTreasury) ActSigned(
	_ context.Context, d *typed.Data, signature []byte,
) (*cerberusv1.ActResponse, error) {
	if err := d.Verify(typed.Canonical(signature)); err != nil {
		return nil, err
	}
	f.done = append(f.done, d)
	return &cerberusv1.ActResponse{Receipt: new(uint64(4711))}, nil
}

// TestNetworkPages: names, notes and addresses of others are text, and all amounts are there.
func TestNetworkPages(t *testing.T) {
	v := newVisitor(t)
	f := withUnits(v)
	for _, v.lang = range languages {
		_, page := v.call("GET /view/network", nil)
		text := plainText(page)
		if strings.Contains(page, "<img") || strings.Contains(page, "not-mine") ||
			!strings.Contains(text, "89.5") || !strings.Contains(text, "100,000") {
			t.Errorf("network: %s", page)
		}
		_, page = v.call("GET /view/receipts", nil)
		if text = plainText(page); strings.Contains(page, "<img") || !strings.Contains(text, "−10") ||
			!strings.Contains(text, "90") {
			t.Errorf("receipts: %s", page)
		}
	}
	f.free = true
	_, page := v.call("GET /view/receipts?month=nonsense", nil)
	if !strings.Contains(page, "123,456") || strings.Contains(page, "89.5") {
		t.Errorf("receipts of a free cluster: %s", page)
	}
	if _, page := v.call("GET /view/network", nil); !strings.Contains(page, "#/receipts") {
		t.Errorf("a free cluster: %s", page)
	}
}

// TestManyReceipts checks that a large account's page appears before its totals, and that unseen
// totals do not prevent the idle timeout.
func TestManyReceipts(t *testing.T) {
	v := newVisitor(t)
	f := withUnits(v)
	f.gate = make(chan struct{})
	_, page := v.call("GET /view/receipts", nil)
	if !strings.Contains(page, "0 read") || strings.Contains(page, "89.5") {
		t.Errorf("%s", page)
	}
	close(f.gate)
	if page = v.last(page); !strings.Contains(page, "100") || v.server.jobs.open() {
		t.Errorf("%s", page)
	}
}

// TestSavedReceiptsHaveNoFormula checks that exported receipts cannot inject spreadsheet formulas.
func TestSavedReceiptsHaveNoFormula(t *testing.T) {
	v := newVisitor(t)
	f := withUnits(v)
	code, table := v.call("GET /receipts/"+f.now.UTC().Format("2006-01"), nil)
	if code != http.StatusOK || strings.Count(table, "\n") != 2 ||
		!strings.Contains(table, `,"'=1+1`) {
		t.Errorf("%d: %s", code, table)
	}
	if code, page := v.call("GET /receipts/nonsense", nil); code == http.StatusOK {
		t.Errorf("%s", page)
	}
}

// TestNothingIsSignedUnseen checks that only the confirmation page signs, and that it signs the
// displayed message once.
func TestNothingIsSignedUnseen(t *testing.T) {
	v := newVisitor(t)
	f := withUnits(v)
	form := url.Values{"do": {"send"}, "to": {friend}, "amount": {"１2.50"}, "note": {hostile}}
	prepare := func() string {
		t.Helper()
		v.call("POST /act", form)
		_, id, ok := strings.Cut(v.next, "#/sign?act=")
		if !ok || strings.Contains(v.next, friend) {
			t.Fatalf("it goes on to %q", v.next)
		}
		_, page := v.call("GET /view/sign?act="+id, nil)
		text := plainText(page)
		if !strings.Contains(text, "Send 12.5 units to "+friend) || !strings.Contains(text, hostile) ||
			strings.Contains(page, "<img") {
			t.Fatalf("%s", page)
		}
		return id
	}
	id := prepare()
	v.call("POST /sign/cancel/"+id, nil)
	if v.call("POST /sign", url.Values{"act": {id}}); len(f.done) != 0 {
		t.Fatalf("signed without a yes: %+v", f.done)
	}
	id = prepare()
	for range 2 {
		v.call("POST /sign", url.Values{"act": {id}})
	}
	if len(f.done) != 1 || f.done[0].What.(*typed.Send).Amount != 12_500_000 {
		t.Fatalf("%+v", f.done)
	}
}

// TestWalletSigns: for another address this computer's key signs nothing, and a signature that is
// not the wallet's is not handed in.
func TestWalletSigns(t *testing.T) {
	v := newVisitor(t)
	f := withUnits(v)
	wallet, err := client.New(client.Config{Node: "http://127.0.0.1:1", Store: client.NewMemStore()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(wallet.Close)
	v.call("POST /act", url.Values{
		"do": {"release"}, "brain": {"7"}, "from": {wallet.Address().String()},
	})
	_, id, _ := strings.Cut(v.next, "#/sign?act=")
	a, ok := v.server.pending.find(id)
	if !ok {
		t.Fatal("nothing to sign")
	}
	_, page := v.call("GET /view/sign?act="+id, nil)
	if !strings.Contains(plainText(page), `"primaryType": "ReleaseBrain"`) {
		t.Errorf("%s", page)
	}
	own, others := f.Sign(a.data.Digest()), wallet.Sign(a.data.Digest())
	for _, bad := range []string{"", "0x12", "zz", hex.EncodeToString(own[:])} {
		code, _ := v.call("POST /sign", url.Values{"act": {id}, "signature": {bad}})
		if code != http.StatusUnprocessableEntity || len(f.done) != 0 {
			t.Errorf("%q: %d, %+v", bad, code, f.done)
		}
	}
	v.call("POST /sign", url.Values{"act": {id}, "signature": {"0x" + hex.EncodeToString(others[:])}})
	if len(f.done) != 1 {
		t.Error("the wallet's signature is refused")
	}
}

// TestActs: every act has its form, its faults at the field, and its words.
func TestActs(t *testing.T) {
	v := newVisitor(t)
	withUnits(v)
	good := url.Values{
		"to": {friend}, "amount": {"1"}, "node": {friend}, "bond": {"5"}, "spender": {friend},
		"monthly": {"200"}, "price": {"0.05"}, "brain": {"7"}, "route": {"stake"}, "cost": {"100000"},
	}
	bad := url.Values{
		"to": {"0x12"}, "amount": {"1,5"}, "node": {"x"}, "bond": {"-1"}, "spender": {""},
		"monthly": {"1e3"}, "price": {""}, "brain": {"1025"}, "route": {"both"}, "cost": {"x"},
		"until": {"1999-01-01"}, "most": {"x"}, "note": {strings.Repeat("a", 101)},
	}
	for _, do := range []string{"send", "bond", "allow", "price", "mint", "transfer", "release"} {
		for _, v.lang = range languages {
			_, page := v.call("GET /view/act?brain=7&to=secret&do="+do, nil)
			if !strings.Contains(page, `value="`+do+`"`) || strings.Contains(page, "secret") {
				t.Errorf("%s: %s", do, page)
			}
			good.Set("do", do)
			v.call("POST /act", good)
			_, id, _ := strings.Cut(v.next, "#/sign?act=")
			a, ok := v.server.pending.find(id)
			if !ok {
				t.Fatalf("%s leads to %q", do, v.next)
			}
			v.call("GET /view/sign?act="+id, nil)
			unknown := v.server.words.text("en", "sign.other")
			if slices.Contains(v.server.actWords("en", a.data.What), unknown) {
				t.Errorf("%s has no words", do)
			}
			bad.Set("do", do)
			code, page := v.call("POST /act", bad)
			if want := len(actFields(do)); code != http.StatusUnprocessableEntity ||
				strings.Count(page, `class="problem"`) != want {
				t.Errorf("%s: %d, want %d faults: %s", do, code, want, page)
			}
		}
	}
	if _, page := v.call("GET /view/act?do=steal", nil); strings.Contains(page, "<form") {
		t.Errorf("%s", page)
	}
}
