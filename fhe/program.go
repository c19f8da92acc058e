package fhe

import (
	"github.com/cerberus-host/cerberus/abi"
)

// NodeID is the index of a node in a Program; operands have smaller ids than their users.
type NodeID int32

// NodeOp is the kind of a node of a Program.
type NodeOp string

// The node kinds, named like the host functions that record them.
const (
	NodeInput     NodeOp = "input"
	NodeConstant  NodeOp = "constant"
	NodeModel     NodeOp = "model"
	NodeAdd       NodeOp = "add"
	NodeSub       NodeOp = "sub"
	NodeMul       NodeOp = "mul"
	NodeMulPlain  NodeOp = "mul_plain"
	NodeNeg       NodeOp = "neg"
	NodeRotate    NodeOp = "rotate"
	NodeSum       NodeOp = "sum"
	NodeDot       NodeOp = "dot"
	NodeMatVec    NodeOp = "matvec"
	NodeMatMul    NodeOp = "matmul"
	NodePoly      NodeOp = "poly"
	NodeChebyshev NodeOp = "chebyshev"
	NodeCurves    NodeOp = "curves"
	NodeBound     NodeOp = "bound"
	NodeDiagonals NodeOp = "diagonals"
	NodeForest    NodeOp = "forest"
)

// VectorType is the type of a node; it describes the vector, not its value.
type VectorType struct {
	// Encrypted tells ciphertexts from constants. A constant has no packing of its own: it
	// takes that of the operand it meets.
	Encrypted bool
	Packing   abi.Packing
	Length    int
}

// Period returns the power of two at or above the length: with slot packing the vector
// repeats with that period through all slots and elements beyond the length are zero.
func (t VectorType) Period() int {
	p := 1
	for p < t.Length {
		p *= 2
	}
	return p
}

// ModelRange is a run of fixed-point numbers in the Brain's model: the Program names blob
// and range and never copies numbers.
type ModelRange struct {
	Digest abi.Digest
	Type   abi.NumberType
	// Offset is in bytes from the start of the blob, Count in numbers.
	Offset int64
	Count  int
	Frac   int
}

// Node is one node of a Program. Fields that its kind does not use are zero.
type Node struct {
	Op   NodeOp
	A, B NodeID
	Type VectorType
	// Name, Bound and ScaleBits belong to inputs; ScaleBits 0 means the parameter set's
	// default scale. A bound node has a Bound, too.
	Name      string
	Bound     int
	ScaleBits int
	// Values and Frac are an inline constant's mantissas and fractional bits. The Values of a forest
	// are its shape.
	Values []int64
	Frac   int
	// Model is the range that a model node names.
	Model ModelRange
	// By is a rotation's distance to the left, in [0, period), or the index of a forest's score.
	By int
	// Rows and Cols are a matrix's shape. Batch is the number of vectors that it is multiplied
	// with at once, a power of two; 0 unless the kind is matmul.
	Rows, Cols, Batch int
	// Lo and Hi are a Chebyshev interval's ends, in units of 2^-Frac.
	Lo, Hi int64
	// Degree is the degree of the polynomials of a curves node.
	Degree int
	// Diagonals is the shape of a diagonals node. Its offsets are in [0, period of A).
	Diagonals Diagonals
}

// Operands returns the nodes that n takes, in order: none, A, or A and B.
func (n Node) Operands() []NodeID {
	switch n.Op {
	case NodeInput, NodeConstant, NodeModel:
		return nil
	case NodeNeg, NodeRotate, NodeSum, NodeBound:
		return []NodeID{n.A}
	default:
		return []NodeID{n.A, n.B}
	}
}

// ProgramOutput names a node as a result.
type ProgramOutput struct {
	Name string
	Node NodeID
}

// Program is the typed graph that a Brain's infer records. It depends on the module and
// the public arguments alone. Nodes are in recording order, which is topological; nodes
// that no output needs are kept out by [Builder.Finish]. A Program from [Builder.Finish]
// or [ParseProgram] is valid and must not be changed.
type Program struct {
	Params  *Params
	Nodes   []Node
	Outputs []ProgramOutput
}
