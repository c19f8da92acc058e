package known

import (
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// Operation is an operation on ciphertexts that benchmarks time by how much longer a Plan takes
// that does it more often. This excludes the fixed overhead of a run.
type Operation struct {
	Name string
	// Do appends it to a Plan and returns its result.
	Do func(b *PlanBuilder, x, y fhe.Reg) fhe.Reg
}

// Operations are those with a key switch.
func Operations() []Operation {
	return []Operation{
		{"MulRelin", func(b *PlanBuilder, x, y fhe.Reg) fhe.Reg {
			return b.Unary(fhe.StepRelin, b.Binary(fhe.StepTensor, x, y))
		}},
		{"Rotate", func(b *PlanBuilder, x, _ fhe.Reg) fhe.Reg {
			return b.Rotate(x, fhe.NoReg, b.Plan.Params.GaloisElement(1))
		}},
	}
}

// Rescale is the one that follows most products. It takes a level, so it cannot be repeated.
func Rescale() Operation {
	return Operation{"Rescale", func(b *PlanBuilder, x, _ fhe.Reg) fhe.Reg {
		return b.Unary(fhe.StepRescale, x)
	}}
}

// Repeated is a Plan that does the operation a number of times at the top level and adds the
// results up.
func (o Operation) Repeated(p *fhe.Params, times int) (Case, error) {
	b, half := NewPlanBuilder(p, abi.PackSlots), HalfBits(p)
	x, y := b.Input(p.MaxLevel(), half), b.Input(p.MaxLevel(), half)
	sum := o.Do(b, x, y)
	for range times - 1 {
		sum = b.Binary(fhe.StepAdd, sum, o.Do(b, x, y))
	}
	b.Output(sum)
	return NewCase(fmt.Sprintf("%s-%d", o.Name, times), b, 1)
}
