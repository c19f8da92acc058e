package bench

import (
	"context"

	"github.com/cerberus-host/cerberus/cmd/internal/author/estimate"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/benchfile"
)

// measureLayers runs a network once, and says how long each layer took one core.
func measureLayers(
	ctx context.Context, runs *estimate.Runs, c *fhe.Compiled, layers []spec.Layer,
) ([]benchfile.Layer, error) {
	if len(layers) == 0 {
		return nil, nil
	}
	done, err := runs.Steps(ctx, c)
	if err != nil {
		return nil, err
	}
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
	return out, nil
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
