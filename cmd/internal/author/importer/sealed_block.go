package importer

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/sealing"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
)

// A sealed Brain gets a second Plan, for a block of rows. One row whose values overflow would spoil
// all others, so only the importer adds it: it has bounded every value for every request.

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
	if errors.Is(err, fhe.ErrLimit) || err == nil && sealing.RowTooLarge(plan.Cost()) {
		d.block = true
		return nil
	}
	return err
}

// addDeployed is [draft.addPlan] for a Plan that the search has compiled.
func (d *draft) addDeployed(out deployment, costs spec.Costs) error {
	p, err := sealing.Brain{Manifest: d.manifest, Program: out.program}.Describe(out.compiled)
	if errors.Is(err, blind.ErrLength) {
		return spec.Problem{What: err.Error(), Try: "use fewer --answer-bits"}
	}
	if err != nil {
		return fmt.Errorf("%w: %w", spec.ErrModel, err)
	}
	d.addPlan(p, &costs)
	return nil
}

// addBlock adds the Plan for a block to a sealed draft that has the Plan for one row.
func (job *Job) addBlock(ctx context.Context, d *draft) error {
	job.options.Progress("compiling for blocks of rows")
	block := *d
	block.block = true
	out, err := price(ctx, &block)
	if sealing.BeyondLimits(err) {
		d.notes = append(d.notes, "the model is too wide or too deep for blocks, so members answer a "+
			"table row by row")
		return nil
	}
	if err == nil && job.options.Price != nil {
		err = job.options.Price(out.compiled, &out.costs)
	}
	if err != nil {
		return err
	}
	return d.addDeployed(out, out.costs)
}
