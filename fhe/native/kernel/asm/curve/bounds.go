package main

import (
	"fmt"
	"math"
)

// interval is a closed range of real numbers.
type interval struct{ low, high float64 }

func exactly(x float64) interval { return interval{x, x} }

// signed returns the range of a signed integer of so many bits.
func signed(bits int) interval {
	return interval{-math.Ldexp(1, bits-1), math.Ldexp(1, bits-1)}
}

func (a interval) plus(b interval) interval { return interval{a.low + b.low, a.high + b.high} }

func (a interval) negated() interval { return interval{-a.high, -a.low} }

func (a interval) times(b interval) interval {
	w, x, y, z := a.low*b.low, a.low*b.high, a.high*b.low, a.high*b.high
	return interval{min(w, x, y, z), max(w, x, y, z)}
}

func (a interval) over(x float64) interval { return a.times(exactly(1 / x)) }

// need stops the generator unless a lies inside limit, by a margin that covers the rounding of the
// bounds themselves.
func (a interval) need(name string, limit interval) {
	margin := (limit.high - limit.low) / (1 << 20)
	if a.low < limit.low+margin || a.high > limit.high-margin {
		panic(fmt.Sprintf("%s ranges over %.4g and must stay inside %.4g", name, a, limit))
	}
}

// bounds describes a number in nine limbs: the range of its value, in multiples of p, and the range
// of each limb but the highest.
type bounds struct{ value, limbs interval }

// reduced returns the bounds of every number that the AVX2 kernels store or are given. Their
// results are checked against the same bounds, so sums can be added again to any depth.
func reduced() bounds { return bounds{interval{-0.125, 1.25}, interval{0, narrowMask}} }

func (a bounds) plus(b bounds) bounds {
	return bounds{a.value.plus(b.value), a.limbs.plus(b.limbs)}
}

func (a bounds) negated() bounds { return bounds{a.value.negated(), a.limbs.negated()} }

// eitherSign returns the bounds of a number that may have been negated limb by limb.
func (a bounds) eitherSign() bounds {
	both := interval{-1, 1}
	return bounds{a.value.times(both), a.limbs.times(both)}
}

// tail returns the range of all lower limbs together, in units of the highest.
func (a bounds) tail() interval { return a.limbs.over(narrowMask) }

// limb returns the range of a limb.
func (a bounds) limb(i int) interval {
	if i < narrowTop {
		return a.limbs
	}
	return a.value.times(exactly(inTopUnits(prime()))).plus(a.tail().negated())
}
