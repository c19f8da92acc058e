package onnx

import "math"

// each runs an operator that applies one function to every element.
func each(f func(x float64) float64) operation {
	return shaped(func(*Node) func(float64) float64 { return f })
}

// shaped is each for functions that depend on attributes.
func shaped(of func(*Node) func(x float64) float64) operation {
	return func(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
		return one(r.each(in[0], of(n)))
	}
}

func (r *runner) each(t *Tensor, f func(x float64) float64) (*Tensor, error) {
	if err := r.spend(len(t.Values), 4); err != nil {
		return nil, err
	}
	to, err := r.tensor(t.Shape...)
	if err != nil {
		return nil, err
	}
	for i, x := range t.Values {
		if i%(1<<16) == 0 && r.stopped() != nil {
			return nil, r.stopped()
		}
		to.Values[i] = f(x)
	}
	return to, nil
}

func relu(x float64) float64 {
	if x < 0 {
		return 0
	}
	return x
}

func sigmoid(x float64) float64 {
	if x < 0 {
		e := math.Exp(x)
		return e / (1 + e)
	}
	return 1 / (1 + math.Exp(-x))
}

func softplus(x float64) float64 {
	return math.Max(x, 0) + math.Log1p(math.Exp(-math.Abs(x)))
}

func softsign(x float64) float64 { return x / (1 + math.Abs(x)) }

func mish(x float64) float64 { return x * math.Tanh(softplus(x)) }

func reciprocal(x float64) float64 { return 1 / x }

func sign(x float64) float64 {
	switch {
	case x > 0:
		return 1
	case x < 0:
		return -1
	default:
		return x // also NaN
	}
}

func leakyRelu(n *Node) func(float64) float64 {
	alpha := n.Float("alpha", 0.01)
	return func(x float64) float64 { return slope(x, alpha) }
}

func elu(n *Node) func(float64) float64 { return expLinear(n.Float("alpha", 1), 1, 1) }

func selu(n *Node) func(float64) float64 {
	return expLinear(n.Float("alpha", 1.67326319217681884765625),
		n.Float("gamma", 1.05070102214813232421875), 1)
}

func celu(n *Node) func(float64) float64 {
	alpha := n.Float("alpha", 1)
	return expLinear(alpha, 1, alpha)
}

// expLinear is gain*x above 0, and below it gain*alpha*(exp(x/width)-1).
func expLinear(alpha, gain, width float64) func(float64) float64 {
	return func(x float64) float64 {
		if x < 0 {
			return gain * alpha * math.Expm1(x/width)
		}
		return gain * x
	}
}

func hardSigmoid(n *Node) func(float64) float64 {
	alpha, beta := n.Float("alpha", 0.2), n.Float("beta", 0.5)
	return func(x float64) float64 { return math.Max(0, math.Min(1, alpha*x+beta)) }
}

func hardSwish(x float64) float64 { return x * math.Max(0, math.Min(1, x/6+0.5)) }

func swish(n *Node) func(float64) float64 {
	alpha := n.Float("alpha", 1)
	return func(x float64) float64 { return x * sigmoid(alpha*x) }
}

func thresholded(n *Node) func(float64) float64 {
	alpha := n.Float("alpha", 1)
	return func(x float64) float64 {
		if x > alpha {
			return x
		}
		return 0
	}
}

func shrink(n *Node) func(float64) float64 {
	edge, bias := n.Float("lambd", 0.5), n.Float("bias", 0)
	return func(x float64) float64 {
		switch {
		case x < -edge:
			return x + bias
		case x > edge:
			return x - bias
		default:
			return 0
		}
	}
}

func gelu(n *Node) func(float64) float64 {
	if n.Text("approximate", "none") == "tanh" {
		return func(x float64) float64 {
			return x / 2 * (1 + math.Tanh(math.Sqrt(2/math.Pi)*(x+0.044715*x*x*x)))
		}
	}
	return func(x float64) float64 { return x / 2 * (1 + math.Erf(x/math.Sqrt2)) }
}

// raise is Pow. The power of an integer is an integer.
func raise(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	t, err := r.pairs(in[0], in[1], power)
	if err != nil || n.Int("whole", 0) == 0 {
		return one(t, err)
	}
	return one(r.each(t, math.Trunc))
}

// power raises a to b. Small whole exponents are multiplications, so that a square is exact.
func power(to, a, b []float64, sa, sb int) {
	f := math.Pow
	if sb == 0 {
		switch b[0] {
		case 1:
			f = func(x, _ float64) float64 { return x }
		case 2:
			f = func(x, _ float64) float64 { return x * x }
		case 3:
			f = func(x, _ float64) float64 { return x * x * x }
		}
	}
	each2(f)(to, a, b, sa, sb)
}

// slope is PRelu: the second input is the slope below 0.
func slope(x, alpha float64) float64 {
	if x < 0 {
		return alpha * x
	}
	return x
}

// clip is Clip, with an optional lowest and highest value.
func clip(r *runner, _ *Node, in []*Tensor) ([]*Tensor, error) {
	low, err := in[1].scalar(math.Inf(-1))
	if err != nil {
		return nil, err
	}
	high, err := in[2].scalar(math.Inf(1))
	if err != nil {
		return nil, err
	}
	return one(r.each(in[0], func(x float64) float64 { return math.Min(high, math.Max(low, x)) }))
}

// cast is Cast between kinds of elements; between kinds of floating point it became Identity.
func cast(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	t := in[0]
	to := Type(n.Int("to", int(Number)))
	if to == Text {
		return one(r.toText(t, n.Int("whole", 0) == 1))
	}
	if t.Texts != nil {
		var err error
		if t, err = r.toNumbers(t); err != nil {
			return nil, err
		}
	}
	switch to {
	case Whole:
		return one(r.each(t, math.Trunc))
	case Truth:
		return one(r.each(t, func(x float64) float64 { return truth(x != 0) }))
	default:
		return []*Tensor{t}, nil
	}
}

func isInf(n *Node) func(float64) float64 {
	up, down := n.Int("detect_positive", 1) == 1, n.Int("detect_negative", 1) == 1
	return func(x float64) float64 {
		return truth(up && math.IsInf(x, 1) || down && math.IsInf(x, -1))
	}
}

func not(x float64) float64 { return truth(x == 0) }
