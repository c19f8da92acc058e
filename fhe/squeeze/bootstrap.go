package squeeze

import (
	"math/big"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/cosine"
)

// A bootstrap moves the slots into coefficients, raises the modulus, which adds a multiple I of q_0
// to each of them, moves them back, and removes I with a sine. See "Bootstrapping" in DESIGN.md.
const (
	// headroom is q_0 divided by the scale of the coefficients.
	headroom = 512
	// The sine covers ±reach, in units of q_0/10. The sparse secret keeps |I| at most 16, and a
	// quarter is subtracted to make the function even.
	reach = 163
	// matrixStages is the number of matrices, and of levels, of each transform.
	matrixStages = 3
	// sineFrac and rootFrac are the fractional bits of the sine's constants and of the matrices.
	sineFrac, rootFrac = 52, 60
	// conjugation takes the place of a rotation's distance.
	conjugation = -1
)

// sineAmplitudes returns a_1 to a_3, where a_3 = headroom/2π and a_(k-1) = sqrt(2 a_k). If y is
// a_(k-1) cos t, then y² - a_k is a_k cos 2t.
func sineAmplitudes() []int64 {
	return []int64{22756464736779081, 57493641771463300, 366986312910250153}
}

// sineSeries returns the Chebyshev coefficients of a_0 cos(wx) as a function of T_2(x), where w is
// 2π/8 times the reach. They are a_0 J_0(w) and 2 a_0 (-1)^k J_2k(w), with the Bessel functions J.
func sineSeries() []int64 {
	return []int64{
		2704777039523829, 5906264699900263, 6531490030654999, 4385319575564994,
		-3114586741504091, -7284165924739336, 7175569451159589, -3055985494683231,
		801397809985629, -147029034766221, 20217857856696, -2177884389669,
		189610425436, -13658657511, 829209153, -43062211,
	}
}

// bootstrap returns x, the operand of a bound node, at the level [fhe.BootstrapCeiling].
func (l *lowerer) bootstrap(x valueID, n fhe.Node) valueID {
	g, r := l.graph, radix(l.prog.Params)
	// Each matrix leaves its result rotated, so that all its offsets are positive.
	x = l.transform(x, stage{stride: 1, to: r, divisor: n.Bound})
	x = l.transform(x, stage{stride: r, from: r, to: r * r, divisor: 1})
	x = l.transform(x, stage{stride: r * r, from: r * r, divisor: 1})
	x = g.add(g.like(opModRaise, x))
	x = l.transform(x, stage{stride: r * r, to: -r * r, divisor: r, inverse: true})
	x = l.transform(x, stage{stride: r, from: -r * r, to: -r, divisor: r, inverse: true})
	x = l.transform(x, stage{stride: 1, from: -r, divisor: r, inverse: true})
	v := g.like(opRefreshed, l.sine(g.sum(x, g.rotated(x, conjugation)), n.Type))
	v.by = n.Bound
	return g.add(v)
}

// sine returns headroom/2π * sin(2πt), where x is t divided by the reach. Its series is zero beyond
// the vector's length: noise there could grow without limit, unseen by the clear twin.
func (l *lowerer) sine(x valueID, shape fhe.VectorType) valueID {
	g, amplitudes := l.graph, sineAmplitudes()
	minus := func(v valueID, c int64) valueID {
		return g.plusConstant(v, g.constant(fhe.ArrangeSlots, 1, []int64{-c}, sineFrac))
	}
	x = minus(x, 10<<sineFrac/(4*reach))
	x = g.product(x, x)
	x = minus(g.sum(x, x), 1<<sineFrac)
	s := &series{frac: sineFrac, chebyshev: true, scale: fraction{mantissa: 1}}
	for _, c := range sineSeries() {
		s.coeffs = append(s.coeffs, big.NewInt(c))
	}
	split := l.polynomialSplit(s, fhe.BootstrapCeiling+len(amplitudes))
	e := s.evaluator(g, x, 1, 1, split)
	for i := 2; i < len(s.coeffs); i++ {
		e.power(i) // with masked constants, these would grow in the padding
	}
	e.length, e.period = shape.Length, shape.Period()
	x = e.eval(s.coeffs, s.polyDepth())
	for _, a := range amplitudes {
		x = e.plus(g.product(x, x), big.NewInt(-a), sineFrac)
	}
	return x
}

// radix returns the size of the butterflies of one matrix.
func radix(p *fhe.Params) int { return 1 << ((p.LogN() - 1) / matrixStages) }

