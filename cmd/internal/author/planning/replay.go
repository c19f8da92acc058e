package planning

import (
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/nativerun"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

type step struct {
	Op     string `json:"op"`
	A      int    `json:"a"`
	B      int    `json:"b"`
	Offset int    `json:"offset"`
	Count  int    `json:"count"`
	// Offsets are those of the operation "diagonals".
	Offsets []int `json:"offsets"`
}

// wellFormed checks the indices of a candidate's step.
func (s step) wellFormed(c *candidate) bool {
	operands := c.hasStep(s.A) && (s.Count > 0 || c.hasStep(s.B))

	switch s.Op {
	case "input":
		return operands && s.A < len(c.Inputs)
	case "matvec":
		return operands && s.B > 0
	case "diagonals":
		return operands && len(s.Offsets) > 0
	default:
		return operands
	}
}

func (c *candidate) hasStep(index int) bool { return index >= 0 && index < len(c.Steps) }

// program records the candidate's Program, as its module would. That saves loading a module for
// each candidate; the build runs the real one in the end.
func (c *candidate) program(m *abi.Manifest) (*fhe.Program, error) {
	length := c.longestVector()
	if length > offeredSet(m.Params).Slots() {
		return nil, fmt.Errorf("%w: a vector of %d elements exceeds %s", fhe.ErrLimit, length, m.Params)
	}

	r := &replay{candidate: c}
	program, err := nativerun.Infer(r, abi.Digest{}, m, nil)
	if errors.Is(r.refusal, brain.ErrnoDepth) || errors.Is(r.refusal, brain.ErrnoLimit) {
		return nil, fmt.Errorf("%w: %w", fhe.ErrDepth, err)
	}
	return program, err
}

// longestVector returns the length of the longest register, which is an input or a matrix's result.
func (c *candidate) longestVector() (length int) {
	for _, input := range c.Inputs {
		length = max(length, input.Length)
	}
	for _, s := range c.Steps {
		if s.Op == "matvec" || s.Op == "diagonals" {
			length = max(length, s.B)
		}
	}
	return length
}

// replay is a Brain whose infer follows a candidate's steps.
type replay struct {
	brain.Brain

	candidate *candidate
	// refusal is the host's, which a failed run reports only as text.
	refusal error
}

// Infer implements [brain.Brain].
func (r *replay) Infer(g *brain.Graph) error {
	c := r.candidate
	registers := make([]brain.Vector, len(c.Steps))
	for i, s := range c.Steps {
		a := registers[s.A]
		var b brain.Vector
		if s.Count > 0 {
			b = g.Model(c.Tensor, s.Offset, s.Count)
		} else {
			b = registers[s.B]
		}

		switch s.Op {
		case "input":
			registers[i] = g.Input(c.Inputs[s.A].Name)
		case "add", "shift":
			registers[i] = g.Add(a, b)
		case "mul":
			registers[i] = g.Mul(a, b)
		case "sum":
			registers[i] = g.Sum(a)
		case "mul_plain":
			registers[i] = g.MulPlain(a, b)
		case "dot":
			registers[i] = g.Dot(a, b)
		case "matvec":
			registers[i] = g.MatVec(b, a, s.B, s.Count/s.B)
		case "diagonals":
			registers[i] = brain.Diagonals(g, a, b, s.Offsets, s.Count/len(s.Offsets), 0, s.B)
		case "chebyshev":
			registers[i] = g.Chebyshev(a, b, -1, 1, 0)
		default:
			return errResponse
		}
	}

	for _, o := range c.Outputs {
		g.Output(o.Name, registers[o.Register])
	}
	r.refusal = g.Err()
	return nil
}
