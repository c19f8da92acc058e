package native

import (
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
)

// sum is what a register holds whose products with constants are not computed yet, because they are
// going to be added up: all of them together read every operand once and write one result.
type sum struct {
	// factors are the constants, with is what each of them is multiplied by, plus is added.
	factors    []polynomial
	with, plus [][]polynomial
	level      int
}

// findSums finds the registers that are read once, by an addition. In a tiled layout, a sum may
// also be extended before it is computed.
func (l *layout) findSums() {
	uses := make([]int, l.plan.Registers)
	l.added = make([]bool, l.plan.Registers)
	for _, s := range l.plan.Steps {
		for _, r := range []fhe.Reg{s.A, s.B} {
			if r != fhe.NoReg {
				uses[r]++
				l.added[r] = uses[r] == 1 && (s.Op == fhe.StepAdd || l.tiled && s.Op == fhe.StepExtend)
			}
		}
	}
	for _, o := range l.plan.Outputs {
		l.added[o.Reg] = false
	}
}

// later returns a product that waits for the sum that it goes into.
func (l *layout) later(s fhe.Step) value {
	a := &l.regs[s.A]
	return value{transformed: true, extended: a.extended, sum: &sum{
		factors: []polynomial{l.constant(s.Const, true)}, with: [][]polynomial{l.shareAll(a.polys)},
		level: s.Level,
	}}
}

func (l *layout) shareAll(polys []polynomial) []polynomial {
	out := make([]polynomial, len(polys))
	for c, p := range polys {
		out[c] = l.share(p)
	}
	return out
}

// addLater adds two registers of which at least one waits.
func (l *layout) addLater(s fhe.Step) value {
	if x, y := l.regs[s.A].sum, l.regs[s.B].sum; x != nil && y != nil &&
		len(x.factors)+len(y.factors) > kernel.TermsMax {
		l.compute(&l.regs[s.A])
	}
	total := &sum{level: s.Level}
	for _, r := range []fhe.Reg{s.A, s.B} {
		v := &l.regs[r]
		if v.sum == nil {
			l.convert(true, r)
			total.plus = append(total.plus, l.shareAll(v.polys))
			continue
		}
		// Nobody else reads it.
		total.factors = append(total.factors, v.sum.factors...)
		total.with = append(total.with, v.sum.with...)
		total.plus = append(total.plus, v.sum.plus...)
		v.sum = nil
	}
	out := value{transformed: true, extended: l.regs[s.A].extended, sum: total}
	if !l.added[s.Out] || len(total.factors) == kernel.TermsMax {
		l.compute(&out)
	}
	return out
}

// compute lays out the sum that a value waits for.
func (l *layout) compute(v *value) {
	s, limbs := v.sum, v.sum.level+1
	if v.sum = nil; v.extended {
		limbs += l.params.PCount()
	}
	if l.tiled {
		v.polys = l.computeTiled(s, limbs)
	} else {
		v.polys = []polynomial{l.takeAll(0, limbs, s.level), l.takeAll(0, limbs, s.level)}
		with := &dots{sum: s, out: v.polys}
		for i := range limbs {
			with.primes = append(with.primes, l.prime(v, i))
		}
		l.emit(with, 0)
	}
	for _, p := range slices.Concat(s.with, s.plus) {
		l.dropAll(p)
	}
}

func (l *layout) dropAll(polys []polynomial) {
	for _, p := range polys {
		l.drop(p...)
	}
}

// dots is the stage that computes a sum.
type dots struct {
	*sum

	out    []polynomial
	primes []int
	// short tells that the constants are repeated vectors.
	short bool
}

func (s *dots) units() int { return len(s.primes) }

func (s *dots) work(f *frame, b *bench, unit int) {
	p, count := f.prime(s.primes[unit]), len(s.factors)
	left, right, other := b.left[:count], b.right[:count], b.other[:count]
	constants, multiply := f.limbs, p.DotTwo
	if s.short {
		constants, multiply = f.plan.constants.short, p.DotTwoRepeated
	}
	for k, factor := range s.factors {
		left[k] = constants[factor[unit]]
		right[k], other[k] = f.limbs[s.with[k][0][unit]], f.limbs[s.with[k][1][unit]]
	}
	out := [2][]uint64{f.limbs[s.out[0][unit]], f.limbs[s.out[1][unit]]}
	multiply(out[0], out[1], left, right, other)
	for _, more := range s.plus {
		for c := range out {
			p.Add(out[c], out[c], f.limbs[more[c][unit]])
		}
	}
}
