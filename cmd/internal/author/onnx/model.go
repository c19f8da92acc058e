package onnx

// Model is a computation graph. [Model.Run] may be called concurrently while the model is not
// modified.
type Model struct {
	// Inputs excludes constants. Outputs are in the file's order.
	Inputs, Outputs []Value
	// Nodes are in topological order.
	Nodes []*Node
	// Constants holds the weights, and the tensors that depend only on them.
	Constants map[string]*Tensor
	// Unknown are the nodes in the end part that Run cannot evaluate. Read refuses a file
	// that has such nodes before its last weights.
	Unknown []*Node
	// Producer names the program that wrote the file.
	Producer string
	// Warnings describe the parts of the file that are invalid or unknown, and were ignored. Notes
	// describe the valid parts on which no output depends.
	Warnings, Notes []string

	maker map[string]int // the node that makes a tensor
	types map[string]element
	batch int // the number of rows that the graph needs at a time; 0 for any
}

// Type is the type of a tensor's elements.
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
	// Linear adds, scales by constants, or moves elements: Add, Reshape, ReduceMean. Inputs that are
	// parameters, such as the indexes of Gather, are constants.
	Linear
	// Product is linear in each input as long as the others stay: Mul, MatMul, Conv. So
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
