package prover

import (
	"fmt"
	"math/bits"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/fhe/rns"
	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/internal/protocol"
)

// source holds the coefficients of a factor in the form that its transforms read: as integers or,
// for a public polynomial that needs no copy, as residues. A polynomial in X^gap omits as many of
// its zeros as the shortest transform allows.
type source struct {
	coeffs []int64
	// residues are modulo prime, and stand for the integers that identity.Lift returns.
	residues []uint64
	prime    uint64
	// repeated is set for a polynomial in X^kernel.Repeats.
	repeated bool
	// shared is set if the memory belongs to the request.
	shared bool
}

// size returns the number of coefficients that s holds.
func (s source) size() int { return len(s.coeffs) + len(s.residues) }

// prepare measures all factors and keeps their sources, with copies in at most half of the job's
// memory. The workers share the rest for transformed vectors.
func (j *job) prepare() ([]norms, error) {
	total := j.memory() / 8
	j.sources = make([]source, len(j.terms.factors))
	measured := make([]norms, len(j.sources))
	var copied atomic.Int64
	err := j.parallel(PhaseDivide, len(j.sources), func(_, i int) error {
		s, err := j.newSource(j.terms.factors[i])
		if err != nil {
			return err
		}
		measured[i] = s.norms()
		if size := int64(s.size()); !s.shared && copied.Add(size) > total/2 {
			copied.Add(-size)
			s = source{repeated: s.repeated}
		}
		j.sources[i] = s
		return nil
	})
	j.room = (total - copied.Load()) / int64(j.prover.cfg.Cores.Cores())
	return measured, err
}

// source returns the source of a factor, counted from 1, and rebuilds it if it was not kept.
func (j *job) source(number int32) (source, error) {
	if s := j.sources[number-1]; s.size() > 0 {
		return s, nil
	}
	return j.newSource(j.terms.factors[number-1])
}

func (j *job) newSource(k factorKey) (source, error) {
	system, f := j.request.System, k.factor
	if f.Poly >= system.Wires {
		w, err := j.request.Witness.Read(f.Poly)
		if err != nil {
			return source{}, err
		}
		if f.Galois == 1 && len(w) == j.degree {
			return source{coeffs: w, shared: j.request.Witness.Coeffs(f.Poly) != nil}, nil
		}
		s := source{coeffs: make([]int64, j.degree)}
		rotate(s.coeffs[:len(w)], w, 0, f.Galois)
		return s, nil
	}
	residues, prime, err := j.request.Public.Residues(system, f.Poly)
	if err != nil {
		return source{}, err
	}
	s := publicSource(residues, prime, f, j.degree)
	if f.Scale != 1 {
		m, err := rns.NewModulus(system.Prime(k.prime))
		if err != nil {
			return source{}, fmt.Errorf("prime: %w", err)
		}
		identity.ScaleLift(s.coeffs, s.coeffs, f.Scale, m)
	}
	return s, nil
}

// publicSource returns the source of a public factor before its scale is applied. The source of a
// scaled factor is always a copy.
func publicSource(residues []uint64, prime uint64, f identity.Factor, degree int) source {
	gap := protocol.Residues{Coeffs: residues}.Gap()
	stride := min(gap, degree/kernel.ShortMin)
	s := source{repeated: gap >= kernel.Repeats}
	if stride == 1 && f.Galois == 1 && f.Scale == 1 && len(residues) == degree &&
		prime>>kernel.PrimeBits == 0 {
		s.residues, s.prime, s.shared = residues, prime, true
		return s
	}
	if stride > 1 {
		residues = protocol.Residues{Coeffs: residues}.Every(stride).Coeffs
	}
	s.coeffs = make([]int64, degree/stride)
	rotate(s.coeffs[:len(residues)], residues, prime, f.Galois)
	return s
}

// rotate is identity.Rotate without branches. It lifts residues modulo prime first; a prime of 0
// leaves integers as they are. The order matters: the negative of a lifted residue near prime/2 is
// not the lift of its negative.
func rotate[T int64 | uint64](out []int64, in []T, prime, galois uint64) {
	n, q := uint64(len(out)), int64(prime)
	toSign := uint(bits.LeadingZeros64(n)) & 63
	at := uint64(0)
	for _, r := range in {
		c := int64(r) - q&((q>>1-1-int64(r))>>63)
		sign := int64(at<<toSign) >> 63
		out[at&(n-1)] = c ^ sign - sign
		at += galois
	}
}
