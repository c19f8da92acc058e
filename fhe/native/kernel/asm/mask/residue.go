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
		v[i] = vector()
	}
	return v
}

// fetchAll loads n neighbouring registers.
func fetchAll(from Mem, n int) []VecVirtual {
	v := make([]VecVirtual, n)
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
	v := vector()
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
		round(k[i])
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
	text("Load", "func(x []uint64)", "converts canonical residues to floats.")
	x, count, bias := base("x"), argument(Param("x").Len()), fetch(c.float(integerBias))
	repeat("next", count, lanes()*together, func() {
		for i, v := range fetchAll(x, together) {
			or(bias, v, v)
			VSUBPD(bias, v, v)
			move(v, x.Offset(registerBytes*i))
		}
	}, cursor{x, registerBytes * together})
	leave()
}

func (c constants) store() {
	text("Store", "func(x []uint64)", "converts floats to canonical residues.")
	x, count, bias := base("x"), argument(Param("x").Len()), fetch(c.float(integerBias))
	f, zero := c.field(), vector()
	xor(zero, zero, zero)
	repeat("next", count, lanes()*together, func() {
		values := fetchAll(x, together)
		f.reduce(values...)
		for i, v := range values {
			addIfLess(f.q, zero, v)
			VADDPD(bias, v, v)
			xor(bias, v, v)
			move(v, x.Offset(registerBytes*i))
		}
	}, cursor{x, registerBytes * together})
	leave()
}

func loadWeights() {
	text("LoadWeights", "func(dst []uint64, weights []byte)", "converts int8 weights to floats.")
	dst, weights, count := base("dst"), base("weights"), argument(Param("dst").Len())
	repeat("next", count, 32, func() {
		// The next chunk of the row is needed after this one has been multiplied.
		PREFETCHT1(weights.Offset(termsMax))
		for i, v := range registers(32 / lanes()) {
			VPMOVSXBD(weights.Offset(lanes()*i), lowerHalf(v))
			VCVTDQ2PD(lowerHalf(v), v)
			move(v, dst.Offset(registerBytes*i))
		}
	}, cursor{dst, 8 * 32}, cursor{weights, 32})
	leave()
}

func (c constants) split() {
	text("Split", "func(x, y []uint64, root float64)", "sets x, y to x+root*y, x-root*y.")
	x, y, count := base("x"), base("y"), argument(Param("x").Len())
	f, root := c.field(), broadcast("root")
	repeat("next", count, lanes()*together, func() {
		products := fetchAll(y, together)
		f.times(products, root)
		for i, product := range products {
			a, sum := fetch(x.Offset(registerBytes*i)), vector()
			VADDPD(product, a, sum)
			VSUBPD(product, a, a)
			move(sum, x.Offset(registerBytes*i))
			move(a, y.Offset(registerBytes*i))
		}
	}, cursor{x, registerBytes * together}, cursor{y, registerBytes * together})
	leave()
}

func (c constants) join() {
	text("Join", "func(x, y []uint64, factor float64)", "sets x, y to (x+y)/2, (x-y)*factor.")
	x, y, count := base("x"), base("y"), argument(Param("x").Len())
	f, factor, half := c.field(), broadcast("factor"), fetch(c.float((q+1)/2))
	repeat("next", count, 2*lanes(), func() {
		sums, differences := registers(2), registers(2)
		for i := range sums {
			a, b := fetch(x.Offset(registerBytes*i)), y.Offset(registerBytes*i)
			VADDPD(b, a, sums[i])
			VSUBPD(b, a, differences[i])
		}
		f.times(sums, half)
		f.times(differences, factor)
		for i := range sums {
			move(sums[i], x.Offset(registerBytes*i))
			move(differences[i], y.Offset(registerBytes*i))
		}
	}, cursor{x, 2 * registerBytes}, cursor{y, 2 * registerBytes})
	leave()
}

