package validator

import (
	"context"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/host/miner/worker"
	"github.com/cerberus-host/cerberus/proofs/attest"
)

// reasonOutputs rejects a run whose outputs differ from the validator's own.
const reasonOutputs = "outputs"

// A Runner executes a task and returns the digests of its outputs. [worker.Worker] is one.
type Runner interface {
	Rerun(ctx context.Context, t worker.Task) ([]attest.NamedDigest, error)
}

// checkRerun runs the subject's Plan and returns the reason for a rejection, or "" if the reported
// outputs are the same. Engines are bit-exact, so any difference is the miner's fault. A run that
// fails here is not evidence against the miner.
func checkRerun(ctx context.Context, r Runner, s Subject) (string, error) {
	want, err := r.Rerun(ctx, worker.Task{
		Module: s.Module, Args: s.Args, Program: s.Program, Plan: s.Plan, Inputs: s.Inputs,
		KeySet: s.KeySet,
	})
	if err != nil {
		return "", fmt.Errorf("%w: run the Plan: %w", ErrNoVerdict, err)
	}
	missing := func(d attest.NamedDigest) bool { return !slices.Contains(s.Outputs, d) }
	if len(s.Outputs) != len(want) || slices.ContainsFunc(want, missing) {
		return reasonOutputs, nil
	}
	return "", nil
}
