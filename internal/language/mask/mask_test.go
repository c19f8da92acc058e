package mask

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/fhe/rns"
	"github.com/cerberus-host/cerberus/internal/cores"
	"github.com/cerberus-host/cerberus/internal/goldentest"
)

// Tests call their *testing.T tb, because t is the plaintext modulus.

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

func keyOf(s Shape, weights []byte) (*Key, error) {
	return NewKey(testPublic, testSecret, s, bytes.NewReader(weights))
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
			tb.Fatalf("product %d is %d masked and %d in plaintext, want %d",
				i, masked[i], plain[i], want[i])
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

func eachPath(t *testing.T, test func(tb testing.TB, e *engine)) {
	for _, path := range kernel.Paths() {
		t.Run(string(path), func(t *testing.T) { test(t, must(newEngine(path))) })
	}
}

func TestProductsAreExact(tb *testing.T) {
	heights := map[int]bool{}
	for _, s := range shapes {
		heights[s.tiling().high] = true
		tb.Run(fmt.Sprint(s), func(tb *testing.T) {
			eachPath(tb, func(tb testing.TB, e *engine) {
				p := newPairOn(e, s, longRows(s, seeded(1)))
				// The last call takes masks from two batches.
				for _, vectors := range []int{1, 2, 3, Batch} {
					p.expectExact(tb, p.alongRows(vectors))
				}
			})
		})
	}
	if len(heights) != 6 {
		tb.Errorf("the shapes have only the heights %v", heights)
	}
}

// A row of equal weights gives the largest sums of limbs, and of transformed weights.
func TestWidestRows(tb *testing.T) {
	s := Shape{2, colsMax}
	weights := slices.Concat(bytes.Repeat([]byte{24}, s.Cols), bytes.Repeat([]byte{0x80}, 1225),
		make([]byte, s.Cols-1225))
	eachPath(tb, func(tb testing.TB, e *engine) {
		p := newPairOn(e, s, weights)
		p.expectExact(tb, p.alongRows(4))

		const u = 1<<tBits - 1<<limbBits - 1
		request, got := make([]byte, vectorBytes(s.Cols)), make([]uint32, s.Rows)
		packVector(request, slices.Repeat([]uint32{u}, s.Cols))
		unpackVector(got, must(p.matrix.Multiply(nil, nil, request, 1)))
		if want := []uint32{24 * colsMax * u % t, t - 128*1225*u%t}; !slices.Equal(got, want) {
			tb.Errorf("got %d, want %d", got, want)
		}
	})
}

func TestPoolChangesNothing(tb *testing.T) {
	s := Shape{1100, 1000}
	p := newPair(s, longRows(s, seeded(2)))
	p.pool = cores.New(3)
	defer p.pool.Close()
	if !bytes.Equal(p.matrix.Hint(p.pool, testPublic), p.hint) {
		tb.Error("the hint differs")
	}
	p.expectExact(tb, p.alongRows(1))
	p.expectExact(tb, p.alongRows(7))
}

func TestProductOfManyVectors(tb *testing.T) {
	s := Shape{45, 70}
	p := newPair(s, longRows(s, seeded(3)))
	x := p.alongRows(4*Batch + 3)
	want := plainProducts(s, p.weights, x)
	y := make([]int32, len(want))
	p.matrix.Product(nil, y, x)
	if !slices.EqualFunc(y, want, func(a int32, b int64) bool { return int64(a) == b }) {
		tb.Error("the products differ")
	}
}

// A row with one small weight allows the longest inputs, whose entries must still fit 16 bits.
func TestShortRows(tb *testing.T) {
	p := newPair(Shape{2, 2}, []byte{1, 0, 0, 0xff})
	p.expectExact(tb, p.alongRows(4))
}

func TestInputLength(tb *testing.T) {
	for _, cols := range []int{1, 2, 576, 1536, colsMax} {
		for _, square := range []int64{0, 1, 2, 1 << 20, 1<<20 + 1, 2_000_003, 4480 * 4480} {
			length, row := float64(InputLength(square, cols)), math.Sqrt(float64(max(square, 1)))
			scaled := length * (1 + 1.0/1024)
			if (scaled+math.Sqrt(float64(cols))/2)*row > t/2 || math.Round(scaled) > math.MaxInt16 {
				tb.Errorf("InputLength(%d, %d) = %g is too long", square, cols, length)
			}
			if length < 0.98*min(t/2/row, math.MaxInt16) {
				tb.Errorf("InputLength(%d, %d) = %g wastes precision", square, cols, length)
			}
		}
	}
}

func TestLongRowIsRefused(tb *testing.T) {
	for _, s := range []Shape{{4000, 64}, {300, 300}, {2, 2000}} {
		// The last row reaches the bound exactly, and then exceeds it by 1.
		weights := make([]byte, s.Rows*s.Cols)
		row, room := weights[len(weights)-s.Cols:], s.RowSquareMax()
		for j := 0; room > 0; j++ {
			w := min(128, ceilSqrt(room+1)-1)
			row[j], room = byte(-w), room-w*w
		}
		matrix, key := must(NewMatrix(s, weights)), must(keyOf(s, weights))
		if matrix.RowSquare() != s.RowSquareMax() || key.RowSquare() != s.RowSquareMax() {
			tb.Errorf("%v: squares %d and %d, want %d",
				s, matrix.RowSquare(), key.RowSquare(), s.RowSquareMax())
		}
		row[s.Cols-1] = 1
		if _, err := NewMatrix(s, weights); !errors.Is(err, ErrLongRow) {
			tb.Errorf("%v: NewMatrix: %v", s, err)
		}
		if _, err := keyOf(s, weights); !errors.Is(err, ErrLongRow) {
			tb.Errorf("%v: NewKey: %v", s, err)
		}
	}
}

func TestInvalidShapesAreRefused(tb *testing.T) {
	for _, s := range []Shape{{}, {0, 1}, {1, 0}, {-1, -1}, {rowsMax + 1, 1}, {1, colsMax + 1}} {
		_, matrixErr := NewMatrix(s, make([]byte, s.Rows*s.Cols))
		_, keyErr := NewKey(testPublic, testSecret, s, bytes.NewReader(nil))
		_, parseErr := ParseKey(testPublic, testSecret, s, nil)
		for _, err := range []error{matrixErr, keyErr, parseErr} {
			if !errors.Is(err, ErrShape) {
				tb.Errorf("%v: %v", s, err)
			}
		}
	}
	if _, err := NewMatrix(Shape{2, 2}, make([]byte, 5)); !errors.Is(err, ErrShape) {
		tb.Errorf("five weights for four: %v", err)
	}
	p := newPair(Shape{2, 3}, make([]byte, 6))
	for _, n := range [][2]int{{2, 0}, {2, 4}, {1, 3}, {2 * 65, 3 * 65}} {
		if err := p.Multiply(make([]int32, n[0]), make([]int32, n[1]), nil); !errors.Is(err, ErrShape) {
			tb.Errorf("%d outputs and %d inputs: %v", n[0], n[1], err)
		}
	}
}

func TestMalformedRequestsAreRefused(tb *testing.T) {
	s := Shape{5, 70}
	prepareBytes, _, _ := s.PrepareBytes()
	eachPath(tb, func(tb testing.TB, e *engine) {
		m := newPairOn(e, s, make([]byte, s.Rows*s.Cols)).matrix
		refused := func(name string) func([]byte, error) {
			return func(dst []byte, err error) {
				if !errors.Is(err, ErrMessage) || string(dst) != "x" {
					tb.Errorf("%s: %d bytes, %v", name, len(dst), err)
				}
			}
		}
		for _, n := range []int{0, prepareBytes - 1, prepareBytes + 1} {
			refused("length")(m.Prepare(tb.Context(), nil, []byte("x"), make([]byte, n)))
		}
		for _, at := range []int{0, 1, 2, 7, prepareBytes/pairBytes*2 - 1} {
			request := make([]byte, prepareBytes)
			changeField(request, at, qBits, func(uint64) uint64 { return q })
			refused("q")(m.Prepare(tb.Context(), nil, []byte("x"), request))
		}
		for _, n := range [][2]int{{0, 0}, {-1, 0}, {1, 2}, {2, 1}, {Batch + 1, Batch + 1}} {
			refused("count")(m.Multiply(nil, []byte("x"), make([]byte, n[1]*vectorBytes(s.Cols)), n[0]))
		}
		for at, value := range map[int]uint64{0: t, 1: t, 2: t, 3: t, 69: t, 70: 1, 71: 1, 72: t} {
			request := make([]byte, 2*vectorBytes(s.Cols))
			changeField(request, at, tBits, func(uint64) uint64 { return value })
			refused(fmt.Sprint("entry ", at))(m.Multiply(nil, []byte("x"), request, 2))
		}
	})
}

// countdown is a context that ends after it has been asked some number of times.
type countdown struct {
	context.Context
	left int
}

func (c *countdown) Err() error {
	if c.left--; c.left < 0 {
		return context.Canceled
	}
	return nil
}

// countingArithmetic counts the calls of accumulate.
type countingArithmetic struct {
	arithmetic
	calls int
}

func (c *countingArithmetic) accumulate([]uint64, int, []uint64, int, []uint64) { c.calls++ }

func TestPrepareStopsWithItsContext(tb *testing.T) {
	s := Shape{960, 576}
	m, e := must(NewMatrix(s, make([]byte, s.Rows*s.Cols))), must(newEngine(kernel.Portable))
	counter := &countingArithmetic{arithmetic: e.arithmetic}
	m.engine, e.arithmetic = e, counter
	requestBytes, _, _ := s.PrepareBytes()
	dst, err := m.Prepare(&countdown{tb.Context(), 5}, nil, nil, make([]byte, requestBytes))
	if !errors.Is(err, context.Canceled) || len(dst) != 0 {
		tb.Fatalf("%d bytes, %v", len(dst), err)
	}
	weights := counter.calls * accumulateRows * termsMax * accumulateLanes / Batch
	if weights == 0 || weights > s.Rows*s.Cols/2 {
		tb.Errorf("it multiplied %d of %d weights", weights, s.Rows*s.Cols)
	}
}

// TestGolden pins the messages, which client and node must compute alike on every machine.
func TestGolden(tb *testing.T) {
	eachPath(tb, func(tb testing.TB, e *engine) {
		var text strings.Builder
		for _, s := range shapes {
			p, g := newPairOn(e, s, longRows(s, seeded(4))), s.tiling()
			prepare := must(rns.AppendPacked(nil, expand(g.ins*degree, q, [32]byte{}, "test", 0), q))
			vector := make([]uint64, roundUp(s.Cols, 4))
			copy(vector, expand(s.Cols, t, [32]byte{}, "test", 0))
			fmt.Fprintf(&text, "%d x %d, height %d\n", s.Rows, s.Cols, g.high)
			fmt.Fprintf(&text, "hint     %x\nresult   %x\nresponse %x\nkey      %x\n",
				sha256.Sum256(p.hint), sha256.Sum256(must(p.matrix.Prepare(tb.Context(), nil, nil, prepare))),
				sha256.Sum256(must(p.matrix.Multiply(nil, nil, must(rns.AppendPacked(nil, vector, t)), 1))),
				sha256.Sum256(p.key.Append(nil)))
		}
		goldentest.Equal(tb, "testdata/digests.txt", text.String(),
			"Released clients and nodes depend on these bytes.")
	})
}

// TestHintIsTheRingProduct computes the hint from its definition, with the arithmetic of rns.
func TestHintIsTheRingProduct(tb *testing.T) {
	m := must(rns.NewModulus(q))
	table := must(rns.NewTable(m, logDegree))
	for _, s := range []Shape{{2, 40}, {33, 50}, {70, 3}} {
		p, g := newPair(s, longRows(s, seeded(5))), s.tiling()
		var want []byte
		for out := range g.outs {
			sum := make([]uint64, degree)
			for in, a := range testPublic.first(g.ins) {
				tile := make([]uint64, degree)
				for i := range min(g.high, s.Rows-out*g.high) {
					for j := range min(g.wide, s.Cols-in*g.wide) {
						w := int8(p.weights[(out*g.high+i)*s.Cols+in*g.wide+j])
						tile[Batch*(g.wide*i+g.wide-1-j)] = uint64(q+int64(w)) % q
					}
				}
				must(0, table.Forward(tile))
				for i := range sum {
					sum[i] = m.Add(sum[i], m.Mul(tile[i], a[i]))
				}
			}
			want = must(rns.AppendPacked(want, sum, q))
		}
		if !bytes.Equal(p.hint, want) {
			tb.Errorf("%v: the hint differs", s)
		}
	}
}

func TestNodeBytes(tb *testing.T) {
	for _, s := range shapes {
		p := newPair(s, make([]byte, s.Rows*s.Cols))
		held := len(p.hint) + len(p.weights) + len(p.matrix.tail)
		if s.Cols%blockCols != 0 {
			held += cap(p.matrix.body)
		} else if s.Rows >= blockRows && &p.matrix.body[0] != &p.weights[0] {
			tb.Errorf("%v: the weights were copied", s)
		}
		if s.NodeBytes() != int64(held) {
			tb.Errorf("%v: NodeBytes is %d, want %d", s, s.NodeBytes(), held)
		}
	}
}

// changeField changes one of the packed numbers of the given width.
func changeField(data []byte, index, width int, change func(uint64) uint64) {
	value := uint64(0)
	for i := range width {
		bit := index*width + i
		value |= uint64(data[bit/8]>>(bit%8)&1) << i
	}
	value ^= change(value)
	for i := range width {
		bit := index*width + i
		data[bit/8] ^= byte(value>>i&1) << (bit % 8)
	}
}
