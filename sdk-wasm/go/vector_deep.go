package brain

// These files sort after those for Curves, for the reason given there.

// Bound returns the slot vector a, and declares that no element exceeds bound, from 1 to 65536, in
// absolute value. The compiler may bootstrap the value here and nowhere else, with an error
// proportional to bound. Clients refuse a request that exceeds it.
//
// Bound needs the parameter set ckks-16b and cluster level 6.
func Bound(g *Graph, a Vector, bound int) Vector {
	host, ok := deepHostOf(g.host)
	if !ok {
		g.check("bound", "", -int64(ErrnoType))
	}
	if !g.fits("bound", "", bound) {
		return Vector{}
	}
	return g.node("bound", "", func() int64 { return host.Bound(a.handle, int32(bound)) })
}

// Diagonals applies a linear map, given by 1 to 4096 diagonals, to the slot vector a in one level,
// and returns a vector of the given length. Let p be the period of a, r that of the result, and n
// the larger one. The constant table has a row for each offset k, of blocks values u_k followed by
// repeat values v_k. With
//
//	w[i] = sum over k of u_k[i / (n/blocks)] * v_k[i mod repeat] * a[(i + offsets[k]) mod p]
//
// for i below n, element j of the result is the sum of the w[i] with i mod r = j. Offsets lie in
// [-n, n]. Both blocks and repeat are powers of two up to n; if repeat is 0, v_k is 1.
//
// Diagonals needs the parameter set ckks-16b and cluster level 6.
func Diagonals(g *Graph, a, table Vector, offsets []int, blocks, repeat, length int) Vector {
	host, ok := deepHostOf(g.host)
	if !ok {
		g.check("diagonals", "", -int64(ErrnoType))
	}
	if !g.fits("diagonals", "", blocks, repeat, length) {
		return Vector{}
	}
	wide := make([]int64, len(offsets))
	for k, offset := range offsets {
		wide[k] = int64(offset)
	}
	return g.node("diagonals", "", func() int64 {
		return host.Diagonals(a.handle, table.handle, wide, int32(blocks), int32(repeat), int32(length))
	})
}
