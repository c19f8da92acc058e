package unroll

import (
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// The inputs of a recurrent node.
const (
	inputX = iota
	inputW
	inputR
	inputBias
	inputLengths
	inputState
	inputMemory
)

// A cell is one direction of a recurrent node. Its names are those of the ONNX specification.
type cell struct {
	*builder

	grid          Grid
	w, r, wb, rb  []float64
	f, g, h       Function
	state, memory []Form
}

// recurrent unrolls an RNN, a GRU or an LSTM over one sequence.
func (u *unroller) recurrent(n *onnx.Node) [][]Form {
	x, out := u.tensor(n.Inputs[inputX]), make([][]Form, 3)
	if x.Shape[1] != 1 ||
		slices.ContainsFunc(u.varying(n), func(i int) bool { return i >= inputW && i <= inputLengths }) {
		return out
	}
	shape := u.fixed(n, inputR).Shape
	steps, width, directions, hidden := x.Shape[0], x.Shape[2], shape[0], shape[2]
	out[0] = make([]Form, steps*directions*hidden)
	for d := range directions {
		c := u.cell(n, d)
		for i := 0; i < steps && u.err == nil; i++ {
			step := i
			if d == 1 || n.Text("direction", "") == "reverse" {
				step = steps - 1 - i
			}
			switch in := x.Forms[step*width:][:width]; n.Op {
			case "RNN":
				c.state = c.gate(0, c.f, in)
			case "GRU":
				c.gru(in, n.Int("linear_before_reset", 0) != 0)
			default:
				c.lstm(in)
			}
			copy(out[0][(step*directions+d)*hidden:], c.state)
		}
		out[1], out[2] = append(out[1], c.state...), append(out[2], c.memory...)
	}
	return out
}

func (u *unroller) cell(n *onnx.Node, direction int) *cell {
	w, r := u.fixed(n, inputW), u.fixed(n, inputR)
	rows, hidden := r.Shape[1], r.Shape[2]
	bias := make([]float64, 2*rows)
	if t := u.fixed(n, inputBias); t != nil {
		bias = t.Values[direction*2*rows:]
	}
	initial := func(i int) []Form {
		if i >= len(n.Inputs) || n.Inputs[i] == "" {
			return make([]Form, hidden)
		}
		return u.tensor(n.Inputs[i]).Forms[direction*hidden:][:hidden]
	}
	f, err := n.Activations(rows/hidden, direction)
	u.fail(err)
	return &cell{
		builder: &u.builder, grid: Grid{hidden, 1, 1}, wb: bias, rb: bias[rows:],
		w: w.Values[direction*rows*w.Shape[2]:], r: r.Values[direction*rows*hidden:],
		f: each(f[0]), g: each(f[1]), h: each(f[2]),
		state: initial(inputState), memory: initial(inputMemory),
	}
}

// affine applies the weights and biases of one gate to x.
func (c *cell) affine(gate int, weights, bias []float64, x []Form) []Form {
	return c.forms(len(c.state), func(i int) float64 {
		row := gate*len(c.state) + i
		for k, f := range x {
			c.add(weights[row*len(x)+k], f)
		}
		return bias[row]
	})
}

func (c *cell) gate(gate int, f Function, x []Form) []Form {
	sum := c.plus(c.affine(gate, c.w, c.wb, x), 1, c.affine(gate, c.r, c.rb, c.state))
	return c.activate(c.grid, nil, f, sum)
}

// mix returns a*x + b*y as one layer, so that one bootstrap refreshes it.
func (c *cell) mix(a, x, b, y []Form) []Form {
	return c.store(c.grid, c.plus(c.times(c.grid, a, x), 1, c.times(c.grid, b, y)))
}

func (c *cell) gru(x []Form, linearBeforeReset bool) {
	update, reset := c.gate(0, c.f, x), c.gate(1, c.f, x)
	var past []Form
	if linearBeforeReset {
		past = c.times(c.grid, reset, c.affine(2, c.r, c.rb, c.state))
	} else {
		past = c.affine(2, c.r, c.rb, c.times(c.grid, reset, c.state))
	}
	candidate := c.activate(c.grid, nil, c.g, c.plus(c.affine(2, c.w, c.wb, x), 1, past))
	ones := slices.Repeat([]Form{{Constant: 1}}, len(update))
	c.state = c.mix(c.plus(ones, -1, update), candidate, update, c.state)
}

func (c *cell) lstm(x []Form) {
	input, output, forget := c.gate(0, c.f, x), c.gate(1, c.f, x), c.gate(2, c.f, x)
	c.memory = c.mix(forget, c.memory, input, c.gate(3, c.g, x))
	c.state = c.times(c.grid, output, c.activate(c.grid, nil, c.h, c.memory))
}
