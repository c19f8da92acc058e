package native

import (
	"github.com/cerberus-host/cerberus/fhe"
)

// lifted are the digits of a polynomial in the form from which they are carried to other primes.
type lifted struct {
	// level is that of the polynomial, own its transformed limbs.
	level int
	own   polynomial
	// alpha is the number of primes of a full digit.
	alpha int
	// y has a limb for each prime of the level, v one for each digit of several primes.
	y, v polynomial
}

// lift splits the last component of register r, whatever its form, and leaves r transformed.
func (l *layout) lift(r fhe.Reg) *lifted {
	v := &l.regs[r]
	last := len(v.polys) - 1
	var coeffs polynomial
	if !v.transformed {
		// The coefficients are still there: no need to get them back.
		coeffs = l.share(v.polys[last])
		l.convert(true, r)
	}
	return l.liftPolynomial(v.polys[last], coeffs)
}

// liftPolynomial splits a transformed polynomial, whose coefficients may be there already.
func (l *layout) liftPolynomial(own, coeffs polynomial) *lifted {
	level := len(own) - 1
	s := &split{lifted: lifted{level: level, own: own, alpha: l.params.Alpha()}, coeffs: coeffs}
	l.wires(fhe.WireDigit, 0, l.params.Digits(level), func(digit int) wires {
		lo, hi := l.params.DigitRange(digit, level)
		return wires{limbs: s.own[lo:hi], transformed: true, last: hi - 1, check: l.params.QCount()}
	})
	for d := range l.params.Digits(level) {
		lo, hi := l.params.DigitRange(d, level)
		spare := slot(0)
		if hi > lo+1 {
			spare = l.take(lo, level)
		}
		s.v = append(s.v, spare)
		for i := lo; i < hi; i++ {
			if coeffs != nil && (hi == lo+1 || l.alone(coeffs[i])) {
				s.y = append(s.y, l.share(coeffs[i:i+1])...)
			} else {
				s.y = append(s.y, l.take(i, level))
			}
		}
	}
	l.emit(s, 0)
	l.drop(coeffs...)
	return &s.lifted
}

// dropLifted frees what lift took.
func (l *layout) dropLifted(s *lifted) {
	l.drop(s.y...)
	for d, spare := range s.v {
		if lo, hi := l.params.DigitRange(d, s.level); hi > lo+1 {
			l.drop(spare)
		}
	}
}

// split is the stage that splits a polynomial, digit by digit.
type split struct {
	lifted
	// coeffs are the coefficients if they are there already.
	coeffs polynomial
}

func (s *split) units() int { return len(s.v) }

func (s *split) work(f *frame, b *bench, digit int) {
	lo, hi := f.tables.params.DigitRange(digit, s.level)
	y, x := f.gather(b.left[:0], s.y[lo:hi]), f.gather(b.right[:0], s.own[lo:hi])
	if s.coeffs == nil {
		for i := range y {
			f.prime(lo+i).Inverse(y[i], x[i])
		}
		x = y
	} else {
		x = f.gather(b.right[:0], s.coeffs[lo:hi])
	}
	if e := f.tables.digits[hi-1]; e.basis != nil {
		e.basis.Split(y, f.limbs[s.v[digit]], x)
	}
}

// digit sets dst to a digit modulo a prime outside it, transformed and lazy. Meanwhile it may
// prefetch next.
func (s *lifted) digit(f *frame, b *bench, dst []uint64, digit, prime int, next []uint64) {
	lo, hi := f.tables.params.DigitRange(digit, s.level)
	y := f.gather(b.right[:0], s.y[lo:hi])
	f.tables.digits[hi-1].forward(f.tables, prime, dst, y, f.limbs[s.v[digit]], next)
}

// target returns the prime that unit i of a stage over the primes of a level and all special ones
// works on, and its place among the limbs: special primes first, because they take longest.
func (f *frame) target(level, i, limbs int) (prime, place int) {
	place = specialFirst(i, level, limbs)
	return f.plan.layout.primeAt(level, place), place
}

// decompose keeps the digits for many rotations.
func (l *layout) decompose(s fhe.Step) value {
	from := l.lift(s.A)
	if l.tiledKeys {
		return l.decomposeTiled(from)
	}
	with := &spread{from: from}
	for d := range l.params.Digits(s.Level) {
		lo, hi := l.params.DigitRange(d, s.Level)
		digit := l.takeAll(0, lo, s.Level)
		digit = append(digit, l.share(from.own[lo:hi])...)
		with.digits = append(with.digits, append(digit,
			l.takeAll(hi, s.Level+1+l.params.PCount(), s.Level)...))
	}
	l.emit(with, 0)
	l.dropLifted(from)
	return value{digits: with.digits}
}

// spread is the stage that transforms the digits modulo all primes.
type spread struct {
	from   *lifted
	digits []polynomial
}

func (s *spread) units() int { return len(s.digits) * len(s.digits[0]) }

func (s *spread) work(f *frame, b *bench, unit int) {
	digit := unit % len(s.digits)
	prime, place := f.target(s.from.level, unit/len(s.digits), len(s.digits[0]))
	if lo, hi := f.tables.params.DigitRange(digit, s.from.level); prime >= lo && prime < hi {
		return // that limb is the polynomial's own
	}
	out := f.limbs[s.digits[digit][place]]
	s.from.digit(f, b, out, digit, prime, nil)
}

// switchPolynomials is about how many polynomials, with the special primes, a key switch takes.
const switchPolynomials = 3

