package startup

import (
	"context"

	"github.com/cerberus-host/cerberus/proofs/opening"
)

// A delivery is a setup on its way to the node, with room for the node's response.
type delivery struct {
	setup   *opening.Setup
	adopted chan error
}

// HasLateSetup reports whether the node gets its setup from [Gate.DeliverSetup].
func (g *Gate) HasLateSetup() bool { return g.setups != nil }

// DeliverSetup hands the node its setup, and waits until the node proves under it.
func (g *Gate) DeliverSetup(ctx context.Context, setup *opening.Setup) error {
	d := delivery{setup: setup, adopted: make(chan error, 1)}
	select {
	case g.setups <- d:
	case <-ctx.Done():
		return ctx.Err()
	}

	select {
	case err := <-d.adopted:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// ReceiveSetup is the node's side of [Gate.DeliverSetup], which returns the error of adopt.
func (g *Gate) ReceiveSetup(ctx context.Context, adopt func(*opening.Setup) error) {
	select {
	case d := <-g.setups:
		d.adopted <- adopt(d.setup)
	case <-ctx.Done():
	}
}

// A PendingProver takes the place of a setup in the configuration of a miner that is created before
// its setup exists. It must not be used to prove.
type PendingProver struct {
	opening.Prover

	// Bind is set by the miner. The node calls it with the real setup before it starts the miner.
	Bind func(setup, prover opening.Prover) error
}
