package draft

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
func (d *Draft) dropLargeRow(ctx context.Context) error {
	if !d.Forest || d.Block || len(d.Model) <= largeModel {
		return nil
	}

	plan, err := Interruptible(ctx, func() (*fhe.Plan, error) {
		p, blob, options, err := d.Program()
		if err != nil {
			return nil, err
		}
		return squeeze.Preview(p, blob, options)
	})
	if errors.Is(err, fhe.ErrLimit) || err == nil && sealing.RowTooLarge(plan.Cost()) {
		d.Block = true
		return nil
	}

	return err
}

// addDeployed is [Draft.AddPlan] for a Plan that the search has compiled.
func (d *Draft) addDeployed(out Deployment, costs spec.Costs) error {
	p, err := sealing.Brain{Manifest: d.Manifest, Program: out.program}.Describe(out.Compiled)
	if errors.Is(err, blind.ErrLength) {
		return spec.Problem{What: err.Error(), Try: "use fewer --answer-bits"}
	}
	if err != nil {
		return fmt.Errorf("%w: %w", spec.ErrModel, err)
	}
	d.AddPlan(p, &costs)
	return nil
}

// addBlock adds the Plan for a block to a sealed draft that has the Plan for one row.
func (job *Job) addBlock(ctx context.Context, d *Draft) error {
	job.Options.Progress("compiling for blocks of rows")
	block := *d
	block.Block = true
	out, err := price(ctx, &block)
	if sealing.BeyondLimits(err) {
		d.Notes = append(d.Notes, "the model is too wide or too deep for blocks, so members answer a "+
			"table row by row")
		return nil
	}

	if err == nil && job.Options.Price != nil {
		err = job.Options.Price(out.Compiled, &out.Costs)
	}
	if err != nil {
		return err
	}
	return d.addDeployed(out, out.Costs)
}
