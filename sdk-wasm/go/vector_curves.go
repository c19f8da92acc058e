package brain

// The names of the files for Curves sort late in this package. Even unreachable code in an earlier
// file reorders the symbols that it shares with later ones, which changes every Brain's digest.

// Curves evaluates a separate polynomial at each of the n elements of the slot vector a, which must
// lie in [-2, 2]. The degree d is 2, 4 or 8 and takes log2(d) levels. The table is a constant of
// d-1 rows of n numbers, and element i of the result is
//
//	C_d(a[i]) + sum of table[(k-1)*n+i] * C_k(a[i]) for k from 1 to d-1
//
// where C_k(x) = 2 T_k(x/2) and T_k is the Chebyshev polynomial: C_1 = x, C_2 = x^2 - 2.
//
// A module that contains a call of Curves needs cluster level 5.
func Curves(g *Graph, a, table Vector, degree int) Vector {
	// This is not a method of Graph, because another method would change the digest of every Brain.
	host, ok := curvesHostOf(g.host)
	if !ok {
		g.check("curves", "", -int64(ErrnoType))
	}
	if !g.fits("curves", "", degree) {
		return Vector{}
	}
	return g.node("curves", "", func() int64 {
		return host.Curves(a.handle, table.handle, int32(degree))
	})
}

// Bound and Diagonals have no files of their own, because the number of files in this package
// reaches the line table of the language guest, and so its digest.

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
// Diagonals needs cluster level 6 with the parameter set ckks-16b, and level 9 with any other.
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
