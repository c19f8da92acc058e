package gateway_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
)

func TestRequiredSigner(t *testing.T) {
	t.Parallel()
	r, ctx := newRig(t), t.Context()
	b := blindtest.New(t)
	terms := r.terms(10)
	terms.Name = "risk"
	_, err := publish.New(r.admin).PublishSealedBrain(ctx, b.Module, b.Model, terms)
	r.check(err)

	member := r.node.Address()
	plain := r.gateway(gateway.Options{Budget: "1"})
	signed := r.gateway(gateway.Options{
		Budget: "1", Open: client.OpenOptions{Signers: []abi.Address{member}},
	})

	cache := gateway.Cache{Dir: t.TempDir(), OnWait: func() {}}
	rows := gateway.Table{Name: "risk", Data: []byte("x\n1\n")}
	for i, c := range []struct {
		gateway *gateway.Gateway
		cached  int
	}{{plain, 0}, {signed, 0}, {signed.WithoutLongBlocks(), 1}} {
		sheet, err := c.gateway.CachedRows(ctx, rows, cache)
		r.check(err)

		hasSigner := strings.Contains(strings.ToLower(string(sheet.Rows[0])),
			strings.ToLower(member.String()))
		if sheet.Cached != c.cached || hasSigner != (c.gateway != plain) {
			t.Errorf("call %d: %d rows were cached: %s", i, sheet.Cached, sheet.Rows)
		}
	}

	_, public := signed.Open(ctx, "squares")
	_, library := signed.OpenLibrary(ctx, gateway.Query{Library: "handbook"})
	_, list := signed.OpenList(ctx, gateway.Batch{Name: "watch"})
	for _, err := range []error{public, library, list} {
		if !errors.Is(err, client.ErrUsage) || !strings.Contains(err.Error(), "without --signer") {
			t.Errorf("got %v", err)
		}
	}
}
