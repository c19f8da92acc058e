package client

import (
	"context"
	"slices"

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

// copiesOf returns [taskOptions.copies] for a layout.
func copiesOf(layout stated.Layout) int {
	if layout.Alone() {
		return 0
	}
	return layout.Copies
}

// repeatEach returns the question at each place of a task.
func repeatEach(questions []*encoded, copies int) (places []*encoded) {
	for _, q := range questions {
		places = append(places, slices.Repeat([]*encoded{q}, copies)...)
	}
	return places
}

// averageEach returns the scores of each row, given those at each place.
func averageEach(places []scores, rows, copies int) (means []scores) {
	for ofRow := range slices.Chunk(places[:rows*copies], copies) {
		means = append(means, stated.Mean(ofRow))
	}
	return means
}
