package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// Integers below 2^52 are the fraction bits of floats in [2^52, 2^53), of which one ulp is 1.

// codec turns them into floats and back.
type codec struct {
	// shift is 2^52 in every lane.
	shift VecVirtual
}

func newCodec() codec { return codec{shift: constant(1 << 52)} }

// lazyBound bounds lazy residues, which are below 2^52 whatever the prime is. They go straight into
// a product, for which it is enough that they are below bound*2^50.
const lazyBound = 4

// load reads residues with a bound.
func (c codec) load(at Mem, bound float64) number {
	x := newVector()
	VORPD(at, c.shift, x)
	VSUBPD(c.shift, x, x)
	return number{x, bound}
}

// loadOne reads one residue into all lanes.
func (c codec) loadOne(at Mem, bound float64) number {
	x := newVector()
	VPBROADCASTQ(at, x)
	VORPD(c.shift, x, x)
	VSUBPD(c.shift, x, x)
	return number{x, bound}
}

// loadAll reads several registers full.
func (c codec) loadAll(at []Mem, bound float64) []number {
	x := make([]number, len(at))
	for i := range x {
		x[i] = c.load(at[i], bound)
	}
	return x
}

// finish stores numbers as reduced residues.
func (c codec) finish(f field, x []number, at []Mem) {
	f.limit(below1, pointers(x)...)
	f.lift(x)
	c.store(x, at)
}

// below1 is the bound of numbers in (-q, q).
const below1 = 1 - 1.0/(1<<20)

// lift brings numbers from (-q, q) to [0, q). None may be a negative zero: neither times nor reduce
// leaves one, because the difference of equal floats is a positive zero.
func (f field) lift(x []number) {
	lifted := registers(len(x))
	for i, x := range x {
		need("a number to lift", x.bound, below1)
		VADDPD(f.q, x, lifted[i])
	}
	for i, x := range x {
		choose(x, lifted[i], x, x) // by the sign of x
	}
}

// store writes numbers in [0, 2^52) as integers.
func (c codec) store(x []number, at []Mem) {
	for _, x := range x {
		VADDPD(c.shift, x, x)
	}
	for i, x := range x {
		VXORPD(c.shift, x, x)
		VMOVUPD(x, at[i])
	}
}

// pointers returns the addresses of numbers.
func pointers(x []number) []*number {
	p := make([]*number, len(x))
	for i := range x {
		p[i] = &x[i]
	}
	return p
}
