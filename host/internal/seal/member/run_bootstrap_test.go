package member

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func TestLongRunsTakeTurns(t *testing.T) {
	f := &face.Face{Params: must(fhe.ParamsByName("insecure-10b"))}
	synctest.Test(t, func(t *testing.T) {
		b := &sealedPlan{sealedBrain: &sealedBrain{runner: newRunner(RunConfig{}, nil, nil)}, face: f}
		var leave func()
		for range longRunsMax {
			leave = must(b.enqueue())
		}
		if _, err := b.enqueue(); reasonOf(err) != api.Busy {
			t.Errorf("a full queue: %v", err)
		}
		leave()
		must(b.enqueue())

		freed := 0
		a := &admission{freeSlot: func() { freed++ }}
		done := must(b.awaitTurn(t.Context(), a))
		ctx, cancel := context.WithTimeout(t.Context(), compileTimeout)
		defer cancel()
		if _, err := b.awaitTurn(ctx, a); err == nil || freed != 2 {
			t.Fatalf("a second run: %v, with %d slots freed", err, freed)
		}
		done()
		must(b.awaitTurn(t.Context(), a))
	})
}

func TestTooLittleMemoryIsNamedFirst(t *testing.T) {
	w := newBrainWorld(t)
	s := w.sealBrain("large", blindtest.New(t, func(b *blindtest.Brain) {
		m, f := b.Manifest, b.Face
		m.Params, m.CheckedBy, m.Outputs[0] = "insecure-10b", abi.CheckRerun, face.FlagOutput()
		f.Params, f.Outputs[0].Name = must(fhe.ParamsByName(m.Params)), face.Flag
		f.Cost = face.Cost{Megabytes: 100, Steps: 1}
	}), 2)
	m, ctx := w.members[0], t.Context()
	_, confirm := m.ConfirmSeal(ctx, w.caller(s.Author),
		&cerberusv1.ConfirmSealRequest{Call: callOf(m, s)})
	_, quota := m.GetQuota(ctx, w.caller(alice()), &cerberusv1.GetQuotaRequest{Call: callOf(m, s)})
	if strings.Count(fmt.Sprint(confirm, quota), "too little memory") != 2 {
		t.Errorf("got %v and %v", confirm, quota)
	}
}
