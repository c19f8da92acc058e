package client

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/stated"
)

// A sharing says how the rows of a public Brain's table are divided into tasks.
type sharing int

const (
	// shareNever gives each row a task of its own.
	shareNever sharing = iota
	// sharePrecisely is the default for a free Brain. It keeps the Brain's limit of the error, or else
	// at most doubles the error of a row that is asked alone.
	sharePrecisely
	// shareEvenly is [Stream.Precise]: the same, but a row's error does not tell how many there are.
	shareEvenly
	// shareFully is [RowOptions.Together]. Only the Brain's limit and its key bound the rows.
	shareFully
)

// sharingOf returns the sharing of a table, which depends on no row's values.
//
// A priced Brain needs Together, because a shared task has one receipt for all its rows. So do
// rows that may come from different callers, or whose proofs are passed on: a bundle has the
// ciphertexts of its whole task.
func (b *Brain) sharingOf(table *Stream) sharing {
	switch {
	case b.sealed != nil || b.language != nil && !table.Together:
		return shareNever
	case table.Together && table.Precise:
		return shareEvenly
	case table.Together:
		return shareFully
	case table.Alone || table.Count == 1 || b.price != "" || table.Session != nil || b.shareable:
		return shareNever
	default:
		return sharePrecisely
	}
}

// copies returns [taskOptions.copies] for a new task with some rows.
func (how sharing) copies(layout stated.Layout, rows int) int {
	if (how == sharePrecisely || how == shareEvenly) && rows == 1 {
		return 0 // The Plan for many questions would save no task, and can be less precise.
	}
	return layout.Packed(rows)
}

// layoutFor returns how the rows with some public arguments share a new task.
func (b *Brain) layoutFor(ctx context.Context, args abi.Args, how sharing) (stated.Layout, error) {
	switch how {
	case shareFully:
		return b.tableLayout(ctx, args)
	case sharePrecisely:
		return b.preciseLayout(ctx, args)
	case shareEvenly:
		layout, err := b.preciseLayout(ctx, args)
		layout.Spreads = false
		return layout, err
	default:
		return stated.Layout{Places: 1, Copies: 1, RowsMax: 1}, nil
	}
}

// StreamPlaces is [Brain.Places] for the tasks of a stream, whose rows it does not read.
func (b *Brain) StreamPlaces(ctx context.Context, table Stream, request []byte) (_ int, err error) {
	defer b.client.conn.Closing(ctx, &err)
	_, args, err := b.parse(request)
	if err != nil {
		return 0, err
	}

	layout, err := b.layoutFor(ctx, args, b.sharingOf(&table))
	if err != nil {
		return 0, err
	}
	return layout.Rows(), nil
}

// tableLayout returns the layout of [shareFully].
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

// preciseLayout returns the layout of [sharePrecisely].
func (b *Brain) preciseLayout(ctx context.Context, args abi.Args) (stated.Layout, error) {
	layout, err := b.tableLayout(ctx, args)
	if err != nil || layout.Alone() {
		return layout, err
	}

	// The rows of a linear Plan have the error of a single question. A Brain that bootstraps measures
	// its error, and states none in advance.
	many, err := b.deriveMany(ctx, args)
	if err != nil || !many.key.many || !b.roundsScores() {
		return layout, err
	}

	if b.limitsOf(many, args) != nil {
		layout.Spreads = true
		return layout, nil
	}

	one, err := b.derive(ctx, args)
	if err != nil {
		return stated.Layout{}, err
	}
	alone, err := b.grids(ctx, one, args)
	if err != nil {
		return stated.Layout{}, err
	}
	compiled, err := b.constants(ctx, args, many)
	if err != nil {
		return stated.Layout{}, err
	}
	return stated.Near(alone, b.reruns(), b.manifest, args, compiled)
}

// limitsOf returns the limits of the error that decide a Plan's copies, or nil.
func (b *Brain) limitsOf(d *derived, args abi.Args) map[string]float64 {
	if !d.key.many {
		return nil
	}
	return b.texts.ErrorLimitsFor(args)
}
