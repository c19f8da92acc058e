package client

import (
	"context"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/runtime"
)

// An error run of decode does much more work than an ordinary run, so it has a budget of its own.

const (
	// calibrationRadius is the radius of a calibrating error run, as a share of the output's bound.
	calibrationRadius = 1.0 / 64
	// An error run gets at least this multiple of an ordinary run's gas, in case all calibrating runs
	// end early. With gasFactor, that is 32 and 256 times what the ordinary run uses.
	boundedGasFactor, sampledGasFactor = 2, 16
)

// calibrateErrors sets the budget of an error run. It passes each run's result to note.
func (b *Brain) calibrateErrors(
	ctx context.Context, args abi.Args, p *pace, note func(any, error),
) {
	request, _, _ := b.syntheticRequest(args, numberedWords) // Calibration reports its error.
	errorRunAt := func(share float64) func(*runtime.Module) {
		values, radii := make(scores), make(map[string]float64)
		for _, o := range b.manifest.OutputsFor(args) {
			values[o.Name] = slices.Repeat([]float64{share * float64(o.Bound)}, o.Length)
			radii[o.Name] = calibrationRadius * float64(o.Bound)
		}
		return func(m *runtime.Module) {
			note(m.WithRequest(request).RunErrors(ctx, args, values, radii))
		}
	}

	// A run can end early where the answer is undefined or clamped, so several points are tried.
	var costliest float64
	var most uint64
	for _, share := range []float64{0, 0.25, -0.25, 0.75, -0.75} {
		errorRunAt(share)(b.sandbox.Observed(func(r runtime.Report) {
			if r.Gas > most {
				costliest, most = share, r.Gas
			}
		}))
	}
	p.Errors = b.measure(errorRunAt(costliest), decodeRoom)

	factor := uint64(boundedGasFactor)
	if b.manifest.Answer.Errors == abi.ErrorsSampled {
		factor = sampledGasFactor
	}
	p.Errors.cover(budget{Gas: factor * p.Decode.Gas, GasAgain: factor * p.Decode.GasAgain})
}
