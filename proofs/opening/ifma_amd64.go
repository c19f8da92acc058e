package opening

import (
	"math/big"
	"slices"
	"sync"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fp"
)

const (
	limbBits = 52
	limbMask = 1<<limbBits - 1
	// ifmaLanes is how many pairs the kernels add at a time.
	ifmaLanes = 8
)

// fieldConstants are what the kernels know of the field.
type fieldConstants struct {
	// multiples are the prime, twice and three times the prime.
	multiples            [3][5]uint64
	negatedInverse, mask uint64
}

//nolint:gochecknoglobals // never written
var ifmaConstants = sync.OnceValue(func() *fieldConstants {
	c, base := &fieldConstants{mask: limbMask}, new(big.Int).Lsh(big.NewInt(1), limbBits)
	c.negatedInverse = -new(big.Int).ModInverse(fp.Modulus(), base).Uint64() & limbMask
	for i := range c.multiples {
		rest := new(big.Int).Mul(fp.Modulus(), big.NewInt(int64(i+1)))
		for k := range c.multiples[i] {
			c.multiples[i][k] = new(big.Int).Mod(rest, base).Uint64()
			rest.Rsh(rest, limbBits)
		}
	}
	return c
})

// eight is eight numbers in limbs of 52 bits, the lowest limbs first.
type eight [5][ifmaLanes]uint64

// words returns one of the numbers, which has to be below 2^256.
func (e *eight) words(lane int) (out fp.Element) {
	for i := range out {
		at := i * (64 - limbBits)
		out[i] = e[i][lane]>>at | e[i+1][lane]<<(limbBits-at)
	}
	return out
}

func (e *eight) set(lane int, words *fp.Element) {
	for i := range e {
		word, at := i*limbBits/64, i*limbBits%64
		limb := words[word] >> at
		if word+1 < len(words) {
			limb |= words[word+1] << (64 - at)
		}
		e[i][lane] = limb & limbMask
	}
}

// eightPairs is the state that the first kernel passes to the second: the first points, their
// differences to the second points, and the product of all earlier divisors.
type eightPairs struct{ x, y, dx, dy, before eight } //nolint:unused // only the kernels read y

// ifmaArithmetic adds points with AVX-512 IFMA.
type ifmaArithmetic struct {
	affinePoints

	kept []eightPairs
}

func newIFMAArithmetic(inputs []bn254.G1Affine) arithmetic {
	a := &ifmaArithmetic{kept: make([]eightPairs, additionsMax/ifmaLanes)}
	a.inputs = inputs
	return a
}

func (a *ifmaArithmetic) add(at int, pairs []pair) bool {
	groups := padPairs(pairs, ifmaLanes)
	kept, out := a.kept[:groups], a.sums[at:][:groups*ifmaLanes]
	product, constants := eight{{1, 1, 1, 1, 1, 1, 1, 1}}, &ifmaConstants().multiples[0][0]
	ifmaDivisors(&kept[0].x[0][0], &product[0][0], &a.inputs[0].X[0], &a.sums[0].X[0],
		&pairs[0].first, constants, uint64(groups))
	if !product.invert() {
		return false
	}
	ifmaSums(&out[len(out)-ifmaLanes].X[0], &kept[groups-1].x[0][0], &product[0][0], constants,
		uint64(groups))
	return true
}

// invert replaces numbers below twice the prime by 2^518 over them, and reports whether all have an
// inverse.
func (e *eight) invert() bool {
	var list [ifmaLanes]fp.Element
	for lane := range list {
		words := e.words(lane)
		list[lane].Add(&words, new(fp.Element)) // takes the prime off
	}
	if slices.Contains(list[:], fp.Element{}) {
		return false
	}
	// Words stand for their 2^256th part, so that those of an inverse are 2^512 over them.
	missing := fp.NewElement(1 << (518 - 512))
	for lane, inverse := range fp.BatchInvert(list[:]) {
		e.set(lane, inverse.Mul(&inverse, &missing))
	}
	return true
}
