package worker

import (
	"context"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/prover"
)

const (
	// usualOpeningSize is that of the usual setups. Proofs under smaller ones are somewhat larger.
	usualOpeningSize = 8192
	// roomPlans is how many Plans the size of a bundle is known of.
	roomPlans = 4096
)

// Room returns how many bytes a task stores in its client's name: its outputs and, if it asks for a
// proof, the bundle's estimated size. An error is a [*Error].
func (w *Worker) Room(ctx context.Context, t Task, proof bool) (int64, error) {
	v, err := w.variant(ctx, t)
	if err != nil {
		return 0, classify(ctx, err)
	}
	plan := v.Compiled.Plan
	outputs := int64(0)
	for _, o := range plan.Outputs {
		outputs += fhe.CiphertextBytes(plan.Params, o.Packing, o.Length, o.Level, false)
	}
	if !proof {
		return outputs, nil
	}
	size, err := w.proofs.Get(ctx, v.PlanDigest, func(context.Context) (int64, int64, error) {
		system, err := newestSystem(plan)
		if err != nil {
			return 0, 0, err
		}
		size, err := prover.ProofBytes(system, usualOpeningSize)
		return int64(size), 1, err
	})
	if err != nil {
		return 0, classify(ctx, &Error{Cause: CauseProgram, Err: err})
	}
	// The bundle holds the outputs again.
	return 2*outputs + size + attest.SignatureBytes + statementRoom, nil
}

// statementRoom is what a statement with a few inputs takes.
const statementRoom = 8 << 10
