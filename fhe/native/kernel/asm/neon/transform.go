package main

import (
	"fmt"
	"slices"
)

// The forward transform for primes below 2^47 uses the biased floats of ../avx2/biased.go. The
// others use signed floats and [field.scale], which needs two more roundings in a butterfly:
//
//   - A forward pass takes numbers up to 2^51. Its products are at most 0.69q and 0.76q, and it
//     reduces the operand that they are added to, so its results are below 2q.
//   - An inverse pass takes numbers up to 1.6*2^50, so its factors are at most 6.4*2^50. Its results
//     are products, the sum of two products of at most 0.8q, and the sum of all four operands. The
//     caller chooses a pass that reduces the last where it could exceed that bound.

// A method is a variant of the butterflies.
type method struct {
	field
	name                      string
	biased, inverse, reducing bool
}

func transforms() {
	f := parameterField
	biased := method{field: f, name: "neonBiased", biased: true}
	signed := method{field: f, name: "neonSigned", reducing: true}
	inverse := method{field: f, name: "neonInverse", inverse: true, reducing: true}
	for _, m := range []method{biased, signed} {
		m.entries()
		m.pass("Halves", 2, 4)
		m.leaves()
	}
	inverse.leaves()
	inverse.end(2)
	inverse.end(4)
	for _, m := range []method{
		biased, signed, inverse,
		{field: f, name: "neonBiasedReducing", biased: true, reducing: true},
		{field: f, name: "neonInverseLazy", inverse: true},
	} {
		m.pass("Pass", 4, 4)
		m.pass("Twigs", 4, 2)
	}
}

// enter converts signed integers to the method's floats.
func (m method) enter(x vector) vector {
	if m.biased {
		return add.of(x, m.field("bias"))
	}
	return scvtf.of(x)
}

// leave converts the results of a forward transform to lazy residues.
func (m method) leave(x vector) vector {
	if m.biased {
		return sub.of(x, m.field("floor"))
	}
	return fcvtns.of(fsub.of(x, m.field("floor")))
}

func (m method) entries() {
	kernel(m.name+"Load", "dst, src []uint64, f *neonField", "converts residues to floats.", func() {
		words.apply("dst", func(x ...vector) vector { return m.enter(x[0]) }, "src")
	})
	kernel(m.name+"Centre", centreParameters, "converts centred integers to floats.", func() {
		if !m.biased {
			words.apply("dst", func(x ...vector) vector { return m.enter(centre(x[0])) }, "src")
			return
		}
		lower := sub.of(m.field("bias"), parameter64("from"))
		words.apply("dst", func(x ...vector) vector {
			return add.of(x[0], bsl.into(cmge.of(x[0], parameter64("edge")), lower, m.field("bias")))
		}, "src")
	})
}

// butterfly returns x+yw and x-yw, or for the inverse x+y and (x-y)w.
func (m method) butterfly(x, y vector, w ratio) (left, right vector) {
	var product vector
	switch {
	case m.inverse:
		return fadd.of(x, y), frintn.of(m.scale(fsub.of(x, y), w))
	case m.biased:
		product = fmul.of(w.fraction(y, false), m.field("negated")) // the sums round it
	default:
		product = frintn.of(m.scale(y, w))
	}
	return fadd.of(x, product), fsub.of(x, product)
}

// children does the level of a node's children, if x has four parts. w returns the ratio of the
// node for 0, and those of its children for 1 and 2.
func (m method) children(x []vector, w func(int) ratio) {
	if len(x) == 2 {
		return
	}
	n, even, odd := len(x[0]), w(1), w(2)
	both := ratio{
		slices.Concat(slices.Repeat(even.high, n)[:n], slices.Repeat(odd.high, n)[:n]),
		slices.Concat(even.low, odd.low),
	}
	left, right := m.butterfly(slices.Concat(x[0], x[2]), slices.Concat(x[1], x[3]), both)
	x[0], x[1], x[2], x[3] = left[:n], right[:n], left[n:], right[n:]
}

// halves joins the first and the second half of the parts, and parts undoes that.
func halves(x []vector) (left, right vector) {
	return slices.Concat(x[:len(x)/2]...), slices.Concat(x[len(x)/2:]...)
}

func parts(left, right vector, width int) []vector {
	return slices.Collect(slices.Chunk(slices.Concat(left, right), width))
}

