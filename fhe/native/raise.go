package native

import (
	"math/bits"

	"github.com/cerberus-host/cerberus/fhe"
)

// liftStep lays out [fhe.StepLift] as a key switch with one digit.
func (l *layout) liftStep(s fhe.Step) value {
	l.convert(false, s.A)
	_, moduli := l.params.KeyShape(s.Galois, s.Level)
	a, low := l.regs[s.A].polys, s.Level+1
	c0, c1 := l.raise(a[0][0], low, s.Level), l.raise(a[1][0], len(moduli), s.Level)
	defer l.dropAll([]polynomial{c0, c1})
	acc := [2]polynomial{l.takeAll(0, len(c1), s.Level), l.takeAll(0, len(c1), s.Level)}
	l.emit(&gadget{level: s.Level, galois: s.Galois, digits: []polynomial{c1}, acc: acc}, 0)
	out := []polynomial{acc[0][:low:low], acc[1][:low:low]}
	if s.Galois == fhe.LiftUpElement {
		l.divide(&quotient{level: s.Level, acc: acc[:], out: out, plus: []polynomial{c0}}, 0)
		return value{transformed: true, polys: out}
	}
	// The factor q_1 q_2 of component 0 vanishes in the other limbs.
	hi, lo := bits.Mul64(moduli[1], moduli[2])
	scale := &limbwise{op: opScale, factor: []uint64{bits.Rem64(hi, lo, moduli[0])}}
	scale.add(0, c0[0], c0[0], 0)
	l.emit(scale, 0)
	add := &limbwise{op: opAdd}
	add.add(0, out[0][0], out[0][0], c0[0])
	l.emit(add, 0)
	return value{transformed: true, polys: out}
}

func (l *layout) raise(in slot, limbs, level int) polynomial {
	with := &raising{in: in, out: l.takeAll(0, limbs, level)}
	l.emit(with, 0)
	return with.out
}

// raising is the stage that transforms centred coefficients of level 0 modulo the first primes.
type raising struct {
	in  slot
	out polynomial
}

func (s *raising) units() int { return len(s.out) }

func (s *raising) access(a *access, unit int) {
	a.read(s.in)
	a.write(s.out[unit])
}

func (s *raising) work(f *frame, _ *bench, unit int) {
	p, out, e := f.prime(unit), f.limbs[s.out[unit]], f.tables.last[0]
	p.Centre(out, f.limbs[s.in], e.from, e.edge)
	p.Forward(out, out)
}

func (w *tapeWriter) raising(s *raising) {
	units := make([]Unit, len(s.out))
	for i, out := range s.out {
		units[i] = Unit{
			Prime: i, Out: []Vector{w.at[out]}, In: []Vector{w.at[s.in]},
			From: w.integers(w.tables.last[0], 0, 1),
		}
	}
	w.emit(OpExtend, units)
}
