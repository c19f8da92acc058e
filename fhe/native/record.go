package native

import (
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/cores"
)

// wires is a stage without work that tells a recorder the integers of a digit or a remainder. It
// stands where their residues can still be read, and computes all else again, so that runs without
// a recorder pay nothing.
type wires struct {
	wire fhe.Wire
	// limbs hold the residues modulo the primes up to last.
	limbs       polynomial
	transformed bool
	last        int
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

// record computes with the vectors of the limbs, on the free cores of a pool.
func (s *wires) record(t *tables, from [][]uint64, pool *cores.Pool, opts fhe.RunOptions) error {
	moduli := t.params.ModuliQP()
	first := s.last + 1 - len(s.limbs)
	wire := s.wire
	wire.Primes = moduli[first : s.last+1 : s.last+1]
	if s.check == s.last && !s.transformed {
		wire.Limbs = from
		return opts.Record(wire)
	}

	wire.Limbs = make([][]uint64, len(from), len(from)+1)
	pool.Each(len(from), func(i int) {
		limb := make([]uint64, t.params.N())
		if s.transformed {
			t.primes[first+i].Inverse(limb, from[i])
		} else {
			copy(limb, from[i])
		}
		wire.Limbs[i] = limb
	})

	if s.check != s.last {
		wire.Primes = append(wire.Primes, moduli[s.check])
		wire.Limbs = append(wire.Limbs, s.extended(t, wire.Limbs))
	}
	return opts.Record(wire)
}

// extended returns the residues modulo the prime check, as the run's base extension computes them.
func (s *wires) extended(t *tables, limbs [][]uint64) []uint64 {
	e := t.special
	if s.wire.Kind == fhe.WireDigit {
		e = t.digits[s.last]
	}

	shares := fhe.Poly{Limbs: limbs}.Clone().Limbs
	estimate, out := make([]uint64, t.params.N()), make([]uint64, t.params.N())
	e.split(shares, estimate)
	e.apply(t, s.check, out, shares, estimate)
	return out
}
