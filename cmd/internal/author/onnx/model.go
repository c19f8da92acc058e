package onnx

// Model is a graph that was read. Run may be called from several goroutines at a time, as long
// as nobody changes the fields.
type Model struct {
	// Inputs are what a caller gives; constants are not among them. Outputs are what the file
	// promises, in its order.
	Inputs, Outputs []Value
	// Nodes are in an order in which they can be run.
	Nodes []*Node
	// Constants holds the weights, and whatever follows from them alone.
	Constants map[string]*Tensor
	// Unknown are the nodes in the end part that Run cannot evaluate. Read refuses a file
	// that has such nodes before its last weights.
	Unknown []*Node

	maker map[string]int // the node that makes a tensor
	types map[string]element
	batch int // the number of rows that the graph needs at a time; 0 for any
}

// Type says what the elements of a tensor are.
type Type int

// The types of elements.
const (
	Number Type = iota // floating point of any width
	Whole              // integers of any width
	Truth              // true and false, as 1 and 0 in Tensor.Values
	Text
)

// Value describes an input or an output.
type Value struct {
	Name string
	Type Type
	// Shape is that of one row, without the batch. -1 is a size that the file leaves open.
	Shape []int
	// Labels names the elements of an output with one number for each class, where the file
	// does.
	Labels []string
}

// Node is one step of the graph.
type Node struct {
	// Op is the operator as Run knows it; From is the one that the file had, for messages. A
	// LinearClassifier, say, becomes several nodes, all From "LinearClassifier".
	Op, From string
	// Name is the file's name of the node, or its first output where it has none.
	Name string
	// Inputs and Outputs are names of tensors. An input that is left out is "".
	Inputs, Outputs []string
	// Forest holds the trees of a TreeEnsemble.
	Forest *Forest

	attributes map[string]any // int, float64, string, *Tensor, or a slice of the first three
	does       operator
}

// Kind says how a node's outputs follow from its inputs.
type Kind int

// The kinds of nodes.
const (
	// Other is none of the kinds below.
	Other Kind = iota
	// Linear adds, scales by fixed numbers, or moves elements: Add, Reshape, ReduceMean. Where
	// other inputs than the first are parameters, as in Gather, these are constants.
	Linear
	// Product is linear in each input as long as the others stay: Mul, MatMul, Gemm, Conv. So
	// it is linear in one encrypted tensor whose partners are constants. Div is linear in its
	// first input only.
	Product
	// Curve applies one function to each element of its first input: Relu, Erf, Clip. Its
	// other inputs are constants.
	Curve
)

// Tensor is an array of numbers or texts, row-major. The first size of Shape is the batch for
// everything that depends on an input.
type Tensor struct {
	Shape []int
	// Values are the numbers; Texts takes their place for strings.
	Values []float64
	Texts  []string
}

// Int returns a whole attribute, or the default where the node has none.
func (n *Node) Int(name string, otherwise int) int {
	return attribute(n, name, otherwise)
}

// Float returns a number attribute, or the default.
func (n *Node) Float(name string, otherwise float64) float64 {
	return attribute(n, name, otherwise)
}

// Text returns a text attribute, or the default.
func (n *Node) Text(name, otherwise string) string {
	return attribute(n, name, otherwise)
}

// Ints returns an attribute that is a list of whole numbers, or nil.
func (n *Node) Ints(name string) []int { return attribute[[]int](n, name, nil) }

// Floats returns an attribute that is a list of numbers, or nil.
func (n *Node) Floats(name string) []float64 { return attribute[[]float64](n, name, nil) }

// Texts returns an attribute that is a list of texts, or nil.
func (n *Node) Texts(name string) []string { return attribute[[]string](n, name, nil) }

// Tensor returns an attribute that is a tensor, or nil.
func (n *Node) Tensor(name string) *Tensor { return attribute[*Tensor](n, name, nil) }

func attribute[T any](n *Node, name string, otherwise T) T {
	if value, ok := n.attributes[name].(T); ok {
		return value
	}
	return otherwise
}
