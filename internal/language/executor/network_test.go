package executor

import (
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/cores"
	"github.com/cerberus-host/cerberus/internal/language/graph"
)

// network records a graph and makes up its weights.
type network struct {
	*graph.Builder
	t        testing.TB
	random   *rand.Rand
	manifest *abi.Manifest
	data     []byte
	// hostile selects scales and constants at and beyond the limits of the range.
	hostile           bool
	tokens, positions graph.ID
	graph             *graph.Graph
}

func newNetwork(t testing.TB, seed uint64, vocabulary, context int) *network {
	m := &abi.Manifest{
		Inputs:  []abi.Input{{Name: abi.InputTokens, Length: context, Bound: vocabulary}},
		Outputs: []abi.Output{{Name: "y"}}, Model: &abi.Model{},
	}
	n := &network{
		Builder: graph.NewBuilder(m), t: t, random: rand.New(rand.NewPCG(seed, 1)), manifest: m,
	}
	n.tokens, n.positions = n.must(n.Input(abi.InputTokens)), n.must(n.Input(abi.InputPositions))
	return n
}

func (n *network) must(id graph.ID, err error) graph.ID {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
	return id
}

func (n *network) tensor(t abi.Tensor, data []byte) graph.ID {
	t.Name, t.Offset = fmt.Sprint("t", len(n.manifest.Model.Tensors)), int64(len(n.data))
	n.manifest.Model.Tensors = append(n.manifest.Model.Tensors, t)
	n.data = append(n.data, data...)
	return n.must(n.Model(t.Name, 0, t.Count()))
}

// hostileBits returns the bits of a number that is special, or near a limit of the range.
func hostileBits(r *rand.Rand) uint32 {
	noise := r.Uint32()
	exponents := []uint32{0, 0, 1, 60, 90, 96, 97, 97, 98, 112, 120, 127, 127, 150, 157, 254, 255}
	if r.IntN(4) == 0 {
		noise &= signBit | 1 // zeros, infinities, powers of two and their neighbours
	}
	return noise&^(255<<23) | exponents[r.IntN(len(exponents))]<<23
}

// table returns a matrix whose numbers are uniform up to about the given size.
func (n *network) table(rows, cols int, size float64) graph.ID {
	data := make([]byte, rows*cols, rows*(cols+4))
	var noise uint64
	for i := range data {
		if noise >>= 8; i%8 == 0 {
			noise = n.random.Uint64()
		}
		data[i] = byte(int8(noise) / 4)
	}
	for range rows {
		bits := math.Float32bits(float32(size/32)) + n.random.Uint32()>>10
		if n.hostile {
			bits = hostileBits(n.random)
		}
		data = binary.LittleEndian.AppendUint32(data, bits)
	}
	return n.tensor(abi.Tensor{Type: abi.Rows8, Shape: []int{rows, cols}}, data)
}

// vector returns a constant with numbers between -2 and 2.
func (n *network) vector(width int) graph.ID {
	var data []byte
	for range width {
		mantissa := int64(n.random.Uint64()) >> 30
		if n.hostile {
			mantissa = int64(n.random.Uint64()) >> []int{0, 1, 30, 56, 60, 63}[n.random.IntN(6)]
		}
		data = binary.LittleEndian.AppendUint64(data, uint64(mantissa))
	}
	return n.tensor(abi.Tensor{Type: abi.Int64, Shape: []int{width}, Frac: 32}, data)
}

func (n *network) embed(width int) graph.ID {
	return n.must(n.Embed(n.table(n.manifest.Inputs[0].Bound, width, 1), n.tokens))
}

func (n *network) product(x graph.ID, rows, cols int) graph.ID {
	return n.must(n.MatVec(n.table(rows, cols, 2/math.Sqrt(float64(cols))), x, rows, cols))
}

