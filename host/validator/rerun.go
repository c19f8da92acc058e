package validator

import (
	"context"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/proofs/attest"
)

// reasonOutputs rejects a run whose outputs differ from the validator's own.
const reasonOutputs = "outputs"

// A Runner executes a subject's Plan on its inputs, and returns the digests of the outputs.
type Runner func(ctx context.Context, s Subject) ([]attest.NamedDigest, error)

// checkRerun runs the subject's Plan and returns the reason for a rejection, or "" if the reported
// outputs are the same. Engines are bit-exact, so any difference is the miner's fault. A run that
// fails here is not evidence against the miner.
func checkRerun(ctx context.Context, run Runner, s Subject) (string, error) {
	want, err := run(ctx, s)
	if err != nil {
		return "", fmt.Errorf("%w: run the Plan: %w", ErrNoVerdict, err)
	}
	missing := func(d attest.NamedDigest) bool { return !slices.Contains(s.Outputs, d) }
	if len(s.Outputs) != len(want) || slices.ContainsFunc(want, missing) {
		return reasonOutputs, nil
	}
	return "", nil
}
