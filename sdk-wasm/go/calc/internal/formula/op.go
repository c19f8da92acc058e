package formula

// An Op is the operation of a [Node].
type Op uint8

// The operations. Those from Add on apply to each element, and repeat an operand of length 1.
const (
	// Literal has the node's Values.
	Literal Op = iota
	// Input is the value of the node's Field.
	Input
	// Given is 1 if the request has the node's Field, and otherwise 0.
	Given
	Encrypt
	Decrypt
	// Require is its operand, which must lie within the node's Limits.
	Require
	// Condition is its operand, whose range must lie within 0 and 1.
	Condition
	// Mixture is its first operand, which is known to lie between the others.
	Mixture
	Join
	// Slice is a part of its operand, from the node's Start on.
	Slice
	Sum
	// Normalize divides its operand by its Euclidean norm. It is never encrypted or decrypted.
	Normalize

	Add
	Sub
	Mul
	Div
	Pow
	Max
	Min
	AtLeast
	Square
	Sqrt
	Exp
	Log
	Abs
	Sigmoid
	// Step is the smooth step that is within 0.001 of 0 at -1, and of 1 at 1.
	Step
	Round
	Floor
	// Map applies the node's Function.
	Map
	Sin
	Cos
	Asin
	Acos
	Atan
	Tanh
	NormalCDF
	NormalQuantile
)

// Elementwise reports whether each element of the result depends on one element of each operand.
func (op Op) Elementwise() bool { return op >= Add }
