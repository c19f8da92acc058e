package client_test

import (
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/hosttest"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// TestKeySetsForLevels: a key set is made for the levels that a Brain uses and serves every Brain
// that needs the same keys at no more levels. In a cluster of older nodes it is made for all
// levels, and goes on serving when they are replaced.
func TestKeySetsForLevels(t *testing.T) {
	node := square(t)
	cube := w.Cat(inputX(), inputX(), w.Call(callMul), inputX(), w.Call(callMul))
	small := trapIfRefused(put(atX, 0, atNumbers, 2))
	node.Install(2, guestOf(t, hosttest.SquareManifest("cube"), small, cube))
	p, err := fhe.ParamsByName(hosttest.Params)
	if err != nil {
		t.Fatal(err)
	}
	bytes := func(levels int) int64 { return fhe.KeyNeed{Relin: true, Levels: levels}.Bytes(p) }
	older := func(u *user) {
		u.wire.after[cerberusv1connect.NodeServiceGetStatusProcedure] = changeAnswer(t,
			new(cerberusv1.GetStatusResponse), func(a *cerberusv1.GetStatusResponse) { a.Level = 0 })
	}
	empty, grown, old := client.NewMemStore(), client.NewMemStore(), client.NewMemStore()
	for _, step := range []struct {
		what  string
		store client.Store
		older bool
		brain string
		sent  int64
	}{
		{"few levels", grown, false, "square", bytes(2)},
		{"the same again", grown, false, "square", 0},
		{"more levels", grown, false, "cube", bytes(3)},
		{"few levels after more", grown, false, "square", 0},
		{"older nodes", grown, true, "square", bytes(0)},
		{"few levels after all", grown, false, "square", 0},
		{"more levels at first", empty, false, "cube", bytes(3)},
		{"few levels where there are more", empty, false, "square", 0},
		{"older nodes at first", old, true, "square", bytes(0)},
		{"newer nodes then", old, false, "square", 0},
		{"and more levels", old, false, "cube", 0},
	} {
		u := newUserOf(t, node.URL, step.store)
		u.AskAsReleased() // Only a stored key has several key sets.
		if step.older {
			older(u)
		}
		if r := ask(t, u, step.brain, "text"); r.Bytes.Keys != step.sent || r.Answer.Label != "yes" {
			t.Errorf("%s: %d bytes of keys sent, want %d; %s", step.what, r.Bytes.Keys, step.sent,
				r.Answer.Label)
		}
	}
	for store, want := range map[client.Store]int{grown: 3, empty: 1, old: 1} {
		if sets, err := store.List("keysets"); err != nil || len(sets) != want {
			t.Errorf("%d key sets instead of %d, %v", len(sets), want, err)
		}
	}
}
