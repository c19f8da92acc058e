package main

import (
	"encoding/binary"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

const (
	// Two residues take pairBytes. The second starts in the middle of byte secondByte.
	pairBytes  = 11
	secondByte = 5
	// zeroByte is the index for which VPSHUFB writes zero.
	zeroByte = 0x80
	// noiseCoins is the number of random bits in an error.
	noiseCoins = 42
)

// table returns a register whose byte i of each half is entry(half, i).
func (c constants) table(entry func(half, i int) int) VecVirtual {
	var bytes [32]byte
	for i := range bytes {
		bytes[i] = byte(entry(i/16, i%16))
	}
	var words [4]uint64
	for i := range words {
		words[i] = binary.LittleEndian.Uint64(bytes[8*i:])
	}
	return fetch(c.words(words))
}

// halfBytes has the shifts that align the second residue of each pair.
func (c constants) halfBytes() VecVirtual { return fetch(c.words([4]uint64{0, 4, 0, 4})) }

func (c constants) pack() {
	text("Pack", "func(dst []byte, src []uint64)",
		"packs residues, four at a time, and overwrites the five bytes after them.")
	dst, src, count := base("dst"), base("src"), argument(Param("src").Len())
	shifts := c.halfBytes()
	place := func(from, to int) VecVirtual {
		return c.table(func(_, i int) int {
			if i < to || i > to+secondByte {
				return zeroByte
			}
			return from + i - to
		})
	}
	first, second := place(0, 0), place(8, secondByte)
	repeat("next", count, 4, func() {
		x, y := fetch(src), YMM()
		VPSLLVQ(shifts, x, x)
		VPSHUFB(second, x, y)
		VPSHUFB(first, x, x)
		VPOR(y, x, x)
		VMOVDQU(x.AsX(), dst)
		VEXTRACTI128(U8(1), x, dst.Offset(pairBytes))
	}, cursor{dst, 2 * pairBytes}, cursor{src, registerBytes})
	leave()
}

// unpacker returns a function that reads the low bits of four packed residues, and no other byte.
func (c constants) unpacker(bits int) func(src Mem) VecVirtual {
	// The upper half is loaded so that it ends with its pair.
	const early = 16 - pairBytes
	order := c.table(func(half, i int) int {
		if i%8 > secondByte {
			return zeroByte
		}
		return half*early + i/8*secondByte + i%8
	})
	shifts, low := c.halfBytes(), fetch(c.integer(1<<bits-1))
	return func(src Mem) VecVirtual {
		x := YMM()
		VMOVDQU(src, x.AsX())
		VINSERTI128(U8(1), src.Offset(pairBytes-early), x, x)
		VPSHUFB(order, x, x)
		VPSRLVQ(shifts, x, x)
		VPAND(low, x, x)
		return x
	}
}

func (c constants) unpack() {
	text("Unpack", "func(dst []uint64, src []byte) uint64",
		"unpacks residues, and returns 0 if all are canonical.")
	dst, src, count := base("dst"), base("src"), argument(Param("dst").Len())
	read, greatest, invalid := c.unpacker(qBits), fetch(c.integer(q-1)), YMM()
	VPXOR(invalid, invalid, invalid)
	repeat("next", count, 8, func() {
		PREFETCHT0(src.Offset(2048))
		for i := range 2 {
			x := read(src.Offset(2 * pairBytes * i))
			VMOVDQU(x, dst.Offset(registerBytes*i))
			VPSUBQ(x, greatest, x)
			VPOR(x, invalid, invalid)
		}
	}, cursor{dst, 2 * registerBytes}, cursor{src, 4 * pairBytes})
	signs := GP64()
	VMOVMSKPD(invalid, signs.As32())
	Store(signs, ReturnIndex(0))
	leave()
}

func (c constants) addNoise() {
	text("AddNoise", "func(x []uint64, random []byte)",
		"adds centred binomial errors to canonical residues.")
	x, random, count := base("x"), base("random"), argument(Param("x").Len())
	read := c.unpacker(noiseCoins)
	ones := c.table(func(_, i int) int { return i&1 + i>>1&1 + i>>2&1 + i>>3 })
	nibble := c.table(func(_, _ int) int { return 15 })
	prime, greatest := fetch(c.integer(q)), fetch(c.integer(q-1))
	mean, zero := fetch(c.integer(noiseCoins/2)), YMM()
	VPXOR(zero, zero, zero)
	repeat("next", count, 4, func() {
		sum, high, under, over := read(random), YMM(), YMM(), YMM()
		VPSRLQ(U8(4), sum, high)
		for _, half := range []VecVirtual{sum, high} {
			VPAND(nibble, half, half)
			VPSHUFB(half, ones, half)
		}
		VPADDB(high, sum, sum)
		VPSADBW(zero, sum, sum)
		VPSUBQ(mean, sum, sum)
		VPADDQ(x, sum, sum)
		VPCMPGTQ(sum, zero, under)
		VPCMPGTQ(greatest, sum, over)
		VPAND(prime, under, under)
		VPAND(prime, over, over)
		VPADDQ(under, sum, sum)
		VPSUBQ(over, sum, sum)
		VMOVDQU(sum, x)
	}, cursor{x, registerBytes}, cursor{random, 2 * pairBytes})
	leave()
}
