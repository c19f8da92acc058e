package main

import (
	"math"
	"math/big"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
)

// The AVX2 kernels hold four numbers side by side, each in nine signed limbs of 29 bits and in
// Montgomery form for 2^261. A limb is the low half of a word: VPMULDQ ignores the high half.
const (
	narrowLanes = 4
	narrowLimbs = 9
	narrowTop   = narrowLimbs - 1
	narrowBits  = 29
	narrowBase  = 1 << narrowBits
	narrowMask  = narrowBase - 1
	limbBytes   = 8 * narrowLanes
	narrowBytes = narrowLimbs * limbBytes
)

// The indexes of the constants, each of which fills a vector.
const (
	primeLimbs = 0
	foldLimbs  = narrowLimbs
	// primeInverse is -1/p modulo 2^29.
	primeInverse = 2*narrowLimbs + iota - 2
	limbMask
	// AVX2 has no arithmetic shift of words, so a column is held plus 2^63. It starts at
	// firstBias, or at laterBias if the carry from the column below brings the other 2^34.
	firstBias
	laterBias
	// topRatio is 2^29 over the highest limb of p.
	topRatio
	minusOne
	// ones has 1 in both halves of a word.
	ones
	narrowConstantCount
)

func prime() *big.Int {
	const digits = "30644e72e131a029b85045b68181585d97816a916871ca8d3c208c16d87cfd47"
	p, _ := new(big.Int).SetString(digits, 16)
	return p
}

// fold returns 1/2^29 modulo p.
func fold() *big.Int { return new(big.Int).ModInverse(big.NewInt(narrowBase), prime()) }

// inTopUnits returns x over the weight of the highest limb.
func inTopUnits(x *big.Int) float64 {
	f, _ := x.Float64()
	return math.Ldexp(f, -narrowTop*narrowBits)
}

// narrowValues returns the constants.
func narrowValues() (values [narrowConstantCount]uint64) {
	base := big.NewInt(narrowBase)
	for at, x := range map[int]*big.Int{primeLimbs: prime(), foldLimbs: fold()} {
		for i := range narrowLimbs {
			values[at+i] = new(big.Int).Mod(x, base).Uint64()
			x.Rsh(x, narrowBits)
		}
	}
	values[primeInverse] = narrowBase - new(big.Int).ModInverse(prime(), base).Uint64()
	values[limbMask] = narrowMask
	values[firstBias] = 1 << 63
	values[laterBias] = 1<<63 - 1<<(63-narrowBits)
	values[topRatio] = narrowBase / values[primeLimbs+narrowTop]
	values[minusOne] = math.MaxUint64
	values[ones] = 1<<32 | 1
	return values
}

// narrowConstants emits the constants.
func narrowConstants() Mem {
	symbol := GLOBL("avx2Constants", RODATA|NOPTR)
	for i, value := range narrowValues() {
		for lane := range narrowLanes {
			DATA(i*limbBytes+8*lane, U64(value))
		}
	}
	return symbol
}

// narrowField computes modulo p with AVX2.
type narrowField struct {
	values    [narrowConstantCount]uint64
	constants [narrowConstantCount]Op
}

func newNarrowField(symbol Mem) *narrowField {
	f, base := &narrowField{values: narrowValues()}, GP64()
	LEAQ(symbol, base)
	for i := range f.constants {
		f.constants[i] = Mem{Base: base, Disp: i * limbBytes}
	}
	return f
}

// stored is four numbers in memory.
type stored struct {
	bounds

	at Mem
}

func (s stored) address(limb int) Mem { return s.at.Offset(limb * limbBytes) }

func (s stored) store(limb int, v vector) { VMOVDQU(v, s.address(limb)) }

// low returns the numbers in the low halves of the words.
func (s stored) low() streamed {
	return streamed{s.bounds, func(limb int) vector {
		v := YMM()
		VMOVDQU(s.address(limb), v)
		return v
	}}
}

// high returns the numbers in the high halves of the words, which have other bounds.
func (s stored) high(b bounds) streamed {
	return streamed{b, func(limb int) vector {
		v := YMM()
		VMOVSHDUP(s.address(limb), v)
		return v
	}}
}

// streamed is four numbers whose limbs are brought into a new register when they are needed.
type streamed struct {
	bounds

	load func(limb int) vector
}

// term is a limb or a constant, with its range.
type term struct {
	Op
	interval
}

func (f *narrowField) constant(i int) term {
	return term{f.constants[i], exactly(float64(int64(f.values[i])))}
}

// columns is a product of two numbers before its reduction. Column k has the weight 2^(29k). Every
// step tracks the range of its result and refuses operands that could overflow, so a kernel that
// can be generated is exact.
type columns struct {
	*narrowField

	sums   [2*narrowLimbs - 1]vector
	ranges [2*narrowLimbs - 1]interval
	// value is the range of the product over 2^261, in multiples of p.
	value interval
}

// multiply returns the columns of ab, with the lowest eight folded. The limbs of a are needed one
// at a time, so a should be the operand that is computed last.
func (f *narrowField) multiply(a streamed, b stored) *columns {
	c := f.newColumns(a.bounds, b.bounds)
	for i := range narrowLimbs {
		x := term{a.load(i), a.limb(i)}
		for j := range narrowLimbs {
			c.add(i+j, x, term{b.address(j), b.limb(j)})
		}
		c.fold(i)
	}
	return c
}

