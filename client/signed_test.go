package client_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// TestUnitsNeedSignatures: in a cluster with units every replica wants to see that an admin signed
// what he does. This client does that. A program of an older release, which does not, goes on
// without units and is told what to do with them.
func TestUnitsNeedSignatures(t *testing.T) {
	ctx, store := t.Context(), client.NewMemStore()
	operator := openClient(t, "http://127.0.0.1:1", store)
	older := hosttest.Key(t)
	node := hosttest.Start(t, time.Now, func(o *host.Options) {
		o.Config.Admins = []abi.Address{operator.Address(), older.Address()}
		o.Config.Account = operator.Address()
	})
	operator = openClient(t, node.URL, store)
	self, somebody := operator.Address(), hosttest.Key(t).Address()
	author := &cerberusv1.SetRoleRequest{
		Address: somebody[:], Role: cerberusv1.Role_ROLE_AUTHOR, Grant: true,
	}
	if _, err := node.As(older).Nodes.SetRole(ctx, author); err != nil {
		t.Fatalf("without units: %v", err)
	}

	err := admin.New(operator).SetNetwork(ctx, &cerberusv1.Terms{Transfers: true})
	if err != nil {
		t.Fatal(err)
	}
	author.Grant = false
	_, err = node.As(older).Nodes.SetRole(ctx, author)
	if err == nil || !strings.Contains(err.Error(), "the typed data signature is missing") {
		t.Errorf("an older program is told: %v", err)
	}
	if err := admin.New(operator).SetRole(ctx, somebody, cerberusv1.Role_ROLE_AUTHOR,
		false); err != nil {
		t.Error(err)
	}
	if _, err := admin.New(operator).IssueUnits(ctx, &cerberusv1.IssueUnitsRequest{
		To: self[:], Amount: "5",
	}); err != nil {
		t.Fatal(err)
	}
	if _, err := admin.New(operator).Act(ctx,
		&typed.Send{To: somebody, Amount: 2 * typed.Unit}); err != nil {
		t.Error(err)
	}

	// The node said itself for whom it works.
	for nodes := []*cerberusv1.Node(nil); len(nodes) == 0 || len(nodes[0].GetAccount()) == 0; {
		if nodes, err = admin.New(operator).Nodes(ctx); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := admin.New(operator).Act(ctx, &typed.SetBond{
		Node: node.Address(), Amount: typed.Unit,
	}); err != nil {
		t.Error(err)
	}

	// Another client hands in what a wallet signed, once.
	d, err := admin.New(operator).TypedData(ctx, older.Address(),
		&typed.Send{To: somebody, Amount: typed.Unit})
	if err != nil {
		t.Fatal(err)
	}
	sig := older.Sign(d.Digest())
	sig[64] += 27
	if _, err := admin.New(operator).ActSigned(ctx, d, sig[:]); !errors.Is(err, client.ErrRefused) {
		t.Errorf("units of an empty account: %v", err)
	}
	purse, err := operator.Account(ctx, somebody)
	if err != nil || purse.GetFree() != "2" {
		t.Errorf("it has %v, %v", purse, err)
	}
}

func openClient(t *testing.T, node string, store client.Store) *client.Client {
	t.Helper()
	c, err := client.New(client.Config{Node: node, Store: store})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}
