package client_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/proofs/bundle"
)

// TestBatch: several clients wait for proofs of one Brain at once. Each verifies its own, and
// there were fewer openings than tasks.
func TestBatch(t *testing.T) {
	const asking = 4
	all := make(chan struct{})
	began := time.Now()
	// On this node's clock nothing takes long, so that no batch is cut short.
	clock := func() time.Time { return began.Add(time.Since(began) / 1000) }
	node := hosttest.Start(t, clock, func(o *host.Options) {
		o.Setup = hosttest.Setup(t)
		o.Engine = hosttest.Recorded(lattigo.New(), func(ctx context.Context) error {
			select {
			case <-all:
				return nil
			case <-ctx.Done():
				return ctx.Err()
			}
		})
	})
	node.Install(1, guest(t, hosttest.SquareManifest("square"), honest()))
	results := make([]*client.Result, asking)
	users := make([]*user, asking)
	var work sync.WaitGroup
	for i := range users {
		users[i] = newTrier(t, node.URL)
		brain := users[i].open(t, "square")
		work.Go(func() {
			var err error
			if results[i], err = brain.Ask(t.Context(), []byte("text")); err != nil {
				t.Error(err)
			}
		})
	}
	awaitMetric(t, node, "cerberus_proofs_owed", asking)
	close(all)
	work.Wait()
	openings := make(map[string]bool)
	for i, r := range results {
		if r == nil || r.Attestation.State != client.AttestationVerified || r.Answer.Label != "yes" {
			t.Fatalf("%+v", r)
		}
		b, err := bundle.Parse(export(t, users[i], r.Task, false).Bundle)
		if err != nil {
			t.Fatal(err)
		}
		// What all proofs of a batch end with.
		openings[string(b.Proof[len(b.Proof)-100:])] = true
	}
	if len(openings) > 2 {
		t.Errorf("%d openings for %d tasks, of which one or more came too late for the first",
			len(openings), asking)
	}
}
