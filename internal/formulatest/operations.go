package formulatest

import (
	"math"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc"
)

// An Operation is written twice: with package calc, and with plain numbers. c is a constant from
// 0.5 to 2.
type Operation struct {
	Traced func(x, y calc.Value, c float64) calc.Value
	Plain  func(x, y, c float64) float64
}

// Operations returns operations that are defined for all numbers.
func Operations() []Operation {
	type v = calc.Value
	type f = float64
	return []Operation{
		{func(x, y v, _ f) v { return x.Add(y) }, func(x, y, _ f) f { return x + y }},
		{func(x, y v, c f) v { return x.Mul(c).Sub(y) }, func(x, y, c f) f { return x*c - y }},
		{func(x, _ v, c f) v { return x.Neg().Add(c) }, func(x, _, c f) f { return c - x }},
		{func(x, y v, _ f) v { return x.Mul(y) }, func(x, y, _ f) f { return x * y }},
		{
			func(x, _ v, c f) v { return x.Sub(c).Square() },
			func(x, _, c f) f { return (x - c) * (x - c) },
		},
		{
			func(x, y v, c f) v { return x.Div(y.Abs().Add(c)) },
			func(x, y, c f) f { return x / (math.Abs(y) + c) },
		},
		{func(x, y v, _ f) v { return x.Max(y) }, func(x, y, _ f) f { return max(x, y) }},
		{func(x, y v, _ f) v { return x.Min(y) }, func(x, y, _ f) f { return min(x, y) }},
		{func(x, _ v, c f) v { return x.Clamp(-c, c) }, func(x, _, c f) f { return min(max(x, -c), c) }},
		{
			func(x, _ v, _ f) v { return x.Abs().Sqrt() },
			func(x, _, _ f) f { return math.Sqrt(math.Abs(x)) },
		},
		{
			func(x, _ v, c f) v { return x.Square().Add(c).Log() },
			func(x, _, c f) f { return math.Log(x*x + c) },
		},
		{
			func(x, _ v, _ f) v { return x.Square().Neg().Exp() },
			func(x, _, _ f) f { return math.Exp(-x * x) },
		},
		{
			func(x, _ v, _ f) v { return x.Sigmoid() },
			func(x, _, _ f) f { return (1 + math.Tanh(x/2)) / 2 },
		},
		{
			func(x, y v, c f) v { return x.Div(y.Square().Add(c)) },
			func(x, y, c f) f { return x / (y*y + c) },
		},
		{
			func(x, _ v, c f) v { return x.Square().Add(c).Sqrt() },
			func(x, _, c f) f { return math.Sqrt(x*x + c) },
		},
		{func(x, _ v, _ f) v { return x.Pow(3) }, func(x, _, _ f) f { return x * x * x }},
		{func(x, _ v, _ f) v { return x.Map(math.Atan) }, func(x, _, _ f) f { return math.Atan(x) }},
		{
			func(x, y v, c f) v { return x.Abs().Add(c).Pow(y.Sigmoid()) },
			func(x, y, c f) f { return math.Pow(math.Abs(x)+c, 1/(1+math.Exp(-y))) },
		},
		{
			func(x, y v, c f) v { return calc.If(x.SmoothAbove(y, c), y, c) },
			func(x, y, c f) f { return c + (y-c)*(1+math.Erf(2.19*(x-y)/c))/2 },
		},
		{
			func(x, _ v, c f) v { return x.Mul(c).Sin() },
			func(x, _, c f) f { return math.Cos(math.Pi/2 - c*x) },
		},
		{
			func(x, y v, _ f) v { return x.Sub(y).Cos() },
			func(x, y, _ f) f { return math.Cos(x)*math.Cos(y) + math.Sin(x)*math.Sin(y) },
		},
		{
			func(x, _ v, c f) v { return x.Div(c).Clamp(-1, 1).Asin() },
			func(x, _, c f) f { return math.Asin(min(max(x/c, -1), 1)) },
		},
		{
			func(x, _ v, _ f) v { return x.Sin().Mul(0.9).Acos() },
			func(x, _, _ f) f { return math.Acos(0.9 * math.Sin(x)) },
		},
		{func(x, _ v, c f) v { return x.Div(c).Atan() }, func(x, _, c f) f { return math.Atan2(x, c) }},
		{func(x, _ v, _ f) v { return x.Tanh() }, func(x, _, _ f) f { return 1 - 2/(1+math.Exp(2*x)) }},
		{
			func(x, _ v, _ f) v { return x.NormalCDF() },
			func(x, _, _ f) f { return (1 + math.Erf(x/math.Sqrt2)) / 2 },
		},
		{
			func(x, _ v, _ f) v { return x.Cos().Mul(0.49).Add(0.5).NormalQuantile() },
			func(x, _, _ f) f { return math.Sqrt2 * math.Erfinv(0.98*math.Cos(x)) },
		},
	}
}

// wholeOperations returns operations that keep numbers whole, and last two that do not. c is whole.
func wholeOperations() []Operation {
	type v = calc.Value
	type f = float64
	return []Operation{
		{func(x, y v, _ f) v { return x.Add(y) }, func(x, y, _ f) f { return x + y }},
		{func(x, y v, c f) v { return x.Mul(c).Sub(y) }, func(x, y, c f) f { return x*c - y }},
		{func(x, y v, _ f) v { return x.Mul(y) }, func(x, y, _ f) f { return x * y }},
		{
			func(x, _ v, c f) v { return x.Sub(c).Square() },
			func(x, _, c f) f { return (x - c) * (x - c) },
		},
		{func(x, y v, _ f) v { return x.Max(y) }, func(x, y, _ f) f { return max(x, y) }},
		{func(x, y v, _ f) v { return x.Abs().Min(y) }, func(x, y, _ f) f { return min(math.Abs(x), y) }},
		{func(x, _ v, c f) v { return x.Clamp(-c, c) }, func(x, _, c f) f { return min(max(x, -c), c) }},
		{func(x, y v, _ f) v { return x.Div(4).Add(y) }, func(x, y, _ f) f { return x/4 + y }},
		{func(x, _ v, c f) v { return x.Min(c - 0.5) }, func(x, _, c f) f { return min(x, c-0.5) }},
	}
}
