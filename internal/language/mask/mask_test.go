package mask

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/internal/cores"
)

// The tests are named tb because t is the plaintext modulus.

var (
	testPublic = NewPublic(abi.SumDigest([]byte("model")))
	testSecret = Secret{1, 2, 3}
)

// shapes has every height of a tile, with and without padding.
var shapes = []Shape{
	{1, 1}, {2, 768}, {3, 4200}, {33, 250}, {64, 96}, {75, 45}, {130, 20}, {203, 7}, {96, 416},
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func seeded(seed int) *rand.Rand { return rand.New(rand.NewPCG(uint64(seed), 31)) }

// longRows returns random weights whose rows are as long as the shape allows. Every row starts
// with -128.
func longRows(s Shape, rng *rand.Rand) []byte {
	weights := make([]byte, s.Rows*s.Cols)
	for i := range s.Rows {
		row, room := weights[i*s.Cols:][:s.Cols], s.RowSquareMax()-128*128
		row[0] = 0x80
		for j := 1; j < s.Cols; j++ {
			most := min(127, ceilSqrt(room/int64(s.Cols-j)+1)-1)
			w := most - rng.Int64N(most/16+1)
			room -= w * w
			row[j] = byte(w * (1 - 2*rng.Int64N(2)))
		}
	}
	return weights
}

// pair is a node and a client for one matrix.
type pair struct {
	*Stock
	shape   Shape
	weights []byte
	matrix  *Matrix
	hint    []byte
	pool    *cores.Pool
}

func newPair(s Shape, weights []byte) *pair {
	return newPairOn(must(detectedEngine()), s, weights)
}

func newPairOn(e *engine, s Shape, weights []byte) *pair {
	matrix, key := must(NewMatrix(s, weights)), must(newKey(testPublic, testSecret, s))
	matrix.engine, key.engine = e, e
	if err := key.combine(bytes.NewReader(weights)); err != nil {
		panic(err)
	}
	return &pair{
		Stock: NewStock(key), shape: s, weights: weights, matrix: matrix,
		hint: matrix.Hint(nil, testPublic),
	}
}

func (p *pair) answerPrepare(request, result, hint []byte) error {
	copy(hint, p.hint)
	_, err := p.matrix.Prepare(context.Background(), p.pool, result[:0], request)
	return err
}

func (p *pair) answerMultiply(request, response []byte) error {
	_, err := p.matrix.Multiply(p.pool, response[:0], request, len(request)/vectorBytes(p.shape.Cols))
	return err
}

// fill prepares until the stock has the given number of masks.
func (p *pair) fill(tb testing.TB, masks int) {
	tb.Helper()
	for p.Len() < masks {
		if err := p.Prepare(p.answerPrepare); err != nil {
			tb.Fatal(err)
		}
	}
}

// plainProducts multiplies with 64-bit integers.
func plainProducts(s Shape, weights []byte, x []int32) []int64 {
	var y []int64
	for vector := range slices.Chunk(x, s.Cols) {
		for row := range slices.Chunk(weights, s.Cols) {
			sum := int64(0)
			for j, w := range row {
				sum += int64(int8(w)) * int64(vector[j])
			}
			y = append(y, sum)
		}
	}
	return y
}

// expectExact compares the masked and the plaintext products of x with those of plain integers.
func (p *pair) expectExact(tb testing.TB, x []int32) {
	tb.Helper()
	want := plainProducts(p.shape, p.weights, x)
	masked, plain := make([]int32, len(want)), make([]int32, len(want))
	p.fill(tb, len(x)/p.shape.Cols)
	if err := p.Multiply(masked, x, p.answerMultiply); err != nil {
		tb.Fatal(err)
	}
	p.matrix.Product(p.pool, plain, x)
	for i := range want {
		if int64(masked[i]) != want[i] || int64(plain[i]) != want[i] {
			tb.Fatalf("product %d is %d masked and %d in plaintext, want %d", i, masked[i], plain[i], want[i])
		}
	}
}

// alongRows returns vectors that point along or against the rows, in turn, and are as long as
// InputLength allows.
func (p *pair) alongRows(vectors int) []int32 {
	length := float64(InputLength(p.key.RowSquare(), p.shape.Cols)) * (1 + 1.0/1024)
	var x []int32
	for v := range vectors {
		row := p.weights[v%p.shape.Rows*p.shape.Cols:][:p.shape.Cols]
		scale := float64(1-v%2*2) * length / math.Sqrt(float64(rowSquare(row)))
		for _, w := range row {
			x = append(x, int32(math.Round(scale*float64(int8(w)))))
		}
	}
	return x
}

func eachPath(tb *testing.T, test func(tb *testing.T, e *engine)) {
	for _, path := range kernel.Paths() {
		tb.Run(string(path), func(tb *testing.T) { test(tb, must(newEngine(path))) })
	}
}

func TestProductsAreExact(tb *testing.T) {
	heights := map[int]bool{}
	eachPath(tb, func(tb *testing.T, e *engine) {
		for _, s := range shapes {
			heights[s.tiling().high] = true
			tb.Run(fmt.Sprint(s), func(tb *testing.T) {
				p := newPairOn(e, s, longRows(s, seeded(1)))
				// The last call takes masks from two batches.
				for _, vectors := range []int{1, 2, 3, Batch} {
					p.expectExact(tb, p.alongRows(vectors))
				}
			})
		}
	})
	if len(heights) != 6 {
		tb.Errorf("the shapes have only the heights %v", heights)
	}
}
