package kernel

import (
	"fmt"
	"math/bits"
	"slices"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

// Automorphism permutes transformed vectors as X -> X^g does with their polynomials. The order of
// transformed values makes it move blocks of eight: the three highest bits of the power at which
// a value was taken are the three lowest of its position, and within a block only they differ.
type Automorphism struct {
	// blocks[b] is the block that block b of the result comes from, times eight, plus the number of
	// the order in which its values are taken.
	blocks []uint32
	// orders lists, for each order, the position in the source's block.
	orders [8][8]uint64
	// halves is orders for registers of four words: the 32-bit lanes within half a block.
	halves [8][16]uint32
	// path is the fastest one that may be taken.
	path Path
	// tally, if not nil, counts in place of permuting.
	tally Tally
}

// NewAutomorphism makes the permutation of an odd g in [1, 2N) for the ring degree N = 2^logN.
func NewAutomorphism(logN int, g uint64) (*Automorphism, error) {
	if logN < minLogDegree || logN > maxLogDegree || g&1 == 0 || g >= 2<<logN {
		return nil, fmt.Errorf("%w: Galois element %d, ring degree 2^%d", rns.ErrGalois, g, logN)
	}
	path, err := Detect()
	if err != nil {
		path = Portable
	}
	a := &Automorphism{blocks: make([]uint32, 1<<(logN-3)), path: path}
	// Position i holds the value at psi^(2*rev(i)+1).
	exponent := func(i uint64) uint64 { return 2*(bits.Reverse64(i)>>(64-logN)) + 1 }
	position := func(e uint64) uint64 { return bits.Reverse64(e>>1) >> (64 - logN) }
	for b := range a.blocks {
		first := position(exponent(uint64(b)*8) * g & (2<<logN - 1))
		order := first & 7
		a.blocks[b] = uint32(first&^7 | order)
		for j := range a.orders[order] {
			at := position(exponent(uint64(b*8+j)) * g & (2<<logN - 1))
			a.orders[order][j] = at & 7
			a.halves[order][2*j], a.halves[order][2*j+1] = uint32(at&3*2), uint32(at&3*2+1)
		}
	}
	return a, nil
}

// Apply sets dst to the permuted src, which are different vectors of N entries.
func (a *Automorphism) Apply(dst, src []uint64) {
	check(dst, src)
	if len(dst) != 8*len(a.blocks) || a.tally == nil && &dst[0] == &src[0] {
		broken("the vectors of an automorphism have the wrong length or are the same slice")
	}
	if a.tally != nil {
		a.tally[Call{OpPermute, 1}] += int64(len(dst))
		return
	}
	permute(dst, src, a)
}

// Tiles splits the permutation into those of tiles: tile i of the source goes to the position
// to[i], permuted by within[i].
func (a *Automorphism) Tiles(tile Tile) (within []Automorphism, to []int) {
	size, degree := int(tile), 8*len(a.blocks)
	checkTile(size, 0, degree)
	within, to = make([]Automorphism, degree/size), make([]int, degree/size)
	for at := 0; at < degree; at += size {
		blocks := slices.Clone(a.blocks[at/8:][:size/8])
		i := int(blocks[0]) / size
		for k := range blocks {
			blocks[k] %= uint32(size)
		}
		if a.tally != nil {
			i = at / size // it has no table
		}
		within[i], to[i] = *a, at
		within[i].blocks = blocks
	}
	return within, to
}

// permuteBlocks is the portable way.
func permuteBlocks(dst, src []uint64, a *Automorphism) {
	for b, from := range a.blocks {
		in, out, order := src[from&^7:][:8], dst[8*b:][:8], &a.orders[from&7]
		for j := range out {
			out[j] = in[order[j]&7]
		}
	}
}
