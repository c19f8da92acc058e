package kernel

import "github.com/cerberus-host/cerberus/fhe/rns"

// NewInvariantPrime is [NewPrime] for the conjugate-invariant ring Z[X+1/X] modulo X^2N+1, whose
// polynomials are a_0 plus the sum of a_j (X^j + X^-j) over 0 < j < N. The prime must be 1 modulo
// 4N. The transform is the first half of that of degree 2N; an [Automorphism] or a [Coset] does not
// apply to it.
func NewInvariantPrime(path Path, q uint64, logN int) (*Prime, error) {
	t, err := newRoots(path, q, logN, logN+1)
	if err != nil {
		return nil, err
	}
	do := &invariant{modulus: t.modulus, i: t.down[1]}
	t.down, t.up = leftSubtree(t.down), leftSubtree(t.up)
	do.folder = newArithmetic(path, t)
	p := &Prime{modulus: t.modulus, logN: logN, do: do}
	if m, ok := do.folder.(foldMerger); ok && logN%2 == 0 {
		p.do = m.mergeFold(do, t.division)
	}
	return p, nil
}

// leftSubtree returns the factors from node 2 down, as a tree of their own.
func leftSubtree(factors []uint64) []uint64 {
	out := factors[:1:1]
	for width := 1; width < len(factors)/2; width *= 2 {
		out = append(out, factors[2*width:3*width]...)
	}
	return out
}

// A folder is arithmetic with the extra pass of the conjugate-invariant ring.
type folder interface {
	arithmetic
	// fold sets dst[j] to src[j] + c*src[N-j] for 0 < j < N.
	fold(dst, src []uint64, c uint64)
}

// A foldMerger has faster transforms than [invariant] for an even number of levels.
type foldMerger interface {
	mergeFold(v *invariant, division uint64) arithmetic
}

// invariant is arithmetic in the conjugate-invariant ring.
//
// With a square root i of -1, X^2N+1 is (X^N-i)(X^N+i). An invariant polynomial is determined by
// its remainder modulo the first factor, with coefficients b_0 = a_0 and b_j = a_j - i*a_(N-j).
// The path's usual kernels transform that remainder, with other factors. Their inverse also divides
// by 2, because b_j + i*b_(N-j) is 2*a_j.
type invariant struct {
	folder

	modulus rns.Modulus
	i       uint64
}

// reduce sets dst to the remainder of src modulo X^N-i.
func (v *invariant) reduce(dst, src []uint64) {
	dst[0] = src[0]
	v.fold(dst, src, v.modulus.Neg(v.i))
}

func (v *invariant) forward(dst, src []uint64) {
	v.reduce(dst, src)
	v.folder.forward(dst, dst)
}

func (v *invariant) forwardLazy(dst, src []uint64) {
	v.reduce(dst, src)
	v.folder.forwardLazy(dst, dst)
}

func (v *invariant) inverse(dst, src []uint64) {
	v.folder.inverse(dst, src)
	v.fold(dst, dst, v.i)
	dst[0] = v.modulus.Add(dst[0], dst[0])
}
