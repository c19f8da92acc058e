//go:build linux

package driver

import (
	"fmt"
	"math/big"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/cuda/driver/internal/kernels"
	"github.com/cerberus-host/cerberus/fhe/native"
)

// vectors lists vectors of a tape, usually the limbs of a polynomial.
type vectors = []native.Vector

// An invariantWriter lowers a Plan of the conjugate-invariant ring, for which the native engine has
// only fused stages and no tape. All values are transformed. Each step writes to unused vectors,
// which include those of the inputs that no later step reads.
type invariantWriter struct {
	*tables

	tape *native.Tape
	// regs has the components of each live register.
	regs [][]vectors
	free vectors
}

// newTape lays out a Plan of either ring.
func (e *Engine) newTape(p *fhe.Plan) (*native.Tape, error) {
	if p == nil || p.Params == nil || !p.Params.Invariant() {
		return e.layouts.NewTape(p)
	}
	schedule, err := fhe.NewSchedule(p)
	if err != nil {
		return nil, err
	}
	w := &invariantWriter{tape: &native.Tape{Plan: p}, regs: make([][]vectors, p.Registers)}
	if w.tables, err = newConstants(p.Params, kernels.Words); err != nil {
		return nil, err
	}
	t := w.tape
	for _, in := range p.Inputs {
		for i := range fhe.Reg(in.Count) {
			x := w.take(2, in.Level+1)
			if !p.Params.TransformedInputs() {
				w.limbwise(native.OpForward, x, x)
			}
			w.regs[in.Reg+i] = x
		}
	}
	t.Inputs = t.Vectors
	for _, c := range p.Constants {
		t.Constants = append(t.Constants, w.take(2, c.Level+1)[0][0])
	}
	t.FirstResult = native.Vector(t.Vectors)
	results := make([][]vectors, len(p.Outputs))
	for i, o := range p.Outputs {
		results[i] = w.take(2, o.Level+1)
	}
	t.Results = t.Vectors - int(t.FirstResult)
	for i, s := range p.Steps {
		if w.regs[s.Out], err = w.step(s); err != nil {
			return nil, err
		}
		for _, r := range []fhe.Reg{s.A, s.B, s.Out} {
			if r != fhe.NoReg && schedule.LastUse[r] <= i {
				w.release(w.regs[r]...)
				w.regs[r] = nil
			}
		}
	}
	for i, o := range p.Outputs {
		w.limbwise(native.OpInverse, results[i], w.regs[o.Reg])
	}
	return t, nil
}

// take returns unused vectors for a number of polynomials.
func (w *invariantWriter) take(count, limbs int) []vectors {
	for ; len(w.free) < count*limbs; w.tape.Vectors++ {
		w.free = append(w.free, native.Vector(w.tape.Vectors))
	}
	taken := w.free[:count*limbs]
	w.free = w.free[count*limbs:]
	return slices.Collect(slices.Chunk(taken, limbs))
}

func (w *invariantWriter) release(polys ...vectors) {
	w.free = append(w.free, slices.Concat(polys...)...)
}

// emit appends an operation with a unit for limb i of each polynomial c of out, and returns out.
// The function fill completes the unit.
func (w *invariantWriter) emit(
	kind native.OperationKind, out []vectors, fill func(u *native.Unit, c, i int),
) []vectors {
	units := make([]native.Unit, len(out)*len(out[0]))
	for k := range units {
		c, i := k/len(out[0]), k%len(out[0])
		units[k] = native.Unit{Prime: i, Out: vectors{out[c][i]}, Galois: fhe.RelinElement}
		fill(&units[k], c, i)
	}
	w.tape.Operations = append(w.tape.Operations, native.Operation{Kind: kind, Units: units})
	return out
}

// limbwise emits an operation on the corresponding limbs of its operands.
func (w *invariantWriter) limbwise(
	kind native.OperationKind, out []vectors, operands ...[]vectors,
) []vectors {
	return w.emit(kind, out, func(u *native.Unit, c, i int) {
		for _, x := range operands {
			u.In = append(u.In, x[c][i])
		}
	})
}

