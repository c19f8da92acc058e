package formula

import (
	"errors"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

// stepSteepness makes the operation Step reach 0.999 at 1.
const stepSteepness = 2.19

// ErrNotFinite refuses a request for which [Results.Finite] is false.
var ErrNotFinite = errors.New("a function in Map is not finite for this request")

// Results holds the value of each evaluated node, by its ID.
type Results [][]interval.Interval

// Evaluate computes nodes that are in order and include their operands. leaf may supply the value
// of any node, and must do so for Input and Given; it returns nil for the others. Map is sampled at
// that many steps.
func (f *Formula) Evaluate(nodes []*Node, steps int, leaf func(*Node) []interval.Interval) Results {
	results, room := make(Results, len(f.Nodes)), new(slab)
	for _, n := range nodes {
		value := leaf(n)
		if value == nil {
			value = results.compute(n, steps, room)
		}
		results[n.ID] = value
	}
	return results
}

// At returns element i of a node, whose only element stands for all if its length is 1.
func (r Results) At(n *Node, i int) interval.Interval { return r[n.ID][i%n.Length] }

// A slab hands out short vectors. An allocation costs a guest more than an operation does.
type slab struct{ free []interval.Interval }

func (s *slab) take(length int) []interval.Interval {
	const slabLength = 64
	if length > len(s.free) {
		s.free = make([]interval.Interval, max(length, slabLength))
	}

	taken := s.free[:length:length]
	s.free = s.free[length:]
	return taken
}

func (r Results) compute(n *Node, steps int, room *slab) []interval.Interval {
	if n.Op == Literal {
		return interval.Points(n.Values)
	}

	first := r[n.Operands[0].ID]
	switch n.Op {
	case Encrypt, Decrypt, Condition:
		return first

	case Slice:
		return first[n.Start : n.Start+n.Length]

	case Join:
		var joined []interval.Interval
		for _, operand := range n.Operands {
			joined = append(joined, r[operand.ID]...)
		}
		return joined

	case Sum:
		var sum interval.Interval
		for _, element := range first {
			sum = sum.Add(element)
		}
		return []interval.Interval{sum}

	case Normalize:
		return normalize(first)

	case Require, Mixture:
		clamped := slices.Clone(first)
		for i := range clamped {
			clamped[i] = clamped[i].Clamp(r.limits(n, i))
		}
		return clamped

	default:
		return r.applyToEach(n, steps, room.take(n.Length))
	}
}

// limits returns the range in which element i of a Require or a Mixture lies.
func (r Results) limits(n *Node, i int) interval.Interval {
	if n.Op == Require {
		return n.Limits
	}

	limits := r.At(n.Operands[1], i)
	for _, part := range n.Operands[2:] {
		limits = limits.Hull(r.At(part, i))
	}
	return limits
}

func (r Results) applyToEach(n *Node, steps int, value []interval.Interval) []interval.Interval {
	left, right := n.Operands[0], n.Operands[len(n.Operands)-1]

	for i := range value {
		a, b := r.At(left, i), r.At(right, i)

		// The elements of an array usually share their range, and sampling it is slow.
		if i > 0 && !a.IsPoint() && a == r.At(left, i-1) && b == r.At(right, i-1) {
			value[i] = value[i-1]
		} else {
			value[i] = n.Apply(a, b, steps)
		}
	}
	return value
}

// Apply computes one element of an elementwise operation. One with a single operand ignores b.
func (n *Node) Apply(a, b interval.Interval, steps int) interval.Interval {
	switch n.Op {
	case Add:
		return a.Add(b)
	case Sub:
		return a.Sub(b)
	case Mul:
		return a.Mul(b)
	case Div:
		return a.Div(b)
	case Pow:
		return a.Pow(b)
	case Max:
		return a.Max(b)
	case Min:
		return a.Min(b)
	case AtLeast:
		return a.Sub(b).Rising(isNotNegative)
	case Square:
		return a.Square()
	case Sqrt:
		return a.Clamp(n.domain()).Rising(math.Sqrt)
	case Exp:
		return a.Rising(math.Exp)
	case Log:
		return a.Rising(math.Log)
	case Abs:
		return a.Abs()
	case Sigmoid:
		return a.Rising(sigmoid)
	case Step:
		return a.Rising(step)
	case Round:
		return a.Rising(math.Round)
	case Floor:
		return a.Rising(math.Floor)
	case Sin:
		return a.Sin()
	case Cos:
		return a.Cos()
	case Asin:
		return a.Clamp(n.domain()).Monotone(asin, within(math.Pi/2))
	case Acos:
		return a.Clamp(n.domain()).Monotone(acos, interval.Interval{High: math.Pi})
	case Atan:
		return a.Monotone(math.Atan, within(math.Pi/2))
	case Tanh:
		return a.Monotone(math.Tanh, within(1))
	case NormalCDF:
		return a.Monotone(normalCDF, interval.Interval{High: 1})
	case NormalQuantile:
		return a.Monotone(normalQuantile, within(math.MaxFloat64))
	default:
		return a.Sampled(n.Function, steps)
	}
}

func isNotNegative(v float64) float64 {
	if v >= 0 {
		return 1
	}
	return 0
}

func sigmoid(v float64) float64 { return 1 / (1 + math.Exp(-v)) }

func step(v float64) float64 { return math.Erfc(-stepSteepness*v) / 2 }

// Finite reports whether all elements of some nodes are finite. Only a Map whose samples missed a
// pole can make them otherwise.
func (r Results) Finite(nodes []*Node) bool {
	for _, n := range nodes {
		if n.Op != Literal && !Hull(r[n.ID]).Finite() {
			return false
		}
	}
	return true
}
