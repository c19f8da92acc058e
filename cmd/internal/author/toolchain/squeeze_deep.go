package toolchain

import (
	"fmt"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
)

// squeezedDeep describes the Plan of a set for bootstrapping, which is too large to compile once
// for each pass. The result has one row, and no baseline, ratio or precision.
func squeezedDeep(
	program *fhe.Program, model fhe.Model, options squeeze.Options, o SqueezeOptions,
) (*SqueezedPlan, error) {
	compiled, err := squeeze.CompileWith(program, model, encode.New(), options)
	if err != nil {
		return nil, err
	}
	c := squeeze.Count(compiled.Plan)
	p := &SqueezedPlan{Program: program, Plan: compiled.Plan, Digest: compiled.Plan.Digest()}
	p.Rows = []SqueezedRow{{
		Name: "squeezed", Params: program.Params.Name(), FHE: c.Steps(),
		Variant: squeeze.Variant{Counters: c},
	}}
	if o.Time != nil {
		p.Squeezed.RunTime, err = o.Time(compiled)
	}
	return p, err
}

// writeDeep renders the result of squeezedDeep.
func (p *SqueezedPlan) writeDeep(t *columns, full bool) {
	seconds := func(us int64) string {
		if us == 0 {
			return "-"
		}
		return fmt.Sprintf("%.1f s of a core", float64(us)/1e6)
	}
	row := p.Rows[0]
	c := row.Counters
	t.head(argumentsText(p.Args), "FHE steps", "bootstraps", "relin", "rotate", "hoisted", "products",
		"rescale", "keys", "key set")
	t.row(row.Name, fmt.Sprintf("%.1f", row.FHE), c.Bootstraps, c.Relinearisations, c.Rotations,
		c.HoistedRotations, c.CiphertextProducts+c.PlaintextProducts, c.Rescales, c.Keys,
		quantity(c.KeyBytes))
	t.head("", "sent", "received", "registers", "constants", "predicted run", "measured")
	t.row(row.Name, quantity(c.InputBytes), quantity(c.OutputBytes), quantity(c.RegisterBytes),
		quantity(c.ConstantBytes), seconds(p.Squeezed.RunUS), seconds(p.Squeezed.MeasuredUS))
	t.flush()
	t.out.WriteString("Bootstrapping has no error bound and no proof. Use --without to see what a " +
		"pass saves.\n")
	if full {
		fmt.Fprintf(t.out, "\n%s\n%s", p.Program.Text(), p.Plan.Text())
	}
}
