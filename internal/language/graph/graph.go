package graph

import (
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
)

// Limits of a graph.
const (
	// EmbedsMax bounds the lookups, the only operations whose addresses depend on the data.
	EmbedsMax = 4
	// ColumnsMax bounds the columns of a matrix.
	ColumnsMax = 1 << 15
	// HeadSizeMax bounds the size of an attention head.
	HeadSizeMax = 512
	// HeadsMax bounds the query heads of all layers, and so the work of attention for a pair of slots.
	HeadsMax = 1 << 14
	// ProductsMax bounds the matrix products, each of which is a round trip to a node.
	ProductsMax = 1024
	// NumbersMax bounds the sum of the widths of all computed values and of all constants.
	NumbersMax = 1 << 25
)

// Op is the operation of a node.
type Op uint8

// The operations. Each comment lists the operands and the fields of [Node] that it uses.
const (
	OpTokens     Op = iota
	OpPositions     // the number of live slots before each slot
	OpConstant      // Values
	OpModel         // Tensor, From: Width numbers of a fixed-point tensor
	OpTable         // Tensor: a whole rows8 tensor with Width columns
	OpAdd           // a, b; b may be a constant, also of width 1
	OpMul           // a, b; b may be a constant, also of width 1
	OpMatVec        // a; Matrix
	OpEmbed         // tokens or positions; Tensor
	OpNorm          // a; Group, Centred, Epsilon
	OpRotary        // a, a constant with the frequencies
	OpAttention     // q, k, v; Group is the head size, Causal
	OpActivation    // a; Activation
	OpSlice         // a; From
	OpPool          // a; Pooling
)

// Kind classifies the value of a node.
type Kind uint8

// The kinds of values.
const (
	// KindIndex has one integer for each slot.
	KindIndex Kind = iota
	// KindConstant is a public vector.
	KindConstant
	// KindTable is a public matrix.
	KindTable
	// KindSlots has a row of Width numbers for each slot.
	KindSlots
	// KindPooled is one row of Width numbers for all slots so far.
	KindPooled
)

// String describes the kind for an error message.
func (k Kind) String() string {
	return [...]string{
		"an input", "a constant", "a rows8 tensor", "a row for each slot", "a pooled row",
	}[k]
}

// ID is the index of a node. Operands precede the nodes that use them.
type ID uint32

// Node is one operation. The operands that are not constants have the same kind.
type Node struct {
	Op    Op
	Kind  Kind
	Width int
	Args  []ID

	Values []float64
	// Tensor is an index into the tensors of the manifest's model.
	Tensor int
	// Matrix is an index into [Graph.Matrices].
	Matrix          int
	From, Group     int
	Centred, Causal bool
	Epsilon         float64
	Activation      abi.Activation
	Pooling         abi.Pooling
}

// Matrix is a rows8 tensor that a graph multiplies with.
type Matrix struct {
	// Tensor is an index into the tensors of the manifest's model.
	Tensor     int
	Rows, Cols int
	// PerSlot and PerOutput count the products with it for each slot and for each output.
	PerSlot, PerOutput int
}

// Graph is a checked network. It is immutable.
type Graph struct {
	// Nodes are those that the output depends on. The last one is the output, which is pooled.
	Nodes []Node
	// Matrices are in the order of their first use.
	Matrices []Matrix
	// Context is the largest number of slots, and Vocabulary the number of tokens.
	Context, Vocabulary int
	// Causal reports whether no slot attends to a later one, so that slots can be appended.
	Causal bool
}

// Digest identifies the graph.
func (g *Graph) Digest() abi.Digest {
	var text []byte
	for _, n := range g.Nodes {
		text = fmt.Appendf(text, "%d %d %d %d %b %d %d %d %d %t %t %b %d %d\n", n.Op, n.Kind, n.Width,
			n.Args, n.Values, n.Tensor, n.Matrix, n.From, n.Group, n.Centred, n.Causal, n.Epsilon,
			n.Activation, n.Pooling)
	}
	text = fmt.Appendf(text, "%d %d %d", g.Matrices, g.Context, g.Vocabulary)
	return abi.LabelledDigest("cerberus/graph/v1", text)
}

// Weights returns the number of weights that one slot and one output are multiplied with.
func (g *Graph) Weights() int64 {
	sum := int64(0)
	for _, m := range g.Matrices {
		sum += int64(m.Rows) * int64(m.Cols) * int64(m.PerSlot+m.PerOutput)
	}
	return sum
}

// CacheBytes returns the size of the keys and values that attention keeps for one slot.
func (g *Graph) CacheBytes() int64 {
	sum := int64(0)
	for _, n := range g.Nodes {
		if n.Op == OpAttention {
			sum += 2 * 4 * int64(g.Nodes[n.Args[1]].Width)
		}
	}
	return sum
}
