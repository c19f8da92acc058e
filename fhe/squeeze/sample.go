package squeeze

import (
	"math/bits"

	"github.com/cerberus-host/cerberus/fhe"
)

// sampler runs a Plan on plain slots and adds errors as large as those that encryption makes. It
// draws them from a fixed seed and computes with the integers of the exact twin, so everybody sees
// the same. Errors go the way that those of a real run go: they grow with what they are multiplied
// by, and cancel or add up where they meet again.
type sampler struct {
	plan   *fhe.Plan
	errors fhe.SlotErrors
	// constants are the values of the Plan's constants, turns the distances of its rotations.
	constants []constant
	turns     map[uint64]int
	random    uint64
	regs      [][]int64
}

// sample returns the outputs of a run on one example.
func (e *emitter) sample(inputs map[string][]int64, seed uint64) ([][]int64, error) {
	s := &sampler{
		plan: e.plan, errors: e.plan.SlotErrors(exactFrac), turns: e.galois, random: seed,
		regs: make([][]int64, e.plan.Registers),
	}
	for _, k := range e.from {
		s.constants = append(s.constants, e.low.graph.constants[k])
	}
	slots := e.plan.Params.Slots()
	for i, in := range e.plan.Inputs {
		x := make([]int64, slots)
		for k := range x {
			if at := in.Spread.Element(k & (in.Period - 1)); at < in.Length {
				x[k] = inputs[in.Name][at]
			}
			x[k] += s.draw(s.errors.Inputs[i])
		}
		s.regs[in.Reg] = x
	}
	last := e.plan.LastUses()
	for i, step := range e.plan.Steps {
		var err error
		if s.regs[step.Out], err = s.step(i, step); err != nil {
			return nil, err
		}
		for _, r := range []fhe.Reg{step.A, step.B} {
			if r != fhe.NoReg && last[r] <= i {
				s.regs[r] = nil
			}
		}
	}
	var out [][]int64
	for _, o := range e.plan.Outputs {
		out = append(out, decoded(o, s.regs[o.Reg]))
	}
	return out, nil
}

// decoded returns the elements of an output. Decryption takes the mean of the slots that repeat
// one.
func decoded(o fhe.PlanOutput, slots []int64) []int64 {
	out := make([]int64, o.Length)
	for i := range out {
		first, sum := slots[i], int64(0)
		for k := i; k < len(slots); k += o.Period {
			sum += slots[k] - first // small, as a sum of the values need not fit
		}
		out[i] = first + sum*int64(o.Period)/int64(len(slots))
	}
	return out
}

// draw returns a number whose deviation is given, with the distribution of the number of heads
// among 64 coins, which is nearly a normal one. The generator is SplitMix64.
func (s *sampler) draw(deviation int64) int64 {
	s.random += 0x9e3779b97f4a7c15
	z := s.random
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return int64(bits.OnesCount64(z^z>>31)-32) * deviation / 4
}

// step returns the slots of what a step makes.
func (s *sampler) step(at int, step fhe.Step) ([]int64, error) {
	a, b, deviation := s.regs[step.A], []int64(nil), s.errors.Steps[at]
	if step.B != fhe.NoReg {
		b = s.regs[step.B]
	}
	by := 0
	switch step.Op { //nolint:exhaustive // the others change no value
	case fhe.StepAddConst, fhe.StepMulConst:
		var err error
		if b, err = s.constant(step.Const, deviation); err != nil {
			return nil, err
		}
	case fhe.StepRotate, fhe.StepRotateExtended:
		by = s.turns[step.Galois]
	}
	switch step.Op {
	case fhe.StepAdd, fhe.StepAddConst:
		return each(len(a), func(i int) (int64, bool) {
			v := a[i] + b[i&(len(b)-1)]
			return v, fitsExact(v)
		})
	case fhe.StepSub:
		return each(len(a), func(i int) (int64, bool) { return a[i] - b[i], fitsExact(a[i] - b[i]) })
	case fhe.StepTensor, fhe.StepMulConst:
		return each(len(a), func(i int) (int64, bool) {
			return productOf(a[i], b[i&(len(b)-1)]).rounded(exactFrac)
		})
	case fhe.StepNeg:
		return each(len(a), func(i int) (int64, bool) { return -a[i], true })
	default:
	}
	if by == 0 && deviation == 0 {
		return a, nil
	}
	return each(len(a), func(i int) (int64, bool) {
		v := a[(i+by)&(len(a)-1)] + s.draw(deviation)
		return v, fitsExact(v)
	})
}

// constant returns one period of a constant with the errors of its encoding.
func (s *sampler) constant(i int, deviation int64) ([]int64, error) {
	k := s.constants[i]
	values, err := toExact(k.values, k.frac)
	if err != nil {
		return nil, err
	}
	for i := range values {
		values[i] += s.draw(deviation)
	}
	return values, nil
}
