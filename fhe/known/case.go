package known

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// Case is a Plan with operands.
type Case struct {
	// Name is unique and stable: known answers are filed under it.
	Name     string
	Compiled *fhe.Compiled
	// Keys hold exactly the keys that the Plan needs; nil if it needs none.
	Keys   *fhe.KeySet
	Inputs []fhe.Ciphertext
}

// NewCase makes operands for a Plan. seed tells apart sets of inputs.
func NewCase(name string, b *PlanBuilder, seed uint64) (Case, error) {
	p := b.Plan.Params
	c := Case{Name: p.Name() + "/" + name, Compiled: b.Compiled()}
	if err := b.Plan.Check(); err != nil {
		return c, fmt.Errorf("case %s: %w", c.Name, err)
	}
	var err error
	if need := b.Plan.KeyNeed(); !need.IsEmpty() {
		if c.Keys, err = UniformKeys(p, need); err != nil {
			return c, fmt.Errorf("case %s: %w", c.Name, err)
		}
	}
	if c.Inputs, err = UniformInputs(b.Plan, seed); err != nil {
		return c, fmt.Errorf("case %s: %w", c.Name, err)
	}
	return c, nil
}

// Execute loads a case into an engine and runs it.
func (c Case) Execute(ctx context.Context, e fhe.Engine, opts fhe.RunOptions,
) ([]fhe.Ciphertext, error) {
	plan, err := e.LoadPlan(ctx, c.Compiled)
	if err != nil {
		return nil, fmt.Errorf("load plan: %w", err)
	}
	var keys fhe.LoadedKeys
	if c.Keys != nil {
		if keys, err = e.LoadKeys(ctx, c.Keys); err != nil {
			return nil, fmt.Errorf("load keys: %w", err)
		}
	}
	return fhe.Execute(ctx, plan, keys, c.Inputs, opts)
}

// HalfBits and WideBits are scales for inputs of hand-written Plans, as powers of two: the
// product of two of the first fits below the first prime and can be rescaled, one of the
// second can be rescaled by itself.
func HalfBits(p *fhe.Params) int {
	if p.Forests() { // The first prime has just under four bits more than the others.
		return (p.ScaleBits() + 2) / 2
	}
	return (p.ScaleBits() + 4) / 2
}

// WideBits is described at [HalfBits].
func WideBits(p *fhe.Params) int { return p.ScaleBits() + 3 }

// StepsCase is a Plan with every kind of step that works on ciphertexts as they are at one level,
// on fresh operands and on results, with shared and own digits.
func StepsCase(p *fhe.Params, level int) (Case, error) {
	b, err := StepsPlan(p, level)
	if err != nil {
		return Case{}, err
	}
	return NewCase(fmt.Sprintf("steps-%d", level), b, 0)
}

// StepsPlan is the Plan of [StepsCase].
func StepsPlan(p *fhe.Params, level int) (*PlanBuilder, error) {
	half := HalfBits(p)
	b := NewPlanBuilder(p, abi.PackSlots)
	x, y := b.Input(level, half), b.Input(level, half)
	factor, err := UniformPoly(p.N(), p.Moduli(level), 1<<34)
	if err != nil {
		return nil, err
	}
	term, err := UniformPoly(p.N(), p.Moduli(level), 1<<35)
	if err != nil {
		return nil, err
	}
	times, err := b.Constant(factor, fhe.ScaleOfBits(half))
	if err != nil {
		return nil, err
	}
	plus, err := b.Constant(term, fhe.ScaleOfBits(half))
	if err != nil {
		return nil, err
	}
	b.Output(b.Binary(fhe.StepSub, x, y))
	b.Output(b.Do(fhe.Step{Op: fhe.StepAddConst, A: b.Unary(fhe.StepNeg, x), Const: plus}))
	b.Output(b.Do(fhe.Step{Op: fhe.StepMulInt, A: y, Int: -(1<<62 - 1)}))
	scaled := b.Do(fhe.Step{Op: fhe.StepMulConst, A: x, Const: times})
	left, right := p.GaloisElement(1), p.GaloisElement(-1)
	conjugate := 2*uint64(p.N()) - 1
	b.Output(b.Rotate(x, fhe.NoReg, left))
	digits := b.Unary(fhe.StepDecompose, scaled)
	b.Output(b.Binary(fhe.StepAdd, b.Rotate(scaled, digits, left), b.Rotate(scaled, digits, right)))
	b.Output(b.Rotate(scaled, digits, conjugate))
	tensor := b.Binary(fhe.StepTensor, x, y)
	square := b.Binary(fhe.StepTensor, y, y)
	sum := b.Binary(fhe.StepSub, b.Binary(fhe.StepAdd, tensor, square), b.Unary(fhe.StepNeg, square))
	relin := b.Unary(fhe.StepRelin, sum)
	b.Output(relin)
	if level > 0 {
		b.Output(b.Do(fhe.Step{Op: fhe.StepDrop, A: scaled}))
		b.Output(b.Unary(fhe.StepRescale, relin))
		b.Output(b.Unary(fhe.StepRelin, b.Unary(fhe.StepRescale, sum)))
		wide := b.Unary(fhe.StepRescale, b.Input(level, WideBits(p)))
		b.Output(b.Unary(fhe.StepRelin, b.Binary(fhe.StepTensor, wide, wide)))
		b.Output(wide)
	}
	return b, nil
}

