package client_test

import (
	"errors"
	"io"
	"maps"
	"net/http"
	"path"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/list"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func (a *sealAuthor) check(err error) {
	a.t.Helper()
	if err != nil {
		a.t.Fatal(err)
	}
}

// backup returns the author with a copy of its stored seals.
func (a *sealAuthor) backup(r *memberRig) *sealAuthor {
	a.t.Helper()
	b := newSealAuthor(r)
	names, err := a.store.List("seals")
	a.check(err)
	for _, name := range append(names, "seals.lock") {
		data, err := a.store.Read(name)
		a.check(errors.Join(err, b.store.Write(name, data)))
	}
	return b
}

func allowing(account byte, n uint64) publish.SealTerms {
	return publish.SealTerms{Allow: map[abi.Address]uint64{{account}: n}}
}

func testSealRecovery(t *testing.T, r *memberRig, a *sealAuthor) {
	ctx, key, same := t.Context(), list.NewSecretKey(), publish.SealTerms{Name: "stale"}
	a.published(a.publishList(key, publish.SealTerms{Name: "stale", Members: r.members[:1]}))
	a.published(publish.New(a.Client).SetSeal(ctx, "stale", allowing(1, 10)))
	b := a.backup(r)
	old := a.published(publish.New(a.Client).SetSeal(ctx, "stale", allowing(2, 20)))

	for text, resp := range map[string]*cerberusv1.ConfirmSealResponse{
		"needs an upgrade": {}, "not signed": {Quotas: []*cerberusv1.SealQuota{{Questions: 9}}},
	} {
		b.node.responses.Store("ConfirmSeal", resp)
		_, err := publish.New(b.Client).SetSeal(ctx, "stale", allowing(3, 1))
		wantSealError(t, err, client.ErrUsage, text)
		_, err = b.publishList(key, same)
		wantSealError(t, err, client.ErrUsage, text)
	}
	b.node.responses.Clear()
	s := b.published(publish.New(b.Client).SetSeal(ctx, "stale",
		publish.SealTerms{Members: r.members}))
	if !maps.Equal(s.Quotas.Accounts, old.Quotas.Accounts) {
		t.Errorf("recovered %v, want %v", s.Quotas, old.Quotas)
	}

	// A member that the store has not chosen is no default, but is known to have the key.
	_, err := publish.New(a.Client).SetSeal(ctx, "stale", same)
	wantSealError(t, err, client.ErrUsage, "members of stale have changed")
	_, err = publish.New(a.Client).SetSeal(ctx, "stale", publish.SealTerms{Members: r.members[:1]})
	wantSealError(t, err, client.ErrUsage, "--new-key")

	// A record that is known to be replaced supplies no quotas.
	empty := newSealAuthor(r)
	_, err = empty.Seal(ctx, "stale", client.SealOptions{})
	a.check(err)
	empty.node.responses.Store("ListSeals",
		&cerberusv1.ListSealsResponse{Seals: []*cerberusv1.Seal{{Record: old.Signed.Text()}}})
	terms, warning := allowing(3, 1), ""
	terms.Name, terms.Members, terms.Warn = "stale", r.members, func(text string) { warning = text }
	if empty.published(empty.publishList(key, terms)); !strings.Contains(warning, "seen before") {
		t.Errorf("quotas were dropped with the warning %q", warning)
	}
}

func testSealRecoveredCopies(t *testing.T, r *memberRig, a *sealAuthor) {
	ctx, m := t.Context(), blindtest.New(t, func(b *blindtest.Brain) { b.Face.Linear = true })
	a.published(publish.New(a.Client).PublishSealedBrain(ctx, m.Module, m.Model,
		publish.SealTerms{Name: "copied", Members: r.members}))
	b := a.backup(r)
	a.published(publish.New(a.Client).SetSeal(ctx, "copied",
		publish.SealTerms{Anybody: new(uint64(1e6)), AllowCopy: true}))
	moved := allowing(1, 1)
	moved.Anybody = new(uint64)
	_, err := publish.New(b.Client).SetSeal(ctx, "copied", moved)
	wantSealError(t, err, client.ErrUsage, "--allow-copy")
	b.published(publish.New(b.Client).SetSeal(ctx, "copied", publish.SealTerms{}))
}

