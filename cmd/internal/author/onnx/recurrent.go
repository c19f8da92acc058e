package onnx

import (
	"errors"
	"fmt"
	"math"
	"slices"
)

// cell is one direction of a recurrent layer.
type cell struct {
	gates, hidden int
	gate, state   func(float64) float64 // activations; out is that of an LSTM's output
	out           func(float64) float64
	inner         []float64 // weights of the state, transposed
	biasX, biasH  []float64
	resetLast     bool
}

// recurrent runs RNN, GRU and LSTM, which have 1, 3 and 4 gates.
func recurrent(gates int) operation {
	return func(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
		x := in[0]
		if len(x.Shape) != 3 || len(in[1].Shape) != 3 || len(in[2].Shape) != 3 {
			return nil, errors.New("expected three-dimensional inputs and weights")
		}
		if gates == 4 && in[7] != nil {
			return nil, errors.New("peepholes are not supported")
		}
		steps, batch, directions, hidden := x.Shape[0], x.Shape[1], in[1].Shape[0], in[2].Shape[2]
		if err := recurrentShapes(in, gates, directions, hidden); err != nil {
			return nil, err
		}
		if err := r.spend(steps+1, batch+1, directions, gates*hidden, hidden+x.Shape[2]); err != nil {
			return nil, err
		}
		all, err := r.tensor(steps, directions, batch, hidden)
		if err != nil {
			return nil, err
		}
		states, err := r.tensor(directions, batch, hidden)
		if err != nil {
			return nil, err
		}
		memory, err := r.tensor(directions, batch, hidden)
		if err != nil {
			return nil, err
		}
		size := batch * hidden
		for d := range directions {
			c, err := cellOf(n, in, gates, d)
			if err != nil {
				return nil, err
			}
			h, m := states.Values[d*size:(d+1)*size], memory.Values[d*size:(d+1)*size]
			initial(h, in[5], d)
			if gates == 4 {
				initial(m, in[6], d)
			}
			fed, err := r.feed(x, in[1], d)
			if err != nil {
				return nil, err
			}
			back := d == 1 || n.Text("direction", "forward") == "reverse"
			for step := range steps {
				if err := r.stopped(); err != nil {
					return nil, err
				}
				if back {
					step = steps - 1 - step
				}
				c.step(fed.Values[step*batch*gates*hidden:][:batch*gates*hidden], h, m)
				copy(all.Values[(step*directions+d)*size:], h)
			}
		}
		return []*Tensor{all, states, memory}, nil
	}
}

func recurrentShapes(in []*Tensor, gates, directions, hidden int) error {
	width, batch := in[0].Shape[2], in[0].Shape[1]
	fit := directions >= 1 && directions <= 2 && hidden > 0 &&
		slices.Equal(in[1].Shape, []int{directions, gates * hidden, width}) &&
		slices.Equal(in[2].Shape, []int{directions, gates * hidden, hidden})
	fit = fit && (in[3] == nil || len(in[3].Values) == directions*2*gates*hidden)
	for _, t := range in[5:7] {
		// One state for all rows is as good as one a row: an exporter may have fixed the batch.
		fit = fit && (t == nil || len(t.Values) == directions*batch*hidden ||
			len(t.Values) == directions*hidden)
	}
	if !fit {
		return fmt.Errorf("the weights do not match shape %v", in[0].Shape)
	}
	if in[4] != nil {
		for _, length := range in[4].Values {
			if toInt(length) != in[0].Shape[0] {
				return errors.New("sequences of different lengths are not supported")
			}
		}
	}
	return nil
}

// initial writes the state that a direction starts from.
func initial(to []float64, from *Tensor, direction int) {
	if from == nil || len(to) == 0 {
		return
	}
	part := len(from.Values) / from.Shape[0]
	for at := 0; at < len(to); at += part {
		copy(to[at:], from.Values[direction*part:(direction+1)*part])
	}
}

