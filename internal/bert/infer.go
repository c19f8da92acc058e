package bert

import brain "github.com/cerberus-host/cerberus/sdk-wasm/go"

// The operations of a [Step], with its arguments.
const (
	OpInput     = iota // the input Name
	OpTensor           // the model's tensor Name; its length
	OpAdd              // A + B
	OpMul              // A * B
	OpRotate           // A; the distance
	OpBound            // A; the bound
	OpSeries           // the Chebyshev series B at A; the ends of the interval, their fractional bits
	OpDiagonals        // the table B applied to A; blocks, repeat, length, and then the offsets
	OpOutput           // makes A the output Name
)

// A Step records one node of the Program. A and B are indices of earlier steps.
type Step struct {
	Op, A, B int
	Name     string
	Args     []int
}

// Infer records the steps.
func (c *Classifier) Infer(g *brain.Graph) error {
	v := make([]brain.Vector, len(c.Steps))
	for i, s := range c.Steps {
		a, b, args := v[s.A], v[s.B], s.Args
		switch s.Op {
		case OpInput:
			v[i] = g.Input(s.Name)
		case OpTensor:
			v[i] = g.Model(s.Name, 0, args[0])
		case OpAdd:
			v[i] = g.Add(a, b)
		case OpMul:
			v[i] = g.Mul(a, b)
		case OpRotate:
			v[i] = g.Rotate(a, args[0])
		case OpBound:
			v[i] = brain.Bound(g, a, args[0])
		case OpSeries:
			v[i] = g.Chebyshev(a, b, int64(args[0]), int64(args[1]), args[2])
		case OpDiagonals:
			v[i] = brain.Diagonals(g, a, b, args[3:], args[0], args[1], args[2])
		case OpOutput:
			g.Output(s.Name, a)
		default:
			return ErrDamaged
		}
	}
	return nil
}
