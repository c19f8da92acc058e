package client_test

import (
	"bytes"
	"errors"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/proofs/opening"
)

func verifyingKey(t *testing.T, s *opening.Setup) []byte {
	t.Helper()
	var key bytes.Buffer
	if err := s.WriteVerifier(&key); err != nil {
		t.Fatal(err)
	}
	return key.Bytes()
}

// TestOwnSetupCountsForItsClusterOnly: the permission covers one setup in one cluster.
func TestOwnSetupCountsForItsClusterOnly(t *testing.T) {
	setup, node := hosttest.Setup(t), provingNode(t)
	other := hosttest.Start(t, time.Now, func(o *host.Options) { o.Setup = setup })
	other.Install(1, guest(t, hosttest.SquareManifest("square"), honest()))
	refused := func(what string, u *user) {
		t.Helper()
		_, err := u.open(t, "square").Ask(t.Context(), []byte("text"))
		if p, _ := errors.AsType[client.Problem](err); p.Code != client.ProblemDevelopmentSetup {
			t.Errorf("%s: %v", what, err)
		}
	}
	store := client.NewMemStore()
	u := newUserWith(t, node.URL, store, false)
	small, err := opening.NewDevelopment(t.Context(), 256, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := u.TrustOwnSetup(t.Context(), verifyingKey(t, small)); err != nil {
		t.Fatal(err)
	}
	if _, err := u.TrustSetup(verifyingKey(t, setup)); err != nil {
		t.Fatal(err)
	}
	refused("another development setup in the same cluster", u)

	if err := u.TrustOwnSetup(t.Context(), verifyingKey(t, setup)); err != nil {
		t.Fatal(err)
	}
	r, err := u.open(t, "square").Ask(t.Context(), []byte("text"))
	if err != nil || r.Attestation.String() != "verified (development setup)" {
		t.Fatalf("%+v, %v", r, err)
	}
	pack := export(t, u, r.Task, false)
	if _, err := u.Verify(t.Context(), pack); err != nil {
		t.Errorf("verify an own answer: %v", err)
	}
	if err := store.Remove("receipts/" + r.Task + ".json"); err != nil {
		t.Fatal(err)
	}
	if _, err := u.Verify(t.Context(), pack); !errors.Is(err, client.ErrSetup) {
		t.Errorf("verify an answer from an unknown cluster: %v", err)
	}
	refused("the same setup in another cluster", newUserWith(t, other.URL, store, false))

	if err := u.RemoveSetup(setup.Verifier().Digest()); err != nil {
		t.Fatal(err)
	}
	refused("a removed setup", u)
	if err := u.TrustSetupDigest(setup.Verifier().Digest()); err != nil {
		t.Fatal(err)
	}
	refused("a removed setup that is pinned again", u)
}
