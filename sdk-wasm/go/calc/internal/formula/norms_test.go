package formula

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

func TestNormalizeSurvivesAnySize(t *testing.T) {
	for _, size := range []float64{1, 0x1p-1074, 0x1p-600, 0x1p600, 0x1.fp1021} {
		got := normalize(interval.Points([]float64{3 * size, 0, -4 * size}))
		if !slices.Equal(got, interval.Points([]float64{0.6, 0, -0.8})) {
			t.Errorf("a size of %v gives %v", size, got)
		}
	}

	for _, v := range []float64{0, math.NaN(), math.Inf(1)} {
		if got := normalize(interval.Points([]float64{v, 0})); got[0].Finite() {
			t.Errorf("%v gives %v", v, got)
		}
	}
}

// randomVectors returns a formula that combines two unit vectors, and sums each result.
func randomVectors(random *rand.Rand, length int) *Formula {
	f := new(Formula)
	add := func(op Op, length int, operands ...*Node) *Node {
		return f.Append(&Node{Op: op, Length: length, Operands: operands, Place: Request})
	}
	input := func(length int, low, high float64) *Node {
		n := add(Input, length)
		n.Field = &Field{Limits: interval.Interval{Low: low, High: high}}
		return n
	}

	scalar, weights := input(1, 0.5, 2), input(length, 0.5, 2)
	vectors := []*Node{
		add(Normalize, length, input(length, -1, 1)), add(Normalize, length, input(length, 0, 1)),
	}

	for range 6 {
		a, b := vectors[random.IntN(len(vectors))], vectors[random.IntN(len(vectors))]
		factor := []*Node{scalar, weights}[random.IntN(2)]

		var n *Node
		switch op := []Op{Add, Sub, Mul, Div, Square, Abs, Encrypt, Join}[random.IntN(8)]; op {
		case Add, Sub, Mul:
			n = add(op, length, a, []*Node{b, b, factor}[random.IntN(3)])
		case Div:
			n = add(op, length, a, factor)
		case Join:
			n = add(Slice, length, add(Join, 2*length, a, b))
			n.Start = random.IntN(length)
		default:
			n = add(op, length, a)
		}

		add(Sum, 1, n)
		add(Sum, 1, add(Square, length, n))
		vectors = append(vectors, n)
	}
	return f
}

// Parallel vectors reach the bounds, and so test their room for rounding.
func TestNormsEncloseSums(t *testing.T) {
	const formulas, requests = 400, 20

	random := rand.New(rand.NewPCG(1, 3))
	var reached int
	for i := range formulas {
		length := 2 + random.IntN(30)
		f := randomVectors(random, length)
		ranges := f.Ranges()

		for range requests {
			results := f.Evaluate(f.Nodes, 0, drawParallel(random, length))
			for _, n := range f.Nodes {
				value, limits := results.At(n, 0), ranges.At(n, 0)
				if !limits.Contains(value) {
					t.Fatalf("node %d of formula %d is %#v, outside %#v", n.ID, i, value, limits)
				}
				if n.Op == Sum && value.High > 0.999*limits.High {
					reached++
				}
			}
		}
	}

	if reached < formulas*requests {
		t.Errorf("only %d sums reach their bound", reached)
	}
}

// drawParallel returns inputs that are flat, peaked or random, and that are often parallel.
func drawParallel(random *rand.Rand, length int) func(*Node) []interval.Interval {
	peakedness := []float64{0, 1, 20}[random.IntN(3)]
	direction := make([]float64, length)
	for i := range direction {
		direction[i] = math.Pow(random.Float64(), peakedness)
	}

	return func(n *Node) []interval.Interval {
		if n.Op != Input {
			return nil
		}

		limits := n.Field.Limits
		end := interval.Point([]float64{limits.Low, limits.High}[random.IntN(2)])
		if limits.Low > 0 {
			return slices.Repeat([]interval.Interval{end}, n.Length)
		}

		if random.IntN(4) == 0 {
			slices.Reverse(direction)
		}

		vector := interval.Points(direction)
		for i := range vector {
			vector[i] = vector[i].Mul(interval.Point(math.Copysign(1, end.Low)))
		}
		return vector
	}
}