func (n *network) finish(x graph.ID, width int) *network {
	n.t.Helper()
	n.manifest.Outputs[0].Length = width
	err := n.Output("y", x)
	if err == nil {
		n.graph, err = n.Finish()
	}
	if err != nil {
		n.t.Fatal(err)
	}
	return n
}

// shape has the sizes of a transformer.
type shape struct {
	layers, heads, kvHeads, headSize, hidden int
	causal                                   bool
	pooling                                  abi.Pooling
}

// small has widths that are not multiples of the vector length.
var small = shape{
	layers: 5, heads: 4, kvHeads: 2, headSize: 10, hidden: 27, causal: true, pooling: abi.PoolLast,
}

// transformer records layers that together use every operation and every activation.
func (n *network) transformer(s shape) *network {
	width, kv, in := s.heads*s.headSize, s.kvHeads*s.headSize, n.manifest.Inputs[0]
	x := n.must(n.Add(n.embed(width), n.must(n.Embed(n.table(in.Length, width, 0.1), n.positions))))
	frequencies := n.vector(s.headSize / 2)
	for layer := range s.layers {
		norm := func() graph.ID {
			return n.must(n.Mul(n.must(n.Norm(x, width, layer%5 == 1, 1e-5)), n.vector(width)))
		}
		qkv := n.product(norm(), width+2*kv, width)
		q := n.must(n.Rotary(n.must(n.Slice(qkv, 0, width)), n.positions, frequencies))
		k := n.must(n.Rotary(n.must(n.Slice(qkv, width, kv)), n.positions, frequencies))
		a := n.must(n.Attention(q, k, n.must(n.Slice(qkv, width+kv, kv)), s.headSize, s.causal))
		x = n.must(n.Add(x, n.product(a, width, width)))
		up := n.product(norm(), 2*s.hidden, width)
		gate := n.must(n.Activation(n.must(n.Slice(up, 0, s.hidden)), abi.Activation(layer%5)))
		h := n.must(n.Mul(gate, n.must(n.Slice(up, s.hidden, s.hidden))))
		x = n.must(n.Add(x, n.product(h, width, s.hidden)))
	}
	x = n.must(n.Norm(n.must(n.Pool(x, s.pooling)), width, false, 0))
	return n.finish(n.product(x, in.Bound, width), in.Bound)
}

// multiplierFunc is a Multiplier.
type multiplierFunc func(matrix int, y, x []int32) error

func (f multiplierFunc) Multiply(_ context.Context, matrix int, y, x []int32) error {
	return f(matrix, y, x)
}

func (n *network) state(k kernels, pool *cores.Pool) *State {
	n.t.Helper()
	m, multiplier, err := NewLocal(pool, n.graph, n.manifest, n.data)
	if err != nil {
		n.t.Fatal(err)
	}
	m.kernels = k
	return m.NewState(pool, multiplier)
}

// prompt returns live slots.
func (n *network) prompt(length int) []int32 {
	slots := make([]int32, length)
	for i := range slots {
		slots[i] = 1 + int32(n.random.Uint32()%uint32(n.graph.Vocabulary))
	}
	return slots
}

// feed feeds each part and returns a copy of the output.
func feed(t testing.TB, s *State, parts ...[]int32) []float32 {
	t.Helper()
	for _, part := range parts {
		if err := s.Feed(t.Context(), part); err != nil {
			t.Fatal(err)
		}
	}
	y, err := s.Output(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return slices.Clone(y)
}

// allKernels returns the portable kernels and, if the CPU has them, the vector kernels after them.
func allKernels(t testing.TB) []kernels {
	k, err := fastestKernels()
	if err != nil {
		t.Fatal(err)
	}
	return slices.Compact([]kernels{portable{}, k})
}

func fastest(t testing.TB) kernels { return allKernels(t)[len(allKernels(t))-1] }

func sameBits(a, b []float32) bool {
	return slices.EqualFunc(a, b, func(x, y float32) bool {
		return math.Float32bits(x) == math.Float32bits(y)
	})
}
