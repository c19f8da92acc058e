package mask

import (
	"math/bits"
	"sync"

	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/fhe/rns"
)

const (
	// blockRows is the number of rows that a kernel multiplies by vectors at once. Every height of a
	// tile divides it. Rows are padded to a multiple of blockCols.
	blockRows = 32
	blockCols = 32

	// The kernel accumulate multiplies accumulateRows rows by accumulateLanes polynomial
	// coefficients, over at most termsMax terms.
	accumulateRows  = 3
	accumulateLanes = 8
	termsMax        = 192
)

// converter moves wide residues between bytes, canonical words and the working form, which is
// private to an implementation, except that the word 0 stands for 0. The lengths of all vectors are
// multiples of 32.
type converter interface {
	// pack and unpack are [packWide] and [unpackWide].
	pack(dst []byte, src []uint64)
	unpack(dst []uint64, src []byte) (invalid uint64)
	// load converts canonical residues to the working form in place, and store converts them back.
	load(x []uint64)
	store(x []uint64)
	// loadWeights converts int8 weights to the working form.
	loadWeights(dst []uint64, weights []byte)
	// addNoise adds an error to each canonical residue: the number of ones among the low noiseCoins
	// bits of the next qBits random bits, less its mean.
	addNoise(x []uint64, random []byte)
}

// arithmetic computes with wide residues in the working form. Factors are canonical.
type arithmetic interface {
	// split sets x, y to x+root*y, x-root*y. A vector may pass through it five times after it was
	// loaded.
	split(x, y []uint64, root uint64)
	// join sets x, y to (x+y)/2, (x-y)*factor.
	join(x, y []uint64, factor uint64)
	// mulAdd cuts x into equal runs, one for each factor, and adds their multiples to sum.
	mulAdd(sum, x, factors []uint64)
	// accumulate adds the sum over j of w[i*wStride+j] * c[j*accumulateLanes+l] to
	// sums[i*sumStride+l], for each row i and lane l. c is as load left it, and w has passed through
	// split only, after loadWeights.
	accumulate(sums []uint64, sumStride int, w []uint64, wStride int, c []uint64)
}

// multiplier multiplies int8 weights by int16 vectors.
type multiplier interface {
	// dot sets sums[v*blockRows+i] to the product, modulo 2^32, of the first cols entries of row i
	// of a block and of vector v. Rows and vectors lie stride apart; the number of vectors, which
	// follows from the length of sums, is even.
	dot(sums []int32, block []byte, x []int16, stride, cols int, scratch *panel)
	// narrow converts the entries of x to int16.
	narrow(dst []int16, x []int32)
	// square returns the sum of the squares of a row of weights.
	square(row []byte) int64
}

// A panel holds operands in the order in which a kernel reads them. It fills half of a typical
// first-level cache.
type panel [8192]int16

// engine is the arithmetic of one kernel path. All paths give the same canonical residues, and
// their time does not depend on the values.
type engine struct {
	converter
	arithmetic
	multiplier
	ring *kernel.Prime
	// roots are the factors of the first levels of the ring's transform, numbered as in a heap, and
	// halfInverses are the inverses of their doubles.
	roots, halfInverses [tileSize]uint64
}

//nolint:gochecknoglobals // The tables of each path are computed once and never change.
var engines = struct {
	sync.Mutex
	byPath map[kernel.Path]*engine
}{byPath: map[kernel.Path]*engine{}}

// detectedEngine returns the engine of the path that [kernel.Detect] chooses.
func detectedEngine() (*engine, error) {
	path, err := kernel.Detect()
	if err != nil {
		return nil, err
	}
	engines.Lock()
	defer engines.Unlock()
	if engines.byPath[path] == nil {
		engines.byPath[path], err = newEngine(path)
	}
	return engines.byPath[path], err
}

func newEngine(path kernel.Path) (*engine, error) {
	ring, err := kernel.NewPrime(path, q, logDegree)
	if err != nil {
		return nil, err
	}
	e := &engine{converter: portable{}, arithmetic: portable{}, multiplier: portable{}, ring: ring}
	e.vectorise(path)
	return e, e.setRoots(ring.Modulus())
}

func (e *engine) setRoots(m rns.Modulus) error {
	psi, err := m.RootOfUnity(logDegree)
	if err != nil {
		return err
	}
	for node := range e.roots {
		e.roots[node] = m.Pow(psi, bits.Reverse64(uint64(node))>>(64-logDegree))
		e.halfInverses[node] = m.Pow(addQ(e.roots[node], e.roots[node]), q-2)
	}
	return nil
}

// forward cuts x into equal runs, one for each point, reads them as the coefficients of
// polynomials modulo Y^points+1, and replaces them by the values at the roots of that modulus. On a
// polynomial of the ring, these are the first levels of the ring's transform.
func (e *engine) forward(x []uint64, points int) {
	for nodes, half := 1, len(x)/2; nodes < points; nodes, half = 2*nodes, half/2 {
		for i := range nodes {
			e.split(x[2*i*half:][:half], x[(2*i+1)*half:][:half], e.roots[nodes+i])
		}
	}
}

// inverse undoes forward.
func (e *engine) inverse(x []uint64, points int) {
	for nodes, half := points/2, len(x)/points; nodes >= 1; nodes, half = nodes/2, 2*half {
		for i := range nodes {
			e.join(x[2*i*half:][:half], x[(2*i+1)*half:][:half], e.halfInverses[nodes+i])
		}
	}
}

// evaluate is forward for canonical residues.
func (e *engine) evaluate(x []uint64, points int) {
	e.load(x)
	e.forward(x, points)
	e.store(x)
}
