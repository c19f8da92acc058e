package main

import (
	"fmt"
	"math"
)

// The kernels of package executor have the signatures of those in ../executor. Each performs the
// operations of its portable twin in the same order, and none fuses a product with an addition.

// floats is the shape of their loops.
var floats = shape{2, 8}

func rowKernel(name, parameters string, body func(x ...vector) vector, operands ...string) {
	kernel("vector"+name, parameters, "is a method of [kernels] for a multiple of eight numbers.",
		func() { floats.apply("dst", body, operands...) })
}

// magnitude returns |x|, or limit if that is less. It compares bit patterns.
func magnitude(x vector, limit float32) vector {
	return smin32.of(and.of(x, bits32(math.MaxInt32)), single(limit))
}

// copySign gives m the sign of x, in place.
func copySign(m, x vector) vector { return bif.into(m, x, bits32(math.MaxInt32)) }

func clamp(x vector) vector {
	m := magnitude(x, 0x1p30)
	kept := cmgt32.of(m, bits32(math.Float32bits(0x1p-30)-1))
	return and.of(copySign(m, x), kept)
}

// horner evaluates a polynomial whose coefficients are given lowest first.
func horner(x vector, coefficients ...vector) vector {
	if len(coefficients) == 1 {
		return coefficients[0]
	}
	return fadd32.of(fmul32.of(horner(x, coefficients[1:]...), x), coefficients[0])
}

// decay returns 2^-|x|, but at least 2^-64.
func decay(x vector) vector {
	var taylor []vector
	for n, c := 1.0, 1.0; n <= 7; n, c = n+1, c*math.Ln2/n {
		taylor = append(taylor, single(float32(c)))
	}
	x, shift := magnitude(x, 64), single(0x1.8p23)
	whole := fadd32.of(x, shift)
	return sub32.of(horner(fsub32.of(fsub32.of(whole, shift), x), taylor...), shl32(whole, 23))
}

// logistic returns 1/(1+e) for e between 0 and 1.
func logistic(e vector) vector {
	d := fadd32.of(e, single(1))
	r := fsub32.of(single(24.0/17), fmul32.of(d, single(8.0/17)))
	for range 3 {
		r = fmul32.of(r, fsub32.of(single(2), fmul32.of(d, r)))
	}
	return r
}

func rowKernels() {
	scaled := func(x vector) vector { return fmul32.of(x, parameter32("factor")) }
	rowKernel("Limit", "dst, a []float32", func(x ...vector) vector { return clamp(x[0]) }, "a")
	rowKernel("Add", "dst, a, b []float32",
		func(x ...vector) vector { return clamp(fadd32.of(x...)) }, "a", "b")
	rowKernel("Mul", "dst, a, b []float32",
		func(x ...vector) vector { return clamp(fmul32.of(x...)) }, "a", "b")
	rowKernel("Affine", "dst, a []float32, shift, factor float32",
		func(x ...vector) vector { return clamp(scaled(fadd32.of(x[0], parameter32("shift")))) }, "a")
	rowKernel("Turn", "dst, a, b, cos, sin []float32", func(x ...vector) vector {
		return clamp(fadd32.of(fmul32.of(x[0], x[2]), fmul32.of(x[1], x[3])))
	}, "a", "b", "cos", "sin")
	rowKernel("Quantise", "dst []int32, a []float32, factor float32",
		func(x ...vector) vector { return fcvtns32.of(scaled(x[0])) }, "a")
	rowKernel("Restore", "dst []float32, y []int32, scales []float32, factor float32",
		func(x ...vector) vector { return clamp(scaled(fmul32.of(scvtf32.of(x[0]), x[1]))) },
		"y", "scales")
	rowKernel("Weigh", "dst []float32, live []uint32, top, factor float32", func(x ...vector) vector {
		return and.of(clamp(decay(scaled(fsub32.of(x[0], parameter32("top"))))), x[1])
	}, "dst", "live")
}

func activations() {
	rowKernel("Gated", "dst, a []float32, polynomial *[5]float32", func(in ...vector) vector {
		var gate []vector
		for i := range 5 {
			gate = append(gate, hoist("S4", "MOVD "+frame("polynomial", "", 0),
				fmt.Sprintf("MOVWU %d(%s)", 4*i, scratch)))
		}
		x := in[0]
		e := decay(fmul32.of(horner(magnitude(fmul32.of(x, x), 36), gate...), x))
		return clamp(fmul32.of(fmul32.of(x, bsl.into(negative32.of(x), e, single(1))), logistic(e)))
	}, "a")
	rowKernel("Tanh", "dst, a []float32", func(x ...vector) vector {
		e := decay(fmul32.of(x[0], single(2*math.Log2E)))
		return clamp(copySign(fmul32.of(fsub32.of(single(1), e), logistic(e)), x[0]))
	}, "a")
	rowKernel("ReLU", "dst, a []float32",
		func(x ...vector) vector { return smax32.of(x[0], bits32(0)) }, "a")
}

func reductions() {
	sum := func(name string, term func(x vector) vector) {
		kernel(name, "sums *[8]float32, a []float32", "adds to eight partial sums.", func() {
			at := argument("sums")
			sums := load(at, 0, 2)
			floats.each(func(x ...vector) { fadd32.into(sums, sums, term(x[0])) }, "a")
			store(sums, at, 0)
		})
	}
	sum("vectorSum", func(x vector) vector { return x })
	sum("vectorSquares", func(x vector) vector { return fmul32.of(x, x) })
	kernel("vectorMaximum", "tops *[8]float32, scores []float32, live []uint32",
		"finds the largest live score of each lane, or -2^100.", func() {
			lowest := single(-0x1p100)
			tops := clone(lowest, 2)
			floats.each(func(x ...vector) { fmax32.into(tops, tops, bsl.into(x[1], x[0], lowest)) },
				"scores", "live")
			store(tops, argument("tops"), 0)
		})
	kernel("vectorTally", "counts *[8]uint32, masses *[4]uint64, weights []int32, floor int32",
		"counts and sums the weights that exceed a floor, by lanes.", func() {
			counts, masses := zeros(2), zeros(2)
			floats.each(func(x ...vector) {
				kept := cmgt32.of(x[0], parameter32("floor"))
				sub32.into(counts, counts, kept)
				uadalp.into(masses, and.of(x[0], kept))
			}, "weights")
			store(counts, argument("counts"), 0)
			store(masses, argument("masses"), 0)
		})
	for _, columns := range []int{64, 32, 8} {
		combination(columns)
	}
}

func combination(columns int) {
	kernel(fmt.Sprint("vectorCombine", columns),
		fmt.Sprintf("sums *[%d]float32, weights, rows []float32, stride int", columns),
		"adds weights[i] * rows[i*stride:] to sums. There is at least one weight.", func() {
			dst, weights, row, stride := argument("sums"), base("weights"), base("rows"), argument("stride")
			sums := load(dst, 0, columns/4)
			repeat(length("weights"), 1, func() {
				w, width := broadcast(weights, "S4"), min(len(sums), 8)
				for i := 0; i < len(sums); i += width {
					part := sums[i:][:width]
					fadd32.into(part, part, fmul32.of(load(row, i*registerBytes, width), w))
				}
				advance(4, weights)
				emit("ADD %s<<2, %s", stride, row)
			})
			store(sums, dst, 0)
		})
}
