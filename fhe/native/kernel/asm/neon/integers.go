package main

import "slices"

// SDOT multiplies signed bytes, so an int16 is split into 256*high + low + 128. The last summand
// contributes 128 times the sum of a row's weights, whatever the vector is.

// integerKernels generates the products of package mask with int8 weights.
func integerKernels() {
	const parameters = "sums []int32, block []byte, stride, cols int"
	kernel("neonDotPair", parameters+", x []int16", "adds the products with two vectors to sums.",
		func() { overRows(widenedProducts) })
	kernel("sdotPair", parameters+", x *panel", "adds the products with two split vectors to sums.",
		func() { overRows(splitProducts) })
	kernel("sdotOffsets", parameters, "adds 128 times the sum of each row to sums.", func() {
		overRows(func(columns func(func(w vector))) []vector {
			sums := zeros(4)
			columns(func(w vector) { sdot.into(sums, w, bits32(0x01010101)) })
			return []vector{shl32(totals(sums), 7)}
		})
	})
	kernel("neonSplitPair", "dst *panel, x0, x1 []int16", "splits two vectors into bytes.", func() {
		dst := argument("dst")
		shape{2, 16}.each(func(x ...vector) {
			a, b := everyOther(slices.Concat(x...))
			put(slices.Concat(eor.of(evenBytes.of(a, b), bits32(0x80808080)), oddBytes.of(a, b)), dst)
		}, "x0", "x1")
	})
	kernel("neonNarrow", "dst []int16, x []int32", "converts a multiple of 16 numbers.", func() {
		shape{4, 16}.apply("dst", func(x ...vector) vector { return evenHalves.of(everyOther(x[0])) }, "x")
	})
	kernel("neonSquare", "sums *[16]int32, row []byte",
		"sums the squares of a multiple of 16 weights, by lanes.", func() {
			sums := zeros(4)
			shape{1, 16}.each(func(x ...vector) {
				w := widen(x[0], 8)
				smlal.into(sums[:2], w, w)
				smlal2.into(sums[2:], w, w)
			}, "row")
			store(sums, argument("sums"), 0)
		})
}

// totals returns one register with the sum of the lanes of each of four.
func totals(x vector) vector { return addp32.of(everyOther(addp32.of(everyOther(x)))) }

// overRows emits a loop over a block, four rows at a time. For each vector, body returns a register
// with the four results. It gets a function that loops over the rows' weights, 16 columns at a time.
func overRows(body func(columns func(step func(w vector))) []vector) {
	const blockRows = 32
	sums, block, stride := base("sums"), base("block"), argument("stride")
	repeat(compute("MOVD $%d", blockRows), 4, func() {
		results := body(func(step func(w vector)) {
			rows := rowPointers(compute("MOVD %s", block), stride, 0, 4)
			repeat(argument("cols"), 32, func() {
				first, second := everyOther(slices.Concat(loadParts(rows, 2)...))
				advance(32, rows...)
				step(first)
				step(second)
			})
		})
		for i, r := range results {
			store(add32.of(r, load(sums, 4*blockRows*i, 1)), sums, 4*blockRows*i)
		}
		advance(registerBytes, sums)
		emit("ADD %s<<2, %s", stride, block)
	})
}

func splitProducts(columns func(func(w vector))) (results []vector) {
	x, sums := argument("x"), []vector{zeros(4), zeros(4), zeros(4), zeros(4)}
	columns(func(w vector) {
		for i, r := range take(x, 4) {
			sdot.into(sums[i], w, vector{r})
		}
	})
	for i := range 2 {
		results = append(results, add32.of(totals(sums[i]), shl32(totals(sums[i+2]), 8)))
	}
	return results
}

func widenedProducts(columns func(func(w vector))) []vector {
	x, sums := rowPointers(base("x"), argument("stride"), 1, 2), []vector{zeros(4), zeros(4)}
	columns(func(w vector) {
		first, second := everyOther(widen(w, 8))
		entries := []vector{take(x[0], 2), take(x[1], 2)}
		for half, wide := range []vector{first, second} {
			for _, op := range []opcode{smlal, smlal2} {
				for i, sum := range sums {
					op.into(sum, wide, entries[i][half:][:1])
				}
			}
		}
	})
	return []vector{totals(sums[0]), totals(sums[1])}
}
