package member

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// queueOf returns the queue that a query for the Plan of a face chooses.
func queueOf(r *runner, f *face.Face) queue {
	b := &sealedBrain{runner: r}
	q := &ckksQuery{plan: &sealedPlan{compilation: compilation{sealedBrain: b}, face: f}}
	switch {
	case f.IsLong():
		return longQuery{q}.queue()
	case f.IsBlock():
		return blockQuery{q}.queue()
	}
	return rowQuery{q}.queue()
}

func TestLongRunsTakeTurns(t *testing.T) {
	f := &face.Face{Params: must(fhe.ParamsByName("insecure-10b"))}
	synctest.Test(t, func(t *testing.T) {
		b := queueOf(newRunner(RunConfig{}, nil, nil), f)
		var leave func()
		freed := 0
		a := &admission{freeSlot: func() { freed++ }}
		for range bootstrapsMax {
			leave = must(b.enqueue(a))
		}
		if _, err := b.enqueue(a); reasonOf(err) != api.Busy {
			t.Errorf("a full queue: %v", err)
		}
		leave()
		must(b.enqueue(a))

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

// An account with several blocks must not keep another one waiting for more than one of them.
func TestBlocksOfAccountsAlternate(t *testing.T) {
	f := &face.Face{
		Params: must(fhe.ParamsByName(abi.ParamsForest)), Forest: new(forest.Shape),
		Block: squeeze.Block{Rows: 256},
	}
	synctest.Test(t, func(t *testing.T) {
		b := queueOf(newRunner(RunConfig{}, nil, nil), f)
		var order []byte
		var calls sync.WaitGroup
		for _, account := range []byte{1, 1, 1, 2} {
			calls.Go(func() {
				a := &admission{freeSlot: func() {}}
				a.question.caller.Address[0] = account
				defer must(b.enqueue(a))()
				defer must(b.awaitTurn(t.Context(), a))()
				order = append(order, account)
				<-time.After(time.Minute)
			})
			synctest.Wait()
		}
		if calls.Wait(); !slices.Equal(order, []byte{1, 2, 1, 1}) {
			t.Errorf("the accounts ran in the order %v", order)
		}
	})
}

func TestQueueOfBlocksIsBounded(t *testing.T) {
	l := &lane{runsMax: laneRunsMax}
	var leave func()
	for i := range laneRunsMax {
		account := abi.Address{byte(i / accountRunsMax)}
		leave = must(l.enqueue(&place{account: account}))
		if i == accountRunsMax-1 {
			if _, err := l.enqueue(&place{account: account}); reasonOf(err) != api.Busy {
				t.Errorf("a block beyond the account's share: %v", err)
			}
		}
	}
	if _, err := l.enqueue(&place{account: abi.Address{0xff}}); reasonOf(err) != api.Busy {
		t.Errorf("a full queue: %v", err)
	}
	leave()
	must(l.enqueue(&place{account: abi.Address{0xff}}))
}

func TestBlockOfForestIsRefusedBeforeAnyWork(t *testing.T) {
	w := blindtest.New(t, blindtest.WithBlock(t))
	b := &sealedBrain{
		runner: newRunner(RunConfig{MemoryBytes: 100e6}, nil, nil),
		faces:  &face.Module{Manifest: w.Manifest, Row: w.Face, Block: w.BlockFace},
	}
	if err := b.openProtocols(w.Model); err != nil {
		t.Fatal(err)
	}
	w.BlockFace.Forest, w.Face.Cost.Steps = new(forest.Shape), 1e7
	w.BlockFace.Cost = face.Cost{Megabytes: 100, Steps: 39.5e7}
	if _, err := b.blockPlan(39); reasonOf(err) != api.InvalidArgument {
		t.Errorf("a block that costs more than its rows: %v", err)
	}
	must(b.blockPlan(40))
	w.BlockFace.Cost.Megabytes++
	_, err := b.blockPlan(40)
	if !strings.Contains(fmt.Sprint(err), "too little memory for blocks") {
		t.Errorf("a block beyond the memory: %v", err)
	}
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
	_, confirm := m.ConfirmSeal(w.as(ctx, s.Author),
		&cerberusv1.ConfirmSealRequest{Call: callOf(m, s)})
	_, quota := m.GetQuota(w.as(ctx, alice()), &cerberusv1.GetQuotaRequest{Call: callOf(m, s)})
	if strings.Count(fmt.Sprint(confirm, quota), "too little memory") != 2 {
		t.Errorf("got %v and %v", confirm, quota)
	}
}
