package native

import "github.com/cerberus-host/cerberus/fhe"

// loadOperands loads the inputs that a step is the first to read.
func (l *layout) loadOperands(s fhe.Step) {
	level := l.params.MaxLevel()
	if s.Op == fhe.StepDrop && l.dying(s.A) {
		level = s.Level
	}
	if l.load(s.A, level); s.B != fhe.NoReg {
		l.load(s.B, level)
	}
}

// load gives an input its own slots, up to a level, unless it has them. All other values of the
// conjugate-invariant ring are transformed from the start.
func (l *layout) load(r fhe.Reg, level int) {
	v := &l.regs[r]
	if v.transformed {
		return
	}
	with, limbs := &loading{reg: r, in: v.polys}, min(level+1, len(v.polys[0]))
	with.out = []polynomial{l.takeAll(0, limbs, level), l.takeAll(0, limbs, level)}
	l.emit(with, 0)
	*v = value{transformed: true, polys: with.out}
}

// loading is the stage that reads an input, and transforms it unless the client has. The slots in
// are empty if the run has a reader of inputs.
type loading struct {
	reg     fhe.Reg
	in, out []polynomial
}

func (s *loading) units() int { return 2 * len(s.out[0]) }

func (s *loading) access(a *access, unit int) {
	a.read(s.in[unit%2][unit/2])
	a.write(s.out[unit%2][unit/2])
}

func (s *loading) work(f *frame, _ *bench, unit int) {
	c, i := unit%2, unit/2
	in, out := f.limbs[s.in[c][i]], f.limbs[s.out[c][i]]
	if f.inputs != nil {
		in = out
		if err := f.inputs.ReadLimb(in, s.reg, c, i); err != nil {
			f.failed.CompareAndSwap(nil, new(err))
		}
	}

	switch {
	case !f.tables.params.TransformedInputs():
		f.prime(i).Forward(out, in)
	case f.inputs == nil:
		copy(out, in)
	}
}
