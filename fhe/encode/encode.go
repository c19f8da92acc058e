package encode

import (
	"fmt"
	"sync"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/rns"
)

// FracBitsMax bounds the fractional bits of the values: a hostile Plan must not make the
// encoder shift by millions of bits.
const FracBitsMax = 256

// Encoder encodes constants. It caches the roots of unity of each period, which speeds up encoding
// without changing the result. It is safe for concurrent use and must not be copied after first
// use. The zero value is ready.
type Encoder struct {
	quarters [rns.MaxLogDegree]quarter
	stages   [rns.MaxLogDegree]stageRoots
}

// quarter is the cosines of one period, made when first needed.
type quarter struct {
	once    sync.Once
	cosines []fixed
}

var _ fhe.ConstantEncoder = (*Encoder)(nil)

// New returns an Encoder without roots.
func New() *Encoder { return &Encoder{} }

// EncodeConstant encodes the values of a constant of a Plan as its arrangement says. It
// implements [fhe.ConstantEncoder] and does not compare digests. Errors are those of the
// method for the arrangement; an unknown arrangement is [fhe.ErrType].
func (e *Encoder) EncodeConstant(p *fhe.Params, c fhe.PlanConstant, values []int64,
) (fhe.Poly, error) {
	if c.Narrow {
		return e.narrow(p, c, values)
	}
	r, err := newRounder(p, c.Level, c.Frac, c.Scale)
	if err == nil && c.Extended {
		err = r.extend(p, c.Level)
	}
	if err != nil {
		return fhe.Poly{}, err
	}
	switch c.Arrangement {
	case fhe.ArrangeSlots:
		return e.slots(p, r, values, c.Period)
	case fhe.ArrangeCoeffs:
		return r.direct(values, forward)
	case fhe.ArrangeDot:
		return r.direct(values, backward)
	case fhe.ArrangeComplex: // only for narrow constants
	}
	return fhe.Poly{}, fmt.Errorf("%w: arrangement %.20q", fhe.ErrType, c.Arrangement)
}

// Coeffs encodes value i into coefficient i; coefficients beyond the values are zero.
// It returns [fhe.ErrRange] if the level, the scale or frac is out of range, if there are
// more than N values, or if a coefficient is not below half of the modulus at the level.
func (e *Encoder) Coeffs(p *fhe.Params, level int, values []int64, frac int, scale fhe.Scale,
) (fhe.Poly, error) {
	r, err := newRounder(p, level, frac, scale)
	if err != nil {
		return fhe.Poly{}, err
	}
	return r.direct(values, forward)
}

// Dot encodes v_0 - sum over i >= 1 of v_i X^(N-i), so that coefficient 0 of its product
// with the polynomial sum of x_i X^i is the sum of x_i v_i. Errors are those of Coeffs.
func (e *Encoder) Dot(p *fhe.Params, level int, values []int64, frac int, scale fhe.Scale,
) (fhe.Poly, error) {
	r, err := newRounder(p, level, frac, scale)
	if err != nil {
		return fhe.Poly{}, err
	}
	return r.direct(values, backward)
}

// forward and backward name the coefficient of value i of n, and whether it is negated there.
func forward(i, _ int) (at int, negated bool) { return i, false }

func backward(i, n int) (at int, negated bool) {
	if i == 0 {
		return 0, false
	}
	return n - i, true
}

// direct rounds each value by itself.
func (r *rounder) direct(values []int64, place func(i, n int) (int, bool)) (fhe.Poly, error) {
	n := len(r.poly.Limbs[0])
	if len(values) > n {
		return fhe.Poly{}, fmt.Errorf("%w: %d values for %d coefficients",
			fhe.ErrRange, len(values), n)
	}
	for i, v := range values {
		c := r.round(fixedOf(v, 0), 0)
		at, negated := place(i, n)
		if negated {
			c.Neg(c)
		}
		if err := r.put(at, c); err != nil {
			return fhe.Poly{}, err
		}
	}
	return r.poly, nil
}

// Slots encodes value i into slot i, i+period, i+2*period and so on; slots beyond the
// values are zero within each period. Slot j is the value of the polynomial at
// exp(2*pi*i*5^j/2N). It returns [fhe.ErrRange] if the period is no power of two from 1 to
// N/2 or below the number of values, else the errors of Coeffs.
func (e *Encoder) Slots(p *fhe.Params, level int, values []int64, frac, period int,
	scale fhe.Scale,
) (fhe.Poly, error) {
	r, err := newRounder(p, level, frac, scale)
	if err != nil {
		return fhe.Poly{}, err
	}
	return e.slots(p, r, values, period)
}

func (e *Encoder) slots(p *fhe.Params, r *rounder, values []int64, period int) (fhe.Poly, error) {
	if period < 1 || period&(period-1) != 0 || period > p.Slots() || len(values) > period {
		return fhe.Poly{}, fmt.Errorf("%w: %d values with period %d for %d slots",
			fhe.ErrRange, len(values), period, p.Slots())
	}
	coeffs, shift := cosineTransform(values, e.cosines(period))
	stride := p.N() / (2 * period)
	for k, c := range coeffs {
		if size, ok := r.short(c, shift); ok {
			r.putShort(k*stride, size, c.negative())
			if k > 0 {
				r.putShort((2*period-k)*stride, size, !c.negative())
			}
			continue
		}
		x := r.round(c, shift)
		if err := r.put(k*stride, x); err != nil {
			return fhe.Poly{}, err
		}
		if k > 0 {
			if err := r.put((2*period-k)*stride, x.Neg(x)); err != nil {
				return fhe.Poly{}, err
			}
		}
	}
	return r.poly, nil
}

// cosines returns the quarter of a valid period.
func (e *Encoder) cosines(period int) []fixed {
	logPeriod := logOf(period)
	q := &e.quarters[logPeriod]
	q.once.Do(func() { q.cosines = quarterCosines(logPeriod) })
	return q.cosines
}