// switchKey lays out a relinearisation or a rotation: digits times key, divided by P, plus the
// components that needed no other key, and for a rotation the permutation.
func (l *layout) switchKey(s fhe.Step) value {
	acc := l.multiplyByKey(s)
	a := l.regs[s.A].polys
	by := &quotient{level: s.Level, galois: s.Galois, acc: acc, plus: a[:len(a)-1]}
	for _, p := range by.acc {
		by.out = append(by.out, p[:s.Level+1:s.Level+1])
	}
	return value{transformed: true, polys: l.divide(by, 0)}
}

// multiplyByKey lays out a key switch up to its division by P, and returns the two sums.
func (l *layout) multiplyByKey(s fhe.Step) []polynomial {
	with := &gadget{level: s.Level, galois: s.Galois}
	if s.B != fhe.NoReg {
		l.convert(true, s.A)
		with.digits = l.regs[s.B].digits
	} else {
		with.from = l.lift(s.A)
	}
	limbs := s.Level + 1 + l.params.PCount()
	with.acc = [2]polynomial{l.takeAll(0, limbs, s.Level), l.takeAll(0, limbs, s.Level)}
	if l.tiledKeys {
		l.multiplyTiled(turn{gadget: *with})
	} else {
		l.emit(with, l.params.Digits(s.Level))
	}
	if with.from != nil {
		l.dropLifted(with.from)
	}
	return with.acc[:]
}

// gadget is the stage that multiplies digits by a key. It leaves the limbs of the special primes
// in coefficient form, because the division begins with them.
type gadget struct {
	level  int
	galois uint64
	// from or digits are given.
	from   *lifted
	digits []polynomial
	acc    [2]polynomial
}

func (s *gadget) units() int { return len(s.acc[0]) }

func (s *gadget) digitCount() int {
	if s.from == nil {
		return len(s.digits)
	}
	return len(s.from.v)
}

func (s *gadget) work(f *frame, b *bench, unit int) {
	prime, place := f.target(s.level, unit, s.units())
	p, digits := f.prime(prime), s.operands(f, b, prime, place)
	key := &f.keys.keys[s.galois].rows[prime]
	acc0, acc1 := f.limbs[s.acc[0][place]], f.limbs[s.acc[1][place]]
	p.DotTwo(acc0, acc1, digits, key[0][:len(digits)], key[1][:len(digits)])
	if place > s.level {
		p.Inverse(acc0, acc0)
		p.Inverse(acc1, acc1)
	}
}

// operands returns all digits modulo a prime, transformed. Those that are made for it are in the
// first vectors of the bench.
func (s *gadget) operands(f *frame, b *bench, prime, place int) [][]uint64 {
	digits := b.left[:s.digitCount()]
	for d := range digits {
		if s.from == nil {
			digits[d] = f.limbs[s.digits[d][place]]
			continue
		}
		if lo, hi := f.tables.params.DigitRange(d, s.level); prime >= lo && prime < hi {
			digits[d] = f.limbs[s.from.own[prime]]
			continue
		}
		digits[d] = b.scratch[d]
		s.from.digit(f, b, digits[d], d, prime, f.keys.keys[s.galois].pairs[prime][d])
	}
	return digits
}

// divide lays out a division of components from first on by P. It frees the limbs modulo the
// special primes and returns the results.
func (l *layout) divide(with *quotient, first int) []polynomial {
	low := with.level + 1
	l.wires(fhe.WireModDown, first, len(with.acc), func(c int) wires {
		return wires{
			limbs: with.acc[c-first][low:], last: l.params.QCount() + l.params.PCount() - 1,
		}
	})
	with.v = make([]slot, len(with.acc))
	if l.params.PCount() > 1 {
		for c := range with.v {
			with.v[c] = l.take(0, with.level)
		}
		l.emit(&splitRemainder{quotient: with}, 0)
	}
	if l.tiledKeys {
		l.divideTiled(with)
	} else {
		l.emit(with, 1)
	}
	for _, p := range with.acc {
		l.drop(p[low:]...)
	}
	if l.params.PCount() > 1 {
		l.drop(with.v...)
	}
	return with.out
}

// quotient is the stage that subtracts the remainders modulo P from acc, where they are in
// coefficient form, and divides by P. The results may take the place of acc.
type quotient struct {
	level    int
	galois   uint64
	acc, out []polynomial
	v        []slot
	// plus is added to the first components.
	plus []polynomial
}

func (s *quotient) units() int { return len(s.acc) * (s.level + 1) }

func (s *quotient) work(f *frame, b *bench, unit int) {
	c, i := unit%len(s.acc), unit/len(s.acc)
	p, acc, rest := f.prime(i), f.limbs[s.acc[c][i]], b.scratch[0]
	y := f.gather(b.right[:0], s.acc[c][s.level+1:])
	f.tables.special.forward(f.tables, i, rest, y, f.limbs[s.v[c]], acc)
	to := f.limbs[s.out[c][i]]
	out := to
	if s.galois != fhe.RelinElement {
		out = rest
	}
	if c < len(s.plus) {
		p.SubScaleAdd(out, acc, rest, f.tables.overP[i], f.limbs[s.plus[c][i]])
	} else {
		p.SubScale(out, acc, rest, f.tables.overP[i])
	}
	if s.galois != fhe.RelinElement {
		f.plan.automorphisms[s.galois].Apply(to, rest)
	}
}

// splitRemainder is the stage that prepares the remainders modulo P for other primes.
type splitRemainder struct {
	*quotient
}

func (s *splitRemainder) units() int { return len(s.acc) }

func (s *splitRemainder) work(f *frame, b *bench, c int) {
	f.tables.special.split(f.gather(b.left[:0], s.acc[c][s.level+1:]), f.limbs[s.v[c]])
}
