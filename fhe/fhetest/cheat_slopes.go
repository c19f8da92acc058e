package fhetest

import (
	"fmt"
	"math/big"
	"math/cmplx"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/rns"
)

// plainRun has the slots of every register and constant of a Plan, computed without any rounding.
type plainRun struct {
	embedding

	plan            *fhe.Plan
	regs, constants [][]complex128
	scales          []fhe.Scale
}

func runPlain(c *fhe.Compiled, inputs map[string][]float64) (*plainRun, error) {
	plan := c.Plan
	r := &plainRun{
		embedding: newEmbedding(plan.Params.N()), plan: plan,
		regs: make([][]complex128, plan.Registers), scales: make([]fhe.Scale, plan.Registers),
	}

	for _, in := range plan.Inputs {
		if in.Packing != abi.PackSlots || len(inputs[in.Name]) != in.Length {
			return nil, fmt.Errorf("%w: input %q must have %d values in slots", fhe.ErrOperand, in.Name,
				in.Length)
		}
		r.input(in, inputs[in.Name])
	}

	for i, k := range plan.Constants {
		slots, err := r.decode(k, c.Encoded[i])
		if err != nil {
			return nil, err
		}
		r.constants = append(r.constants, slots)
	}

	for _, s := range plan.Steps {
		r.regs[s.Out], r.scales[s.Out] = r.step(s), s.Scale
	}

	return r, nil
}

func (r *plainRun) input(in fhe.PlanInput, values []float64) {
	for k := range in.Count {
		slots := make([]complex128, len(r.powers))
		for slot := range slots {
			element := k*in.Period + in.Spread.Element(slot%in.Period)
			if element < len(values) {
				slots[slot] = complex(values[element], 0)
			}
		}
		r.regs[int(in.Reg)+k], r.scales[int(in.Reg)+k] = slots, in.Scale
	}
}

func (r *plainRun) decode(k fhe.PlanConstant, encoded fhe.Poly) ([]complex128, error) {
	basis, err := rns.NewBasis(r.plan.Params.Moduli(k.Level))
	if err != nil {
		return nil, err
	}

	coeffs, residues := make([]float64, len(r.roots)), make([]uint64, k.Level+1)
	scale := floatOf(k.Scale)
	for i := 0; i < len(coeffs); i += len(r.powers) / k.Period {
		for limb := range residues {
			residues[limb] = encoded.Limbs[limb][i]
		}

		whole, err := basis.Reconstruct(residues)
		if err != nil {
			return nil, err
		}
		value, _ := new(big.Float).SetInt(whole).Float64()
		coeffs[i] = value / scale
	}

	return r.slots(coeffs), nil
}

func floatOf(s fhe.Scale) float64 {
	value, _ := s.Float().Float64()

	return value
}

func (r *plainRun) step(s fhe.Step) []complex128 {
	if s.Op == fhe.StepRotate || s.Op == fhe.StepRotateExtended {
		return r.rotated(r.regs[s.A], s.Galois, 1)
	}

	out, slope := make([]complex128, len(r.powers)), r.slopeOfA(s)
	for slot, a := range r.regs[s.A] {
		out[slot] = a * slope(slot)

		switch s.Op { //nolint:exhaustive // the others add nothing
		case fhe.StepAdd:
			out[slot] += r.regs[s.B][slot]
		case fhe.StepSub:
			out[slot] -= r.regs[s.B][slot]
		case fhe.StepAddConst:
			out[slot] += r.constants[s.Const][slot]
		}
	}

	return out
}

// rotated applies a Galois element, or undoes it if the direction is -1.
func (r *plainRun) rotated(slots []complex128, galois uint64, direction int) []complex128 {
	by, conjugates := r.rotation(galois)
	out := make([]complex128, len(slots))
	for slot := range out {
		out[slot] = slots[(slot+direction*by)&(len(slots)-1)]
		if conjugates {
			out[slot] = cmplx.Conj(out[slot])
		}
	}

	return out
}

// slopeOfA returns the derivative of each slot of a step's result by that of its first operand.
func (r *plainRun) slopeOfA(s fhe.Step) func(slot int) complex128 {
	switch s.Op {
	case fhe.StepNeg:
		return everywhere(-1)
	case fhe.StepMulInt:
		return everywhere(float64(s.Int) * floatOf(r.scales[s.A]) / floatOf(s.Scale))
	case fhe.StepMulConst:
		return slotsOf(r.constants[s.Const])
	case fhe.StepTensor:
		return slotsOf(r.regs[s.B])
	default:
		return everywhere(1)
	}
}

func everywhere(x float64) func(int) complex128 {
	return func(int) complex128 { return complex(x, 0) }
}

func slotsOf(slots []complex128) func(int) complex128 {
	return func(slot int) complex128 { return slots[slot] }
}

// slopes returns the derivatives of a weighted sum of an output's slots by every slot of every
// register. They are nil for a register that the output does not depend on.
func (r *plainRun) slopes(output fhe.Reg, weights []complex128) [][]complex128 {
	slopes := make([][]complex128, r.plan.Registers)
	slopes[output] = weights

	pass := func(to fhe.Reg, from []complex128, slope func(int) complex128) {
		if slopes[to] == nil {
			slopes[to] = make([]complex128, len(from))
		}
		for slot, weight := range from {
			slopes[to][slot] += weight * slope(slot)
		}
	}

	for _, s := range slices.Backward(r.plan.Steps) {
		from := slopes[s.Out]
		if from == nil {
			continue
		}

		switch s.Op { //nolint:exhaustive // the others have one operand, and move no slot
		case fhe.StepRotate, fhe.StepRotateExtended:
			from = r.rotated(from, s.Galois, -1)
		case fhe.StepAdd:
			pass(s.B, from, everywhere(1))
		case fhe.StepSub:
			pass(s.B, from, everywhere(-1))
		case fhe.StepTensor:
			pass(s.B, from, slotsOf(r.regs[s.A]))
		}
		pass(s.A, from, r.slopeOfA(s))
	}

	return slopes
}