// square is multiply for equal operands, with 45 products of limbs instead of 81.
func (f *narrowField) square(a stored) *columns {
	c := f.newColumns(a.bounds, a.bounds)
	for i := range narrowLimbs {
		x := term{a.low().load(i), a.limb(i)}
		c.add(2*i, x, x)
		if i < narrowTop {
			VPADDD(x.Op, x.Op, x.Op)
			x.interval = x.plus(x.interval)
		}
		for j := i + 1; j < narrowLimbs; j++ {
			c.add(i+j, x, term{a.address(j), a.limb(j)})
		}
		c.fold(i)
	}
	return c
}

func (f *narrowField) newColumns(a, b bounds) *columns {
	radix := narrowBase / inTopUnits(prime()) // 2^261 in multiples of p
	return &columns{narrowField: f, value: a.value.times(b.value).over(radix)}
}

// add adds xy to a column; x is a register.
func (c *columns) add(k int, x, y term) {
	x.need("a factor", signed(32))
	y.need("a factor", signed(32))
	c.ranges[k] = c.ranges[k].plus(x.times(y.interval))
	product := YMM()
	VPMULDQ(y.Op, x.Op, product)
	if c.sums[k] != nil {
		VPADDQ(product, c.sums[k], c.sums[k])
		return
	}
	bias := laterBias
	if k == 0 {
		bias = firstBias
	}
	VPADDQ(c.constants[bias], product, product)
	c.sums[k] = product
}

// overflow returns a column without its lowest 29 bits, plus 2^34.
func (c *columns) overflow(k int) vector {
	c.ranges[k].need("a column", signed(64))
	v := YMM()
	VPSRLQ(U8(narrowBits), c.sums[k], v)
	return v
}

// carry adds the overflow of a column to the next one.
func (c *columns) carry(k int) {
	VPADDQ(c.overflow(k), c.sums[k+1], c.sums[k+1])
	c.ranges[k+1] = c.ranges[k+1].plus(c.ranges[k].over(narrowBase)).plus(interval{-1, 0})
}

// fold eliminates one of the lowest eight columns: its low bits times 1/2^29 modulo p are added one
// column higher. That saves the multiplication by -1/p of a Montgomery step, and its latency.
func (c *columns) fold(k int) {
	if k == narrowTop {
		return
	}
	c.carry(k)
	VPAND(c.constants[limbMask], c.sums[k], c.sums[k])
	low := term{c.sums[k], interval{0, narrowMask}}
	for j := range narrowLimbs {
		c.add(k+1+j, low, c.constant(foldLimbs+j))
	}
	share := math.Ldexp(inTopUnits(fold())/inTopUnits(prime()), (k-narrowTop)*narrowBits)
	c.value = c.value.plus(low.times(exactly(share)))
}

// quotient returns the factor of p that clears the ninth column (Montgomery). It is determined only
// modulo 2^29. If a number is to be subtracted, the factor is chosen so that its multiple of p
// cancels that number's size, which keeps coordinates from growing with every addition.
func (c *columns) quotient(minus *streamed) term {
	m := term{YMM(), interval{0, narrowMask}}
	VPMULUDQ(c.constants[primeInverse], c.sums[narrowTop], m.Op)
	c.value = c.value.plus(interval{0, 1})
	if minus == nil {
		VPAND(c.constants[limbMask], m.Op, m.Op)
		return m
	}
	least, ratio, top := minus.load(narrowTop), c.constant(topRatio), minus.limb(narrowTop)
	VPMULDQ(ratio.Op, least, least)
	VPSUBD(least, m.Op, m.Op)
	VPAND(c.constants[limbMask], m.Op, m.Op)
	VPADDD(least, m.Op, m.Op)
	m.interval = m.plus(top.times(ratio.interval))
	// The result gains top*ratio/2^29 times p and loses the top limb and the tail.
	p := inTopUnits(prime())
	c.value = c.value.plus(top.times(exactly(ratio.low/narrowBase - 1/p))).
		plus(minus.tail().negated().over(p))
	return m
}

// reduce passes the limbs of the product over 2^261 to out, the lowest first, less a number if
// minus is not nil. The result has the bounds [reduced].
func (c *columns) reduce(minus *streamed, out func(limb int, v vector)) {
	m := c.quotient(minus)
	for j := range narrowLimbs {
		c.add(narrowTop+j, m, c.constant(primeLimbs+j))
	}
	c.value.need("a result", reduced().value)
	for i := range narrowTop {
		k := narrowLimbs + i
		if minus != nil {
			c.add(k, term{minus.load(i), minus.limb(i)}, c.constant(minusOne))
		}
		c.carry(k - 1)
		limb := YMM()
		VPAND(c.constants[limbMask], c.sums[k], limb)
		out(i, limb)
	}
	// The bias of the last overflow lies outside the low half of the word.
	top := c.overflow(len(c.sums) - 1)
	if minus != nil {
		VPSUBD(minus.load(narrowTop), top, top)
	}
	out(narrowTop, top)
}
