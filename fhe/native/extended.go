package native

import (
	"math/big"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
)

// prime returns the prime of a limb of a value: extended ones have those of the special primes
// after those of their level.
func (l *layout) prime(v *value, limb int) int {
	if special := limb - len(v.polys[0]) + l.params.PCount(); v.extended && special >= 0 {
		return l.params.QCount() + special
	}
	return limb
}

// primeAt returns the prime of a limb of a polynomial of a level that may have special primes.
func (l *layout) primeAt(level, place int) int {
	if place > level {
		return l.params.QCount() + place - level - 1
	}
	return place
}

// special returns P modulo each prime of Q.
func (l *layout) special() []uint64 {
	product := big.NewInt(1)
	for i := range l.params.PCount() {
		product.Mul(product, new(big.Int).SetUint64(l.params.P(i)))
	}
	out := make([]uint64, l.params.QCount())
	for i := range out {
		out[i] = new(big.Int).Mod(product, new(big.Int).SetUint64(l.params.Q(i))).Uint64()
	}
	return out
}

// nought returns the slot that holds zeros. It is a slot that nobody had, since the memory of a run
// is zero at first, and the layout itself always holds it, so that nobody writes to it.
func (l *layout) nought() slot {
	if l.zeros == 0 {
		l.zeros = l.takeNew(0)
	}
	return l.zeros
}

// extend multiplies by P, which is 0 modulo the special primes.
func (l *layout) extend(s fhe.Step) value {
	l.convert(true, s.A)
	with := &limbwise{op: opScale, factor: l.special()}
	out := l.unary(s, with, l.regs[s.A].polys, func(int) slot { return 0 })
	out.extended = true
	for c := range out.polys {
		for range l.params.PCount() {
			out.polys[c] = append(out.polys[c], l.share(polynomial{l.nought()})...)
		}
	}
	return out
}

// modDown divides count components of register A from first on, which is extended, by P.
func (l *layout) modDown(s fhe.Step, first, count int) []polynomial {
	low, restore := s.Level+1, &limbwise{op: opInverse}
	with := &quotient{level: s.Level}
	for _, p := range l.regs[s.A].polys[first : first+count] {
		acc, out := slices.Clone(p), make(polynomial, low)
		for i, from := range p {
			to := l.over(s.A, from, i)
			if i < low {
				out[i] = to
				continue
			}
			acc[i] = to
			restore.add(l.params.QCount()+i-low, to, from, 0)
		}
		with.acc, with.out = append(with.acc, acc), append(with.out, out)
	}
	l.emit(restore, 0)
	return l.divide(with, first)
}

// rotateExtended lays out a rotation without the division by P.
func (l *layout) rotateExtended(s fhe.Step) value {
	with := &turn{gadget: gadget{level: s.Level, galois: s.Galois}}
	var divided polynomial
	switch {
	case s.B != fhe.NoReg:
		l.convert(true, s.A)
		with.digits = l.regs[s.B].digits
	case l.regs[s.A].extended:
		divided = l.modDown(s, 1, 1)[0]
		with.from = l.liftPolynomial(divided, nil)
	default:
		with.from = l.lift(s.A)
	}
	if with.plus = l.regs[s.A].polys[0]; !l.regs[s.A].extended {
		with.factor, with.zeros = l.special(), l.nought()
	}
	limbs := s.Level + 1 + l.params.PCount()
	with.acc = [2]polynomial{l.takeAll(0, limbs, s.Level), l.takeAll(0, limbs, s.Level)}
	if l.tiledKeys {
		l.multiplyTiled(*with)
	} else {
		l.emit(with, l.params.Digits(s.Level)+len(with.acc))
	}
	if with.from != nil {
		l.dropLifted(with.from)
	}
	l.drop(divided...)
	return value{transformed: true, extended: true, polys: with.acc[:]}
}

// turn is the stage that multiplies digits by a key, adds component 0 and permutes.
type turn struct {
	gadget

	// plus is component 0, extended unless there are factors: then it is multiplied by these.
	plus   polynomial
	factor []uint64
	zeros  slot
}

func (s *turn) work(f *frame, b *bench, unit int) {
	prime, place := f.target(s.level, unit, s.units())
	p, digits := f.prime(prime), s.operands(f, b, prime, place)
	key := &f.keys.keys[s.galois].rows[prime]
	own := b.scratch[len(digits):]
	p.DotTwo(own[0], own[1], digits, key[0][:len(digits)], key[1][:len(digits)])
	switch {
	case s.factor == nil:
		p.Add(own[0], own[0], f.limbs[s.plus[place]])
	case place <= s.level:
		by := s.factor[prime]
		p.SubScaleAdd(own[0], f.limbs[s.plus[place]], f.limbs[s.zeros], by, own[0])
	}
	for c, acc := range s.acc {
		f.plan.automorphisms[s.galois].Apply(f.limbs[acc[place]], own[c])
	}
}
