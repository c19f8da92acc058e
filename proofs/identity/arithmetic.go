package identity

import (
	"fmt"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

// Arithmetic computes modulo one prime on vectors of N reduced residues. A destination may be an
// operand. Implementations must be safe for concurrent use; kernel.Prime of the native engine is
// one.
type Arithmetic interface {
	// Forward is a number-theoretic transform modulo X^N+1.
	Forward(dst, src []uint64)
	// Inverse undoes Forward.
	Inverse(dst, src []uint64)
	// Add sets dst to a+b.
	Add(dst, a, b []uint64)
	// Mul sets dst to a*b, element by element.
	Mul(dst, a, b []uint64)
	// Scale sets dst to a*c.
	Scale(dst, a []uint64, c uint64)
}

// reference is the [Arithmetic] of package rns, which serves every prime and degree.
type reference struct {
	m     rns.Modulus
	table *rns.Table
}

func newReference(m rns.Modulus, logN int) (*reference, error) {
	table, err := rns.NewTable(m, logN)
	if err != nil {
		return nil, fmt.Errorf("transform: %w", err)
	}
	return &reference{m, table}, nil
}

func (r *reference) Forward(dst, src []uint64) {
	copy(dst, src)
	_ = r.table.Forward(dst) // fails only for another length than N
}

func (r *reference) Inverse(dst, src []uint64) {
	copy(dst, src)
	_ = r.table.Inverse(dst) // fails only for another length than N
}

func (r *reference) Add(dst, a, b []uint64) {
	for i := range dst {
		dst[i] = r.m.Add(a[i], b[i])
	}
}

func (r *reference) Mul(dst, a, b []uint64) {
	for i := range dst {
		dst[i] = r.m.Mul(a[i], b[i])
	}
}

func (r *reference) Scale(dst, a []uint64, c uint64) {
	companion := r.m.Shoup(c)
	for i := range dst {
		dst[i] = r.m.MulShoup(a[i], c, companion)
	}
}
