package opening

import (
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fp"
)

const (
	// avx2Lanes is how many pairs the AVX2 kernels add at a time.
	avx2Lanes = 4
	// The kernels hold a field element times 2^261, in narrowLimbs limbs of narrowBits bits.
	narrowLimbs, narrowBits = 9, 29
	narrowMask              = 1<<narrowBits - 1
	// narrowShift is the difference from gnark-crypto's Montgomery form, in bits.
	narrowShift = narrowLimbs*narrowBits - 64*fp.Limbs
)

// narrow is a field element for the AVX2 kernels, the lowest limb first. The highest limb has a
// sign, and the value lies between -p/8 and 5p/4; the kernels' generator checks that their results
// do.
type narrow [narrowLimbs]int32

func narrowOf(e fp.Element) (n narrow) {
	for range narrowShift {
		e.Double(&e)
	}
	for i := range n {
		word, at := i*narrowBits/64, i*narrowBits%64
		limb := e[word] >> at
		if word+1 < len(e) {
			limb |= e[word+1] << (64 - at)
		}
		n[i] = int32(limb & narrowMask)
	}
	return n
}

func (n *narrow) element() fp.Element {
	const top = narrowLimbs - 1
	var e, high fp.Element
	for i, limb := range n[:top] {
		word, at := i*narrowBits/64, i*narrowBits%64
		e[word] |= uint64(limb) << at
		if word+1 < len(e) {
			e[word+1] |= uint64(limb) >> (64 - at)
		}
	}
	high[len(high)-1] = magnitude(int64(n[top])) << (top * narrowBits % 64)
	high.Add(&high, new(fp.Element)) // takes the prime off
	if n[top] < 0 {
		high.Neg(&high)
	}
	e.Add(&e, &high)
	for range narrowShift {
		e.Halve()
	}
	return e
}

// limbPoint has the limbs of an abscissa in the low halves of its words, and those of an ordinate
// in the high halves.
type limbPoint [narrowLimbs]uint64

func joinLimbs(x, y narrow) (p limbPoint) {
	for i := range p {
		p[i] = uint64(uint32(x[i])) | uint64(uint32(y[i]))<<32
	}
	return p
}

func (p *limbPoint) split() (x, y narrow) {
	for i, word := range p {
		x[i], y[i] = int32(word), int32(word>>32)
	}
	return x, y
}

func limbPointsOf(points []bn254.G1Affine) []limbPoint {
	out := make([]limbPoint, len(points))
	for i, p := range points {
		out[i] = joinLimbs(narrowOf(p.X), narrowOf(p.Y))
	}
	return out
}

// four is four numbers, limb by limb. A limb is the low half of its word.
type four [narrowLimbs][avx2Lanes]uint64

// invert replaces the numbers by their inverses, and reports whether all have one.
func (f *four) invert() bool {
	var list [avx2Lanes]fp.Element
	for lane := range list {
		var n narrow
		for i := range n {
			n[i] = int32(f[i][lane])
		}
		list[lane] = n.element()
	}
	if slices.Contains(list[:], fp.Element{}) {
		return false
	}
	for lane, inverse := range fp.BatchInvert(list[:]) {
		for i, limb := range narrowOf(inverse) {
			f[i][lane] = uint64(limb)
		}
	}
	return true
}

// fourPairs is the state that the first kernel leaves for the second.
type fourPairs struct{ first, difference, numerator four } //nolint:unused // the kernels use them

// limbScratch has the running product of the divisors and the second kernel's temporaries.
type limbScratch struct{ product, slope, abscissa four } //nolint:unused // the kernels use them

// limbMemory is the working memory of the kernels. It is large enough to be allocated on a page
// boundary, so that no vector crosses a cache line.
type limbMemory struct {
	scratch limbScratch
	kept    [additionsMax / avx2Lanes]fourPairs
}

// avx2Arithmetic adds points with AVX2. They stay in limbs from one addition to the next.
type avx2Arithmetic struct {
	pointLists[limbPoint]

	memory *limbMemory
}

func newAVX2Arithmetic(inputs []limbPoint) *avx2Arithmetic {
	return &avx2Arithmetic{pointLists[limbPoint]{inputs: inputs}, new(limbMemory)}
}

func (a *avx2Arithmetic) add(at int, pairs []pair) bool {
	groups := padPairs(pairs, avx2Lanes)
	kept, out := a.memory.kept[:groups], a.sums[at:][:groups*avx2Lanes]
	product := &a.memory.scratch.product
	*product = four{{1, 1, 1, 1}} // any factor but 0 cancels
	avx2Divisors(&kept[0].first[0][0], &product[0][0], &a.inputs[0][0], &a.sums[0][0],
		&pairs[0].first, uint64(groups))
	if !product.invert() {
		return false
	}
	avx2Sums(&out[len(out)-avx2Lanes][0], &kept[groups-1].first[0][0], &product[0][0],
		uint64(groups))
	return true
}

func (a *avx2Arithmetic) point(at place) bn254.G1Affine {
	x, y := a.at(at).split()
	p := bn254.G1Affine{X: x.element(), Y: y.element()}
	if at&placeNegated != 0 {
		p.Y.Neg(&p.Y)
	}
	return p
}

func (a *avx2Arithmetic) setSum(index int, p *bn254.G1Affine) {
	a.sums[index] = joinLimbs(narrowOf(p.X), narrowOf(p.Y))
}
