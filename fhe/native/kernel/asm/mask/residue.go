package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// A residue in the working form is an integer of either sign in a float. A product of y and a
// factor below q is reduced to at most q/2 + |y|/128, so five levels of split take a weight to less
// than 2.6q and a canonical residue to less than 3.6q. join, mulAdd and accumulate leave less than
// 0.6q.

const (
	qBits = 44
	q     = 1<<qBits - 1<<14 + 1
	// The bits of integerBias+x, for an integer x in [0, 2^52), are those of integerBias and of x.
	integerBias = 1 << 52
	// nearest is the rounding mode of VROUNDPD.
	nearest = U8(8)
	// together is the number of registers whose steps alternate, to hide their latency.
	together = 4
)

// field holds q and 1/q in every lane.
type field struct{ q, inverse VecVirtual }

func (c constants) field() field { return field{fetch(c.float(q)), fetch(c.float(1.0 / q))} }

// registers returns new registers.
func registers(n int) []VecVirtual {
	v := make([]VecVirtual, n)
	for i := range v {
		v[i] = YMM()
	}
	return v
}

// fetchAll loads together neighbouring registers.
func fetchAll(from Mem) []VecVirtual {
	v := make([]VecVirtual, together)
	for i := range v {
		v[i] = fetch(from.Offset(registerBytes * i))
	}
	return v
}

// broadcast puts a float parameter in every lane.
func broadcast(name string) VecVirtual {
	at, err := Param(name).Resolve()
	if err != nil {
		panic(err)
	}
	v := YMM()
	VBROADCASTSD(at.Addr, v)
	return v
}

// reduce subtracts the nearest multiple of q, or nearly so, from each number.
func (f field) reduce(x ...VecVirtual) {
	k := registers(len(x))
	for i := range x {
		VMULPD(f.inverse, x[i], k[i])
	}
	for i := range x {
		VROUNDPD(nearest, k[i], k[i])
	}
	for i := range x {
		VFNMADD231PD(f.q, k[i], x[i])
	}
}

// times multiplies each y by w modulo q. The rounded product is reduced exactly, because the result
// is a small integer, and a fused multiply-subtract recovers the rounding error.
func (f field) times(y []VecVirtual, w VecVirtual) {
	rounded := registers(len(y))
	for i := range y {
		VMULPD(w, y[i], rounded[i])
	}
	for i := range y {
		VFMSUB213PD(rounded[i], w, y[i])
	}
	f.reduce(rounded...)
	for i := range y {
		VADDPD(rounded[i], y[i], y[i])
	}
}

func (c constants) load() {
	text("avx2Load", "func(x []uint64)", "converts canonical residues to floats.")
	x, count, bias := base("x"), argument(Param("x").Len()), fetch(c.float(integerBias))
	repeat("next", count, 4*together, func() {
		for i, v := range fetchAll(x) {
			VPOR(bias, v, v)
			VSUBPD(bias, v, v)
			VMOVDQU(v, x.Offset(registerBytes*i))
		}
	}, cursor{x, registerBytes * together})
	leave()
}

func (c constants) store() {
	text("avx2Store", "func(x []uint64)", "converts floats to canonical residues.")
	x, count, bias := base("x"), argument(Param("x").Len()), fetch(c.float(integerBias))
	f, zero := c.field(), YMM()
	VPXOR(zero, zero, zero)
	repeat("next", count, 4*together, func() {
		values := fetchAll(x)
		f.reduce(values...)
		for i, v := range values {
			const lessThan = U8(1)
			lift := YMM()
			VCMPPD(lessThan, zero, v, lift)
			VANDPD(f.q, lift, lift)
			VADDPD(lift, v, v)
			VADDPD(bias, v, v)
			VPXOR(bias, v, v)
			VMOVDQU(v, x.Offset(registerBytes*i))
		}
	}, cursor{x, registerBytes * together})
	leave()
}

func loadWeights() {
	text("avx2LoadWeights", "func(dst []uint64, weights []byte)", "converts int8 weights to floats.")
	dst, weights, count := base("dst"), base("weights"), argument(Param("dst").Len())
	repeat("next", count, 32, func() {
		// The next chunk of the row is needed after this one has been multiplied.
		PREFETCHT1(weights.Offset(termsMax))
		for i, v := range registers(8) {
			VPMOVSXBD(weights.Offset(4*i), v.AsX())
			VCVTDQ2PD(v.AsX(), v)
			VMOVDQU(v, dst.Offset(registerBytes*i))
		}
	}, cursor{dst, 8 * registerBytes}, cursor{weights, 32})
	leave()
}

func (c constants) split() {
	text("avx2Split", "func(x, y []uint64, root float64)", "sets x, y to x+root*y, x-root*y.")
	x, y, count := base("x"), base("y"), argument(Param("x").Len())
	f, root := c.field(), broadcast("root")
	repeat("next", count, 4*together, func() {
		products := fetchAll(y)
		f.times(products, root)
		for i, product := range products {
			a, sum := fetch(x.Offset(registerBytes*i)), YMM()
			VADDPD(product, a, sum)
			VSUBPD(product, a, a)
			VMOVDQU(sum, x.Offset(registerBytes*i))
			VMOVDQU(a, y.Offset(registerBytes*i))
		}
	}, cursor{x, registerBytes * together}, cursor{y, registerBytes * together})
	leave()
}

