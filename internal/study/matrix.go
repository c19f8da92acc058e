package study

import (
	"math/big"
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

const (
	// fractionBits is the position of the point in a sum that is not a count.
	fractionBits = 128
	// precision is that of all arithmetic on sums. Unlike float64, big.Float rounds in the same way
	// on every machine, and leaves no visible error after cancellation.
	precision = 512
)

func newFloat() *big.Float            { return new(big.Float).SetPrec(precision) }
func fromFloat(v float64) *big.Float  { return newFloat().SetFloat64(v) }
func fromInt(v int64) *big.Float      { return newFloat().SetInt64(v) }
func add(a, b *big.Float) *big.Float  { return newFloat().Add(a, b) }
func sub(a, b *big.Float) *big.Float  { return newFloat().Sub(a, b) }
func mul(a, b *big.Float) *big.Float  { return newFloat().Mul(a, b) }
func quo(a, b *big.Float) *big.Float  { return newFloat().Quo(a, b) }
func within(a, bound *big.Float) bool { return newFloat().Abs(a).Cmp(bound) <= 0 }

func toFloat(a *big.Float) float64 {
	v, _ := a.Float64()
	return v
}

// encode rounds a number to the nearest fixed-point element.
func encode(a *big.Float) (e fr.Element) {
	i, _ := add(newFloat().SetMantExp(a, fractionBits), fromFloat(0.5*float64(a.Sign()))).Int(nil)
	e.SetBigInt(i)
	return e
}

// decode inverts encode. The upper half of the field is negative.
func decode(e fr.Element) *big.Float {
	i := e.BigInt(new(big.Int))
	if e.LexicographicallyLargest() {
		i.Sub(i, fr.Modulus())
	}
	return newFloat().SetMantExp(newFloat().SetInt(i), -fractionBits)
}

// affine maps x to scale*x + shift.
type affine struct{ scale, shift *big.Float }

// unscaled returns the map from the vector's units to a term's own: from [-1, 1] to the range of a
// number, and the identity for an indicator.
func (s *Study) unscaled(t term) affine {
	r := s.Columns[t.column].Range
	if r == nil {
		return affine{fromInt(1), fromInt(0)}
	}
	low, high, two := fromFloat(r[0]), fromFloat(r[1]), fromInt(2)
	return affine{quo(sub(high, low), two), quo(add(high, low), two)}
}

// scaled returns the map that applies f, and then converts the term's own units to the vector's.
func (s *Study) scaled(t term, f affine) affine {
	u := s.unscaled(t)
	return affine{quo(f.scale, u.scale), quo(sub(f.shift, u.shift), u.scale)}
}

// matrix is a symmetric matrix of the cross products of variables, of which the first is the
// constant 1. Its elements are replaced, never modified, so that matrices can share them.
type matrix [][]*big.Float

func newMatrix(size int) matrix {
	m, zero := make(matrix, size), newFloat()
	for i := range m {
		for range size {
			m[i] = append(m[i], zero)
		}
	}
	return m
}

func (m matrix) clone() matrix {
	c := make(matrix, len(m))
	for i := range m {
		c[i] = slices.Clone(m[i])
	}
	return c
}

func (m matrix) set(i, j int, v *big.Float) { m[i][j], m[j][i] = v, v }

// transform replaces variable k > 0 by its image under f.
func (m matrix) transform(k int, f affine) {
	before := m[0][k]
	for j := range m {
		if j != k {
			m.set(k, j, add(mul(f.scale, m[k][j]), mul(f.shift, m[0][j])))
		}
	}
	m[k][k] = add(mul(f.scale, add(mul(f.scale, m[k][k]), mul(f.shift, before))),
		mul(f.shift, m[0][k]))
}

// sweep regresses all other variables on variable k, whose diagonal element must not be 0
// (Goodnight, 1979). Among the swept variables, m becomes the negated inverse; between them and the
// others it has the coefficients; and among the others, the cross products of the residuals.
func (m matrix) sweep(k int) {
	pivot, column := m[k][k], make([]*big.Float, len(m))
	for i := range m {
		column[i] = quo(m[i][k], pivot)
	}
	for i := range m {
		for j := i; j < len(m) && i != k; j++ {
			if j != k {
				m.set(i, j, sub(m[i][j], mul(column[i], m[k][j])))
			}
		}
	}
	for i := range m {
		m.set(i, k, column[i])
	}
	m[k][k] = quo(fromInt(-1), pivot)
}

// semidefinite reports whether the variables before end have no eigenvalue below -slack.
func (m matrix) semidefinite(end int, slack *big.Float) bool {
	c := newMatrix(end)
	for i := range c {
		copy(c[i], m[i])
		c[i][i] = add(c[i][i], slack)
	}
	for k := range c {
		if c[k][k].Sign() <= 0 {
			return false
		}
		c.sweep(k)
	}
	return true
}
