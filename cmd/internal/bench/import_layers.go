package bench

import (
	"context"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/benchfile"
)

// measureLayers runs a network once, and says how long each layer took one core.
func (r *Runs) measureLayers(
	ctx context.Context, c *fhe.Compiled, layers []importer.Layer,
) ([]benchfile.Layer, error) {
	if len(layers) == 0 {
		return nil, nil
	}
	run, err := r.load(ctx, c)
	if err != nil {
		return nil, err
	}
	done := make([]time.Duration, len(c.Plan.Steps)+1)
	_, err = r.clock.time(func() error {
		start := r.clock()
		return run(fhe.RunOptions{Progress: func(steps int) { done[steps] = r.clock() - start }})
	})
	out := make([]benchfile.Layer, len(layers))
	begins := 0
	for i, l := range layers {
		ends := len(c.Plan.Steps)
		if i+1 < len(layers) {
			ends = endOf(c.Plan, layers[i+1].Level)
		}
		out[i] = benchfile.Layer{Makes: l.Makes, MS: millis(done[ends] - done[begins])}
		begins = ends
	}
	return out, err
}

// endOf returns how many steps there are up to the last one that brings a number to a level: there
// a layer begins.
func endOf(p *fhe.Plan, level int) int {
	ends := 0
	for i, s := range p.Steps {
		if s.Op == fhe.StepRescale && s.Level == level {
			ends = i + 1
		}
	}
	return ends
}
