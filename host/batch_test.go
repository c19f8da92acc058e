package host_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/proofs/bundle"
	"github.com/cerberus-host/cerberus/proofs/identity"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// askers submits questions under one key set, which is committed.
type askers struct {
	*hosttest.Client

	version  *cerberusv1.ModuleVersion
	question *hosttest.Question
}

// newAskers starts a node on whose clock nothing takes long, so that no batch is cut short.
func newAskers(t *testing.T, before func(context.Context) error) (*hosttest.Node, *askers) {
	t.Helper()
	began := time.Now()
	clock := func() time.Time { return began.Add(time.Since(began) / 1000) }
	var prepared atomic.Bool
	n := provingNode(t, hosttest.Setup(t), clock, func(ctx context.Context) error {
		if !prepared.Load() {
			return nil
		}
		return before(ctx)
	}, nil)
	a := &askers{Client: n.Stranger(), version: n.Install(1, hosttest.Square(t, "square"))}
	a.question, _ = proofRequest(t, a.Client, a.version)

	// Proofs with and without commitments to the keys would not share a batch.
	for range 2 {
		a.AwaitSettled(a.ask(t, identity.Batched, false))
	}
	awaitMetric(t, n, "cerberus_key_sets_committed", "1")
	prepared.Store(true)
	return n, a
}

// ask returns a task that has its result and waits for a proof.
func (a *askers) ask(t *testing.T, v identity.Version, later bool) []byte {
	t.Helper()
	req := a.Request(1, a.version, a.question)
	req.Attestation = cerberusv1.AttestationPolicy_ATTESTATION_POLICY_PROOF
	req.ProofVersion, req.ProofLater = uint32(v), later
	id := submit(t, a.Client, req)
	wantState(t, a.Await(id), cerberusv1.TaskState_TASK_STATE_DONE)
	return id
}

// openings counts the proofs of some tasks by what all proofs of a batch end with, and others by
// the state of their attestations.
func (a *askers) openings(t *testing.T, tasks [][]byte) map[string]int {
	t.Helper()
	out := make(map[string]int)
	for _, id := range tasks {
		got := a.AwaitSettled(id).GetAttestation()
		if got.GetState() != settled {
			out[got.GetState().String()]++
			continue
		}
		b, err := bundle.Parse(a.Download(got.GetBundleDigest()))
		if err != nil {
			t.Fatal(err)
		}
		out[string(b.Proof[len(b.Proof)-100:])]++
	}
	return out
}

// TestBatchOfPromises: a free node takes promised proofs together. One that cannot be made
// holds up none of the others.
func TestBatchOfPromises(t *testing.T) {
	g := newGate()
	defer g.release()
	var runs atomic.Int32
	_, a := newAskers(t, func(ctx context.Context) error {
		if runs.Add(1) == 3 {
			return errors.New("broken")
		}
		return g.wait(ctx)
	})
	list := [][]byte{a.ask(t, identity.Batched, false)}
	<-g.entered
	for range 4 {
		list = append(list, a.ask(t, identity.Batched, true))
	}
	g.release()
	if got := a.openings(t, list); len(got) != 3 || got[failed.String()] != 1 {
		t.Errorf("not one proof alone, three together and one that fails: %#v", got)
	}
}

// TestBatchIsOwed: a node that stops while it makes a batch makes it after its next start. Who
// knows the first version only has a proof of that.
func TestBatchIsOwed(t *testing.T) {
	g := newGate()
	n, a := newAskers(t, g.wait)
	list := [][]byte{a.ask(t, identity.Batched, false)}
	<-g.entered
	for _, v := range []identity.Version{identity.Batched, 1, identity.Batched} {
		list = append(list, a.ask(t, v, false))
	}
	n = n.Restart(func(o *host.Options) { o.Engine = lattigo.New() })
	a.Client = n.As(a.Key)
	got := a.openings(t, list)
	if len(got) != 2 || got[failed.String()] != 0 {
		t.Errorf("not three proofs together and one alone: %#v", got)
	}
}
