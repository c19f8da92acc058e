package executor

import (
	"context"
	"encoding/binary"
	"math"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/graph"
)

// parallelRows is the smallest number of rows for which waking the pool's workers pays.
const parallelRows = 8

// pass is the progress of a program. Tasks read their arguments here, because a closure for each
// step would allocate.
type pass struct {
	arena []float32
	rows  int
	step  *step
	// first is the slot of row 0, and chunk the first row of the current product.
	first, chunk int
	// do calls task.
	task func(s *State, seat, i int)
	do   func(seat, i int)
}

// row returns one row of a value.
func (p *pass) row(value span, i int) []float32 {
	return p.arena[p.rows*value.offset+i*value.width:][:value.width]
}

// result returns a row of the current step's value.
func (s *State) result(row int) []float32 { return s.pass.row(s.model.values[s.pass.step.id], row) }

// operand returns a row of an operand of the current step.
func (s *State) operand(arg, row int) []float32 {
	return s.pass.row(s.model.values[s.pass.step.Args[arg]], row)
}

// each runs a task for the indexes from 0 to n-1.
func (s *State) each(n int, task func(s *State, seat, i int)) {
	pool := s.pool
	if s.pass.rows < parallelRows {
		pool = nil
	}
	s.pass.task = task
	pool.EachSeat(n, s.pass.do)
}

// run evaluates a program for the last rows of the sequence.
func (s *State) run(ctx context.Context, p *program, arena []float32, rows int) error {
	s.pass.arena, s.pass.rows, s.pass.first = arena, rows, s.Slots()-rows
	for i := range p.steps {
		if err := ctx.Err(); err != nil {
			return err
		}
		st := &p.steps[i]
		s.pass.step = st
		switch {
		case st.Op == graph.OpMatVec:
			if err := s.multiply(ctx); err != nil {
				return err
			}
		case st.Op == graph.OpAttention:
			s.attend()
		case st.Op == graph.OpPool && p == &s.model.pooled:
			s.finishPool()
		default:
			s.each(rows, (*State).evaluate)
		}
	}
	return nil
}

// evaluate computes one row of a step whose rows are independent.
func (s *State) evaluate(_, row int) {
	switch st := s.pass.step; st.Op {
	case graph.OpAdd, graph.OpMul:
		s.elementwise(row)
	case graph.OpEmbed:
		s.embed(row)
	case graph.OpNorm:
		s.norm(row)
	case graph.OpRotary:
		s.rotate(row)
	case graph.OpActivation:
		s.activate(row)
	case graph.OpSlice:
		copy(s.result(row), s.operand(0, row)[st.From:])
	case graph.OpPool:
		copy(s.poolOperand(st, s.pass.first+row), s.operand(0, row))
	default:
	}
}

func (s *State) elementwise(row int) {
	k, st := s.model.kernels, s.pass.step
	dst, a, b := s.result(row), s.operand(0, row), s.model.public[st.Args[1]].values
	if b == nil {
		b = s.operand(1, row)
	}
	switch add, scalar := st.Op == graph.OpAdd, len(b) == 1; {
	case add && scalar:
		k.affine(dst, a, b[0], 1)
	case add:
		k.add(dst, a, b)
	case scalar:
		k.affine(dst, a, 0, b[0])
	default:
		k.mul(dst, a, b)
	}
}

// scaleAt returns the clamped scale of a row from the stored scales of a rows8 tensor.
func scaleAt(scales []byte, row int) float32 {
	return clamp(math.Float32frombits(binary.LittleEndian.Uint32(scales[4*row:])))
}

// embed is the only operation that reads from secret addresses.
func (s *State) embed(row int) {
	st := s.pass.step
	index := int(s.positions[row])
	if s.model.graph.Nodes[st.Args[0]].Op == graph.OpTokens {
		index = int(s.tokens[row])
	}
	p, dst := &s.model.public[st.id], s.result(row)
	for i, weight := range p.table[index*st.Width:][:st.Width] {
		dst[i] = float32(int8(weight))
	}
	s.model.kernels.affine(dst, dst, 0, scaleAt(p.scales, index))
}

func (s *State) norm(row int) {
	k, st := s.model.kernels, s.pass.step
	share, epsilon := s.model.public[st.id].factor, s.model.public[st.id].epsilon
	result, operand := s.result(row), s.operand(0, row)
	for at := 0; at < st.Width; at += st.Group {
		dst, a := result[at:at+st.Group], operand[at:at+st.Group]
		if st.Centred {
			k.affine(dst, a, clamp(-k.sum(a)*share), 1)
			a = dst
		}
		meanSquare := float32(k.squares(a) * share)
		k.affine(dst, a, 0, float32(inverseRoot(float64(meanSquare)+epsilon)))
	}
}

func (s *State) rotate(row int) {
	k, st := s.model.kernels, s.pass.step
	turns := s.model.public[st.Args[1]].turns
	n, angles := len(turns), s.pass.row(st.angles, row)
	cos, sin, negated := angles[:n], angles[n:2*n], angles[2*n:]
	if st.fresh {
		for i, turn := range turns {
			sin[i], cos[i] = sineCosine(turn * uint64(s.positions[row]))
		}
		k.affine(negated, sin, 0, -1)
	}
	result, operand := s.result(row), s.operand(0, row)
	for at := 0; at < st.Width; at += 2 * n {
		a, b := operand[at:at+n], operand[at+n:at+2*n]
		k.turn(result[at:at+n], a, b, cos, negated)
		k.turn(result[at+n:at+2*n], b, a, cos, sin)
	}
}

func (s *State) activate(row int) {
	k, st := s.model.kernels, s.pass.step
	dst, a := s.result(row), s.operand(0, row)
	switch st.Activation {
	case abi.ActivationReLU:
		k.relu(dst, a)
	case abi.ActivationTanh:
		k.tanh(dst, a)
	default:
		k.gated(dst, a, &s.model.public[st.id].gate)
	}
}
