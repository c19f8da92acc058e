package client_test

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// leaver is a user whose caller gives up as soon as the node begins the proof.
type leaver struct {
	*user

	brain *client.Brain
	// giveUp is called by the next proof, which then waits until it is stopped or resume is closed.
	giveUp atomic.Pointer[context.CancelFunc]
	resume chan struct{}
}

func newLeaver(t *testing.T) *leaver {
	t.Helper()
	l := &leaver{resume: make(chan struct{})}

	node := hosttest.Start(t, time.Now, func(o *host.Options) {
		o.Setup, o.Engine = hosttest.Setup(t), hosttest.Recorded(o.Engine, l.beforeProof)
	})
	node.Install(1, guest(t, hosttest.SquareManifest("square"), honest()))

	l.user = newTrier(t, node.URL)
	l.brain = l.open(t, "square")
	return l
}

func (l *leaver) beforeProof(ctx context.Context) error {
	giveUp := l.giveUp.Swap(nil)
	if giveUp == nil {
		return nil
	}
	(*giveUp)()

	select {
	case <-l.resume:
	case <-ctx.Done():
	}
	return ctx.Err()
}

// abandon asks until the proof begins, and returns the task.
func (l *leaver) abandon(t *testing.T, journal string) *cerberusv1.Task {
	t.Helper()
	ctx, giveUp := context.WithCancel(t.Context())
	defer giveUp()

	// The caller leaves only when the client, too, waits for the proof.
	waits := make(chan struct{})
	onWait := sync.OnceFunc(func() { close(waits) })
	ctx = client.WithEvents(ctx, func(e client.Event) {
		if e.Phase == "attestation pending" {
			onWait()
		}
	})
	l.giveUp.Store(new(context.CancelFunc(func() {
		<-waits
		giveUp()
	})))

	if _, err := askTable(ctx, l.brain, journal); !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v, want a cancellation", err)
	}
	return orPanic(l.Tasks(t.Context(), false, 1))[0]
}

// TestAbandonedProofs: a proof is cancelled unless a journal can collect it. A table also continues
// if the proof in its journal was cancelled by hand.
func TestAbandonedProofs(t *testing.T) {
	l := newLeaver(t)

	if a := l.abandon(t, "").GetAttestation(); !client.ProofCancelled(a) {
		t.Fatalf("without a journal: %v", a)
	}

	cancelled := abi.TaskID(l.abandon(t, "cancelled").GetId())
	if err := l.Cancel(t.Context(), cancelled); err != nil {
		t.Fatal(err)
	}
	r, err := askTable(t.Context(), l.brain, "cancelled")
	if err != nil || r.Task == cancelled.String() {
		t.Fatalf("after a cancellation by hand: %+v, %v", r, err)
	}

	kept := abi.TaskID(l.abandon(t, "kept").GetId())
	close(l.resume)
	r, err = askTable(t.Context(), l.brain, "kept")
	if err != nil || r.Task != kept.String() {
		t.Errorf("task %s was not collected: %+v, %v", kept, r, err)
	}
}
