package opening

import (
	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fp"
)

const (
	// additionsMax is the number of additions that share an inversion. Their intermediate values stay
	// in a core's second-level cache.
	additionsMax = 2048
	// sumsSpare is how many sums beyond those of its pairs an arithmetic may overwrite, and
	// pairsSpare how many pairs beyond its own it may overwrite or read.
	sumsSpare, pairsSpare = 8, 24
	// lanes is the number of products that the portable arithmetic runs side by side: gnark-crypto
	// multiplies vectors faster than their elements.
	lanes = 32
)

// place refers to a point: it is an index, shifted by placeShift, with flags. Zero is no point.
type place = uint32

const (
	// placeNegated negates the point.
	placeNegated place = 1 << iota
	// placeIsSum says that the index is that of a sum, not of an input.
	placeIsSum
	// placeTaken is set in the place of every point.
	placeTaken
)

// placeShift is the number of flags.
const placeShift = 3

func inputPlace(index int) place { return place(index)<<placeShift | placeTaken }

func sumPlace(index int) place { return inputPlace(index) | placeIsSum }

// pair has the operands of an addition.
type pair struct{ first, second place }

// arithmetic adds affine points in batches that share one inversion. It holds a list of inputs and
// a list of sums in a representation of its choice. No point that it adds is infinite.
type arithmetic interface {
	// reserve makes room for so many sums, and may discard the present ones.
	reserve(sums int)
	// add computes the sums of 1 to additionsMax pairs, from the index at on. The slice has the
	// capacity for pairsSpare more. It reports false if the points of a pair have the same abscissa.
	add(at int, pairs []pair) bool
	point(at place) bn254.G1Affine
	setSum(index int, p *bn254.G1Affine)
}

// pointLists holds the points of an arithmetic.
type pointLists[P any] struct{ inputs, sums []P }

func (l *pointLists[P]) reserve(sums int) {
	if len(l.sums) < sums+sumsSpare {
		l.sums = make([]P, sums+sumsSpare)
	}
}

// at returns the point at a place, without its sign.
func (l *pointLists[P]) at(at place) *P {
	list := l.inputs
	if at&placeIsSum != 0 {
		list = l.sums
	}
	return &list[at>>placeShift]
}

// affinePoints holds points in gnark-crypto's representation.
type affinePoints struct{ pointLists[bn254.G1Affine] }

func (l *affinePoints) point(at place) bn254.G1Affine {
	p := *l.at(at)
	if at&placeNegated != 0 {
		p.Y.Neg(&p.Y)
	}
	return p
}

func (l *affinePoints) setSum(index int, p *bn254.G1Affine) { l.sums[index] = *p }

// portableArithmetic adds points with gnark-crypto's field arithmetic.
type portableArithmetic struct {
	affinePoints

	// x and y are the coordinates of the first points, dx and dy those of the second, then the
	// differences.
	x, y, dx, dy, inverses [additionsMax]fp.Element
}

func newPortableArithmetic(inputs []bn254.G1Affine) arithmetic {
	a := new(portableArithmetic)
	a.inputs = inputs
	return a
}

func (a *portableArithmetic) add(at int, pairs []pair) bool {
	n := (len(pairs) + lanes - 1) / lanes * lanes
	x, y := fp.Vector(a.x[:n]), fp.Vector(a.y[:n])
	dx, slope := fp.Vector(a.dx[:n]), fp.Vector(a.dy[:n])
	for i := range n {
		operands := pairs[min(i, len(pairs)-1)]
		p, q := a.point(operands.first), a.point(operands.second)
		if p.X.Equal(&q.X) {
			return false
		}
		x[i], y[i], dx[i], slope[i] = p.X, p.Y, q.X, q.Y
	}
	dx.Sub(dx, x)
	slope.Sub(slope, y)
	inverses := a.invert(dx)
	slope.Mul(slope, inverses)
	abscissas := inverses
	abscissas.Mul(slope, slope)
	abscissas.Sub(abscissas, dx)
	abscissas.Sub(abscissas, x)
	abscissas.Sub(abscissas, x)
	x.Sub(x, abscissas)
	x.Mul(x, slope)
	x.Sub(x, y)
	for i := range pairs {
		a.sums[at+i] = bn254.G1Affine{X: abscissas[i], Y: x[i]}
	}
	return true
}

// invert returns the inverses of elements that are not 0, a multiple of lanes of them, with one
// inversion. Lane by lane each element is multiplied by those before it.
func (a *portableArithmetic) invert(v fp.Vector) fp.Vector {
	out := fp.Vector(a.inverses[:len(v)])
	copy(out[:lanes], v)
	for at := lanes; at < len(v); at += lanes {
		row := out[at : at+lanes]
		row.Mul(out[at-lanes:at], v[at:at+lanes])
	}
	rest := fp.Vector(fp.BatchInvert(out[len(out)-lanes:]))
	for at := len(v) - lanes; at > 0; at -= lanes {
		row := out[at : at+lanes]
		row.Mul(rest, out[at-lanes:at])
		rest.Mul(rest, v[at:at+lanes])
	}
	copy(out, rest)
	return out
}
