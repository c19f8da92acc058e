package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	"github.com/mmcloughlin/avo/reg"
)

const limbs, limbBits = 5, 52

// The constants, in words, in the order of the fields of type fieldConstants in package opening.
const (
	onceP = limbs * iota
	twiceP
	thriceP
	// negatedInverse is -1/p modulo 2^52, mask 2^52-1.
	negatedInverse
	mask = negatedInverse + 1
)

// vector is a register with eight words.
type vector = reg.VecVirtual

// number is eight numbers, limb by limb, the lowest first. Factors have limbs from 0 to below 2^52.
type number [limbs]vector

// field computes modulo p.
type field struct {
	constants Mem
	mask      vector
}

func newField(constants Mem) field {
	f := field{constants, ZMM()}
	VPBROADCASTQ(f.word(mask, 0), f.mask)
	return f
}

func (f field) word(constant, limb int) Mem { return f.constants.Offset(8 * (constant + limb)) }

// zero returns a register with zeros. Avo would take an exclusive or of the register with itself
// for a read of what it held.
func (f field) zero() vector {
	v := ZMM()
	VPXORQ(f.mask, f.mask, v)
	return v
}

func load(from Mem) (out number) {
	for i := range out {
		out[i] = ZMM()
		VMOVDQU64(from.Offset(i*vectorBytes), out[i])
	}
	return out
}

func (n number) store(to Mem) {
	for i := range n {
		VMOVDQU64(n[i], to.Offset(i*vectorBytes))
	}
}

// limbs cuts four words into limbs.
func (f field) limbs(words []vector) (out number) {
	for i := range out {
		word, at := i*limbBits/64, i*limbBits%64
		out[i] = ZMM()
		VPSRLQ(U8(at), words[word], out[i])
		if at+limbBits > 64 && word+1 < len(words) {
			high := ZMM()
			VPSLLQ(U8(64-at), words[word+1], high)
			VPORQ(high, out[i], out[i])
		}
		if i < limbs-1 {
			VPANDQ(f.mask, out[i], out[i])
		}
	}
	return out
}

// words puts a number below 2^256 together.
func words(n number) (out []vector) {
	for i := range limbs - 1 {
		at := i * (64 - limbBits)
		low, high := ZMM(), ZMM()
		VPSRLQ(U8(at), n[i], low)
		VPSLLQ(U8(limbBits-at), n[i+1], high)
		VPORQ(low, high, low)
		out = append(out, low)
	}
	return out
}

func add(a, b number) (out number) {
	for i := range out {
		out[i] = ZMM()
		VPADDQ(b[i], a[i], out[i])
	}
	return out
}

func shift(a number, by int) (out number) {
	for i := range out {
		out[i] = ZMM()
		VPSLLQ(U8(by), a[i], out[i])
	}
	return out
}

// subtract returns a - b plus a multiple of p, without carries.
func (f field) subtract(a, b number, multiple int) (out number) {
	for i := range out {
		out[i] = ZMM()
		VPSUBQ(b[i], a[i], out[i])
		VPADDQ_BCST(f.word(multiple, i), out[i], out[i])
	}
	return out
}

// carry brings all limbs but the last into 52 bits, in place. The last one has the sign.
func (f field) carry(n number) number {
	for i := range limbs - 1 {
		over := ZMM()
		VPSRAQ(U8(limbBits), n[i], over)
		VPADDQ(over, n[i+1], n[i+1])
		VPANDQ(f.mask, n[i], n[i])
	}
	return n
}

// least returns the residue below p of a number from 0 to below 4p.
func (f field) least(n number) number {
	n = f.carry(n)
	for _, multiple := range []int{twiceP, onceP} {
		var less number
		for i := range less {
			less[i] = ZMM()
			VPSUBQ_BCST(f.word(multiple, i), n[i], less[i])
		}
		less = f.carry(less)
		negative := K()
		VPMOVQ2M(less[limbs-1], negative)
		for i := range less {
			VMOVDQA64(n[i], negative, less[i])
		}
		n = less
	}
	return n
}

// multiply returns ab/2^260 modulo p (Montgomery), below p + ab/2^260. 2^260 is 84p, so the result
// is below 1.2p for all factors here: they are below 8p and 2p.
func (f field) multiply(a, b number) number {
	var t [2 * limbs]vector
	for i := range t {
		t[i] = f.zero()
	}
	for i := range limbs {
		for j := range limbs {
			VPMADD52LUQ(a[i], b[j], t[i+j])
			VPMADD52HUQ(a[i], b[j], t[i+j+1])
		}
	}
	for i := range limbs {
		times := f.zero()
		VPMADD52LUQ_BCST(f.word(negatedInverse, 0), t[i], times)
		for j := range limbs {
			VPMADD52LUQ_BCST(f.word(onceP, j), times, t[i+j])
			VPMADD52HUQ_BCST(f.word(onceP, j), times, t[i+j+1])
		}
		VPSRLQ(U8(limbBits), t[i], t[i])
		VPADDQ(t[i], t[i+1], t[i+1])
	}
	return f.carry(number(t[limbs:]))
}
