package toolchain

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/registry"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/planmem"
	"github.com/cerberus-host/cerberus/internal/stated"
)

// wordBytes is the memory of a residue.
const wordBytes = 8

// costs runs the entry points and adds up memory.
func (c *checker) costs(ctx context.Context, module *runtime.Module, p *CheckedPlan) error {
	v := p.variant
	plan := v.Compiled.Plan
	prog, err := replayed(ctx, c, module, func(m *runtime.Module) (*fhe.Program, error) {
		return m.RunInfer(ctx, v.Args)
	})
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err == nil && !prog.Digest().Equal(v.ProgramDigest) && c.report.Refused:
		c.add(unstable(v, prog))
	}
	host := c.last
	p.Gas.Infer, p.Gas.Steps = host.Gas, host.Recorded
	twin, err := fhe.NewTwin(v.Program, c.model)
	if err != nil {
		return err
	}
	if c.programs[p.Args] == nil {
		bounds, err := c.clientErrors(v)
		if err != nil {
			return err
		}
		c.programs[p.Args] = &plainProgram{
			Compiled: fhe.Compiled{FactorMax: v.Compiled.FactorMax, Relaxed: v.Compiled.Relaxed},
			module:   module, twin: twin, bounds: bounds, recipe: knownRecipe(c.file),
			honest: c.honestErrors(v.Args, v.Noise),
		}
		if c.options.OnPlan != nil {
			c.options.OnPlan(c.summary(v))
		}
	}
	if stated.AgainstFormula(c.report.manifest) {
		p.Errors = c.outputErrors(v)
	}
	client := c.sample(ctx, v.Args, p)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if c.face != nil {
		return c.sealedCosts(module.Manifest(), p, client)
	}
	if plan.Params.Bootstraps() {
		p.NodeMemoryBytes = host.MemoryBytes + planmem.Run(plan)
		p.ClientMemoryBytes = client + planmem.Rerun(plan)
		return nil
	}
	loaded, err := c.engine.LoadPlan(ctx, v.Compiled)
	if err != nil {
		return fmt.Errorf("load Plan: %w", err)
	}
	keys := planmem.Keys(plan)
	// A loaded key has both polynomials; while it is made, one of them is a seed.
	p.NodeMemoryBytes = host.MemoryBytes + loaded.Bytes() + 2*keys + v.PeakBytes
	p.ClientMemoryBytes = client + plan.Cost().EncodedBytes + keys + inputMemory(plan)
	if c.options.Advise == nil || v.NeedsRerun {
		return nil
	}
	a, err := c.options.Advise(plan)
	if err != nil {
		return fmt.Errorf("advise: %w", err)
	}
	p.Attested = &a
	return nil
}

// unstable is the reason for a module whose infer records different Programs in different runs.
func unstable(v *registry.Variant, prog *fhe.Program) Reason {
	r, _ := newReason(v.Args.String(), fmt.Errorf("%w: Programs %s and %s", registry.ErrUnstable,
		v.ProgramDigest.Short(), prog.Digest().Short()))
	return r
}

// inputMemory returns the memory of a task's ciphertexts.
func inputMemory(p *fhe.Plan) int64 {
	total := int64(0)
	for _, in := range p.Inputs {
		total += 2 * int64(in.Count) * int64(in.Level+1) * int64(p.Params.N()) * wordBytes
	}
	return total
}
