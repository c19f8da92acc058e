package host_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/proofs/identity"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func cancel(t *testing.T, c *hosttest.Client, id []byte) {
	t.Helper()
	if _, err := c.Tasks.CancelTask(t.Context(), &cerberusv1.CancelTaskRequest{Id: id}); err != nil {
		t.Fatal(err)
	}
}

func wantSettled(t *testing.T, c *hosttest.Client, id []byte) {
	t.Helper()
	if a := c.AwaitSettled(id).GetAttestation(); a.GetState() != settled {
		t.Errorf("attestation %v", a)
	}
}

// TestAbandonedProofsAreNotMade: a node with a full backlog takes another client's task. Once the
// first client cancels, its running proof stops, and its waiting one never begins.
func TestAbandonedProofsAreNotMade(t *testing.T) {
	never := newGate()
	defer never.release()

	var begun atomic.Int32
	n := provingNode(t, hosttest.Setup(t), time.Now, func(ctx context.Context) error {
		if begun.Add(1) == 1 {
			return never.wait(ctx)
		}
		return nil
	}, func(o *host.Options) { o.OwedProofsMax = 2 })
	version := n.Install(1, hosttest.Square(t, "square"))

	ask := func(c *hosttest.Client) []byte {
		_, req := proofRequest(t, c, version)
		id := submit(t, c, req)
		wantState(t, c.Await(id), cerberusv1.TaskState_TASK_STATE_DONE)
		return id
	}

	leaver, other := n.Stranger(), n.Stranger()
	running := ask(leaver)
	<-never.entered
	waiting := ask(leaver)
	wanted := ask(other)

	cancel(t, leaver, waiting)
	cancel(t, leaver, running)
	wantSettled(t, other, wanted)

	awaitMetric(t, n, `cerberus_proofs_total{outcome="cancelled"}`, "1")
	if got := begun.Load(); got != 2 {
		t.Errorf("%d proofs were begun, want 2", got)
	}
	if a := leaver.AwaitSettled(running).GetAttestation(); a.GetFailure().GetReason() != "cancelled" {
		t.Errorf("attestation %v", a)
	}
	if got := counts(t, other); got.GetFailed()+got.GetProofsExpired() > 0 {
		t.Errorf("counts %v", got)
	}
}

// TestQuestionPassesARunningBatch: a question to another Brain is proved while a client's batch is
// held up. A cancellation within that batch leaves its other proofs intact.
func TestQuestionPassesARunningBatch(t *testing.T) {
	first, batch := newGate(), newGate()
	defer first.release()
	defer batch.release()

	var begun atomic.Int32
	n, flood := newAskers(t, func(ctx context.Context) error {
		switch begun.Add(1) {
		case 1:
			return first.wait(ctx)
		case 2:
			return batch.wait(context.WithoutCancel(ctx))
		default:
			return nil
		}
	})

	flood.ask(t, identity.Batched, false)
	<-first.entered

	var backlog [][]byte
	for range 3 {
		backlog = append(backlog, flood.ask(t, identity.Batched, false))
	}
	first.release()
	<-batch.entered

	cancel(t, flood.Client, backlog[1])

	other, version := n.Stranger(), n.Install(2, hosttest.Square(t, "other"))
	req := other.Submission(2, version, other.Encrypt(other.Plan(version), []float64{1}))
	req.Attestation = cerberusv1.AttestationPolicy_ATTESTATION_POLICY_PROOF
	req.ProofVersion = uint32(identity.Batched)
	wantSettled(t, other, submit(t, other, req))

	batch.release()
	if got := flood.openings(t, backlog); len(got) != 2 || got[failed.String()] != 1 {
		t.Errorf("not two proofs together and one that is cancelled: %#v", got)
	}
}