// levels does one level on two parts of a block, or two levels on four.
func (m method) levels(x []vector, w func(int) ratio) []vector {
	switch {
	case m.inverse:
		m.children(x, w)
	case m.reducing && m.biased:
		fmls.into(x[0], m.quotient(fsub.of(x[0], m.field("bias"))), m.field("prime"))
	case m.reducing:
		m.reduce(x[0])
	}
	left, right := halves(x)
	left, right = m.butterfly(left, right, w(0))
	x = parts(left, right, len(x[0]))
	if !m.inverse {
		m.children(x, w)
	} else if m.reducing {
		m.reduce(x[0])
	}
	return x
}

const passParameters = "x []uint64, size int, nodes *[6]float64, f *neonField"

// overBlocks emits a loop over the blocks of x. body returns the new contents of the addresses in
// each part of a block.
func overBlocks(count, width int, body func(at []scalar, w func(int) ratio) []vector) {
	first, left, size, nodes := base("x"), length("x"), argument("size"), argument("nodes")
	span := compute("LSL $%d, %s", 3-count/2, size)
	repeat(left, size, func() {
		w, at := take(nodes, 3), []scalar{first}
		for i := range count - 1 {
			at = append(at, compute("ADD %s, %s", span, at[i]))
		}
		repeat(compute("MOVD %s", span), width*registerBytes, func() {
			for i, x := range body(at, func(node int) ratio { return ratio{high: w[node:][:1]} }) {
				put(x, at[i])
			}
		})
		emit("MOVD %s, %s", at[count-1], first)
	})
}

func loadParts(at []scalar, width int) (x []vector) {
	for _, p := range at {
		x = append(x, load(p, 0, width))
	}
	return x
}

func (m method) pass(suffix string, count, width int) {
	doc := fmt.Sprintf("does radix-%d butterflies in blocks of at least %d words.", count, 2*count*width)
	kernel(m.name+suffix, passParameters, doc, func() {
		overBlocks(count, width, func(at []scalar, w func(int) ratio) []vector {
			if !m.biased || m.reducing {
				return m.levels(loadParts(at, width), w)
			}
			// Fused operations overwrite their addend. Loading it twice saves a vector instruction.
			addend := func() vector { return slices.Concat(loadParts(at[:count/2], width)...) }
			r := w(0).fraction(slices.Concat(loadParts(at[count/2:], width)...), false)
			negated := m.field("negated")
			x := parts(fmla.into(addend(), r, negated), fmls.into(addend(), r, negated), width)
			m.children(x, w)
			return x
		})
	})
}

// leaves transposes four blocks of four words, so that each lane has one block.
func (m method) leaves() {
	kernel(m.name+"Leaves", "dst, src []uint64, leaves *[24]float64, f *neonField",
		"does the two levels within blocks of four words, with the conversion of residues.", func() {
			table := argument("leaves")
			shape{8, 16}.apply("dst", func(in ...vector) vector {
				v := in[0]
				if m.inverse {
					v = m.enter(v)
				}
				var x []vector
				for i := range 2 {
					a, b := vector{v[i], v[i+4]}, vector{v[i+2], v[i+6]}
					x = append(x, zip1.of(a, b), zip2.of(a, b))
				}
				x = m.levels(x, func(node int) ratio {
					return ratio{load(table, 64*node, 2), load(table, 64*node+32, 2)}
				})
				advance(3*64, table)
				v = nil
				for i := range 2 {
					a, b := vector{x[0][i], x[2][i]}, vector{x[1][i], x[3][i]}
					v = slices.Concat(v, zip1.of(a, b), zip2.of(a, b))
				}
				if m.inverse {
					return v
				}
				return m.leave(v)
			}, "src")
		})
}

// end is the last pass of the inverse. The root's ratio includes the division by the ring degree.
func (m method) end(count int) {
	kernel(fmt.Sprint(m.name, "End", count), passParameters+", high, low float64",
		"does the last pass, multiplies its sums by a ratio, and reduces.", func() {
			width := 8 / count
			overBlocks(count, width, func(at []scalar, w func(int) ratio) []vector {
				x := loadParts(at, width)
				m.children(x, w)
				left, right := halves(x)
				sum, rest := fadd.of(left, right), fsub.of(left, right)
				sum, rest = m.scale(sum, parameterRatio()), m.scale(rest, w(0))
				return parts(m.residue(sum), m.residue(rest), width)
			})
		})
}
