package webui

import (
	"context"
	"errors"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/host/hosttest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func (f *fakeTreasury) Pools(
	_ context.Context, brain abi.BrainID, account abi.Address,
) (*cerberusv1.ListPoolsResponse, error) {
	if (brain == 0) != (account == f.Address()) {
		return nil, errors.New("want either a Brain or the user's account")
	}
	return f.pools, f.poolsErr
}

// withPools gives Brain 1 an admitted pool, and 1,792 members with a bonded pool each.
func withPools(v *visitor) *fakeTreasury {
	v.server.keys.pins, v.server.tasks = &fakePins{}, &fakeTasks{}
	v.server.brains = fakeBrains{count: 1, says: clinic(v.tb)}
	miners := new(cerberusv1.BrainMembers)
	var pools []*cerberusv1.Pool
	for i := range 1792 {
		key := abi.Address{0xaa, byte(i >> 8), byte(i)}
		account := abi.Address{0xbb, byte(i >> 8), byte(i)}
		miners.Accounts = append(miners.Accounts, account[:])
		pools = append(pools, &cerberusv1.Pool{
			Address: key[:], Account: account[:], Miner: true, Brain: 1, Bond: strconv.Itoa(i + 10),
		})
	}
	p := pools[1791]
	p.Reserved, p.Frozen, p.Earned, p.Forfeited = "20", "1781", "61.5", "30"
	p.Accepted, p.Working, p.Obstacle = 1234, 2, "the bond has no free stake: "+hostile
	pools[1790].Obstacle = "a cause of a later release"
	f := withUnits(v)
	f.pools = &cerberusv1.ListPoolsResponse{
		Stake: "10", Miners: miners, Validators: &cerberusv1.BrainMembers{Anyone: true},
		Pools: append(pools, &cerberusv1.Pool{Address: make([]byte, 20), Validator: true}),
	}
	return f
}

func TestPools(t *testing.T) {
	v := newVisitor(t)
	f := withPools(v)
	for _, path := range []string{"GET /view/network", "GET /view/brains?brain=brain-1"} {
		v.lang = "ja"
		_, page := v.call(path, nil)
		wantText(t, page, "使える保証金が足りません", "a cause of a later release")
		v.lang = "en"
		_, page = v.call(path, nil)
		wantText(t, page, "1,801 20 at stake 1,781 1,234 2 in progress 61.5 30", "validator admitted",
			"first 10 of 1,793", "!0xaa0100")
		if strings.Contains(page, "<img") || len(page) > 30_000 {
			t.Errorf("%s has markup of a node, or is too long: %d bytes", path, len(page))
		}
	}
	_, page := v.call("POST /pools/list", url.Values{"brain": {"1"}, "address": {" 0xBB0100"}})
	wantText(t, page, "Members (1 of 1,792)", "Pools: 1. Anyone", "0xaa0100", "!0xaa06ff",
		"!Show all")
	_, page = v.call("POST /pools/list", url.Values{"brain": {"1"}, "all": {"1"}})
	if n := strings.Count(page, `<th scope="row">`); n != 1793 {
		t.Errorf("the whole list has %d rows", n)
	}
	f.pools = &cerberusv1.ListPoolsResponse{Stake: "0"}
	_, page = v.call("GET /view/network", nil)
	wantText(t, page, "Your balance", "!pool", "!Forfeited")
	f.poolsErr = client.ErrUnreachable
	_, page = v.call("GET /view/network", nil)
	wantText(t, page, "Your balance", "Your pools", "No node is responding")
}

func TestBrainWithoutPools(t *testing.T) {
	node := hosttest.Start(t, time.Now, nil)
	c, err := client.New(client.Config{Node: node.URL, Store: client.NewMemStore()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)

	v := newVisitor(t)
	withPools(v)
	v.server.units = admin.New(c)
	_, page := v.call("GET /view/brains?brain=brain-1", nil)
	wantText(t, page, "1, brain-1", "!Miners")
}

// TestObstaclesAreTranslated fails if a node no longer uses a phrase that selects a translation.
func TestObstaclesAreTranslated(t *testing.T) {
	names, _ := filepath.Glob("../../../../raftstore/state/pool*.go")
	var source strings.Builder
	for _, name := range append(names, "../../../../raftstore/state/advice.go") {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		source.Write(text)
	}
	for _, o := range obstacleKeys() {
		if !strings.Contains(source.String(), o[0]) {
			t.Errorf("package state no longer says %q; update obstacleKeys", o[0])
		}
	}
}

// poolTreasury has the receipts of a bonded validator: two payments, one corrected, and a forfeit.
type poolTreasury struct{ *fakeTreasury }

func (f poolTreasury) BookedReceipts(
	_ context.Context, _ *cerberusv1.ListReceiptsRequest, each func(*cerberusv1.Receipt) error,
) (_ uint64, err error) {
	const validating = cerberusv1.ReceiptKind_RECEIPT_KIND_VALIDATING
	who := f.Address()
	for _, r := range []*cerberusv1.Receipt{
		{Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_FORFEIT, Brain: 8, Payer: who[:], Amount: "10"},
		{
			Kind: cerberusv1.ReceiptKind_RECEIPT_KIND_CORRECTION, Payer: who[:], Payee: []byte{1},
			Amount: "4", Corrects: new(uint64(3)),
		},
		{Kind: validating, Number: 4, Brain: 8, Payee: who[:], Amount: "4"},
		{Kind: validating, Number: 2, Brain: 8, Payee: who[:], Amount: "100"},
	} {
		r.EndedMs, r.Node = f.now.UnixMilli(), []byte{9}
		err = errors.Join(err, each(r))
	}
	return 0, err
}

func TestReceiptsOfPools(t *testing.T) {
	v := newVisitor(t)
	f := withUnits(v)
	v.server.units = poolTreasury{f}
	month := billing.Month{Begin: f.now.UTC()}
	_, page := v.call("GET /view/receipts?month="+month.String(), nil)
	wantText(t, v.last(page), "Forfeited 8 not-mine 0 0 0 0 100 10", "checked by your pool 0x09 4",
		"from the bond of your pool 0x09 −10 90")
}

func TestOutsourcingIsDisclosed(t *testing.T) {
	v := newVisitor(t)
	v.server.tasks = &fakeTasks{count: 1}
	task := "GET /view/tasks?task=0001" + strings.Repeat("0", 60)
	form := func(price string) string {
		b := clinic(t)
		b.price = price
		return v.rendered("ask-panel", v.server.newPanel(v.lang, b, fill()))
	}
	_, page := v.call(task, nil)
	wantText(t, page+form("1"), "!outsourc", "!stranger")
	v.server.outsource = true
	_, page = v.call(task, nil)
	wantText(t, page, "may have kept a copy")
	wantText(t, form("1"), "Strangers' machines", "!not outsourced")
	wantText(t, form(""), "not outsourced", "!Strangers' machines")
}

func TestOutsourceReachesTheClient(t *testing.T) {
	node := hosttest.Start(t, time.Now, nil)
	node.Install(1, hosttest.Square(t, "square"))
	c, err := client.New(client.Config{
		Node: node.URL, Store: client.NewMemStore(), AllowInsecureParams: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	v := newVisitor(t)
	v.server.client, v.server.outsource = c, true
	b, err := v.server.open(t.Context(), "square")
	if err != nil {
		t.Fatal(err)
	}
	// Only a Brain that outsources refuses to detach.
	_, err = b.Submit(t.Context(), []byte("a question"))
	if err == nil || !strings.Contains(err.Error(), "--outsource") {
		t.Errorf("got %v, want a refusal of --outsource", err)
	}
	_, page := v.call("POST /ask", url.Values{
		"brain": {"square"}, "module": {b.Module().String()}, "f0": {"a question"},
	})
	// A free question is still computed and decrypted. Only the test Brain's decode then fails.
	wantText(t, v.last(page), "no label was set")
}
