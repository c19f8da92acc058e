package brain

// The names of the files for Curves sort last in this package. Even unreachable code in an earlier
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
