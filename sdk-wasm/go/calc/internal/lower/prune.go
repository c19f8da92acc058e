package lower

import (
	"slices"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
)

// prune removes the steps and inputs that no output needs. A weight of zero can leave some, and a
// host refuses a Program that ignores an input.
func (p *Plan) prune() {
	needed := make([]bool, len(p.Steps))
	for _, output := range p.Outputs {
		needed[output.Register] = true
	}
	for i := len(p.Steps) - 1; i >= 0; i-- {
		for _, operand := range p.Steps[i].operands() {
			needed[*operand] = needed[*operand] || needed[i]
		}
	}
	p.Inputs = slices.DeleteFunc(p.Inputs, func(input Vector) bool { return !needed[input.Register] })

	var kept []Step
	moved := make([]int, len(p.Steps))
	for i, step := range p.Steps {
		if !needed[i] {
			continue
		}

		for _, operand := range step.operands() {
			*operand = moved[*operand]
		}
		moved[i] = len(kept)
		kept = append(kept, step)
	}

	p.Steps = kept
	for i := range p.Inputs {
		input := &p.Inputs[i]
		input.Register = moved[input.Register]
		p.Steps[input.Register].A = i
	}
	for i := range p.Outputs {
		p.Outputs[i].Register = moved[p.Outputs[i].Register]
	}
}

func (l *lowering) listUnsent(f *formula.Formula) {
	for _, n := range f.Reach(f.Answers(), nil) {
		if n.Op != formula.Encrypt || l.Plan.sent(n.ID) == n.Length {
			continue
		}

		vector := Vector{Node: n.ID}
		for _, exact := range l.ranges[n.ID] {
			vector.Elements = append(vector.Elements, Element{Scale: Scale{0, 1}, Range: exact})
		}
		l.Plan.Unsent = append(l.Plan.Unsent, vector)
	}
}

// sent counts the elements of a node that the inputs have.
func (p *Plan) sent(node int) (elements int) {
	for _, input := range p.Inputs {
		if input.Node == node {
			elements += len(input.Elements)
		}
	}
	return elements
}

// operands returns the fields of a step that name registers.
func (s *Step) operands() []*int {
	switch s.Op {
	case Input:
		return nil
	case Add, Mul:
		return []*int{&s.A, &s.B}
	default:
		return []*int{&s.A}
	}
}
