package fhe

import "slices"

// wordBytes is the memory of one residue.
const wordBytes = 8

// LastUses returns, for every register, the index of the last step that reads it,
// len(Steps) if an output reads it, and -1 if nothing does. An engine may free a register
// after that step. The Plan must be valid.
func (p *Plan) LastUses() []int {
	last := make([]int, p.Registers)
	for r := range last {
		last[r] = -1
	}
	for i, s := range p.Steps {
		last[s.A] = i
		if s.B != NoReg {
			last[s.B] = i
		}
	}
	for _, o := range p.Outputs {
		last[o.Reg] = len(p.Steps)
	}
	return last
}

// Extended reports for every register whether it is extended (see [Reg]). The Plan must be valid.
func (p *Plan) Extended() []bool {
	out := make([]bool, p.Registers)
	for _, s := range p.Steps {
		switch s.Op { //nolint:exhaustive // the other kinds neither take nor make extended registers
		case StepExtend, StepRotateExtended:
			out[s.Out] = true
		case StepAdd, StepSub, StepNeg, StepMulConst:
			out[s.Out] = out[s.A]
		}
	}
	return out
}

// Cost counts the Plan's steps and sizes. The Plan must be valid. ModDowns are the divisions by P
// that are steps of their own. Depth is the number of levels between the highest input and the
// lowest output, counting only the levels of a Program and adding those that bootstraps restore.
// InputBytes and OutputBytes are those of the canonical blobs, inputs seeded;
// KeyBytes those of a key set with exactly the Plan's keys, made for the levels at which it uses
// them. Peak is the largest memory of the registers that are in use at once, with 8 bytes per
// residue, if each is freed after its last use; EncodedBytes is the memory of the encoded
// constants. Engines need more while a step runs. With [Params.Invariant], Peak counts an input
// from its first use, and the result of a [StepDrop] shares the limbs of its operand.
func (p *Plan) Cost() PlanCost {
	c := PlanCost{Peak: p.peak()}
	for _, s := range p.Steps {
		if counter := c.counter(s.Op); counter != nil {
			*counter++
		}
		if s.Op == StepLift && s.Galois == LiftUpElement {
			c.Depth += BootstrapCeiling - BootstrapFloor
		}
	}
	top, bottom := 0, p.Params.MaxLevel()
	for _, in := range p.Inputs {
		top = max(top, in.Level)
		c.InputBytes += CiphertextBytes(p.Params, in.Packing, in.Length, in.Level, true)
	}
	for _, o := range p.Outputs {
		bottom = min(bottom, o.Level)
		c.OutputBytes += CiphertextBytes(p.Params, o.Packing, o.Length, o.Level, false)
	}
	if p.Params.Bootstraps() {
		bottom = min(top, BootstrapFloor)
	}
	c.Depth += top - bottom
	c.KeyBytes = p.KeyNeed().Bytes(p.Params)
	for _, k := range p.Constants {
		limbs, length := k.Shape(p.Params)
		c.EncodedBytes += wordBytes * int64(limbs*length)
	}
	return c
}

// counter returns the count that a step of that kind belongs to; drops cost nothing.
func (c *PlanCost) counter(op StepOp) *int {
	switch op {
	case StepAdd, StepSub, StepNeg, StepAddConst:
		return &c.Adds
	case StepMulConst:
		return &c.MulConsts
	case StepMulInt, StepExtend:
		return &c.MulInts
	case StepTensor:
		return &c.Tensors
	case StepRelin:
		return &c.Relins
	case StepRescale:
		return &c.Rescales
	case StepDecompose:
		return &c.Decompositions
	case StepRotate, StepRotateExtended:
		return &c.Rotations
	case StepModDown:
		return &c.ModDowns
	default:
		return nil
	}
}

func (p *Plan) polyMemory(limbs int) int64 {
	return int64(p.Params.N()) * int64(limbs) * wordBytes
}

// peak replays the Plan's register use.
func (p *Plan) peak() int64 {
	if p.Params.Invariant() {
		return p.polyMemory(p.peakLimbs())
	}
	last := p.LastUses()
	size := make([]int64, p.Registers)
	degree2, extended := make([]bool, p.Registers), p.Extended()
	live := int64(0)
	free := func(r Reg, step int) {
		if r != NoReg && last[r] <= step {
			live -= size[r]
			size[r] = 0
		}
	}
	for _, in := range p.Inputs {
		for k := range in.Count {
			size[in.Reg+Reg(k)] = 2 * p.polyMemory(in.Level+1)
			live += 2 * p.polyMemory(in.Level+1)
		}
	}
	most := live
	for i, s := range p.Steps {
		switch s.Op {
		case StepTensor:
			degree2[s.Out] = true
		case StepRelin, StepDecompose, StepRotate, StepRotateExtended:
		default:
			degree2[s.Out] = degree2[s.A]
		}
		switch {
		case s.Op == StepDecompose:
			limbs := s.Level + 1 + p.Params.PCount()
			size[s.Out] = int64(p.Params.Digits(s.Level)) * p.polyMemory(limbs)
		case degree2[s.Out]:
			size[s.Out] = 3 * p.polyMemory(s.Level+1)
		case extended[s.Out]:
			size[s.Out] = 2 * p.polyMemory(s.Level+1+p.Params.PCount())
		default:
			size[s.Out] = 2 * p.polyMemory(s.Level+1)
		}
		live += size[s.Out]
		most = max(most, live)
		free(s.A, i)
		free(s.B, i)
		free(s.Out, i)
	}
	return most
}

// peakLimbs returns the largest number of limbs in use at once, in a set with [Params.Invariant].
func (p *Plan) peakLimbs() int {
	last, width := p.LastUses(), p.Params.QCount()
	// shared(r)[i] is the last step that reads limb i of register r through a drop.
	all := make([]int, p.Registers*width)
	shared := func(r Reg) []int { return all[int(r)*width:] }
	for _, s := range slices.Backward(p.Steps) {
		for i := 0; s.Op == StepDrop && i <= s.Level; i++ {
			shared(s.A)[i] = max(shared(s.A)[i], shared(s.Out)[i], last[s.Out])
		}
	}
	polys, levels := make([]int, p.Registers), make([]int, p.Registers)
	for _, in := range p.Inputs {
		copy(levels[in.Reg:], slices.Repeat([]int{in.Level}, in.Count))
	}
	live, most, freed := 0, 0, make([]int, len(p.Steps)+1)
	// hold allocates a register with that many polynomials, unless it exists.
	hold := func(r Reg, count, step int) {
		if r == NoReg || polys[r] > 0 {
			return
		}
		for _, end := range shared(r)[:levels[r]+1] {
			live += count
			freed[max(end, last[r], step)] += count
		}
		polys[r], most = count, max(most, live)
	}
	for i, s := range p.Steps {
		hold(s.A, 2, i)
		hold(s.B, 2, i)
		switch levels[s.Out] = s.Level; s.Op {
		case StepDrop:
			polys[s.Out] = 2
		case StepTensor:
			hold(s.Out, 3, i)
		case StepRelin:
			hold(s.Out, 2, i)
		default:
			hold(s.Out, polys[s.A], i)
		}
		live -= freed[i]
	}
	for _, o := range p.Outputs {
		hold(o.Reg, 2, len(p.Steps))
	}
	return most
}
