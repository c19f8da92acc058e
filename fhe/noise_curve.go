package fhe

import (
	"fmt"
	"math"
	"slices"
)

// The range of a curve is derived from its values at x = 2 cos(j pi / curveSteps), for j from 0 to
// curveSteps. DESIGN.md has the argument for these numbers.
const (
	curveSteps = 64
	// curveDegreeMax is the highest degree for which the argument holds.
	curveDegreeMax = 8
	// Between the points, a polynomial of degree d exceeds its largest value at them by less than
	// d^2/curveExcess of that value.
	curveExcess = 3200
	// curveRounding bounds the error of a computed value, in units of the fitted coefficients.
	curveRounding = 64
)

// curvesByRegister checks the Curves and returns the one of each register.
func (c *Compiled) curvesByRegister() (map[Reg]Curve, error) {
	out := make(map[Reg]Curve, len(c.Curves))
	for _, curve := range c.Curves {
		if err := curve.check(c.Plan.Registers); err != nil {
			return nil, err
		}
		out[curve.Reg] = curve
	}
	return out, nil
}

// ranges returns the interval in which each slot of the register lies. The Curve must be valid, and
// the roots must have the order 2 * curveSteps.
func (c Curve) ranges(roots *roots) intervals {
	out := make(intervals, len(c.Coeffs[0]))
	coeffs, previous := make([]int64, len(c.Coeffs)), make([]int64, len(c.Coeffs))
	for i := range out {
		for k, row := range c.Coeffs {
			coeffs[k] = row[i]
		}
		if i > 0 && slices.Equal(coeffs, previous) { // as in a Plan for many requests
			out[i] = out[i-1]
			continue
		}
		copy(previous, coeffs)
		out[i] = curveRange(coeffs, c.Frac, roots)
	}
	return out
}

func (c Curve) check(registers int) error {
	if c.Reg < 0 || int(c.Reg) >= registers {
		return fmt.Errorf("%w: register %d of %d is declared a curve", ErrPlan, c.Reg, registers)
	}
	if len(c.Coeffs) < 2 || len(c.Coeffs) > curveDegreeMax+1 {
		return fmt.Errorf("%w: the curve in register %d has degree %d, outside 1 to %d", ErrPlan,
			c.Reg, len(c.Coeffs)-1, curveDegreeMax)
	}
	for _, row := range c.Coeffs {
		if n := len(row); n == 0 || n&(n-1) != 0 || n != len(c.Coeffs[0]) {
			return fmt.Errorf("%w: the coefficients of the curve in register %d have no common period",
				ErrPlan, c.Reg)
		}
	}
	return nil
}

// curveRange returns an interval that contains every value of one polynomial of a [Curve]. It
// overwrites the coefficients.
func curveRange(coeffs []int64, frac int, r *roots) interval {
	exponent := fitted(coeffs) - frac
	// At point j, C_k is 2 cos(jk pi / curveSteps). The sums lack that factor and the constant term.
	lo, hi := int64(math.MaxInt64), int64(math.MinInt64)
	for j := range curveSteps + 1 {
		sum := int64(0)
		for k := 1; k < len(coeffs); k++ {
			cosine := r.re[j*k%curveSteps]
			if j*k/curveSteps%2 == 1 {
				cosine = -cosine
			}
			sum += timesRoot(coeffs[k], cosine)
		}
		lo, hi = min(lo, sum), max(hi, sum)
	}
	degree := uint64(len(coeffs) - 1)
	radius := magOf(uint64(hi-lo)+curveRounding, exponent)
	radius = radius.mul(magRatio(curveExcess+degree*degree, curveExcess))
	return aroundInt(coeffs[0]+lo+hi, exponent, radius)
}
