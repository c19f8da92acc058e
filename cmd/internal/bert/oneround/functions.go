package oneround

import (
	"math"

	"github.com/cerberus-host/cerberus/abi"
)

// The last bits of math.Exp and its kin differ between machines, and must not reach a Brain. These
// versions use only basic operations. Throughout the package, a conversion to float64 keeps a
// product from being fused with a sum.

func exp(x float64) float64 {
	x = min(max(x, -700), 700)
	n := math.Round(x / math.Ln2)
	x -= float64(n * math.Ln2)
	y := 1.0
	for k := 13.0; k > 0; k-- {
		y = 1 + y*x/k
	}
	return math.Ldexp(y, int(n))
}

// cos is accurate from 0 to pi.
func cos(x float64) float64 {
	y := 1.0
	for k := 32.0; k > 0; k -= 2 {
		y = 1 - y*x*x/(k*(k-1))
	}
	return y
}

func tanh(x float64) float64 { return 1 - 2/(1+exp(2*x)) }

func gelu(x float64) float64 {
	if !(math.Abs(x) < 7) {
		return max(x, 0)
	}
	sum := 0.0
	for term, k := x, 3.0; sum+term != sum; k += 2 {
		sum, term = sum+term, float64(term*(x*x/k))
	}
	return x * (0.5 + sum*exp(-x*x/2)/(math.Sqrt2*math.SqrtPi))
}

func geluTanh(x float64) float64 {
	return x / 2 * (1 + tanh(math.Sqrt2/math.SqrtPi*(x+float64(0.044715*x*x*x))))
}

// activationOf returns nil for an activation that is not smooth enough for a series.
func activationOf(kind int) func(float64) float64 {
	return map[int]func(float64) float64{
		int(abi.ActivationGELU): gelu, int(abi.ActivationGELUTanh): geluTanh,
		int(abi.ActivationSiLU): func(x float64) float64 { return x / (1 + exp(-x)) },
	}[kind]
}

func dot(a, b []float64) float64 {
	sum := 0.0
	for ; len(a) >= 4 && len(b) >= 4; a, b = a[4:], b[4:] {
		sum += float64(a[0]*b[0]) + float64(a[1]*b[1]) + float64(a[2]*b[2]) + float64(a[3]*b[3])
	}
	for i, v := range a {
		sum += float64(v * b[i])
	}
	return sum
}
