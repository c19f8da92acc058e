package verifier_test

import (
	"crypto/sha256"
	"math/big"
	"math/bits"
	"sync"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/proofs/internal/protocol"
)

// plainClaim says that the vector behind a point has that inner product with a public one.
type plainClaim struct {
	public, vector []fr.Element
	point          bn254.G1Affine
	product        fr.Element
}

// opening is that in the clear: the vector. opening.Clear would not open a false claim.
func (c *plainClaim) opening() []byte {
	var out []byte
	for i := range c.vector {
		raw := c.vector[i].Bytes()
		out = append(out, raw[:]...)
	}
	return out
}

func (c *plainClaim) bytes() []byte {
	point, product := c.point.RawBytes(), c.product.Bytes()
	return append(point[:], product[:]...)
}

// plus adds a claim as the page says, with a weight made of the hash of both.
func (c *plainClaim) plus(other *plainClaim, last []byte, level int) plainClaim {
	hash := sha256.New()
	for _, part := range [][]byte{
		[]byte("cerberus/batch/products/v1"), last, {byte(level)}, c.bytes(), other.bytes(),
	} {
		hash.Write(part)
	}
	seed := string(hash.Sum(nil))
	one, two := sha256.Sum256([]byte("\x00"+seed)), sha256.Sum256([]byte("\x01"+seed))
	number := new(big.Int).SetBytes(append(one[:], two[:16]...))
	number.Mod(number, fr.Modulus())
	out := plainClaim{public: c.public, vector: make([]fr.Element, len(c.vector))}
	out.point.ScalarMultiplication(&other.point, number)
	out.point.Add(&out.point, &c.point)
	var weight fr.Element
	weight.SetBigInt(number)
	addScaled(out.vector, c.vector, new(fr.One()))
	addScaled(out.vector, other.vector, &weight)
	out.product.Mul(&weight, &other.product).Add(&out.product, &c.product)
	return out
}

// masked adds a true claim of the two numbers that the session gives.
func (r *reference) masked(last []byte) plainClaim {
	numbers := r.session.Mask()
	mask := plainClaim{public: r.claim.public, vector: make([]fr.Element, r.shape.Size)}
	copy(mask.vector, numbers[:])
	mask.point = r.commitOne(mask.vector)
	mask.product = product([][]fr.Element{mask.public}, [][]fr.Element{mask.vector})
	r.proof.Place.Products = append(r.proof.Place.Products, mask.sum())
	return r.claim.plus(&mask, last, 0)
}

func (c *plainClaim) sum() protocol.Product { return protocol.Product{C: c.point, S: c.product} }

func (r *reference) commitOne(w []fr.Element) bn254.G1Affine {
	point, err := r.Setup.CommitScalars(w)
	if err != nil {
		panic(err)
	}
	return point
}

// tree returns the root of a tree from its two halves, and what the leaf at a place meets on its
// way up. join gets the number of levels of the tree.
func tree[T any](leaves []T, at int, join func(levels int, left, right T) T) (root T, path []T) {
	if len(leaves) == 1 {
		return leaves[0], nil
	}
	half := len(leaves) / 2
	left, path := tree(leaves[:half], at%half, join)
	right, other := tree(leaves[half:], at%half, join)
	root = join(bits.Len(uint(half)), left, right)
	if at < half {
		return root, append(path, right)
	}
	return root, append(other, left)
}

// proveTogether makes the proof of one task of a batch, nil standing for tasks that failed. All of
// them work side by side; what they meet for goes through channels.
func proveTogether(members []*reference, at int) ([]byte, error) {
	depth := bits.Len(uint(len(members) - 1))
	seeds, common := make([]chan [32]byte, len(members)), make([]chan [32]byte, len(members))
	var done sync.WaitGroup
	for i, r := range members {
		if r == nil {
			continue
		}
		seeds[i], common[i] = make(chan [32]byte), make(chan [32]byte)
		setup := r.Setup.Verifier().Digest()
		r.session = protocol.NewBatchSession(r.shape, r.Statement, setup, depth,
			func(seed [32]byte) [32]byte { seeds[i] <- seed; return <-common[i] })
		done.Go(r.reduce)
	}
	mine := members[at]
	mine.proof.Place.Depth, mine.proof.Place.Leaf = depth, at
	var last [32]byte
	for range 3 + mine.shape.Rounds {
		leaves := make([][32]byte, 1<<depth)
		for i := range members {
			if members[i] != nil {
				leaves[i] = <-seeds[i]
			}
		}
		root, path := tree(leaves, at, func(_ int, left, right [32]byte) [32]byte {
			both := string(left[:]) + string(right[:])
			return sha256.Sum256([]byte("cerberus/batch/seeds/v1" + both))
		})
		last = root
		mine.proof.Place.Paths = append(mine.proof.Place.Paths, path)
		for i := range members {
			if members[i] != nil {
				common[i] <- root
			}
		}
	}
	done.Wait()
	return mine.openWith(members, at, last[:])
}

// openWith puts the claims of all tasks together and opens them.
func (r *reference) openWith(members []*reference, at int, last []byte) ([]byte, error) {
	leaves := make([]plainClaim, 1<<r.proof.Place.Depth)
	for i, m := range members {
		if leaves[i].vector = make([]fr.Element, r.shape.Size); m != nil {
			leaves[i] = m.masked(last)
		}
	}
	root, path := tree(leaves, at, func(levels int, left, right plainClaim) plainClaim {
		return left.plus(&right, last, levels)
	})
	for i := range path {
		r.proof.Place.Products = append(r.proof.Place.Products, path[i].sum())
	}
	r.proof.Opening = root.opening()
	return r.encode()
}
