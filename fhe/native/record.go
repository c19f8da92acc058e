package native

import (
	"github.com/cerberus-host/cerberus/fhe"
)

// wires is a stage without work that tells a recorder the integers of a digit or a remainder. It
// stands where their residues can still be read, and computes all else again, so that runs without
// a recorder pay nothing.
type wires struct {
	wire fhe.Wire
	// limbs hold the residues modulo the primes up to last.
	limbs       polynomial
	transformed bool
	// prepared limbs are as [kernel.Basis.Split] leaves them.
	prepared bool
	last     int
	// check is one more prime, modulo which the run used the integers; last if there is none.
	check int
}

func (s *wires) units() int { return 0 }

func (s *wires) work(*frame, *bench, int) {}

// wires lays out the records of the integer polynomials from index on of the current step.
func (l *layout) wires(kind fhe.WireKind, from, count int, of func(index int) wires) {
	if l.fused {
		return
	}
	for i := from; i < from+count; i++ {
		w := of(i)
		w.wire = fhe.Wire{Step: l.now, Kind: kind, Index: i}
		l.emit(&w, 0)
	}
}

// record computes with the vectors of the limbs.
func (s *wires) record(t *tables, from [][]uint64, opts fhe.RunOptions) error {
	moduli := t.params.ModuliQP()
	first := s.last + 1 - len(s.limbs)
	primes := moduli[first : s.last+1 : s.last+1]
	x := fhe.NewPoly(t.params.N(), len(s.limbs)+2).Limbs
	limbs, v, more := x[:len(s.limbs)], x[len(s.limbs)], x[len(s.limbs)+1]
	for i, limb := range from {
		switch {
		case s.transformed:
			t.primes[first+i].Inverse(limbs[i], limb)
		case s.prepared:
			t.special.basis.Restore(i, limbs[i], limb)
		default:
			copy(limbs[i], limb)
		}
	}
	if s.check == s.last {
		return opts.RecordResidues(s.wire, primes, limbs)
	}
	e := t.special
	if s.wire.Kind == fhe.WireDigit {
		e = t.digits[s.last]
	}
	y := fhe.Poly{Limbs: limbs}.Clone().Limbs
	e.split(y, v)
	e.apply(t, s.check, more, y, v)
	return opts.RecordResidues(s.wire, append(primes, moduli[s.check]), append(limbs, more))
}
