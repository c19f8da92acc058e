package lower

import (
	"math"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

// A Plan is what a module needs of the lowering. It depends on no number of a secret table.
type Plan struct {
	// Fingerprint is that of the formula.
	Fingerprint uint32
	// Tensor is the number of the model's tensor that has the constants.
	Tensor          int
	Inputs, Outputs []Vector
	// Unsent has each Encrypt that the steps do not need, as long as its values keep their ranges.
	Unsent []Vector
	Steps  []Step
}

// A Vector connects an Encrypt or a Decrypt with its register.
type Vector struct {
	// Node is the ID of the formula's node, and Register the index of the step.
	Node, Register int
	// Start is the index of the first element in the node.
	Start    int
	Elements []Element
}

// An Element converts one number between the author's unit and a register's.
type Element struct {
	Scale
	// Range contains the exact value, in the author's unit.
	Range interval.Interval
	// Whole reports that the exact value of a decrypted element is a whole number. So are then the
	// ends of its range.
	Whole bool
}

// A Scale turns the number y of a register into the value Offset + Factor*y.
type Scale struct{ Offset, Factor float64 }

// Value converts numbers of a register to the author's unit.
func (s Scale) Value(y interval.Interval) interval.Interval {
	return y.Mul(interval.Point(s.Factor)).Add(interval.Point(s.Offset))
}

// Register is the inverse of [Scale.Value].
func (s Scale) Register(value interval.Interval) interval.Interval {
	return value.Sub(interval.Point(s.Offset)).Div(interval.Point(s.Factor))
}

// A StepOp is the operation of a [Step].
type StepOp uint8

// The operations. Those from Shift on have constants.
const (
	// Input is the input vector with the number A.
	Input StepOp = iota
	Add
	Mul
	// Sum adds the elements of a register.
	Sum
	// Shift adds constants.
	Shift
	// Weigh multiplies by constants.
	Weigh
	Dot
	// MatVec multiplies by a matrix with B rows.
	MatVec
	// Diagonals multiplies by a matrix with B rows, of which it has the diagonals at some offsets.
	Diagonals
	// Chebyshev evaluates a series on [-1, 1].
	Chebyshev
)

// String returns the name of the operation's host function, or "shift".
func (op StepOp) String() string {
	return [...]string{
		"input", "add", "mul", "sum", "shift", "mul_plain", "dot", "matvec", "diagonals", "chebyshev",
	}[op]
}

// A Step defines a register from the registers A and B, or from A and Count constants.
type Step struct {
	Op            StepOp
	A, B          int
	Offset, Count int
	// Offsets are those of the diagonals, which share the constants equally.
	Offsets []int
}

// Bytes returns the plan as it is stored in a module.
func (p *Plan) Bytes() []byte {
	c := codec{writing: true}
	c.plan(p)
	return c.data
}

// ParsePlan is the inverse of [Plan.Bytes]. It trusts its input, which is a part of the module.
func ParsePlan(data []byte) *Plan {
	p := new(Plan)
	c := codec{data: data}
	c.plan(p)
	return p
}

// A codec walks a plan to write or to read it, so that the two cannot disagree. Every number is a
// 64-bit float.
type codec struct {
	writing bool
	data    []byte
}

func (c *codec) float(v *float64) {
	if c.writing {
		c.data = AppendWord(c.data, math.Float64bits(*v))
		return
	}

	var bits uint64
	for i, b := range c.data[:8] {
		bits |= uint64(b) << (8 * i)
	}
	*v = math.Float64frombits(bits)
	c.data = c.data[8:]
}

// AppendWord appends eight bytes, the lowest first. Package encoding/binary would add reflection
// to every module.
func AppendWord(data []byte, word uint64) []byte {
	for i := range 8 {
		data = append(data, byte(word>>(8*i)))
	}
	return data
}

func integer[T ~int | ~uint8 | ~uint32](c *codec, v *T) {
	float := float64(*v)
	c.float(&float)
	*v = T(float)
}

func list[T any](c *codec, items *[]T, each func(*T)) {
	count := len(*items)
	integer(c, &count)
	if !c.writing {
		*items = make([]T, count)
	}

	for i := range *items {
		each(&(*items)[i])
	}
}

func (c *codec) plan(p *Plan) {
	integer(c, &p.Fingerprint)
	integer(c, &p.Tensor)
	list(c, &p.Inputs, c.vector)
	list(c, &p.Outputs, func(v *Vector) {
		c.vector(v)
		for i := range v.Elements {
			c.flag(&v.Elements[i].Whole)
		}
	})
	list(c, &p.Unsent, c.vector)
	list(c, &p.Steps, func(s *Step) {
		integer(c, &s.Op)
		for _, field := range []*int{&s.A, &s.B, &s.Offset, &s.Count} {
			integer(c, field)
		}
		list(c, &s.Offsets, func(offset *int) { integer(c, offset) })
	})
}

func (c *codec) vector(v *Vector) {
	integer(c, &v.Node)
	integer(c, &v.Register)
	integer(c, &v.Start)
	list(c, &v.Elements, func(e *Element) {
		for _, field := range []*float64{&e.Offset, &e.Factor, &e.Range.Low, &e.Range.High} {
			c.float(field)
		}
	})
}

func (c *codec) flag(v *bool) {
	var number float64
	if *v {
		number = 1
	}

	c.float(&number)
	*v = number != 0
}
