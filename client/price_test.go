package client_test

import (
	"errors"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// TestPaidQuestion: a question with a price is asked, proven, verified and paid. What belongs to
// its proof is the node's, and its client reads it.
func TestPaidQuestion(t *testing.T) {
	ctx, store, setup := t.Context(), client.NewMemStore(), hosttest.Setup(t)
	self := openClient(t, "http://127.0.0.1:1", store).Address()
	node := hosttest.Start(t, time.Now, func(o *host.Options) {
		o.Setup, o.Config.Admins = setup, append(o.Config.Admins, self)
	})
	node.Install(1, guest(t, hosttest.SquareManifest("square"), honest()))
	operator, u := openClient(t, node.URL, store), newTrier(t, node.URL)
	asker := u.Address()
	if err := admin.New(operator).SetNetwork(ctx, &cerberusv1.Terms{
		PaidOn: cerberusv1.PaidOn_PAID_ON_RESULT, MinerShare: 100,
	}); err != nil {
		t.Fatal(err)
	}
	if _, err := admin.New(operator).IssueUnits(ctx, &cerberusv1.IssueUnitsRequest{
		To: asker[:], Amount: "1",
	}); err != nil {
		t.Fatal(err)
	}
	if _, err := admin.New(operator).Act(ctx,
		&typed.SetPrice{Brain: 1, Price: typed.Unit / 20}); err != nil {
		t.Fatal(err)
	}
	brain := u.open(t, "square")
	if _, err := brain.Ask(ctx, []byte("text")); !errors.Is(err, client.ErrPrice) {
		t.Errorf("without an order: %v", err)
	}
	brain, err := brain.Paying(client.Payment{MaxPrice: "0.06"})
	if err != nil {
		t.Fatal(err)
	}
	r, err := brain.Ask(ctx, []byte("text"))
	if err != nil {
		t.Fatal(err)
	}
	if r.Attestation.State != client.AttestationVerified || r.Price != "0.05" || r.Refund != "" {
		t.Errorf("%+v", r)
	}
	// The client verifies the proof itself, and may be done before the validator.
	var purse *cerberusv1.Purse
	hosttest.Await(t, "the price is paid", func() bool {
		purse, err = u.Account(ctx, asker)
		return err != nil || purse.GetOpen() == "0"
	})
	if err != nil || purse.GetFree() != "0.95" {
		t.Errorf("the asker has %v, %v", purse, err)
	}
	now, err := admin.New(u.Client).Network(ctx)
	if err != nil || now.GetBooks().GetHeld() != "0.05" || now.GetPreset() != "shared" {
		t.Errorf("%v, %v", now, err)
	}
}
