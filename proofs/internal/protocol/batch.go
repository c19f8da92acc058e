package protocol

import (
	"crypto/sha256"
	"fmt"
	"math/big"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/proofs/identity"
)

// DepthMax bounds the levels of a batch's trees, and with them its tasks: 64.
const DepthMax = 6

// commonBeforeRounds are the challenges that the tasks of a batch share before the sum-check: the
// projection matrix, gamma and rho. Each round adds one.
const commonBeforeRounds = 3

// Product says that the vector behind C has the inner product S with the public vector, which all
// tasks of a batch share.
type Product struct {
	C bn254.G1Affine
	S fr.Element
}

// Place is a task's position in its batch, with the data that its proof needs from the other tasks.
type Place struct {
	// Depth is the number of levels of every tree, Leaf the number of the task's leaf.
	Depth, Leaf int
	// Paths has, for each common challenge, the sibling that the task's seed is hashed with on each
	// level.
	Paths [][][32]byte
	// Products are the products that the task's own is joined with: a mask first, then one on each
	// level.
	Products []Product
}

// Batched reports whether proofs of this shape have a [Place]: from version 2 on, if only in a
// batch of one.
func (sh *Shape) Batched() bool { return sh.System.Options.Version >= identity.Batched }

// Common is the number of challenges that the tasks of a batch share.
func (sh *Shape) Common() int { return commonBeforeRounds + sh.Rounds }

// Meet returns the function that a [Session] calls for common challenges.
func (p *Place) Meet() func(seed [32]byte) [32]byte {
	next := 0
	return func(seed [32]byte) [32]byte {
		path := p.Paths[next]
		next++
		return climb(seed, path, p.Leaf, JoinSeeds)
	}
}

// Root returns the product that is opened for the whole batch, given the task's own product and the
// last common challenge.
func (p *Place) Root(own Product, last [32]byte) Product {
	join := func(level int, left, right Product) Product {
		out, _ := JoinProducts(last, level, &left, &right)
		return out
	}
	return climb(join(0, own, p.Products[0]), p.Products[1:], p.Leaf, join)
}

// JoinSeeds hashes two seeds to one.
func JoinSeeds(_ int, left, right [32]byte) [32]byte {
	return sha256.Sum256(append(append([]byte("cerberus/batch/seeds/v1"), left[:]...), right[:]...))
}

// JoinProducts adds the right product to the left one, with a weight that depends on both: a false
// one becomes true for one weight at most. last is the last common challenge, which the public
// vector follows from. Level 0 is that of the mask, below the tree's.
func JoinProducts(last [32]byte, level int, left, right *Product) (out Product, weight fr.Element) {
	data := append([]byte("cerberus/batch/products/v1"), last[:]...)
	data = append(data, byte(level))
	data = right.appendTo(left.appendTo(data))
	weight = scalar(sha256.Sum256(data))
	var point bn254.G1Affine
	point.ScalarMultiplication(&right.C, weight.BigInt(new(big.Int)))
	out.C.Add(&left.C, &point)
	out.S.Mul(&right.S, &weight).Add(&out.S, &left.S)
	return out, weight
}

func (p *Product) appendTo(out []byte) []byte {
	return appendScalars(appendPoints(out, []bn254.G1Affine{p.C}), []fr.Element{p.S})
}

// climb joins what a leaf has with what it meets on each level, from 1 on.
func climb[T any](own T, path []T, leaf int, join func(level int, left, right T) T) T {
	for i, other := range path {
		if leaf>>i&1 == 0 {
			own = join(i+1, own, other)
		} else {
			own = join(i+1, other, own)
		}
	}
	return own
}

// Grow joins leaves two by two, level by level, and returns the root and the path of each leaf.
// There are a power of two of them.
func Grow[T any](leaves []T, join func(level int, left, right T) T) (root T, paths [][]T) {
	paths = make([][]T, len(leaves))
	for level := 1; len(leaves) > 1; level++ {
		for leaf := range paths {
			paths[leaf] = append(paths[leaf], leaves[leaf>>(level-1)^1])
		}
		next := make([]T, len(leaves)/2)
		for i := range next {
			next[i] = join(level, leaves[2*i], leaves[2*i+1])
		}
		leaves = next
	}
	return leaves[0], paths
}

// productBytes is the length of a [Product].
const productBytes = pointBytes + fr.Bytes

// fits holds a place to its own depth and to the shape.
func (p *Place) fits(sh *Shape) bool {
	if !sh.Batched() {
		return p.Depth == 0 && p.Leaf == 0 && p.Paths == nil && p.Products == nil
	}
	ok := p.Depth >= 0 && p.Depth <= DepthMax && p.Leaf >= 0 && p.Leaf < 1<<p.Depth &&
		len(p.Paths) == sh.Common() && len(p.Products) == 1+p.Depth
	for _, path := range p.Paths {
		ok = ok && len(path) == p.Depth
	}
	return ok
}

// appendTo appends paths, then products.
func (p *Place) appendTo(out []byte) []byte {
	for _, path := range p.Paths {
		for _, seed := range path {
			out = append(out, seed[:]...)
		}
	}
	for i := range p.Products {
		out = p.Products[i].appendTo(out)
	}
	return out
}

// leaf reads the beginning of a place, which all its counts follow from.
func (d *decoder) leaf() (depth, leaf int) {
	head := d.take(2)
	if head == nil {
		return 0, 0
	}
	if head[0] > DepthMax {
		d.err = fmt.Errorf("%w: a batch of %d levels", ErrEncoding, head[0])
	}
	return int(head[0]), int(head[1])
}

// place reads the rest of it.
func (d *decoder) place(sh *Shape, p *Place) {
	for range sh.Common() {
		raw := d.take(p.Depth * 32)
		path := make([][32]byte, len(raw)/32)
		for level := range path {
			path[level] = [32]byte(raw[level*32:])
		}
		p.Paths = append(p.Paths, path)
	}
	for range 1 + p.Depth {
		points, values := d.points(1), d.scalars(1)
		if d.err == nil {
			p.Products = append(p.Products, Product{C: points[0], S: values[0]})
		}
	}
}