// ExtendedCase is a Plan with every kind of step that takes or makes extended registers at one
// level, on fresh operands and on results, with shared and own digits.
func ExtendedCase(p *fhe.Params, level int) (Case, error) {
	b, err := ExtendedPlan(p, level)
	if err != nil {
		return Case{}, err
	}
	return NewCase(fmt.Sprintf("extended-%d", level), b, 0)
}

// ExtendedPlan is the Plan of [ExtendedCase].
func ExtendedPlan(p *fhe.Params, level int) (*PlanBuilder, error) {
	half := HalfBits(p)
	b := NewPlanBuilder(p, abi.PackSlots)
	x, y := b.Input(level, half), b.Input(level, half)
	factor, err := UniformPoly(p.N(), p.ModuliExtended(level), 1<<36)
	if err != nil {
		return nil, err
	}
	times, err := b.ExtendedConstant(factor, fhe.ScaleOfBits(half))
	if err != nil {
		return nil, err
	}
	scaled := func(a fhe.Reg) fhe.Reg {
		return b.Do(fhe.Step{Op: fhe.StepMulConst, A: a, Const: times})
	}
	reduced := func(a fhe.Reg) { b.Output(b.Unary(fhe.StepModDown, a)) }
	left, right := p.GaloisElement(1), p.GaloisElement(-1)
	digits := b.Unary(fhe.StepDecompose, x)
	one, two := b.RotateExtended(x, digits, left), b.RotateExtended(x, digits, right)
	wide := b.Unary(fhe.StepExtend, y)
	reduced(one)
	reduced(wide)
	reduced(b.RotateExtended(y, fhe.NoReg, 2*uint64(p.N())-1))
	sum := b.Binary(fhe.StepSub, b.Binary(fhe.StepAdd, scaled(one), scaled(two)), scaled(wide))
	again := b.RotateExtended(sum, fhe.NoReg, left)
	reduced(b.Binary(fhe.StepAdd, again, b.Unary(fhe.StepNeg, sum)))
	b.Output(b.Rotate(b.Unary(fhe.StepModDown, again), fhe.NoReg, left))
	return b, nil
}

// invariantCase is the case of a set with [fhe.Params.Invariant]. It multiplies at every level, and
// adds a linear term at every other one.
func invariantCase(p *fhe.Params) (Case, error) {
	b := NewPlanBuilder(p, abi.PackSlots)
	x := b.Input(p.MaxLevel(), p.ScaleBits())
	for level := p.MaxLevel(); level > 0; level-- {
		y := b.Binary(fhe.StepTensor, x, b.Unary(fhe.StepNeg, x))
		linear := b.Do(fhe.Step{Op: fhe.StepMulInt, A: x, Int: -(1<<62 - 1)})
		b.scales[linear], b.Plan.Steps[len(b.Plan.Steps)-1].Scale = b.Scale(y), b.Scale(y)
		if y = b.Unary(fhe.StepRelin, y); level%2 == 1 {
			y = b.Binary(fhe.StepAdd, y, linear)
		}
		x = b.Unary(fhe.StepRescale, y)
	}
	b.Output(x)
	return NewCase("products", b, 0)
}
