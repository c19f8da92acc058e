package main

import "slices"

// maskField is the field of package mask. Its working form and all bounds are those of
// ../mask/residue.go.
var maskField field = func(name string) vector {
	if name == "q" {
		return bits64(maskPrime)
	}
	return double(map[string]float64{
		"prime": maskPrime, "reciprocal": 1.0 / maskPrime, "ground": 3 << 97,
	}[name])
}

const maskPrime = 1<<44 - 1<<14 + 1

// maskKernels generates the arithmetic of package mask on wide residues.
func maskKernels() {
	f, few := maskField, shape{4, 8}
	kernel("neonLoad", "x []uint64", "converts canonical residues to floats.", func() {
		words.apply("x", func(x ...vector) vector { return scvtf.of(x[0]) }, "x")
	})
	kernel("neonStore", "x []uint64", "converts floats to canonical residues.", func() {
		words.apply("x", func(x ...vector) vector { return f.residue(f.reduce(x[0])) }, "x")
	})
	kernel("neonLoadWeights", "dst []uint64, weights []byte", "converts int8 to floats.", func() {
		shape{1, 16}.apply("dst", func(x ...vector) vector {
			return scvtf.of(widen(widen(widen(x[0], 8), 16), 32))
		}, "weights")
	})
	kernel("neonSplit", "x, y []uint64, w float64", "sets x, y to x+w*y, x-w*y.", func() {
		y := base("y")
		few.apply("x", func(x ...vector) vector {
			product := f.multiply(x[1], parameter64("w"))
			put(fsub.of(x[0], product), y)
			return fadd.of(x[0], product)
		}, "x", "y")
	})
	kernel("neonJoin", "x, y []uint64, w float64", "sets x, y to (x+y)/2, (x-y)*w.", func() {
		y := base("y")
		few.apply("x", func(x ...vector) vector {
			put(f.multiply(fsub.of(x[0], x[1]), parameter64("w")), y)
			return f.multiply(fadd.of(x[0], x[1]), double((maskPrime+1)/2))
		}, "x", "y")
	})
	kernel("neonMulAdd", "sum, x, factors []uint64, run int",
		"adds each run of x, times its canonical factor, to sum.", func() {
			sum, x, factors := base("sum"), base("x"), base("factors")
			repeat(length("factors"), 1, func() {
				w := scvtf.of(broadcast(factors, "D2"))
				advance(8, factors)
				repeat(argument("run"), words.elements, func() {
					product := f.multiply(take(x, words.width), w)
					put(f.reduce(fadd.of(product, load(sum, 0, words.width))), sum)
				})
			})
		})
	kernel("neonAccumulate", "sums []uint64, sumStride int, w []uint64, wStride int, c []uint64",
		"adds the products of three rows of w and the first four of eight lanes of c to sums.",
		accumulate)
}

// rowPointers returns the addresses of count rows whose distance is stride<<shift bytes.
func rowPointers(first, stride scalar, shift, count int) []scalar {
	rows := []scalar{first}
	for i := range count - 1 {
		rows = append(rows, compute("ADD %s<<%d, %s", stride, shift, rows[i]))
	}
	return rows
}

func accumulate() {
	f, c := maskField, base("c")
	rows := rowPointers(base("w"), argument("wStride"), 3, 3)
	dst := rowPointers(base("sums"), argument("sumStride"), 3, 3)
	sums := accumulator{clone(f("ground"), 6), slices.Concat(loadParts(dst, 2)...)}
	repeat(length("c"), 16, func() {
		var w vector
		for _, row := range rows {
			w = append(w, slices.Repeat(take(row, 1), 2)...)
		}
		sums.addProduct(fmla0, load(c, 0, 2), w)
		sums.addProduct(fmla1, load(c, 64, 2), w)
		advance(128, c)
	})
	total := sums.settle(f)
	for i, to := range dst {
		store(total[2*i:][:2], to, 0)
	}
}
