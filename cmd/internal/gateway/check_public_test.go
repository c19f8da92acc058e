package gateway_test

import (
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func TestCheckPublicBrain(t *testing.T) {
	r := newRig(t)
	g := r.gateway(gateway.Options{
		Budget: "1", Open: client.OpenOptions{Payment: client.Payment{MaxPrice: "0.05"}},
	})

	offer, err := g.CheckNodes(t.Context(), "squares")
	r.check(err)
	funds, err := g.CheckPayment(t.Context(), "squares")
	r.check(err)
	if offer.Price != "0.05" || offer.Members != 1 || funds != "1" {
		t.Errorf("got %+v and the funds %q", offer, funds)
	}

	_, err = admin.New(r.admin).SetPolicy(t.Context(),
		&cerberusv1.SetPolicyRequest{OpenToClients: new(false)})
	r.check(err)
	if _, err := g.CheckNodes(t.Context(), "squares"); gateway.KindOf(err) != gateway.KindRefused {
		t.Errorf("without the role: %v", err)
	}

	r.check(admin.New(r.admin).SetRole(t.Context(), r.user.Address(), cerberusv1.Role_ROLE_CLIENT,
		true))
	_, err = g.CheckNodes(t.Context(), "squares")
	r.check(err)
	r.wantSpent(g, "0")
}