// mulAdd is times, except that the sum joins the rounding error, and the multiple of q is chosen
// for the total.
func (c constants) mulAdd() {
	text("MulAdd", "func(sum, x, factors []uint64, run int)",
		"adds each run of x, times its canonical factor, to sum.")
	sum, x, factors := base("sum"), base("x"), base("factors")
	runs, run := argument(Param("factors").Len()), argument(Param("run"))
	f, bias := c.field(), fetch(c.float(integerBias))
	repeat("factor", runs, 1, func() {
		w, count := vector(), GP64()
		VPBROADCASTQ(factors, w)
		or(bias, w, w)
		VSUBPD(bias, w, w)
		MOVQ(run, count)
		repeat("next", count, lanes()*together, func() {
			values, rounded := fetchAll(x, together), registers(together)
			for i, v := range values {
				VMULPD(w, v, rounded[i])
				VFMSUB213PD(rounded[i], w, v)
				VADDPD(sum.Offset(registerBytes*i), v, v)
			}
			for i, v := range values {
				k := vector()
				VADDPD(v, rounded[i], k)
				VMULPD(f.inverse, k, k)
				round(k)
				VFNMADD231PD(f.q, k, rounded[i])
				VADDPD(rounded[i], v, v)
				move(v, sum.Offset(registerBytes*i))
			}
		}, cursor{sum, registerBytes * together}, cursor{x, registerBytes * together})
	}, cursor{factors, 8})
	leave()
}

const (
	accumulateRows = 3
	// stripBytes is the size of the eight lanes of one term.
	stripBytes = 64
	termsMax   = 192
	// sumBias keeps a sum of termsMax products of 2.6q and q, which is below 2^97, between 2^98 and
	// 2^99. A step then rounds away at most 2^45, and termsMax of those sum to less than 2^53.
	sumBias = 3 << 97
)

// accumulate keeps each sum as a high part, which a fused multiply-add rounds, and the exact sum of
// the rounding errors. A term costs two fused operations and two additions, and no reduction.
func (c constants) accumulate() {
	text("Accumulate", "func(sums []uint64, sumStride int, w []uint64, wStride int, c []uint64)",
		"adds the products of three rows of w and eight lanes of c to sums.")
	w, wStride := base("w"), argument(Param("wStride"))
	right, count := base("c"), argument(Param("c").Len())
	SHLQ(U8(3), wStride)
	rows := []Mem{w, w.Idx(wStride, 1), w.Idx(wStride, 2)}
	parts := stripBytes / registerBytes
	high, low := registers(parts*accumulateRows), registers(parts*accumulateRows)
	for i := range high {
		move(c.float(sumBias), high[i])
		xor(low[i], low[i], low[i])
	}
	const unrolled = 4
	repeat("next", count, 8*unrolled, func() {
		for term := range unrolled {
			at := right.Offset(stripBytes * term)
			PREFETCHT0(at.Offset(2048))
			strip := fetchAll(at, parts)
			for i, row := range rows {
				factor := vector()
				VBROADCASTSD(row.Offset(8*term), factor)
				for l, lane := range strip {
					sum, lost := high[parts*i+l], vector()
					VMOVAPD(sum, lost)
					VFMADD231PD(factor, lane, sum)
					VSUBPD(sum, lost, lost)
					VFMADD231PD(factor, lane, lost)
					VADDPD(lost, low[parts*i+l], low[parts*i+l])
				}
			}
		}
	}, cursor{right, stripBytes * unrolled}, cursor{w, 8 * unrolled})

	sums, sumStride, f := base("sums"), argument(Param("sumStride")), c.field()
	SHLQ(U8(3), sumStride)
	for i, row := range []Mem{sums, sums.Idx(sumStride, 1), sums.Idx(sumStride, 2)} {
		totals := high[parts*i:][:parts]
		for _, sum := range totals {
			VSUBPD(c.float(sumBias), sum, sum)
		}
		f.reduce(totals...)
		for l, sum := range totals {
			VADDPD(low[parts*i+l], sum, sum)
			VADDPD(row.Offset(registerBytes*l), sum, sum)
		}
		f.reduce(totals...)
		for l, sum := range totals {
			move(sum, row.Offset(registerBytes*l))
		}
	}
	leave()
}