// stage is one factor of the transform from coefficients, in bit-reversed order, to slots. It mixes
// the slots whose indices differ only in the digit of weight stride.
type stage struct {
	stride int
	// The operand is rotated by from, and the result by to.
	from, to int
	divisor  int
	// inverse selects the conjugate transpose.
	inverse bool
}

// transform applies a stage. All bootstraps of a Plan share its constants.
func (l *lowerer) transform(x valueID, s stage) valueID {
	n, r := l.prog.Params.Slots(), radix(l.prog.Params)
	if l.stages == nil {
		l.stages, l.roots = make(map[stage]*linearMap), newUnitRoots(n)
	}
	if l.stages[s] == nil {
		var offsets []int
		for k := 1 - r; k < r && len(offsets) < n/s.stride; k++ {
			offsets = append(offsets, (k*s.stride+s.to-s.from)&(n-1))
		}
		l.stages[s] = l.linearMap(offsets, n, func(k, turn int) int {
			values := make([]int64, 0, 2*s.stride*r)
			for i := range s.stride * r {
				re, im := l.roots.entry(s, r, (i-turn+s.to)&(n-1), (i-turn+offsets[k]+s.from)&(n-1))
				values = append(values, re, im)
			}
			return l.graph.constant(fhe.ArrangeComplex, s.stride*r, values, rootFrac)
		})
	}
	return l.apply(l.stages[s], x)
}

// unitRoots has the tables for n slots: cos(2πk/4n) and 5^j mod 4n.
type unitRoots struct {
	cos   []int64
	fives []int
}

func newUnitRoots(n int) unitRoots {
	u := unitRoots{cos: cosine.Table(n, rootFrac)}
	for power := 1; len(u.fives) < n; power = power * 5 % (4 * n) {
		u.fives = append(u.fives, power)
	}
	return u
}

// entry returns an element of a stage's matrix. At most one path of butterflies leads from a column
// to a row, so it is zero or the product of the roots on that path.
func (u unitRoots) entry(s stage, radix, row, col int) (re, im int64) {
	if (row^col)&^(s.stride*(radix-1)) != 0 {
		return 0, 0
	}
	n, angle, sign := len(u.fives), 0, 1
	if s.inverse {
		row, col, sign = col, row, -1
	}
	for half := s.stride; half < s.stride*radix; half *= 2 {
		if col&half != 0 {
			angle += sign * (u.fives[row&(2*half-1)] << (ceilLog2(n) - ceilLog2(2*half)))
		}
	}
	return u.cos[angle&(4*n-1)] / int64(s.divisor), u.cos[(angle-n)&(4*n-1)] / int64(s.divisor)
}

// bootstrapChain returns the scale of each level. It is the same for all Programs.
func bootstrapChain(p *fhe.Params) []fhe.Scale {
	chain, top, q0 := make([]fhe.Scale, p.QCount()), p.MaxLevel(), fhe.ScaleOfInt(p.Q(0))
	chain[fhe.BootstrapCeiling] = p.DefaultScale()
	for l := fhe.BootstrapCeiling; l > fhe.BootstrapFloor; l-- {
		chain[l-1] = chain[l].Mul(chain[l]).DivInt(p.Q(l))
	}
	for l := range fhe.BootstrapFloor {
		chain[l] = q0.DivInt(headroom)
	}
	for l := fhe.BootstrapCeiling + 1; l <= top-matrixStages; l++ {
		chain[l] = chain[l-1].MulInt(p.Q(l)).Sqrt()
	}
	for l := top - matrixStages + 1; l < top; l++ {
		chain[l] = chain[l-1].MulInt(2)
	}
	// This scale divides by the reach, and by two for the sum with the conjugate.
	chain[top] = q0.MulInt(2 * reach).DivInt(10)
	return chain
}

// modRaise switches a register of level 0 to the sparse secret, and from there to the highest level
// under the dense one.
func (e *emitter) modRaise(a fhe.Reg, scale fhe.Scale) fhe.Reg {
	p, small := e.prog.Params, e.scales[a]
	lift := func(a fhe.Reg, key uint64, level int, scale fhe.Scale) fhe.Reg {
		e.needKey(key, 0)
		return e.step(fhe.Step{
			Op: fhe.StepLift, A: a, B: fhe.NoReg, Galois: key, Level: level, Scale: scale,
		})
	}
	a = lift(a, fhe.LiftDownElement, 2, small.MulInt(p.Q(1)).MulInt(p.Q(2)))
	a = e.rescale(e.rescale(a, small.MulInt(p.Q(1))), small)
	return lift(a, fhe.LiftUpElement, p.MaxLevel(), scale)
}
