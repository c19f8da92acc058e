package forecast

import (
	"context"
	"errors"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/author/estimate"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/cmd/internal/setups"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/proofs/identity"
)

// measuredFor is how long the runs of one Plan are repeated.
const measuredFor = 300 * time.Millisecond

// RunTime predicts the time of a run on this machine. With measure, it also times real runs.
func RunTime(
	ctx context.Context, runs *estimate.Runs, c *fhe.Compiled, measure bool,
) (toolchain.RunTime, error) {
	predicted, err := runs.Predict(c.Plan)
	if err != nil {
		return toolchain.RunTime{}, err
	}

	t := toolchain.RunTime{RunUS: predicted.Microseconds()}
	if !measure {
		return t, nil
	}

	measured, err := runs.Measure(ctx, c, measuredFor)
	t.MeasuredUS = measured.Microseconds()
	return t, err
}

// Attestation compares the ways to check a result of a Plan, under a setup of [setups.Size].
func Attestation(plan *fhe.Plan) (toolchain.Attestation, error) {
	a, err := identity.Advise(plan, setups.Size)
	if errors.Is(err, identity.ErrBound) {
		return toolchain.Attestation{Advice: "cannot be proven: " + err.Error()}, nil
	}
	if err != nil {
		return toolchain.Attestation{}, err
	}

	return toolchain.Attestation{
		Advice: a.Word(), VerifyUS: a.Verify, VerifyCommittedUS: a.VerifyCommitted, RerunUS: a.Rerun,
	}, nil
}
