package executor

import "math"

// portable implements the kernels in Go. Like those in scalar.go, its functions must not branch on
// the data or let the compiler fuse a product with an addition.
type portable struct{}

func (portable) limit(dst, a []float32) {
	for i, x := range a[:len(dst)] {
		dst[i] = clamp(x)
	}
}

func (portable) add(dst, a, b []float32) {
	for i, x := range a[:len(dst)] {
		dst[i] = clamp(x + b[i])
	}
}

func (portable) mul(dst, a, b []float32) {
	for i, x := range a[:len(dst)] {
		dst[i] = clamp(x * b[i])
	}
}

func (portable) affine(dst, a []float32, shift, factor float32) {
	for i, x := range a[:len(dst)] {
		dst[i] = clamp((x + shift) * factor)
	}
}

// partial holds the partial sums of a reduction. Number i of a row belongs to lane i mod 8.
type partial [lanes]float32

func (p *partial) add(a []float32) *partial {
	for i, x := range a {
		p[i&(lanes-1)] += x
	}
	return p
}

func (p *partial) addSquares(a []float32) *partial {
	for i, x := range a {
		p[i&(lanes-1)] += float32(x * x)
	}
	return p
}

func (p *partial) total() float32 {
	return ((p[0] + p[1]) + (p[2] + p[3])) + ((p[4] + p[5]) + (p[6] + p[7]))
}

func (portable) sum(a []float32) float32 { return new(partial).add(a).total() }

func (portable) squares(a []float32) float32 { return new(partial).addSquares(a).total() }

func (portable) quantise(dst []int32, a []float32, factor float32) {
	for i, x := range a[:len(dst)] {
		dst[i] = nearest(float32(x * factor))
	}
}

func (portable) restore(dst []float32, y []int32, scales []float32, factor float32) {
	for i, n := range y[:len(dst)] {
		dst[i] = clamp(float32(float32(n)*scales[i]) * factor)
	}
}

func (portable) gated(dst, a []float32, g *gate) {
	for i, x := range a[:len(dst)] {
		dst[i] = g.apply(x)
	}
}

func (portable) tanh(dst, a []float32) {
	for i, x := range a[:len(dst)] {
		dst[i] = tanh(x)
	}
}

func (portable) relu(dst, a []float32) {
	for i, x := range a[:len(dst)] {
		bits := math.Float32bits(x)
		dst[i] = math.Float32frombits(bits & below(bits, signBit))
	}
}

func (portable) turn(dst, a, b, cos, sin []float32) {
	for i, x := range a[:len(dst)] {
		dst[i] = clamp(float32(x*cos[i]) + float32(b[i]*sin[i]))
	}
}

func (portable) combine(sums, weights, rows []float32, stride int) {
	// Four columns at a time keep their sums in registers.
	at := 0
	for ; at+4 <= len(sums); at += 4 {
		s := sums[at : at+4]
		s0, s1, s2, s3 := s[0], s[1], s[2], s[3]
		for i, w := range weights {
			row := rows[i*stride+at:][:4]
			s0 += float32(w * row[0])
			s1 += float32(w * row[1])
			s2 += float32(w * row[2])
			s3 += float32(w * row[3])
		}
		s[0], s[1], s[2], s[3] = s0, s1, s2, s3
	}
	for ; at < len(sums); at++ {
		for i, w := range weights {
			sums[at] += float32(w * rows[i*stride+at])
		}
	}
}

// larger returns the larger of two numbers.
func larger(x, y float32) float32 {
	a, b := math.Float32bits(x), math.Float32bits(y)
	return math.Float32frombits(choose(below(rank(a), rank(b)), b, a))
}

func (portable) maximum(scores []float32, live []uint32) float32 {
	top := math.Float32frombits(lowestBits)
	for i, x := range scores {
		top = larger(top, math.Float32frombits(choose(live[i], math.Float32bits(x), lowestBits)))
	}
	return top
}

func (portable) weigh(scores []float32, live []uint32, top, factor float32) {
	for i, x := range scores {
		weight := clamp(decay((x - top) * factor))
		scores[i] = math.Float32frombits(math.Float32bits(weight) & live[i])
	}
}

func (portable) tally(weights []int32, threshold int32) (count, mass uint64) {
	for _, w := range weights {
		kept := ^below(uint32(w), uint32(threshold))
		count += uint64(kept & 1)
		mass += uint64(kept & uint32(w))
	}
	return count, mass
}
