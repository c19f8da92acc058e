package executor

import (
	"context"
	"math"
	"runtime"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/graph"
	"github.com/cerberus-host/cerberus/internal/language/mask"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// randomGraph records a chain of random operations. Without norms between them, the values drift to
// both ends of the range.
func (n *network) randomGraph() *network {
	const width = 12
	r := n.random
	values := []graph.ID{n.embed(width), n.product(n.embed(width), width, width)}
	x := values[1]
	for range 12 {
		other := values[r.IntN(len(values))]
		switch r.IntN(9) {
		case 0:
			x = n.must(n.Add(x, other))
		case 1:
			x = n.must(n.Mul(x, other))
		case 2:
			x = n.must(n.Add(x, n.vector([]int{1, width}[r.IntN(2)])))
		case 3:
			x = n.must(n.Mul(x, n.must(n.Constant([]int64{r.Int64() >> r.IntN(64)}, r.IntN(61)))))
		case 4:
			x = n.product(x, width, width)
		case 5:
			epsilon := []float64{0, 5e-324, 1e-12, 1}[r.IntN(4)]
			x = n.must(n.Norm(x, []int{1, 2, width}[r.IntN(3)], r.IntN(2) == 0, epsilon))
		case 6:
			x = n.must(n.Rotary(x, n.positions, n.vector(width/2)))
		case 7:
			x = n.must(n.Attention(other, x, x, []int{1, width}[r.IntN(2)], r.IntN(4) > 0))
		default:
			x = n.must(n.Activation(x, abi.Activation(r.IntN(5))))
		}
		values = append(values, x)
	}
	return n.finish(n.product(n.must(n.Pool(x, abi.Pooling(r.IntN(3)))), width, width), width)
}

// inspector is a context that checks the stored values of a State between its steps.
type inspector struct {
	context.Context
	t     testing.TB
	state *State
}

func (c inspector) Err() error {
	s := c.state
	checkRange(c.t, s.slotArena[:s.pass.rows*s.model.slots.width], s.pooledArena)
	return nil
}

func checkRange(t testing.TB, buffers ...[]float32) {
	for _, buffer := range buffers {
		for _, x := range buffer {
			size := math.Abs(float64(x))
			if math.Float32bits(x) != 0 && !(size >= 0x1p-30 && size <= 0x1p30) {
				t.Fatalf("stored the value %g", x)
			}
		}
	}
}

// checkInputs wraps the Multiplier of a State with a check of the length of each input.
func checkInputs(t testing.TB, s *State) {
	l := s.multiplier.(*Local)
	s.multiplier = multiplierFunc(func(matrix int, y, x []int32) error {
		cols := s.model.graph.Matrices[matrix].Cols
		length := float64(mask.InputLength(l.matrices[matrix].RowSquare(), cols))
		rounding := math.Sqrt(float64(cols)) / 2
		for v := range slices.Chunk(x, cols) {
			got := math.Sqrt(sumOf(cols, func(i int) float64 { return float64(v[i]) * float64(v[i]) }))
			if got != 0 && math.Abs(got-length) > length/(1<<10)+rounding {
				t.Fatalf("an input has the length %g, want %g", got, length)
			}
		}
		return l.Multiply(t.Context(), matrix, y, x)
	})
}

// FuzzRange checks that hostile graphs and weights store no value outside the range and, on amd64,
// that the CPU sees no subnormal, infinite or invalid number in between.
func FuzzRange(f *testing.F) {
	for seed := range uint64(slowtest.Or(200, 5000)) {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, seed uint64) {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		n := newNetwork(t, seed, 9, 16)
		n.hostile = true
		slots := n.randomGraph().withDead(n.prompt(int(seed%12)), 4)
		raw := make([]float32, 12)
		for i := range raw {
			raw[i] = math.Float32frombits(hostileBits(n.random))
		}
		var outputs [][]float32
		for _, k := range allKernels(t) {
			s := n.state(k, nil)
			sampler := newSampler(t, k, 12, Sampling{[]float64{1e-300, 1, 1e300}[seed%3], 0.9, 5})
			checkInputs(t, s)
			ctx := inspector{t.Context(), t, s}
			raised()
			if err := s.Feed(ctx, slots); err != nil {
				t.Fatal(err)
			}
			y, err := s.Output(ctx)
			if err != nil {
				t.Fatal(err)
			}
			sampler.Sample(y, seed)
			sampler.Sample(raw, seed)
			if flags := raised(); flags != 0 {
				t.Fatalf("%T raised the floating-point exceptions %05b", k, flags)
			}
			checkRange(t, append(s.pages, y)...)
			outputs = append(outputs, y)
		}
		if !sameBits(outputs[0], outputs[len(outputs)-1]) {
			t.Errorf("the kernels disagree: %v", outputs)
		}
	})
}

// Small squares after large ones are lost to rounding, which lengthens the input.
func TestWidestInputKeepsItsLength(t *testing.T) {
	const cols = graph.ColumnsMax
	n := newNetwork(t, 1, 1, 1)
	row := slices.Repeat([]int64{1<<18 - 1}, cols)
	copy(row, slices.Repeat([]int64{1 << 30}, lanes))
	x := n.must(n.Mul(n.embed(cols), n.must(n.Constant([]int64{0}, 0))))
	x = n.must(n.Add(x, n.must(n.Constant(row, 0))))
	zeros := n.tensor(abi.Tensor{Type: abi.Rows8, Shape: []int{1, cols}}, make([]byte, cols+4))
	n.finish(n.must(n.Pool(n.must(n.MatVec(zeros, x, 1, cols)), abi.PoolLast)), 1)
	for _, k := range allKernels(t) {
		s := n.state(k, nil)
		checkInputs(t, s)
		feed(t, s, []int32{1})
	}
}
