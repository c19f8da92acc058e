package formula

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

// randomChain returns an argument, two constants, and some operations on them.
func randomChain(random *rand.Rand) []*Node {
	binary := []Op{Add, Sub, Mul, Div, Pow, Max, Min}
	unary := []Op{Square, Sqrt, Exp, Log, Abs, Sigmoid, Step}
	unary = append(unary, Sin, Cos, Asin, Acos, Atan, Tanh, NormalCDF, NormalQuantile)

	nodes := []*Node{
		{Op: Input},
		{ID: 1, Op: Literal, Values: []float64{float64(random.IntN(7) - 3)}},
		{ID: 2, Op: Literal, Values: []float64{math.Pow(10, 6*random.Float64()-2)}},
	}

	latest := nodes[0]
	for range 1 + random.IntN(5) {
		n := &Node{ID: len(nodes), Op: unary[random.IntN(len(unary))], Operands: []*Node{latest}}
		if other := nodes[random.IntN(len(nodes))]; random.IntN(2) == 0 {
			n.Op = binary[random.IntN(len(binary))]
			n.Operands = [][]*Node{{latest, other}, {other, latest}}[random.IntN(2)]
		}

		nodes, latest = append(nodes, n), n
	}
	return nodes
}

func trendOf(chain []*Node, argument interval.Interval) Trend {
	trends := []Trend{{Value: argument, Slope: interval.Point(1)}}
	for _, n := range chain[1:] {
		if n.Op == Literal {
			trends = append(trends, Trend{Value: interval.Point(n.Values[0])})
			continue
		}

		left, right := n.Operands[0], n.Operands[len(n.Operands)-1]
		trends = append(trends, n.Slope(trends[left.ID], trends[right.ID], 0))
	}
	return trends[len(trends)-1]
}

// Wide cells test the slopes, and those of a few floats the rounding.
func TestTrendsEncloseDifferences(t *testing.T) {
	const chains = 100_000

	random := rand.New(rand.NewPCG(1, 1))
	var bounded int
	for i := range chains {
		chain := randomChain(random)
		low := math.Pow(10, 3*random.Float64()-1.5) * float64(1-2*random.IntN(2))
		high := low + math.Abs(low)*math.Exp2(2-54*random.Float64())

		trend := trendOf(chain, interval.Interval{Low: low, High: high})
		allowed := trend.Slope.Mul(interval.Point(high - low)).Widen(2 * trend.Rounding)
		if !allowed.Finite() || !trend.Value.Finite() {
			continue
		}
		bounded++

		rise := trendOf(chain, interval.Point(high)).Value.Sub(trendOf(chain, interval.Point(low)).Value)
		if !allowed.Contains(rise) {
			t.Fatalf("chain %d rises by %v from %v to %v, and has %+v", i, rise, low, high, trend)
		}
	}

	if bounded < chains/2 {
		t.Errorf("only %d chains have a slope", bounded)
	}
}
