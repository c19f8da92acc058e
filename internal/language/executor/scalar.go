package executor

import "math"

// The functions in this file handle secrets and must not branch. Every product is wrapped in a
// conversion, which stops the compiler from fusing it with an addition.

// Bit patterns of float32 numbers.
const (
	signBit      = 1 << 31
	smallestBits = (127 - 30) << 23 // 2^-30
	largestBits  = (127 + 30) << 23 // 2^30
	oneBits      = 127 << 23
	decayMaxBits = (127 + 6) << 23         // 64
	gateMaxBits  = 0x42100000              // 36
	lowestBits   = signBit | (127+100)<<23 // -2^100, which is below every score
)

// below returns all ones if a < b, and otherwise 0.
func below(a, b uint32) uint32 { return uint32((uint64(a) - uint64(b)) >> 32) }

// choose returns a where the mask has ones and b elsewhere.
func choose(mask, a, b uint32) uint32 { return b ^ (a^b)&mask }

// magnitude returns the bits of |x|, or limit if that is less.
func magnitude(x float32, limit uint32) uint32 {
	m := math.Float32bits(x) &^ signBit
	return choose(below(m, limit), m, limit)
}

// clamp returns +0 if |x| is below 2^-30, and 2^30 with the sign of x if |x| is above 2^30 or NaN.
func clamp(x float32) float32 {
	m := magnitude(x, largestBits)
	return math.Float32frombits((m | math.Float32bits(x)&signBit) &^ below(m, smallestBits))
}

// rank maps the bits of a number to an integer that has the same order.
func rank(bits uint32) uint32 { return bits ^ (uint32(int32(bits)>>31) | signBit) }

// nearest rounds x, which must fit an int32, to the nearest integer with ties to even.
func nearest(x float32) int32 { return int32(math.Float64bits(float64(x) + 0x1.8p52)) }

// inverseRoot returns 1/sqrt(x + 2^-100) for x between 0 and 2^100. The small addend keeps the
// result finite. Four Newton steps refine an estimate that is within 3.5% to full precision.
func inverseRoot(x float64) float64 {
	x += 0x1p-100
	y := math.Float64frombits(0x5fe6eb50c7b537a9 - math.Float64bits(x)>>1)
	for range 4 {
		y = float64(y * (1.5 - float64(0.5*x*y*y)))
	}
	return y
}

// inverse returns 1/x for x between 1 and 2^100, and 2^100 for 0.
func inverse(x float64) float32 {
	y := inverseRoot(x)
	return float32(y * y)
}

// The Taylor coefficients of 2^x.
const (
	power1 = math.Ln2
	power2 = power1 * math.Ln2 / 2
	power3 = power2 * math.Ln2 / 3
	power4 = power3 * math.Ln2 / 4
	power5 = power4 * math.Ln2 / 5
	power6 = power5 * math.Ln2 / 6
)

// decay returns 2^-|x|, but at least 2^-64. It is exactly 1 for 0, and never more.
func decay(x float32) float32 {
	// The sum with shift is rounded to an integer, which its lowest bits then hold.
	const shift = 0x1.8p23
	x = math.Float32frombits(magnitude(x, decayMaxBits))
	whole := x + shift
	f := (whole - shift) - x
	p := float32(power6*f) + power5
	p = float32(p*f) + power4
	p = float32(p*f) + power3
	p = float32(p*f) + power2
	p = float32(p*f) + power1
	p = float32(p*f) + 1
	return math.Float32frombits(math.Float32bits(p) - math.Float32bits(whole)<<23)
}

// The line that is closest to 1/d between 1 and 2, with a relative error of 1/17.
const (
	lineOffset = 24.0 / 17
	lineSlope  = 8.0 / 17
)

// logistic returns 1/(1+e) for e between 0 and 1, by three Newton steps.
func logistic(e float32) float32 {
	d := 1 + e
	r := lineOffset - float32(lineSlope*d)
	for range 3 {
		r = float32(r * (2 - float32(d*r)))
	}
	return r
}

// gate has the coefficients of a polynomial P, lowest first, that is positive from 0 to 36. It
// defines the activation x / (1 + 2^(-x P(min(x², 36)))).
type gate [5]float32

func (g *gate) apply(x float32) float32 {
	u := math.Float32frombits(magnitude(x*x, gateMaxBits))
	p := float32(g[4]*u) + g[3]
	p = float32(p*u) + g[2]
	p = float32(p*u) + g[1]
	p = float32(p*u) + g[0]
	e := decay(p * x)
	negative := uint32(int32(math.Float32bits(x)) >> 31)
	numerator := math.Float32frombits(choose(negative, math.Float32bits(e), oneBits))
	return clamp(float32(x*numerator) * logistic(e))
}

func tanh(x float32) float32 {
	e := decay(x * (2 * math.Log2E))
	y := math.Float32bits((1 - e) * logistic(e))
	return clamp(math.Float32frombits(y | math.Float32bits(x)&signBit))
}

// The Taylor coefficients of the sine and the cosine, without their signs.
const (
	taylor2  = 1.0 / 2
	taylor3  = taylor2 / 3
	taylor4  = taylor3 / 4
	taylor5  = taylor4 / 5
	taylor6  = taylor5 / 6
	taylor7  = taylor6 / 7
	taylor8  = taylor7 / 8
	radians8 = math.Pi / (1 << 34) // an eighth of the angle of one unit of a 32-bit phase
)

// sineCosine returns the sine and the cosine of phase/2^64 turns. It evaluates their series at an
// eighth of the angle and doubles the angle three times.
func sineCosine(phase uint64) (sine, cosine float32) {
	x := float64(float64(int32(phase>>32)) * radians8)
	u := float64(x * x)
	s := taylor5 - float64(u*taylor7)
	s = taylor3 - float64(u*s)
	s = float64(x * (1 - float64(u*s)))
	c := taylor6 - float64(u*taylor8)
	c = taylor4 - float64(u*c)
	c = taylor2 - float64(u*c)
	c = 1 - float64(u*c)
	for range 3 {
		s, c = float64(2*s*c), float64(c*c)-float64(s*s)
	}
	return clamp(float32(s)), clamp(float32(c))
}
