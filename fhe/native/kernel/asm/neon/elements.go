package main

// words is the shape of loops over residues.
var words = shape{8, 16}

const (
	centreParameters = "dst, src []uint64, from, edge uint64, f *neonField"
	ratioParameters  = "high, low float64, f *neonField"
)

func parameterRatio() ratio { return ratio{parameter64("high"), parameter64("low")} }

// centre subtracts the parameter from where x is at least the parameter edge.
func centre(x vector) vector {
	return sub.of(x, and.of(cmge.of(x, parameter64("edge")), parameter64("from")))
}

// elementKernels generates the element-wise operations on residues.
func elementKernels() {
	f := parameterField
	define := func(name, parameters, doc string, body func(x ...vector) vector, operands ...string) {
		kernel(name, parameters, doc, func() { words.apply("dst", body, operands...) })
	}
	sum := func(x ...vector) vector { return f.lift(sub.of(add.of(x[0], x[1]), f("q"))) }
	reduce := func(x ...vector) vector { return f.residue(f.reduce(scvtf.of(x[0]))) }
	scale := func(x ...vector) vector { return f.residue(f.scale(scvtf.of(x[0]), parameterRatio())) }

	const binary = "dst, a, b []uint64, f *neonField"
	define("neonAdd", binary, "adds residues.", sum, "a", "b")
	define("neonSub", binary, "subtracts residues.",
		func(x ...vector) vector { return f.lift(sub.of(x[0], x[1])) }, "a", "b")
	kernel("neonMul", binary, "multiplies residues.", func() {
		shape{4, 8}.apply("dst", func(x ...vector) vector {
			return f.residue(f.multiply(scvtf.of(x[0]), scvtf.of(x[1])))
		}, "a", "b")
	})
	define("neonReduce", "dst []uint64, f *neonField", "reduces lazy residues.", reduce, "dst")
	define("neonCentre", centreParameters, "reduces centred integers.",
		func(x ...vector) vector { return reduce(centre(x[0])) }, "src")
	define("neonScale", "dst, a []uint64, "+ratioParameters, "multiplies by a ratio.", scale, "a")
	define("neonSubScale", "dst, a, b []uint64, "+ratioParameters, "multiplies a-b by a ratio.",
		func(x ...vector) vector { return scale(sub.of(x[0], x[1])) }, "a", "b")
	define("neonSubScaleAdd", "dst, a, b, d []uint64, "+ratioParameters, "is neonSubScale plus d.",
		func(x ...vector) vector { return sum(scale(sub.of(x[0], x[1])), x[2]) }, "a", "b", "d")

	kernel("neonSplit", "y, v, x []uint64, half uint64, "+ratioParameters,
		"sets y to x+half times a ratio, and adds y/q to the floats in v.", func() {
			to := base("y")
			words.apply("v", func(x ...vector) vector {
				y := scale(add.of(x[0], parameter64("half")))
				put(y, to)
				return fadd.of(x[1], fdiv.of(scvtf.of(y), f("prime")))
			}, "x", "v")
		})
	define("neonTruncate", "dst []uint64", "replaces floats with their integer parts.",
		func(x ...vector) vector { return fcvtzs.of(x[0]) }, "dst")
	kernel("neonFold", "dst, src []uint64, "+ratioParameters,
		"adds src[N-j] times a ratio to src[j], for j from 1 on.", func() {
			inwards(func(x, mirror vector) vector { return sum(x, scale(mirror)) })
		})
}

// inwards sets dst[j] to the body's result for src[j] and src[N-j], from positions 1 and N-1 on.
// Both halves of the last iteration include N/2, so they are loaded before either is stored.
func inwards(body func(x, mirror vector) vector) {
	const width = 2
	dst, src, count := base("dst"), base("src"), length("dst")
	dstEnd, srcEnd := compute("ADD %s<<3, %s", count, dst), compute("ADD %s<<3, %s", count, src)
	advance(8, dst, src)
	repeat(count, 4*width, func() {
		advance(-width*registerBytes, dstEnd, srcEnd)
		x, mirror := append(take(src, width), load(srcEnd, 0, width)...), newVector(2*width)
		for i, r := range x {
			emit("VEXT $8, V%s.B16, V%s.B16, V%s.B16", r, r, mirror[len(x)-1-i])
		}
		y := body(x, mirror)
		put(y[:width], dst)
		store(y[width:], dstEnd, 0)
	})
}
