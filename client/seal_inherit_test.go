package client_test

import (
	"maps"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
)

// TestInheritedQuotas publishes a linear model in two clusters from one store.
func TestInheritedQuotas(t *testing.T) {
	t.Parallel()
	ctx, lost := t.Context(), startMembers(t, 1, 1)
	b := blindtest.New(t, func(b *blindtest.Brain) { b.Face.Linear = true })
	inputs := uint64(b.Manifest.Inputs[0].Length)
	first, err := publish.New(lost.author).PublishSealedBrain(ctx, b.Module, b.Model,
		publish.SealTerms{
			Allow: map[abi.Address]uint64{{1}: inputs - 2, {2}: 1}, Anybody: new(uint64(1)),
		})
	if err != nil {
		t.Fatal(err)
	}
	author := startMembers(t, 1, 1, func(o *host.Options) {
		o.Config.Admins = append(o.Config.Admins, first.Author)
		o.Config.SealsOf = []abi.Address{first.Author}
	}).userBy(client.Config{Store: lost.store})
	if _, err := author.Connect(ctx, true); err != nil {
		t.Fatal(err)
	}
	terms := publish.SealTerms{QuotasFrom: first.Signed.Cluster}
	s, err := publish.New(author).PublishSealedBrain(ctx, b.Module, b.Model, publish.SealTerms{
		Allow: map[abi.Address]uint64{{2}: 0},
	})
	if err != nil || s.Quotas.Anybody != 0 || s.QuotasElsewhere[terms.QuotasFrom].Anybody != 1 {
		t.Fatalf("the old quotas must be offered and not granted: %+v, %v", s, err)
	}
	_, err = publish.New(author).SetSeal(ctx, s.Name, publish.SealTerms{QuotasFrom: "other"})
	wantSealError(t, err, client.ErrUsage, "whole cluster ID")
	_, err = publish.New(author).SetSeal(ctx, s.Name, terms)
	wantSealError(t, err, client.ErrUsage, "--allow-copy")
	terms.AllowCopy = true
	if s, err = publish.New(author).SetSeal(ctx, s.Name, terms); err != nil {
		t.Fatal(err)
	}
	want := map[abi.Address]uint64{{1}: inputs - 2, {2}: 0}
	if !maps.Equal(s.Quotas.Accounts, want) || s.Quotas.Anybody != 1 || len(s.QuotasElsewhere) > 0 {
		t.Errorf("got the quotas %+v, and %+v elsewhere", s.Quotas, s.QuotasElsewhere)
	}
}