func (c constants) join() {
	text("avx2Join", "func(x, y []uint64, factor float64)", "sets x, y to (x+y)/2, (x-y)*factor.")
	x, y, count := base("x"), base("y"), argument(Param("x").Len())
	f, factor, half := c.field(), broadcast("factor"), fetch(c.float((q+1)/2))
	repeat("next", count, 8, func() {
		sums, differences := registers(2), registers(2)
		for i := range sums {
			a, b := fetch(x.Offset(registerBytes*i)), y.Offset(registerBytes*i)
			VADDPD(b, a, sums[i])
			VSUBPD(b, a, differences[i])
		}
		f.times(sums, half)
		f.times(differences, factor)
		for i := range sums {
			VMOVDQU(sums[i], x.Offset(registerBytes*i))
			VMOVDQU(differences[i], y.Offset(registerBytes*i))
		}
	}, cursor{x, 2 * registerBytes}, cursor{y, 2 * registerBytes})
	leave()
}

// mulAdd is times, except that the sum joins the rounding error, and the multiple of q is chosen
// for the total.
func (c constants) mulAdd() {
	text("avx2MulAdd", "func(sum, x, factors []uint64, run int)",
		"adds each run of x, times its canonical factor, to sum.")
	sum, x, factors := base("sum"), base("x"), base("factors")
	runs, run := argument(Param("factors").Len()), argument(Param("run"))
	f, bias := c.field(), fetch(c.float(integerBias))
	repeat("factor", runs, 1, func() {
		w, count := YMM(), GP64()
		VPBROADCASTQ(factors, w)
		VPOR(bias, w, w)
		VSUBPD(bias, w, w)
		MOVQ(run, count)
		repeat("next", count, 4*together, func() {
			values, rounded := fetchAll(x), registers(together)
			for i, v := range values {
				VMULPD(w, v, rounded[i])
				VFMSUB213PD(rounded[i], w, v)
				VADDPD(sum.Offset(registerBytes*i), v, v)
			}
			for i, v := range values {
				k := YMM()
				VADDPD(v, rounded[i], k)
				VMULPD(f.inverse, k, k)
				VROUNDPD(nearest, k, k)
				VFNMADD231PD(f.q, k, rounded[i])
				VADDPD(rounded[i], v, v)
				VMOVDQU(v, sum.Offset(registerBytes*i))
			}
		}, cursor{sum, registerBytes * together}, cursor{x, registerBytes * together})
	}, cursor{factors, 8})
	leave()
}

const (
	accumulateRows = 3
	termsMax       = 192
	// sumBias keeps a sum of termsMax products of 2.6q and q, which is below 2^97, between 2^98 and
	// 2^99. A step then rounds away at most 2^45, and termsMax of those sum to less than 2^53.
	sumBias = 3 << 97
)

// accumulate keeps each sum as a high part, which a fused multiply-add rounds, and the exact sum of
// the rounding errors. A term costs two fused operations and two additions, and no reduction.
func (c constants) accumulate() {
	text("avx2Accumulate", "func(sums []uint64, sumStride int, w []uint64, wStride int, c []uint64)",
		"adds the products of three rows of w and eight lanes of c to sums.")
	w, wStride := base("w"), argument(Param("wStride"))
	right, count := base("c"), argument(Param("c").Len())
	SHLQ(U8(3), wStride)
	rows := []Mem{w, w.Idx(wStride, 1), w.Idx(wStride, 2)}
	high, low := registers(2*accumulateRows), registers(2*accumulateRows)
	for i := range high {
		VMOVDQU(c.float(sumBias), high[i])
		VPXOR(low[i], low[i], low[i])
	}
	const unrolled = 4
	repeat("next", count, 8*unrolled, func() {
		for term := range unrolled {
			at := right.Offset(2 * registerBytes * term)
			PREFETCHT0(at.Offset(2048))
			lanes := []VecVirtual{fetch(at), fetch(at.Offset(registerBytes))}
			for i, row := range rows {
				factor := YMM()
				VBROADCASTSD(row.Offset(8*term), factor)
				for l, lane := range lanes {
					sum, lost := high[2*i+l], YMM()
					VMOVAPD(sum, lost)
					VFMADD231PD(factor, lane, sum)
					VSUBPD(sum, lost, lost)
					VFMADD231PD(factor, lane, lost)
					VADDPD(lost, low[2*i+l], low[2*i+l])
				}
			}
		}
	}, cursor{right, 2 * registerBytes * unrolled}, cursor{w, 8 * unrolled})

	sums, sumStride, f := base("sums"), argument(Param("sumStride")), c.field()
	SHLQ(U8(3), sumStride)
	for i, row := range []Mem{sums, sums.Idx(sumStride, 1), sums.Idx(sumStride, 2)} {
		pair := high[2*i:][:2]
		for _, sum := range pair {
			VSUBPD(c.float(sumBias), sum, sum)
		}
		f.reduce(pair...)
		for l, sum := range pair {
			VADDPD(low[2*i+l], sum, sum)
			VADDPD(row.Offset(registerBytes*l), sum, sum)
		}
		f.reduce(pair...)
		for l, sum := range pair {
			VMOVDQU(sum, row.Offset(registerBytes*l))
		}
	}
	leave()
}
