package executor

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/graph"
	"github.com/cerberus-host/cerberus/internal/language/mask"
)

// ErrWeights is returned for weights that do not match the graph.
var ErrWeights = errors.New("the weights do not match the graph")

// Weights are the parts of a model that the executor needs. The rows of the matrices are not among
// them.
type Weights struct {
	// Tensors are those of the manifest that the graph was recorded with.
	Tensors []abi.Tensor
	// Data has all bytes of each tensor that [Needs] lists, by tensor index. The Model keeps the
	// slices of lookup tables without copying them.
	Data [][]byte
	// Scales has the row scales of each matrix as the model stores them, by matrix index.
	Scales [][]byte
	// RowSquare has the squared length of the longest row of each matrix, by matrix index. The caller
	// must measure it: with too small a number, products would wrap around.
	RowSquare []int64
}

// Needs returns the indexes of the tensors that [Weights.Data] must have, in ascending order.
func Needs(g *graph.Graph) []int {
	var tensors []int
	for _, n := range g.Nodes {
		if n.Op == graph.OpModel || n.Op == graph.OpEmbed {
			tensors = append(tensors, n.Tensor)
		}
	}
	slices.Sort(tensors)
	return slices.Compact(tensors)
}

// Model is a graph with its weights. It is immutable and safe for concurrent use.
type Model struct {
	*plan
	graph   *graph.Graph
	kernels kernels
	// public has the weights of each node, by ID.
	public   []public
	matrices []matrix
}

// public holds the numbers that belong to a node.
type public struct {
	// values are those of a constant, clamped.
	values []float32
	// turns are the same values as frequencies, in 2^-64 turns per position, if rotary uses them.
	turns []uint64
	// table and scales are the rows and the row scales of a lookup, as stored.
	table, scales []byte
	// factor is the reciprocal of a norm's group size, or the factor that turns the scores of
	// attention into exponents of two.
	factor float32
	// epsilon is that of a norm, raised so that it is not subnormal.
	epsilon float64
	gate    gate
}

// matrix holds the numbers that scale the inputs and the results of a product.
type matrix struct {
	scales          []float32
	length, inverse float64
}

// NewModel binds a graph to its weights. It checks only their sizes: every value is valid.
func NewModel(g *graph.Graph, w Weights) (*Model, error) {
	k, err := fastestKernels()
	if err != nil {
		return nil, err
	}
	if err := w.check(g); err != nil {
		return nil, err
	}
	m := &Model{plan: newPlan(g), graph: g, kernels: k, public: make([]public, len(g.Nodes))}
	for i, shape := range g.Matrices {
		scales := make([]float32, shape.Rows)
		for row := range scales {
			scales[row] = scaleAt(w.Scales[i], row)
		}
		length := float64(mask.InputLength(w.RowSquare[i], shape.Cols))
		m.matrices = append(m.matrices, matrix{scales: scales, length: length, inverse: 1 / length})
	}
	for i, n := range g.Nodes {
		m.bind(&m.public[i], n, w)
	}
	return m, nil
}

func (w Weights) check(g *graph.Graph) error {
	for _, i := range Needs(g) {
		if i >= len(w.Tensors) || i >= len(w.Data) {
			return fmt.Errorf("%w: tensor %d is missing", ErrWeights, i)
		}
		if t := w.Tensors[i]; int64(len(w.Data[i])) != t.Bytes() {
			return fmt.Errorf("%w: tensor %q has %d bytes, want %d", ErrWeights, t.Name, len(w.Data[i]),
				t.Bytes())
		}
	}
	if len(w.Scales) != len(g.Matrices) || len(w.RowSquare) != len(g.Matrices) {
		return fmt.Errorf("%w: want scales and row lengths for %d matrices", ErrWeights, len(g.Matrices))
	}
	for i, m := range g.Matrices {
		if len(w.Scales[i]) != 4*m.Rows {
			return fmt.Errorf("%w: matrix %d has %d bytes of scales, want %d", ErrWeights, i,
				len(w.Scales[i]), 4*m.Rows)
		}
		limit := mask.Shape{Rows: m.Rows, Cols: m.Cols}.RowSquareMax()
		if square := w.RowSquare[i]; square < 0 || square > limit {
			return fmt.Errorf("%w: matrix %d has a row of squared length %d, outside 0 to %d", ErrWeights,
				i, square, limit)
		}
	}
	return nil
}

// bind derives the public numbers of a node.
func (m *Model) bind(p *public, n graph.Node, w Weights) {
	switch n.Op {
	case graph.OpConstant:
		p.values = make([]float32, n.Width)
		for i, x := range n.Values {
			p.values[i] = clamp(float32(x))
		}
	case graph.OpModel:
		p.values = fixedPoint(w.Tensors[n.Tensor], w.Data[n.Tensor], n.From, n.Width)
	case graph.OpEmbed:
		count := w.Tensors[n.Tensor].Count()
		p.table, p.scales = w.Data[n.Tensor][:count], w.Data[n.Tensor][count:]
	case graph.OpNorm:
		p.factor, p.epsilon = 1/float32(n.Group), max(n.Epsilon, 0x1p-100)
	case graph.OpRotary:
		if frequencies := &m.public[n.Args[1]]; frequencies.turns == nil {
			frequencies.turns = turnsOf(frequencies.values)
		}
	case graph.OpAttention:
		p.factor = float32(math.Log2E / math.Sqrt(float64(n.Group)))
	case graph.OpActivation:
		p.gate = gateOf(n.Activation)
	default:
	}
}

// fixedPoint returns count numbers of a fixed-point tensor, clamped.
func fixedPoint(t abi.Tensor, data []byte, from, count int) []float32 {
	values, size := make([]float32, count), t.Type.Size()
	for i := range values {
		var word [8]byte
		copy(word[8-size:], data[(from+i)*size:])
		mantissa := int64(binary.LittleEndian.Uint64(word[:])) >> (64 - 8*size)
		values[i] = clamp(float32(math.Ldexp(float64(mantissa), -t.Frac)))
	}
	return values
}

// turnsOf converts frequencies from radians to 2^-64 turns, dropping whole turns.
func turnsOf(frequencies []float32) []uint64 {
	turns := make([]uint64, len(frequencies))
	for i, f := range frequencies {
		_, fraction := math.Modf(float64(f) / (2 * math.Pi))
		turns[i] = uint64(int64(fraction*(1<<63))) << 1
	}
	return turns
}

// gateOf returns the polynomial of an activation that multiplies its argument by a sigmoid.
func gateOf(kind abi.Activation) gate {
	const tanhSlope = 2 * math.Log2E * math.Sqrt2 / math.SqrtPi
	switch kind {
	case abi.ActivationGELU:
		// A minimax fit of the absolute error of the activation.
		return gate{2.30204378, 1.0522998e-1, -3.62049495e-4, -8.79094376e-5, 3.21035881e-6}
	case abi.ActivationGELUTanh:
		return gate{tanhSlope, 0.044715 * tanhSlope}
	default:
		return gate{math.Log2E}
	}
}
