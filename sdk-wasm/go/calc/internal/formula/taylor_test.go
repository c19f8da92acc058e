package formula

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

// A divided difference of order k is the Taylor coefficient of that order at some point between its
// arguments. Those of the operations on floats are the reference.
func TestTaylorEnclosesDividedDifferences(t *testing.T) {
	const trials = 24

	random := rand.New(rand.NewPCG(1, 5))
	for op := Add; op <= NormalQuantile; op++ {
		var tested [TaylorOrder + 1]bool
		for trial := 0; op.Smooth() && trial < trials; trial++ {
			n := &Node{Op: op, Operands: []*Node{{Place: Encrypted}, {Place: Encrypted, Length: 1}}}
			a := line{0.3 + 0.4*random.Float64(), math.Pow(10, 1.5*random.Float64()-1.4)}
			b := line{1 + random.Float64(), 0.5 * (2*random.Float64() - 1)}
			if trial%2 == 0 {
				n.Operands[1].Place = Constant
				b = line{offset: []float64{-2, -0.5, 1, 2.5, 3}[random.IntN(5)]}
			}

			for order, hull := range coefficients(n, a, b) {
				difference, rounding := dividedDifference(n, a, b, order)
				if hull.Finite() && !hull.Widen(rounding).Contains(interval.Point(difference)) {
					t.Fatalf("operation %d of %v and %v has %v in order %d, want %v", op, a, b, hull, order,
						difference)
				}
				tested[order] = tested[order] || hull.Finite() && math.Abs(difference) > 8*rounding
			}
		}

		for order, ok := range tested {
			if op.Smooth() && !ok && (order < 2 || op > Mul && op != Square) {
				t.Errorf("operation %d is not tested in order %d", op, order)
			}
		}
	}
}

type line struct{ offset, slope float64 }

func (l line) at(t interval.Interval) interval.Interval {
	return t.Mul(interval.Point(l.slope)).Add(interval.Point(l.offset))
}

// coefficients encloses those of an operation on [-1, 1], in parts that keep the enclosures tight.
func coefficients(n *Node, a, b line) (hulls Taylor) {
	const parts = 16

	for i := range parts {
		part := interval.Point(float64(2*i+1)/parts - 1).Widen(1.0 / parts)
		left := Taylor{a.at(part), interval.Point(a.slope)}
		right := Taylor{b.at(part), interval.Point(b.slope)}

		expanded := n.Expand(left, right)
		if i == 0 {
			hulls = expanded
		}
		for k := range hulls {
			hulls[k] = hulls[k].Hull(expanded[k])
		}
	}
	return hulls
}

// dividedDifference returns that of an operation at Chebyshev nodes, and a bound on its rounding.
func dividedDifference(n *Node, a, b line, order int) (difference, rounding float64) {
	node := func(i int) float64 { return math.Cos(math.Pi * float64(2*i+1) / float64(2*order+2)) }

	for i := range order + 1 {
		t := interval.Point(node(i))
		term := n.Apply(a.at(t), b.at(t), 0).Low
		for j := range order + 1 {
			if j != i {
				term /= node(i) - node(j)
			}
		}

		difference += term
		rounding += 0x1p-48 * math.Abs(term)
	}
	return difference, rounding
}
