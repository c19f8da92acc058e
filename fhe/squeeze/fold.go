package squeeze

import (
	"fmt"
	"math/big"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// rootMin and rootMax bound the factor by which [PassFold] stretches the argument of a
// polynomial: a smaller one would cost more than a bit of precision, a larger one room.
const (
	rootMin = 1
	rootMax = 1 << 9
	// rootHalf is the unit of these two: they are multiples of 1/2.
	rootHalf = 2
)

// folds is the work of [PassFold]: numbers that a node's result is multiplied by anyway are
// multiplied into constants that the node has, and a level is saved. Two kinds of polynomials
// ask for it:
//
//   - a Chebyshev series scales its argument to [-1, 1];
//   - c x^d + ..., d a power of two, has one level less if c is 1 or -1, which it is as a
//     polynomial in y = c^(1/d) x.
//
// The argument is computed with the same absolute error as without, but already scaled.
type folds struct {
	// factor is what the constants of a node are multiplied by; the zero value is no factor.
	factor []fraction
	// argument is what the argument of a polynomial was multiplied by.
	argument []fraction
	// uses counts how often a node's result is taken, and user is the last node that takes it.
	uses []int
	user []fhe.NodeID

	// The other fields belong to the frugal rules. absorbed marks the products with a number that
	// their operands have taken, and late the nodes that a small number went into, or those of
	// [lowerer.markMapsLate].
	absorbed, late []bool
	// scaled has the series that are evaluated in a scaled basis, and lane the half of the slots that
	// a term fills which is added to a paired series or to its argument.
	scaled map[fhe.NodeID]scaledSeries
	lane   []lane
	// bothLanes has, for the product of a pair, the node that holds both factors.
	bothLanes map[fhe.NodeID]fhe.NodeID
}

// findFolds goes through the polynomials, the last one first, since a polynomial can take a
// factor into its own coefficients. The precise rules fold nothing: the products are rounded, and
// the noise bound cannot see a term that was rounded to zero.
func (l *lowerer) findFolds(order []fhe.NodeID) error {
	count := len(l.prog.Nodes)
	l.folds = folds{
		factor: make([]fraction, count), argument: make([]fraction, count),
		uses: make([]int, count), absorbed: make([]bool, count), late: make([]bool, count),
		scaled: make(map[fhe.NodeID]scaledSeries), lane: make([]lane, count),
		user: make([]fhe.NodeID, count), bothLanes: make(map[fhe.NodeID]fhe.NodeID),
	}
	for id, n := range l.prog.Nodes {
		if l.same[id] != fhe.NodeID(id) {
			continue
		}
		for _, operand := range n.Operands() {
			l.uses[l.same[operand]]++
			l.user[l.same[operand]] = fhe.NodeID(id)
		}
	}
	for _, o := range l.prog.Outputs {
		l.uses[l.same[o.Node]] += 2 // a result stays as it is
	}
	if l.passes.diagonals && l.passes.has(PassRescale) {
		l.markMapsLate()
	}
	if !l.passes.has(PassFold) || l.passes.precise {
		return nil
	}
	for at, id := range slices.Backward(order) {
		if l.same[id] != id {
			continue
		}
		if err := l.findFold(id, order[:at]); err != nil {
			return fmt.Errorf("node %d, %s: %w", id, l.prog.Nodes[id].Op, err)
		}
	}
	return nil
}

// findFold passes the factor that a node asks for on to its operand.
func (l *lowerer) findFold(id fhe.NodeID, before []fhe.NodeID) error {
	n := l.prog.Nodes[id]
	if l.passes.frugal && n.Op == fhe.NodeMulPlain {
		return l.absorb(id)
	}
	if n.Op != fhe.NodePoly && n.Op != fhe.NodeChebyshev {
		return nil
	}

	if l.passes.frugal && n.Op == fhe.NodeChebyshev {
		err := l.scaleSeries(id, before)
		if _, chosen := l.scaled[id]; chosen || err != nil {
			return err
		}
	}

	s, err := l.series(id)
	if err != nil {
		return err
	}
	if f, ok := s.wanted(); ok && l.takes(n.A) {
		l.give(n.A, f)
		l.argument[id] = f
	}
	return nil
}

// wanted returns what the argument had better be multiplied by.
func (s *series) wanted() (f fraction, ok bool) {
	d := s.degree()
	switch {
	case d == 0:
		return f, false
	case s.chebyshev:
		return s.scale, !s.scale.isOne()
	case d&(d-1) != 0 || d == 1 || s.isUnit(s.coeffs[d]):
		return f, false
	}
	const precision = 2 * abi.FracBitsMax
	root := new(big.Int).Abs(s.coeffs[d])
	root.Lsh(root, uint(precision-s.frac))
	for ; d > 1; d /= 2 {
		root.Sqrt(root.Lsh(root, precision))
	}
	one := new(big.Int).Lsh(big.NewInt(1), precision)
	halves := new(big.Int).Quo(new(big.Int).Mul(root, big.NewInt(rootHalf)), one)
	if halves.Cmp(big.NewInt(rootMin)) < 0 || halves.Cmp(big.NewInt(rootMax)) >= 0 {
		return f, false
	}
	f, err := roundFraction(root, one)
	return f, err == nil
}

// takes reports whether a node's result can be multiplied by a number without a product: the
// number goes into constants of the node, or of those that it is made of.
func (l *lowerer) takes(id fhe.NodeID) bool {
	id = l.same[id]
	n := l.prog.Nodes[id]
	if !n.Type.Encrypted || l.uses[id] != 1 || n.Type.Packing != abi.PackSlots {
		return false
	}
	switch n.Op {
	case fhe.NodeMatVec, fhe.NodeMatMul, fhe.NodeMulPlain, fhe.NodeDot:
		return true
	case fhe.NodeDiagonals: // a factor would leave no bits for the table that repeats
		return n.Diagonals.Repeat == 0 || !l.passes.diagonals
	case fhe.NodeNeg, fhe.NodeRotate, fhe.NodeSum:
		return l.takes(n.A)
	case fhe.NodeAdd, fhe.NodeSub:
		return (!l.prog.Nodes[n.A].Type.Encrypted || l.takes(n.A)) &&
			(!l.prog.Nodes[n.B].Type.Encrypted || l.takes(n.B))
	case fhe.NodePoly, fhe.NodeChebyshev:
		// A leading coefficient of 1 may save the level that this would.
		s, err := l.series(id)
		return err == nil && s.degree() > 0 && !s.isUnit(s.coeffs[s.degree()])
	default:
		return false
	}
}

// give multiplies the result of a node that takes it.
func (l *lowerer) give(id fhe.NodeID, f fraction) {
	id = l.same[id]
	n := l.prog.Nodes[id]
	l.factor[id] = f
	switch n.Op {
	case fhe.NodeNeg, fhe.NodeRotate, fhe.NodeSum:
		l.give(n.A, f)
	case fhe.NodeAdd, fhe.NodeSub:
		for _, operand := range n.Operands() {
			if l.prog.Nodes[operand].Type.Encrypted {
				l.give(operand, f)
			}
		}
	default: // the constants of the others are read with the factor
	}
}

// times returns fixed-point numbers multiplied by f, with as many fractional bits as 62 bits of
// mantissa and [abi.FracBitsMax] allow, rounded to nearest, ties to even.
func (f fraction) times(values []int64, frac int) (products []int64, fracOut int, err error) {
	if f.mantissa == 0 {
		return values, frac, nil
	}
	factor, widest := big.NewInt(f.mantissa), 0
	exact := make([]*big.Int, len(values))
	for i, v := range values {
		exact[i] = new(big.Int).Mul(big.NewInt(v), factor)
		widest = max(widest, exact[i].BitLen())
	}
	frac += f.frac
	shift := max(0, widest-61, frac-abi.FracBitsMax)
	if frac < shift {
		return nil, 0, fmt.Errorf("%w: a constant exceeds 62 bits when it is scaled", fhe.ErrRange)
	}
	products = make([]int64, len(values))
	for i, x := range exact {
		products[i] = roundShift(x, uint(shift)).Int64()
	}
	return products, frac - shift, nil
}

// roundShift returns x / 2^n rounded to nearest, ties to even.
func roundShift(x *big.Int, n uint) *big.Int {
	if n == 0 {
		return x
	}
	floor := new(big.Int).Rsh(x, n)
	rest := new(big.Int).Sub(x, new(big.Int).Lsh(floor, n))
	c := rest.Cmp(new(big.Int).Lsh(big.NewInt(1), n-1))
	if c > 0 || (c == 0 && floor.Bit(0) == 1) {
		floor.Add(floor, big.NewInt(1))
	}
	return floor
}

// stretch turns a polynomial in x into the same one in y = f x: a Chebyshev series does not
// scale its argument any more, and of a polynomial in powers coefficient i is divided by f^i.
func (s *series) stretch(f fraction) error {
	if f.mantissa == 0 {
		return nil
	}
	if s.chebyshev {
		s.scale = fraction{mantissa: 1}
		return nil
	}
	d := s.degree()
	sign := int64(s.coeffs[d].Sign())
	for frac := abi.FracBitsMax; frac >= 0; frac-- {
		out, widest := make([]*big.Int, d+1), 0
		power, two := big.NewInt(1), uint(0)
		for i, c := range s.coeffs {
			// c 2^-s.frac / (m 2^-f.frac)^i, in units of 2^-frac.
			num := new(big.Int).Lsh(c, two+uint(frac))
			den := new(big.Int).Lsh(power, uint(s.frac))
			out[i] = roundQuotient(num, den)
			widest = max(widest, out[i].BitLen())
			power = new(big.Int).Mul(power, big.NewInt(f.mantissa))
			two += uint(f.frac)
		}
		out[d] = new(big.Int).Lsh(big.NewInt(sign), uint(frac))
		if widest < 62 {
			s.coeffs, s.frac = out, frac
			return nil
		}
	}
	return fmt.Errorf("%w: the coefficients of a polynomial are too far apart", fhe.ErrRange)
}

// roundQuotient returns num / den, den positive, rounded to nearest, half up.
func roundQuotient(num, den *big.Int) *big.Int {
	twice := new(big.Int).Lsh(num, 1)
	twice.Add(twice, den)
	return twice.Div(twice, new(big.Int).Lsh(den, 1)) // floor, as den is positive
}
