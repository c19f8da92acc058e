package yardstick

import (
	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/known"
)

// Repeats is by how many operations the longer of two Plans exceeds the shorter one. Their
// difference in time is that of these operations, without the fixed cost of a run.
const Repeats = 8

// Operation is work at which both an engine and Lattigo's evaluator can be timed.
type Operation struct {
	Name string
	// Run does the operation in Lattigo's evaluator.
	Run func(*Yardstick) error

	// prepare makes the operands. do appends the operation at the top level, on transformed
	// operands, which is the form that Lattigo's evaluator keeps.
	prepare func(b *known.PlanBuilder, x, y fhe.Reg) (fhe.Reg, fhe.Reg)
	do      func(b *known.PlanBuilder, x, y fhe.Reg) fhe.Reg
}

// Operations returns MulRelin, Rotate and Rescale.
func Operations() []Operation {
	mulRelin := func(b *known.PlanBuilder, x, y fhe.Reg) fhe.Reg {
		return b.Unary(fhe.StepRelin, b.Binary(fhe.StepTensor, x, y))
	}
	rotate := func(b *known.PlanBuilder, x, _ fhe.Reg) fhe.Reg {
		return b.Rotate(x, fhe.NoReg, b.Plan.Params.GaloisElement(1))
	}
	rescale := func(b *known.PlanBuilder, x, _ fhe.Reg) fhe.Reg {
		return b.Unary(fhe.StepRescale, x)
	}

	fresh := func(_ *known.PlanBuilder, x, y fhe.Reg) (fhe.Reg, fhe.Reg) { return x, y }
	product := func(b *known.PlanBuilder, x, y fhe.Reg) (fhe.Reg, fhe.Reg) {
		return mulRelin(b, x, y), y
	}

	return []Operation{
		{Name: "MulRelin", Run: (*Yardstick).MulRelin, prepare: fresh, do: mulRelin},
		{Name: "Rotate", Run: (*Yardstick).Rotate, prepare: fresh, do: rotate},
		{Name: "Rescale", Run: (*Yardstick).Rescale, prepare: product, do: rescale},
	}
}

// Plan returns a Plan that does the operation count times. Every such Plan adds up the same number
// of results, rotates the sum, and has one further product, so that all need the same keys.
func (o Operation) Plan(p *fhe.Params, count int) *known.PlanBuilder {
	return o.PlanAt(p, count, known.HalfBits(p))
}

// PlanAt is [Operation.Plan] with operands at the scale 2^scaleBits.
func (o Operation) PlanAt(p *fhe.Params, count, scaleBits int) *known.PlanBuilder {
	b := known.NewPlanBuilder(p, abi.PackSlots)
	x, y := o.prepare(b, b.Input(p.MaxLevel(), scaleBits), b.Input(p.MaxLevel(), scaleBits))

	results := make([]fhe.Reg, count)
	for i := range results {
		results[i] = o.do(b, x, y)
	}

	sum := results[0]
	for i := range Repeats {
		sum = b.Binary(fhe.StepAdd, sum, results[(i+1)%count])
	}
	b.Output(b.Rotate(sum, fhe.NoReg, p.GaloisElement(1)))

	z := b.Input(0, known.HalfBits(p))
	b.Output(b.Unary(fhe.StepRelin, b.Binary(fhe.StepTensor, z, z)))
	return b
}
