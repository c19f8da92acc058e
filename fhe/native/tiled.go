package native

import (
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
)

// This file has the key switch of a tiled layout; see "Large rings" in the package documentation.

// keyTile returns the tile of a key switch.
func keyTile(p *fhe.Params) kernel.Tile {
	if p.N() <= int(kernel.LargeTile) {
		return kernel.SmallTile
	}
	return kernel.LargeTile
}

// conversion is the stage that carries prepared integers to other primes, several in each unit.
type conversion struct {
	// last is the last prime of the source.
	last   int
	y      polynomial
	v      slot
	primes []int
	out    polynomial
	groups int
}

// groupMin is the least number of primes in a unit for which a conversion is split among cores.
const groupMin = 4

// convertAll lays out a conversion to the places of a polynomial that have no slot yet.
func (l *layout) convertAll(s *conversion, to polynomial, level int) polynomial {
	for place := range to {
		if to[place] == 0 {
			to[place] = l.take(place, level)
			s.primes, s.out = append(s.primes, l.primeAt(level, place)), append(s.out, to[place])
		}
	}
	s.groups = max((len(s.out)-1)/kernel.TargetsMax+1, min(len(l.free), len(s.out)/groupMin))
	l.emit(s, 0)
	return to
}

// convertDigits returns the digits modulo all primes. Only their own limbs are transformed.
func (l *layout) convertDigits(from *lifted) []polynomial {
	digits := make([]polynomial, len(from.v))
	for d, v := range from.v {
		lo, hi := from.primesOf(d)
		digits[d] = make(polynomial, from.level+1+l.params.PCount())
		copy(digits[d][lo:], l.share(from.own[lo:hi]))
		l.convertAll(&conversion{last: hi - 1, y: from.y[lo:hi], v: v}, digits[d], from.level)
	}
	return digits
}

func (s *conversion) units() int { return s.groups }

func (s *conversion) group(unit int) (primes []int, out polynomial) {
	lo, hi := unit*len(s.out)/s.groups, (unit+1)*len(s.out)/s.groups
	return s.primes[lo:hi], s.out[lo:hi]
}

func (s *conversion) access(a *access, unit int) {
	if a.read(s.y...); len(s.y) > 1 {
		a.read(s.v)
	}
	_, out := s.group(unit)
	a.write(out...)
}

func (s *conversion) work(f *frame, b *bench, unit int) {
	e, y := f.tables.special, f.gather(b.right[:0], s.y)
	if s.last < len(f.tables.digits) {
		e = f.tables.digits[s.last]
	}
	primes, out := s.group(unit)
	if e.basis == nil {
		for i, prime := range primes {
			e.apply(f.tables, prime, f.limbs[out[i]], y, nil)
		}
		return
	}
	for i, prime := range primes {
		b.targets[i] = e.to[prime]
	}
	e.basis.ApplyAll(f.gather(b.left[:0], out), b.targets[:len(primes)], y, f.limbs[s.v])
}

// decomposeTiled lays out [layout.decompose] after the split.
func (l *layout) decomposeTiled(from *lifted) value {
	digits, with := l.convertDigits(from), &limbwise{op: opForwardLazy}
	for place := range digits[0] {
		for d, digit := range digits {
			if !from.owns(d, place) {
				with.add(l.primeAt(from.level, place), digit[place], digit[place], 0)
			}
		}
	}
	l.emit(with, 0)
	l.dropLifted(from)
	return value{digits: digits}
}

// owns reports whether a place is that of one of a digit's primes.
func (s *lifted) owns(digit, place int) bool {
	lo, hi := s.primesOf(digit)
	return place >= lo && place < hi
}

// tiledGadget takes the place of a [turn], or of a [gadget] if plus is nil. It always has digits.
// If from is set, they are those of [layout.convertDigits], which it transforms in place.
type tiledGadget struct{ turn }

// multiplyTiled lays out a [tiledGadget].
func (l *layout) multiplyTiled(with turn) {
	if with.from != nil {
		with.digits = l.convertDigits(with.from)
		defer l.dropAll(with.digits)
	}
	l.emit(&tiledGadget{with}, 3)
}

// pending reports whether a limb of a digit is not transformed yet.
func (s *tiledGadget) pending(digit, place int) bool {
	return s.from != nil && !s.from.owns(digit, place)
}

func (s *tiledGadget) access(a *access, unit int) {
	place := specialFirst(unit, s.level, s.units())
	a.write(s.acc[0][place], s.acc[1][place])
	for d, digit := range s.digits {
		if a.read(digit[place]); s.pending(d, place) {
			a.write(digit[place])
		}
	}
	if place < len(s.plus) {
		a.read(s.plus[place])
	}
}