// step emits the operations of a step, and returns its result.
func (w *invariantWriter) step(s fhe.Step) ([]vectors, error) {
	a, limbs := w.regs[s.A], s.Level+1
	withConstant := func(u *native.Unit, c, i int) {
		u.In = vectors{a[c][i], w.tape.Constants[s.Const] + native.Vector(limbs+i)}
	}
	switch s.Op {
	case fhe.StepAdd:
		return w.limbwise(native.OpAdd, w.take(len(a), limbs), a, w.regs[s.B]), nil
	case fhe.StepSub:
		return w.limbwise(native.OpSub, w.take(len(a), limbs), a, w.regs[s.B]), nil
	case fhe.StepDrop:
		return w.limbwise(native.OpCopy, w.take(2, limbs), a), nil
	case fhe.StepNeg, fhe.StepMulInt:
		if s.Op == fhe.StepNeg {
			s.Int = -1
		}
		return w.emit(native.OpScale, w.take(len(a), limbs), func(u *native.Unit, c, i int) {
			u.In, u.Factor = vectors{a[c][i]}, residue(big.NewInt(s.Int), w.moduli[i])
		}), nil
	case fhe.StepMulConst:
		return w.emit(native.OpMul, w.take(2, limbs), withConstant), nil
	case fhe.StepAddConst:
		return slices.Concat(w.emit(native.OpAdd, w.take(1, limbs), withConstant),
			w.limbwise(native.OpCopy, w.take(1, limbs), a[1:])), nil
	case fhe.StepTensor:
		b, out := w.regs[s.B], w.take(3, limbs)
		w.emit(native.OpTensor, out[:1], func(u *native.Unit, _, i int) {
			u.In, u.Out = vectors{a[0][i], a[1][i], b[0][i], b[1][i]}, append(u.Out, out[1][i], out[2][i])
		})
		return out, nil
	case fhe.StepRelin:
		return w.relinearize(a, s.Level), nil
	case fhe.StepRescale:
		last := w.emit(native.OpInverse, w.take(len(a), 1), func(u *native.Unit, c, _ int) {
			u.Prime, u.In = limbs, a[c][limbs:]
		})
		defer w.release(last...)
		by := native.Integers{Lo: limbs, Hi: limbs + 1, Edge: w.params.Q(limbs)/2 + 1}
		return w.divide(w.take(len(a), limbs), by, func(c, i int) vectors {
			return vectors{a[c][i], last[c][0]}
		}), nil
	default:
		return nil, fmt.Errorf("%w: step %s in %s", fhe.ErrUnsupported, s.Op, w.params)
	}
}

// divide emits a [native.OpDivide] by the product of some primes.
func (w *invariantWriter) divide(
	out []vectors, by native.Integers, operands func(c, i int) vectors,
) []vectors {
	scratch, divisor := w.take(len(out), len(out[0])), w.product(by)
	defer w.release(scratch...)
	return w.emit(native.OpDivide, out, func(u *native.Unit, c, i int) {
		m := w.moduli[i]
		u.In, u.Out, u.From = operands(c, i), append(u.Out, scratch[c][i]), by
		u.Factor = m.Pow(residue(divisor, m), m.Value()-2)
	})
}

// relinearize emits a key switch. It extends each digit of a[2] to all primes of the level and the
// special ones, multiplies the digits by the key, divides by P, and adds the other components.
func (w *invariantWriter) relinearize(a []vectors, level int) []vectors {
	p, limbs := w.params, level+1
	special := native.Integers{Lo: p.QCount(), Hi: p.QCount() + p.PCount(), Plus: true}
	prime := func(i int) int {
		if i > level {
			return special.Lo + i - limbs
		}
		return i
	}
	digit := func(d int) native.Integers {
		lo, hi := p.DigitRange(d, level)
		return native.Integers{Lo: lo, Hi: hi, Edge: p.Q(lo) / 2}
	}
	y := w.emit(native.OpInverse, w.take(1, limbs), func(u *native.Unit, _, i int) {
		u.In, u.From = vectors{a[2][i]}, digit(i/p.Alpha())
	})
	digits, sums := w.take(p.Digits(level), limbs+p.PCount()), w.take(2, limbs+p.PCount())
	defer w.release(slices.Concat(y, digits, sums)...)
	w.emit(native.OpExtend, digits, func(u *native.Unit, d, i int) {
		from := digit(d)
		u.Prime, u.From, u.In = prime(i), from, y[0][from.Lo:from.Hi]
	})
	// A digit needs no extension to its own primes.
	extend := &w.tape.Operations[len(w.tape.Operations)-1]
	extend.Units = slices.DeleteFunc(extend.Units, func(u native.Unit) bool {
		return u.From.Lo <= u.Prime && u.Prime < u.From.Hi
	})
	w.emit(native.OpGadget, sums[:1], func(u *native.Unit, _, i int) {
		u.Prime, u.From, u.Out = prime(i), special, append(u.Out, sums[1][i])
		for _, d := range digits {
			u.In = append(u.In, d[i])
		}
		if i <= level {
			u.In[i/p.Alpha()] = a[2][i]
		}
	})
	return w.divide(w.take(2, limbs), special, func(c, i int) vectors {
		return append(vectors{sums[c][i], a[c][i]}, sums[c][limbs:]...)
	})
}
