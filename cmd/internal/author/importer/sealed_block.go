package importer

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/planmem"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
)

// A sealed Brain gets a second Plan, for a block of rows. One row whose values overflow would spoil
// all others, so only the importer adds it: it has bounded every value for every request.

// rowMemoryMax is the most --memory-bytes that a forest's Plan for one row may need. Few members
// could run a larger one, so the Brain answers single rows as blocks.
const rowMemoryMax = 16e9

// memberBytes returns the --memory-bytes with which a member runs a Plan. It has two fifths of them
// for a run, and as much for one client's keys and for the constants, before and after loading.
func memberBytes(cost fhe.PlanCost, keyBytes int64) int64 {
	const fifths, step = 5, 100e6
	need := fifths * max(2*cost.EncodedBytes+keyBytes, cost.Peak) / 2
	return (need/step + 1) * step
}

// dropLargeRow gives up a forest's Plan for one row if that needs too much memory.
func (d *draft) dropLargeRow(ctx context.Context) error {
	if !d.forest || d.block || len(d.model) <= largeModel {
		return nil
	}
	plan, err := interruptible(ctx, func() (*fhe.Plan, error) {
		p, blob, options, err := d.program()
		if err != nil {
			return nil, err
		}
		return squeeze.Preview(p, blob, options)
	})
	if errors.Is(err, fhe.ErrLimit) ||
		err == nil && memberBytes(plan.Cost(), plan.Cost().KeyBytes) > rowMemoryMax {
		d.block = true
		return nil
	}
	return err
}

// addFace adds the face of a compiled Plan to a sealed draft, and completes the Plan's costs.
func (d *draft) addFace(out deployment, costs *Costs) (*blind.Scheme, error) {
	f, scheme, err := toolchain.FaceOf(d.manifest, out.program, out.compiled)
	if errors.Is(err, blind.ErrLength) {
		return nil, Problem{err.Error(), "use fewer --answer-bits"}
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrModel, err)
	}
	plan := toolchain.PlanRow
	if f.IsBlock() {
		plan = toolchain.PlanBlock
	}
	d.faces, d.report.Plans = append(d.faces, f), append(d.report.Plans, plan)
	// With less room than for the loaded keys, a member would load them again for every question.
	costs.MemberBytes = memberBytes(out.compiled.Plan.Cost(), 2*planmem.Keys(out.compiled.Plan))
	costs.Rows = scheme.Rows()
	costs.ProvenBits, costs.ProveUS = 0, 0
	if f.IsBlock() {
		costs.DownloadBytes = int64(scheme.AnswerBytes())
	}
	return scheme, nil
}

// addBlock adds the Plan for a block to a sealed draft that has the Plan for one row.
func (s *search) addBlock(ctx context.Context, d *draft) error {
	s.options.Progress("compiling for blocks of rows")
	block := *d
	block.block = true
	out, err := price(ctx, &block)
	if errors.Is(err, fhe.ErrLimit) || errors.Is(err, fhe.ErrDepth) {
		d.notes = append(d.notes, "the model is too wide or too deep for blocks, so members answer a "+
			"table row by row")
		return nil
	}
	if err == nil && s.options.Price != nil {
		err = s.options.Price(out.compiled, &out.costs)
	}
	if err != nil {
		return err
	}
	d.report.Block = &out.costs
	_, err = d.addFace(out, d.report.Block)
	return err
}
