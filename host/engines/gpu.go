package engines

import (
	"context"
	"fmt"
	"log/slog"
	"math/bits"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/cuda"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/proofs/opening"
)

// gpus are the GPUs of a node, with what it says when they fail.
type gpus struct {
	*cuda.Engine

	log   *slog.Logger
	moved atomic.Int64
}

// failed counts and tells what the processor does in their place. A proof alone has thousands of
// commitments, so it tells less and less often.
func (g *gpus) failed(ctx context.Context, err error) {
	if times := g.moved.Add(1); bits.OnesCount64(uint64(times)) == 1 {
		g.log.WarnContext(ctx, "a GPU failed; falling back to the CPU", "times", times,
			"error", err)
	}
}

// openGPU puts GPUs before the engines that the node has. These take over what the GPUs fail at.
func (e *Set) openGPU(ctx context.Context, gate *engineGate, cfg Config) error {
	gpu, err := cuda.Start(ctx, cfg.GPU)
	if err != nil {
		return fmt.Errorf("%w: %w; with --engine %s the node falls back to the CPU", errEngine, err,
			config.EngineAuto)
	}
	e.gpus = &gpus{Engine: gpu, log: cfg.Log}
	cfg.Log.InfoContext(ctx, "GPU acceleration enabled (experimental)", "devices", gpu.Devices())
	err = cfg.Metrics.Counter("cerberus_engine_moves_total",
		"Plans, keys, runs and commitments that failed on a GPU and fell back to the CPU.", nil,
		func() float64 { return float64(e.gpus.moved.Load()) })
	if err != nil {
		return err
	}
	rest := e.Choice
	gate.held = gpu
	e.Choice, err = gate.choose(ctx, fhe.WithReserve(gpu, rest, e.gpus.failed), rest, true)
	return err
}

// Prover returns the prover for a setup. It commits to the polynomials on GPUs if there are any.
func (e *Set) Prover(setup *opening.Setup) opening.Prover {
	if e.gpus == nil {
		return setup
	}
	basis, err := e.gpus.NewBasis(setup.Multiples())
	if err != nil {
		e.gpus.failed(context.Background(), err)
		return setup
	}
	p, err := opening.WithDevice(setup, func(w []int64) ([cuda.PointWords]uint64, error) {
		sum, err := basis.Commit(context.Background(), w)
		if err != nil {
			e.gpus.failed(context.Background(), err)
		}
		return sum, err
	})
	if err != nil {
		e.gpus.failed(context.Background(), err)
		return setup
	}
	return p
}
