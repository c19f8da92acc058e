package host

import (
	"context"

	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/internal/startup"
	"github.com/cerberus-host/cerberus/proofs/opening"
)

// A lateSetup stands in for the setup of a node that starts without it. The miner and the judge are
// wired with these placeholders, and are started only after [Node.adoptSetup] has filled them.
type lateSetup struct {
	prover   startup.PendingProver
	verifier struct{ opening.Verifier }
}

// adoptSetup does with a late setup what a start does with [Options.Setup].
func (n *Node) adoptSetup(ctx context.Context, setup *opening.Setup) error {
	if err := n.late.prover.Bind(setup, n.engines.Prover(setup)); err != nil {
		return err
	}
	n.late.verifier.Verifier = setup.Verifier()
	n.setup.Store(setup)

	return n.startTasks(ctx)
}

// startTasks announces the node's setup, and starts the parts that run, prove and judge tasks.
func (n *Node) startTasks(ctx context.Context) error {
	if err := n.announceSetup(ctx); err != nil {
		return err
	}

	n.work.Go(func() { n.miner.Prove(ctx) })
	n.work.Go(func() { n.judge.Run(ctx) })
	n.work.Go(func() { n.relay.Run(ctx) })
	if n.opts.Config.Has(config.RoleMiner) {
		n.work.Go(func() { n.miner.Run(ctx) })
	}
	return nil
}
