package client

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/stated"
)

// tableLayout returns how the rows with some public arguments share a new task.
func (b *Brain) tableLayout(ctx context.Context, args abi.Args) (stated.Layout, error) {
	d, err := b.deriveMany(ctx, args)
	if err != nil {
		return stated.Layout{}, err
	}

	layout := stated.Dense(d.plan.Params, b.manifest.OutputsFor(args), d.layout().Rows)
	if !b.roundsScores() {
		layout.RowsMax = layout.Places
		return layout, nil
	}
	if b.limitsOf(d, args) == nil {
		return layout, nil
	}

	g, err := b.grids(ctx, d, args)
	if err != nil {
		return stated.Layout{}, err
	}
	layout.Copies = g.Copies
	return layout, nil
}

// limitsOf returns the limits of the error that decide a Plan's copies, or nil.
func (b *Brain) limitsOf(d *derived, args abi.Args) map[string]float64 {
	if !d.key.many {
		return nil
	}
	return b.texts.ErrorLimitsFor(args)
}
