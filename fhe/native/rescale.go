package native

import (
	"github.com/cerberus-host/cerberus/fhe"
)

// rescale lays out a division by the last prime, rounded to nearest. It works in the form in which
// the result is wanted if A can be had in it, which costs the fewest transforms: dividing
// coefficients costs none, dividing transformed values one per limb.
func (l *layout) rescale(s fhe.Step) value {
	a := &l.regs[s.A]
	if a.transformed && !l.schedule.Transformed[s.Out] && l.dying(s.A) && !l.params.Invariant() {
		l.convert(false, s.A)
	}
	level := s.Level + 1
	with := &rounding{level: level, transformed: a.transformed}
	restore := &limbwise{op: opInverse}
	for _, p := range a.polys {
		last := p[level]
		if a.transformed {
			last = l.over(s.A, p[level], level)
			restore.add(level, last, p[level], 0)
		}
		with.last = append(with.last, last)
	}
	if a.transformed {
		l.emit(restore, 0)
	}
	l.wires(fhe.WireRescale, 0, len(a.polys), func(c int) wires {
		return wires{limbs: with.last[c : c+1], last: level, check: level}
	})
	out := value{transformed: a.transformed}
	for _, p := range a.polys {
		result := make(polynomial, level)
		for i := range result {
			result[i] = l.over(s.A, p[i], i)
		}
		with.in, out.polys = append(with.in, p[:level]), append(out.polys, result)
	}
	with.out = out.polys
	l.emit(with, 1)
	if a.transformed {
		l.drop(with.last...)
	}
	return out
}

// rounding is the stage that subtracts the remainders modulo the last prime and divides by it.
type rounding struct {
	level       int
	transformed bool
	in, out     []polynomial
	// last are the coefficients modulo the last prime.
	last []slot
}

func (s *rounding) units() int { return len(s.in) * s.level }

func (s *rounding) work(f *frame, b *bench, unit int) {
	c, i := unit%len(s.in), unit/len(s.in)
	p, e, by := f.prime(i), f.tables.last[s.level], f.tables.over[s.level][i]
	in, out, last := f.limbs[s.in[c][i]], f.limbs[s.out[c][i]], f.limbs[s.last[c]]
	rest := b.scratch[0]
	if s.transformed {
		p.ForwardCentred(rest, last, e.from, e.edge, in)
		p.SubScale(out, in, rest, by)
		return
	}
	for at := 0; at < len(out); at += blockSize {
		to := at + blockSize
		p.Centre(rest[:blockSize], last[at:to], e.from, e.edge)
		p.SubScale(out[at:to], in[at:to], rest[:blockSize], by)
	}
}
