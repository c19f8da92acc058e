package kernel

import (
	"math/bits"
	"slices"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

// ifmaTables holds the roots of the stages. The inverse transform reads them from the end.
type ifmaTables struct {
	// roots has psi^rev(i) at i, for the stages that combine whole vectors.
	roots []ifmaRoot
	// vectors has, for each block of 64 coefficients, the roots of the last three stages in the
	// order of lanes that the kernels bring the coefficients into.
	vectors [][ifmaVectorWords]uint64
}

// ifmaVectorWords is a vector for the first of these stages, two for the second and four for the
// third.
const ifmaVectorWords = 56

func newIFMATables(m rns.Modulus, powers []uint64) ifmaTables {
	n := len(powers)
	roots := make([]ifmaRoot, n/8)
	for i := range roots {
		roots[i] = ifmaRoot{powers[i], ifmaCompanion(powers[i], m.Value())}
	}
	vectors := make([][ifmaVectorWords]uint64, n/64)
	for b := range vectors {
		for lane := range 8 {
			// Bits 0 to 2 of the lane are 3, 5 and 4 of the coefficient.
			node := (n/64+b)*8 + (lane&1 | lane&2<<1 | lane&4>>1)
			for i := range ifmaVectorWords / 8 {
				// Vector i belongs to part i+1-2^stage of the node.
				stage := bits.Len(uint(i+1)) - 1
				vectors[b][8*i+lane] = powers[(node-1)<<stage+i+1]
			}
		}
	}
	return ifmaTables{roots: roots, vectors: vectors}
}

// ifmaPass is several stages of a transform on blocks that are larger than the registers.
type ifmaPass struct {
	// do takes the node of the first block, the number of blocks and the bytes in a part of one.
	do ifmaPassFunc
	// radix is the number of parts of a block that are combined.
	radix int
	// start is what the function lifts values by, or 2^52 minus the multiple of the prime.
	start uint64
}

// ifmaEndStages is the number of stages that [ifmaEnd] does.
const ifmaEndStages = 6

// ifmaEnd does the stages on blocks of 64 coefficients, which end the forward transform and begin
// the inverse one.
type ifmaEnd struct {
	do    func(dst, src, roots, vectors, constants *uint64, node, blocks, start uint64)
	start uint64
}

// ifmaPlan is a way to transform: the passes from the largest blocks to the smallest ones, then the
// end.
type ifmaPlan struct {
	passes []ifmaPass
	end    ifmaEnd
}

// ifmaCached is how many coefficients stay in the first cache between passes: larger blocks are
// done one after the other.
const ifmaCached = 1 << 12

func (p *ifma) forward(dst, src []uint64) { p.part(dst, src, 1, p.exact) }

func (p *ifma) forwardLazy(dst, src []uint64) { p.part(dst, src, 1, p.lazy) }

func (p *ifma) inverse(dst, src []uint64) { p.join(dst, src, 1, p.back) }

// part does the stages of the forward transform from the block with a given node on.
func (p *ifma) part(dst, src []uint64, node int, plan ifmaPlan) {
	if len(dst) > ifmaCached {
		pass := plan.passes[0]
		plan.passes = plan.passes[1:]
		p.pass(&p.ifmaTables, pass, dst, src, node, 1)
		length := len(dst) / pass.radix
		for i := range pass.radix {
			block := dst[i*length:][:length]
			p.part(block, block, node*pass.radix+i, plan)
		}
		return
	}
	blocks := 1
	for _, pass := range plan.passes {
		p.pass(&p.ifmaTables, pass, dst, src, node*blocks, blocks)
		blocks *= pass.radix
		src = dst
	}
	p.end(&p.ifmaTables, plan.end, dst, src, node*blocks)
}

// join does the stages of the inverse transform up to the block with a given node.
func (p *ifma) join(dst, src []uint64, node int, plan ifmaPlan) {
	if len(dst) > ifmaCached {
		pass := plan.passes[0]
		plan.passes = plan.passes[1:]
		length := len(dst) / pass.radix
		for i := range pass.radix {
			p.join(dst[i*length:][:length], src[i*length:][:length], node*pass.radix+i, plan)
		}
		p.pass(&p.up, pass, dst, dst, mirror(node), 1)
		return
	}
	blocks := len(dst) / 64
	p.end(&p.up, plan.end, dst, src, mirror(node*blocks))
	for _, pass := range slices.Backward(plan.passes) {
		blocks /= pass.radix
		p.pass(&p.up, pass, dst, dst, mirror(node*blocks), blocks)
	}
}

// mirror returns the node of the block as far from the end as that of the given node is from the
// beginning. The root of the one is minus the inverse of the root of the other.
func mirror(node int) int { return 3<<(bits.Len(uint(node))-1) - 1 - node }

func (p *ifma) pass(t *ifmaTables, pass ifmaPass, dst, src []uint64, node, blocks int) {
	pass.do(&dst[0], &src[0], &t.roots[0].value, &p.constants.negQ, uint64(node), uint64(blocks),
		uint64(8*len(dst)/blocks/pass.radix), pass.start)
}

func (p *ifma) end(t *ifmaTables, end ifmaEnd, dst, src []uint64, node int) {
	end.do(&dst[0], &src[0], &t.roots[0].value, &t.vectors[node-len(t.vectors)][0],
		&p.constants.negQ, uint64(node), uint64(len(dst)/64), end.start)
}