// feed multiplies all steps by the weights of the input.
func (r *runner) feed(x, weights *Tensor, direction int) (*Tensor, error) {
	rows, width := weights.Shape[1], weights.Shape[2]
	part := &Tensor{
		Shape: []int{rows, width}, Values: weights.Values[direction*rows*width:][:rows*width],
	}
	laid, err := r.transpose(part, []int{1, 0})
	if err != nil {
		return nil, err
	}
	return r.matMul(x, laid)
}

func cellOf(n *Node, in []*Tensor, gates, direction int) (*cell, error) {
	hidden := in[2].Shape[2]
	size := gates * hidden
	c := &cell{
		gates: gates, hidden: hidden, resetLast: n.Int("linear_before_reset", 0) != 0,
		inner: make([]float64, size*hidden), biasX: make([]float64, size), biasH: make([]float64, size),
	}
	gather(c.inner, in[2].Values, []int{hidden, size}, []int{1, hidden}, direction*size*hidden)
	if in[3] != nil {
		copy(c.biasX, in[3].Values[direction*2*size:][:size])
		copy(c.biasH, in[3].Values[direction*2*size+size:][:size])
	}
	f, err := n.Activations(gates, direction)
	c.gate, c.state, c.out = f[0], f[1], f[2]
	return c, err
}

// Activations returns the functions that ONNX calls f, g and h, for one direction of a recurrent
// node with 1, 3 or 4 gates.
func (n *Node) Activations(gates, direction int) (f [3]func(float64) float64, err error) {
	names := n.Texts("activations")
	standard := map[int][]string{
		1: {"Tanh"}, 3: {"Sigmoid", "Tanh"}, 4: {"Sigmoid", "Tanh", "Tanh"},
	}[gates]
	if len(names) >= (direction+1)*len(standard) {
		standard = names[direction*len(standard):]
	}
	for i := range f {
		name := standard[min(i, len(standard)-1)]
		f[i] = map[string]func(float64) float64{
			"Sigmoid": sigmoid, "Tanh": math.Tanh, "Relu": relu, "HardSigmoid": hardSigmoid(&Node{}),
		}[name]
		if f[i] == nil {
			return f, fmt.Errorf("unsupported activation %q", name)
		}
	}
	return f, nil
}

// step moves the states of all rows on by one step.
func (c *cell) step(fed, states, memory []float64) {
	size := c.gates * c.hidden
	own := make([]float64, len(fed))
	multiply(own, states, c.inner, len(states)/c.hidden, c.hidden, size)
	for i := 0; i*size < len(fed); i++ {
		x, h := fed[i*size:(i+1)*size], own[i*size:(i+1)*size]
		state, kept := states[i*c.hidden:(i+1)*c.hidden], memory[i*c.hidden:(i+1)*c.hidden]
		for k := range x {
			x[k] += c.biasX[k]
			h[k] += c.biasH[k]
		}
		switch c.gates {
		case 1:
			for k := range state {
				state[k] = c.gate(x[k] + h[k])
			}
		case 3:
			c.gru(x, h, state)
		default:
			c.lstm(x, h, state, kept)
		}
	}
}

func (c *cell) gru(x, h, state []float64) {
	n := c.hidden
	reset := make([]float64, n)
	for k := range n {
		reset[k] = c.gate(x[n+k] + h[n+k])
	}
	if !c.resetLast { // the reset state is multiplied by the weights, not the product reset
		held, fresh := make([]float64, n), make([]float64, 3*n)
		for k := range n {
			held[k] = reset[k] * state[k]
		}
		row(fresh, held, c.inner)
		for k := range n {
			h[2*n+k] = fresh[2*n+k] + c.biasH[2*n+k]
			reset[k] = 1
		}
	}
	for k := range n {
		keep := c.gate(x[k] + h[k])
		state[k] = (1-keep)*c.state(x[2*n+k]+reset[k]*h[2*n+k]) + keep*state[k]
	}
}

func (c *cell) lstm(x, h, state, memory []float64) {
	n := c.hidden
	for k := range n {
		in, out, forget := c.gate(x[k]+h[k]), c.gate(x[n+k]+h[n+k]), c.gate(x[2*n+k]+h[2*n+k])
		memory[k] = forget*memory[k] + in*c.state(x[3*n+k]+h[3*n+k])
		state[k] = out * c.out(memory[k])
	}
}
