package guest

import (
	"strconv"

	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/lower"
)

// Infer implements [brain.Brain]. It replays the stored steps, and does not run the function.
func (m Module) Infer(g *brain.Graph) error {
	plan, err := m.plan(g.Call)
	if err != nil {
		return err
	}

	registers := make([]brain.Vector, len(plan.Steps))
	for i, step := range plan.Steps {
		var constants brain.Vector
		if step.Count > 0 {
			constants = g.Model(tensorName(plan.Tensor), step.Offset, step.Count)
		}

		switch a := registers[step.A]; step.Op {
		case lower.Input:
			registers[i] = g.Input(inputName(step.A))
		case lower.Add:
			registers[i] = g.Add(a, registers[step.B])
		case lower.Mul:
			registers[i] = g.Mul(a, registers[step.B])
		case lower.Sum:
			registers[i] = g.Sum(a)
		case lower.Shift:
			registers[i] = g.Add(a, constants)
		case lower.Weigh:
			registers[i] = g.MulPlain(a, constants)
		case lower.Dot:
			registers[i] = g.Dot(a, constants)
		case lower.MatVec:
			registers[i] = g.MatVec(constants, a, step.B, step.Count/step.B)
		case lower.Diagonals:
			blocks := step.Count / len(step.Offsets)
			registers[i] = brain.Diagonals(g, a, constants, step.Offsets, blocks, 0, step.B)
		case lower.Chebyshev:
			registers[i] = g.Chebyshev(a, constants, -1, 1, 0)
		}
	}

	for i, output := range plan.Outputs {
		g.Output(outputName(i), registers[output.Register])
	}
	return nil
}

func describeStep(step lower.Step) string {
	return object(
		"op", quote(step.Op.String()),
		"a", strconv.Itoa(step.A),
		"b", strconv.Itoa(step.B),
		"offset", strconv.Itoa(step.Offset),
		"count", strconv.Itoa(step.Count),
		"offsets", array(step.Offsets, strconv.Itoa),
	)
}
