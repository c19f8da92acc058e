package client_test

import (
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/hosttest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// TestFetchedAnswersAreConfirmed: a cluster keeps an answer that its client comes back for until it
// hears that the client has it.
func TestFetchedAnswersAreConfirmed(t *testing.T) {
	u := newUser(t, square(t).URL)
	confirmed := func() int {
		return u.wire.count(cerberusv1connect.TaskServiceConfirmTasksProcedure)
	}
	brain := u.open(t, "square")
	sent, err := brain.Submit(t.Context(), []byte("text"))
	if err != nil || confirmed() != 0 {
		t.Fatalf("%d answers are confirmed before there is one, %v", confirmed(), err)
	}
	id, err := abi.ParseTaskID(sent.Task)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := brain.Result(t.Context(), id); err != nil || confirmed() != 1 {
		t.Errorf("%d answers are confirmed, %v", confirmed(), err)
	}
}

// keptUntil returns the time for which the cluster now promises the proof of a result.
func keptUntil(t *testing.T, u *user, r *client.Result) int64 {
	t.Helper()
	id, err := abi.ParseTaskID(r.Task)
	if err != nil {
		t.Fatal(err)
	}

	task, err := u.Task(t.Context(), id)
	if err != nil {
		t.Fatal(err)
	}
	return task.GetAttestation().GetKeptUntilMs()
}

// TestEveryCheckedAnswerIsConfirmed: a lone answer is confirmed before Ask returns. Only a server
// that hands out no proofs releases them, and the others say how long theirs stay.
func TestEveryCheckedAnswerIsConfirmed(t *testing.T) {
	node := provingNode(t)
	for name, test := range map[string]struct {
		options           client.OpenOptions
		confirmed         int
		promised, receipt bool
	}{
		"ask":           {client.OpenOptions{}, 1, true, true},
		"server":        {client.OpenOptions{Ephemeral: true}, 1, false, false},
		"server proofs": {client.OpenOptions{Ephemeral: true, Shareable: true}, 1, true, false},
		"rerun":         {client.OpenOptions{Attest: client.AttestRerun}, 1, false, true},
		"later": {
			client.OpenOptions{Attest: client.AttestLater, Ephemeral: true}, 0, false, true,
		},
	} {
		u := newTrier(t, node.URL)
		brain, err := u.Open(t.Context(), "square", test.options)
		if err != nil {
			t.Fatal(err)
		}
		r, err := brain.Ask(t.Context(), []byte("text"))
		if err != nil {
			t.Fatal(err)
		}

		got := u.wire.count(cerberusv1connect.TaskServiceConfirmTasksProcedure)
		if got != test.confirmed {
			t.Errorf("%s: %d confirmations", name, got)
		}
		if receipts, _ := u.store.List("receipts"); len(receipts) > 0 != test.receipt {
			t.Errorf("%s: the receipts are %q", name, receipts)
		}

		if r.ProofUntil.IsZero() == test.promised {
			t.Errorf("%s: the proof is said to stay until %s", name, r.ProofUntil)
		}
		kept := keptUntil(t, u, r)
		if test.confirmed > 0 && (kept > 0 != test.promised || kept < r.ProofUntil.UnixMilli()) {
			t.Errorf("%s: the cluster keeps the proof until %d, not %s", name, kept, r.ProofUntil)
		}
	}
}

// TestLostConfirmationIsRepeated: the next question repeats it first, since a cluster that is full
// of unconfirmed answers would refuse that question.
func TestLostConfirmationIsRepeated(t *testing.T) {
	u := newTrier(t, provingNode(t).URL)
	brain, err := u.Open(t.Context(), "square", client.OpenOptions{Ephemeral: true})
	if err != nil {
		t.Fatal(err)
	}

	refused := cerberusv1connect.TaskServiceConfirmTasksProcedure
	u.wire.refuse = func(procedure string, _ []byte) api.Reason {
		if procedure == refused {
			return api.PermissionDenied
		}
		return ""
	}

	r, err := brain.Ask(t.Context(), []byte("text"))
	if err != nil || keptUntil(t, u, r) == 0 {
		t.Fatalf("the proof is released without a confirmation, %v", err)
	}

	refused = cerberusv1connect.TaskServiceSubmitTaskProcedure
	if _, err := brain.Ask(t.Context(), []byte("text")); err == nil || keptUntil(t, u, r) != 0 {
		t.Errorf("the proof is not released before the next submission, %v", err)
	}
}

// TestUncheckedOutputsAreNotConfirmed: a task whose proof fails stays as evidence.
func TestUncheckedOutputsAreNotConfirmed(t *testing.T) {
	u := newTrier(t, provingNode(t).URL)
	u.wire.after[cerberusv1connect.TaskServiceWatchTaskProcedure] = changeStream(t,
		func(task *cerberusv1.Task) {
			for _, output := range task.GetOutputs() {
				output.Digest[0]++
			}
		})

	_, err := u.open(t, "square").Ask(t.Context(), []byte("text"))
	confirmed := u.wire.count(cerberusv1connect.TaskServiceConfirmTasksProcedure)
	if !errors.Is(err, client.ErrVerification) || confirmed != 0 {
		t.Errorf("%d confirmations, %v", confirmed, err)
	}
}

// TestExpiredKeySetIsUploadedAgain: the cluster forgets it between its upload and the submission.
func TestExpiredKeySetIsUploadedAgain(t *testing.T) {
	node := hosttest.Start(t, time.Now, nil)
	node.Install(1, lengths(t))
	u := newUser(t, node.URL)
	brain := openUnchecked(t, u, "lengths")

	first := orPanic(brain.Ask(t.Context(), []byte("a")))
	keySet := keySetOf(u, first.Task)
	orPanic(u.RemoveTask(t.Context(), orPanic(abi.ParseTaskID(first.Task))))

	var once sync.Once
	u.wire.before = func(procedure string) {
		if procedure == cerberusv1connect.TaskServiceSubmitTaskProcedure {
			once.Do(func() { u.RevokeKeySet(t.Context(), keySet) })
		}
	}

	second, err := brain.Ask(t.Context(), []byte("a"))
	if err != nil {
		t.Fatal(err)
	}
	if keySetOf(u, second.Task) != keySet || second.Bytes.Keys == 0 {
		t.Errorf("the same keys were not uploaded again: %+v", second.Bytes)
	}
}