// failOnce is a transport that fails one call of a method, after skipping some.
type failOnce struct {
	next   http.RoundTripper
	method string
	skip   int
	// applied lets the node execute the call.
	applied bool
}

func (f *failOnce) RoundTrip(r *http.Request) (resp *http.Response, err error) {
	if path.Base(r.URL.Path) != f.method {
		return f.next.RoundTrip(r)
	}
	if f.skip--; f.skip != -1 {
		return f.next.RoundTrip(r)
	}
	if f.applied {
		if resp, err = f.next.RoundTrip(r); err == nil {
			err = resp.Body.Close()
		}
	}
	body := io.NopCloser(strings.NewReader(`{"code":"permission_denied"}`))
	header := http.Header{"Content-Type": {"application/json"}}
	return &http.Response{StatusCode: http.StatusForbidden, Header: header, Body: body}, err
}

// testSealOrders fails an order at each step in turn, with another sale before its completion.
func testSealOrders(t *testing.T, r *memberRig, a *sealAuthor) {
	ctx, u, name := t.Context(), r.user(), strings.Repeat("n", 64)
	a.check(admin.New(a.Client).SetNetwork(ctx,
		&cerberusv1.Terms{PaidOn: cerberusv1.PaidOn_PAID_ON_RESULT, MinerShare: 100, Transfers: true}))
	a.published(a.publishList(list.NewSecretKey(), publish.SealTerms{
		Name: name, Members: r.members, Price: "1", Allow: map[abi.Address]uint64{u.Address(): 100},
	}))
	a.check(publish.New(a.Client).KeepSeal(ctx, name, "kept"))
	stale, direct := a.backup(r), a.node.next
	sale := publish.Sale{
		Seal: name, Client: u.Address(), Questions: 10,
		Order: strings.Repeat("7", 40),
	}
	for i, f := range []failOnce{
		{direct, "PublishSeal", 0, false},
		{direct, "PublishSeal", 0, true},
		{direct, "PublishSeal", 1, true},
		{direct, "IssueUnits", 0, false},
		{direct, "IssueUnits", 0, true},
	} {
		a.node.next = &f
		_, err := publish.New(a.Client).Sell(ctx, sale)
		wantSealError(t, err, client.ErrRefused, "repeat it with --order 777")
		if i == 1 {
			_, err = publish.New(a.Client).Sell(ctx,
				publish.Sale{Seal: name, Client: u.Address(), Questions: 20})
			a.check(err)
			forged := &typed.Send{To: a.Address(), Amount: typed.Unit, Note: ", order " + sale.Order}
			_, err = admin.New(u).Act(ctx, forged)
			a.check(err)
		}
	}
	for _, a := range []*sealAuthor{a, stale} {
		if sold, err := publish.New(a.Client).Sell(ctx, sale); err != nil || !sold.Repeated ||
			sold.Units != "10" {
			t.Errorf("the repetition: %+v, %v", sold, err)
		}
		others := []publish.Sale{sale, sale, sale}
		others[0].Questions, others[1].Client, others[2].Seal = 11, abi.Address{1}, "kept"
		for _, other := range others {
			_, err := publish.New(a.Client).Sell(ctx, other)
			wantSealError(t, err, client.ErrUsage, "other terms")
		}
	}
	for _, name := range []string{name, "kept"} {
		if n := a.published(publish.New(stale.Client).SealStatus(ctx,
			name)).Quotas.Accounts[u.Address()]; n != 130 {
			t.Errorf("the quota for %s is %d, want 130", name, n)
		}
	}
	if purse, err := u.Account(ctx, u.Address()); purse.GetFree() != "29" {
		t.Errorf("the buyer has %s units, want 29; %v", purse.GetFree(), err)
	}
	// A kept version at which the buyer has no quota does not stop a sale.
	a.node.next = &failOnce{direct, "PublishSeal", 1, false}
	sold, err := publish.New(a.Client).Sell(ctx,
		publish.Sale{Seal: name, Client: abi.Address{5}, Questions: 1})
	if err != nil || len(sold.Warnings) != 1 {
		t.Fatalf("%+v, %v", sold, err)
	}
	a.node.responses.Store("ListReceipts", &cerberusv1.ListReceiptsResponse{})
	_, err = publish.New(a.Client).Sell(ctx, sold.Sale)
	wantSealError(t, err, client.ErrRefused, "lost its units")
}
