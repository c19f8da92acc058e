package main

import (
	"math"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// lanes is the number of float32 numbers in a register.
const lanes = 8

const signBit = 1 << 31

// generator emits the kernels that need constants.
type generator struct {
	pool Mem
	// constants has the offset of each constant in the pool.
	constants map[uint32]int
}

// bits returns an operand that has a bit pattern in all lanes.
func (g *generator) bits(pattern uint32) Mem {
	offset, ok := g.constants[pattern]
	if !ok {
		offset = 4 * lanes * len(g.constants)
		g.constants[pattern] = offset
		for at := 0; at < 4*lanes; at += 8 {
			DATA(offset+at, U64(uint64(pattern)<<32|uint64(pattern)))
		}
	}
	return g.pool.Offset(offset)
}

// number returns an operand that has x in all lanes.
func (g *generator) number(x float32) Mem { return g.bits(math.Float32bits(x)) }

// apply emits an instruction with two operands and returns its result, a op b.
func apply(instruction func(...Op), a, b Op) VecVirtual {
	result := YMM()
	instruction(b, a, result)
	return result
}

// integer is apply for the instructions that have no masked form.
func integer(instruction func(b, a, result Op), a, b Op) VecVirtual {
	result := YMM()
	instruction(b, a, result)
	return result
}

func add(a, b Op) VecVirtual { return apply(VADDPS, a, b) }
func sub(a, b Op) VecVirtual { return apply(VSUBPS, a, b) }
func mul(a, b Op) VecVirtual { return apply(VMULPS, a, b) }
func and(a, b Op) VecVirtual { return integer(VPAND, a, b) }

func load(m Mem) VecVirtual {
	x := YMM()
	VMOVUPS(m, x)
	return x
}

func broadcast(m Mem) VecVirtual {
	x := YMM()
	VBROADCASTSS(m, x)
	return x
}

// choose returns a in the lanes where the sign bit of the mask is set, and b elsewhere.
func choose(mask, a, b Op) VecVirtual {
	x := YMM()
	VBLENDVPS(mask, a, b, x)
	return x
}

// parameter returns the 32 bits of a parameter in all lanes.
func parameter(name string) VecVirtual {
	p, err := Param(name).Resolve()
	if err != nil {
		panic(err)
	}
	return broadcast(p.Addr)
}

// magnitude returns |x|, or limit if that is less. It compares bit patterns.
func (g *generator) magnitude(x Op, limit float32) VecVirtual {
	return apply(VPMINSD, and(x, g.bits(signBit-1)), g.number(limit))
}

// withSign returns the magnitude m with the sign of x.
func (g *generator) withSign(m, x Op) VecVirtual {
	return integer(VPOR, m, and(x, g.bits(signBit)))
}

func (g *generator) clamp(x Op) VecVirtual {
	m := g.magnitude(x, 0x1p30)
	kept := apply(VPCMPGTD, m, g.bits(math.Float32bits(0x1p-30)-1))
	return and(g.withSign(m, x), kept)
}

// decay returns 2^-|x|, but at least 2^-64.
func (g *generator) decay(x Op) VecVirtual {
	const (
		power1 = math.Ln2
		power2 = power1 * math.Ln2 / 2
		power3 = power2 * math.Ln2 / 3
		power4 = power3 * math.Ln2 / 4
		power5 = power4 * math.Ln2 / 5
		power6 = power5 * math.Ln2 / 6
	)
	x, shift := g.magnitude(x, 64), g.number(0x1.8p23)
	whole := add(x, shift)
	f := sub(sub(whole, shift), x)
	p := load(g.number(power6))
	for _, c := range []float32{power5, power4, power3, power2, power1, 1} {
		p = add(mul(p, f), g.number(c))
	}
	return apply(VPSUBD, p, apply(VPSLLD, whole, Imm(23)))
}

// logistic returns 1/(1+e) for e between 0 and 1.
func (g *generator) logistic(e Op) VecVirtual {
	d, two := add(e, g.number(1)), load(g.number(2))
	r := sub(load(g.number(24.0/17)), mul(d, g.number(8.0/17)))
	for range 3 {
		r = mul(r, sub(two, mul(d, r)))
	}
	return r
}

// function starts a kernel.
func function(name, doc, signature string) {
	TEXT(name, NOSPLIT, signature)
	Doc(name + " " + doc)
	Pragma("noescape")
}

// loop emits a loop over the named slices, whose length is that of the first. The body gets the
// current eight elements of each.
func loop(names []string, body func(at []Mem)) {
	index, length := GP64(), Load(Param(names[0]).Len(), GP64())
	at := make([]Mem, len(names))
	for i, name := range names {
		at[i] = Mem{Base: Load(Param(name).Base(), GP64()), Index: index, Scale: 4}
	}
	XORQ(index, index)
	JMP(LabelRef("test"))
	Label("next")
	body(at)
	ADDQ(Imm(lanes), index)
	Label("test")
	CMPQ(index, length)
	JLT(LabelRef("next"))
}

// finish ends a kernel.
func finish() {
	VZEROUPPER()
	RET()
}

// transform ends a kernel with a loop that stores the body's result in the first slice.
func transform(names []string, body func(at []Mem) Op) {
	loop(names, func(at []Mem) { VMOVUPS(body(at), at[0]) })
	finish()
}
