package client

import (
	"context"
	"errors"
	"slices"

	"github.com/cerberus-host/cerberus/proofs/typed"
)

// errWithdrawn stops the payment for a task whose rows have all been withdrawn.
var errWithdrawn = errors.New("the rows were withdrawn")

// skip returns the part for a number of rows that were withdrawn.
func skip(rows int) part {
	return func(context.Context) ([]RowAnswer, error) {
		return slices.Repeat([]RowAnswer{{Err: ErrNotAsked}}, rows), nil
	}
}

// allWithdrawn reports whether [Stream.Withdrawn] applies to each of some rows.
func (p *publicStream) allWithdrawn(rows []*streamRow) bool {
	isWanted := func(row *streamRow) bool { return !p.withdrawn(row.index) }
	return p.withdrawn != nil && !slices.ContainsFunc(rows, isWanted)
}

// payingFor returns the Brain that pays for the task of some rows, unless all have been withdrawn.
// A task has the same price for any number of rows.
func (p *publicStream) payingFor(rows []*streamRow) *Brain {
	b := *p.brain
	b.payment.Budget = guardedBudget{b.payment.budget(), func() bool { return p.allWithdrawn(rows) }}
	return &b
}

// A guardedBudget refuses the payment for rows that were withdrawn.
type guardedBudget struct {
	Budget

	withdrawn func() bool
}

// Take implements [Budget].
func (g guardedBudget) Take(amount typed.Amount) error {
	if g.withdrawn() {
		return errWithdrawn
	}
	return g.Budget.Take(amount)
}
