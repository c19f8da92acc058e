package native

// access lists the slots that one unit of a stage reads and writes. The order of units on several
// cores follows from these lists alone (graph.go): a missing slot is a data race, and an extra one
// leaves cores idle. A unit replaces all of a slot that it writes.
type access struct {
	reads, writes []slot
}

// of fills the lists for a unit, reusing their memory.
func (a *access) of(s stage, unit int) {
	a.reads, a.writes = a.reads[:0], a.writes[:0]
	s.access(a, unit)
}

func (a *access) read(slots ...slot) { a.reads = append(a.reads, slots...) }

func (a *access) write(slots ...slot) { a.writes = append(a.writes, slots...) }

func (s *wires) access(*access, int) {}

func (s *limbwise) access(a *access, unit int) {
	part := s.parts[unit]
	a.read(part.a)
	if s.op == opAdd || s.op == opSub || s.op == opMul {
		a.read(part.b)
	}
	a.write(part.out)
}

func (s *product) access(a *access, unit int) {
	a.read(s.a[0][unit], s.a[1][unit], s.b[0][unit], s.b[1][unit])
	a.write(s.out[0][unit], s.out[1][unit], s.out[2][unit])
}

func (s *dots) access(a *access, unit int) {
	for k, factor := range s.factors {
		a.read(factor[unit], s.with[k][0][unit], s.with[k][1][unit])
	}
	for _, more := range s.plus {
		a.read(more[0][unit], more[1][unit])
	}
	a.write(s.out[0][unit], s.out[1][unit])
}

func (s *rounding) access(a *access, unit int) {
	c, i := unit%len(s.in), unit/len(s.in)
	a.read(s.in[c][i], s.last[c])
	a.write(s.out[c][i])
}

// primesOf returns the range of the primes of a digit.
func (s *lifted) primesOf(digit int) (lo, hi int) {
	return digit * s.alpha, min((digit+1)*s.alpha, s.level+1)
}

// accessDigit declares the reads of [lifted.digit].
func (s *lifted) accessDigit(a *access, digit int) {
	lo, hi := s.primesOf(digit)
	a.read(s.y[lo:hi]...)
	if hi > lo+1 {
		a.read(s.v[digit])
	}
}

func (s *split) access(a *access, digit int) {
	lo, hi := s.primesOf(digit)
	switch {
	case s.coeffs == nil:
		a.read(s.own[lo:hi]...)
	case hi > lo+1:
		a.read(s.coeffs[lo:hi]...)
	default:
		return // the coefficients modulo a single prime are the digit
	}
	a.write(s.y[lo:hi]...)
	if hi > lo+1 {
		a.write(s.v[digit])
	}
}

// specialFirst returns the place of limb i when the limbs above a level are counted first.
func specialFirst(i, level, limbs int) int { return (i + level + 1) % limbs }

func (s *spread) access(a *access, unit int) {
	digit := unit % len(s.digits)
	place := specialFirst(unit/len(s.digits), s.from.level, len(s.digits[0]))
	if lo, hi := s.from.primesOf(digit); place < lo || place >= hi {
		s.from.accessDigit(a, digit)
		a.write(s.digits[digit][place])
	}
}

func (s *gadget) access(a *access, unit int) {
	place := specialFirst(unit, s.level, len(s.acc[0]))
	a.write(s.acc[0][place], s.acc[1][place])
	if s.from == nil {
		for _, digit := range s.digits {
			a.read(digit[place])
		}
		return
	}
	for digit := range s.from.v {
		if lo, hi := s.from.primesOf(digit); place >= lo && place < hi {
			a.read(s.from.own[place])
		} else {
			s.from.accessDigit(a, digit)
		}
	}
}

func (s *turn) access(a *access, unit int) {
	s.gadget.access(a, unit)
	if place := specialFirst(unit, s.level, len(s.acc[0])); s.factor == nil || place <= s.level {
		a.read(s.plus[place])
		if s.factor != nil {
			a.read(s.zeros)
		}
	}
}

func (s *splitRemainder) access(a *access, c int) {
	special := s.acc[c][s.level+1:]
	a.read(special...)
	a.write(special...)
	a.write(s.v[c])
}

func (s *quotient) access(a *access, unit int) {
	c, i := unit%len(s.acc), unit/len(s.acc)
	special := s.acc[c][s.level+1:]
	a.read(s.acc[c][i])
	a.read(special...)
	if len(special) > 1 {
		a.read(s.v[c])
	}
	if c < len(s.plus) {
		a.read(s.plus[c][i])
	}
	a.write(s.out[c][i])
}