func (s *tiledGadget) work(f *frame, b *bench, unit int) {
	prime, place := f.target(s.level, unit, s.units())
	p, tile, count := f.prime(prime), keyTile(f.tables.params), len(s.digits)
	for d, digit := range s.digits {
		if s.pending(d, place) {
			p.StartForward(f.limbs[digit[place]], tile)
		}
	}
	key, order := &f.keys.keys[s.galois].rows[prime], f.plan.tileOrders[s.galois]
	acc, n := [2][]uint64{f.limbs[s.acc[0][place]], f.limbs[s.acc[1][place]]}, int(tile)
	for at := 0; at < len(acc[0]); at += n {
		next := b.next[:0]
		for d, digit := range s.digits {
			b.left[d] = f.limbs[digit[place]][at:][:n]
			b.right[d], b.other[d] = key[0][d][at:][:n], key[1][d][at:][:n]
			if s.pending(d, place) {
				p.FinishForward(b.left[d], at, [2][]uint64{b.right[d], b.other[d]})
			}
			next = append(next, f.limbs[digit[place]][(at+n)%len(acc[0]):])
		}
		out, plus := [2][]uint64{acc[0][at:][:n], acc[1][at:][:n]}, [2][]uint64{}
		if s.plus != nil {
			out = [2][]uint64{b.scratch[0][:n], b.scratch[1][:n]}
			next = append(next, acc[0][order.to[at/n]:], acc[1][order.to[at/n]:])
		}
		if place < len(s.plus) {
			if plus[0] = f.limbs[s.plus[place]][at:][:n]; s.factor != nil {
				p.Scale(b.scratch[2][:n], plus[0], s.factor[prime])
				plus[0] = b.scratch[2][:n]
			}
		}
		p.DotTwoAdd(out, plus, b.left[:count], b.right[:count], b.other[:count], next)
		if s.plus != nil {
			order.apply(acc[0], out[0], at)
			order.apply(acc[1], out[1], at)
		}
	}
	if s.plus == nil && place > s.level {
		p.Inverse(acc[0], acc[0])
		p.Inverse(acc[1], acc[1])
	}
}

// tileOrder is the result of [kernel.Automorphism.Tiles].
type tileOrder struct {
	within []kernel.Automorphism
	to     []int
}

// apply writes the image of the tile at a position into a limb.
func (o tileOrder) apply(limb, tile []uint64, at int) {
	o.within[at/len(tile)].Apply(limb[o.to[at/len(tile)]:][:len(tile)], tile)
}

// tiledQuotient takes the place of a [quotient]. A unit divides all components modulo one prime.
type tiledQuotient struct {
	*quotient

	// rests are the converted remainders, which it overwrites.
	rests []polynomial
}

// divideTiled lays out a [tiledQuotient].
func (l *layout) divideTiled(by *quotient) {
	with, low := &tiledQuotient{quotient: by}, by.level+1
	for c, p := range by.acc {
		from := &conversion{last: l.primeAt(by.level, len(p)-1), y: p[low:], v: by.v[c]}
		with.rests = append(with.rests, l.convertAll(from, make(polynomial, low), by.level))
	}
	l.emit(with, 0)
	l.dropAll(with.rests)
}

func (s *tiledQuotient) units() int { return s.level + 1 }

func (s *tiledQuotient) access(a *access, i int) {
	for c, rest := range s.rests {
		a.read(s.acc[c][i], rest[i])
		a.write(s.out[c][i], rest[i])
	}
	for _, plus := range s.plus {
		a.read(plus[i])
	}
}

func (s *tiledQuotient) work(f *frame, _ *bench, i int) {
	p, tile, results := f.prime(i), keyTile(f.tables.params), s.out
	if s.galois != fhe.RelinElement {
		results = s.rests
	}
	for _, rest := range s.rests {
		p.StartForward(f.limbs[rest[i]], tile)
	}
	for at := 0; at < f.tables.params.N(); at += int(tile) {
		of := func(p polynomial) []uint64 { return f.limbs[p[i]][at:][:tile] }
		for c, rest := range s.rests {
			acc, out := of(s.acc[c]), of(results[c])
			if c < len(s.plus) {
				p.FinishForward(of(rest), at, [2][]uint64{acc, of(s.plus[c])})
				p.SubScaleAdd(out, acc, of(rest), f.tables.overP[i], of(s.plus[c]))
			} else {
				p.FinishForward(of(rest), at, [2][]uint64{acc, out})
				p.SubScale(out, acc, of(rest), f.tables.overP[i])
			}
		}
	}
	if s.galois != fhe.RelinElement {
		for c, rest := range slices.Backward(s.rests) {
			f.plan.automorphisms[s.galois].Apply(f.limbs[s.out[c][i]], f.limbs[rest[i]])
		}
	}
}
