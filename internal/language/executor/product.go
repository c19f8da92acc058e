package executor

import "context"

// multiply evaluates a matrix product, with one call of the Multiplier for up to 64 rows.
func (s *State) multiply(ctx context.Context) error {
	p := &s.pass
	shape := s.model.graph.Matrices[p.step.Matrix]
	for p.chunk = 0; p.chunk < p.rows; p.chunk += block {
		n := min(block, p.rows-p.chunk)
		s.each(n, (*State).scaleInput)
		err := s.multiplier.Multiply(ctx, p.step.Matrix, s.y[:n*shape.Rows], s.x[:n*shape.Cols])
		if err != nil {
			return err
		}
		s.each(n, (*State).scaleResult)
	}
	return nil
}

// scaleInput scales a row to the matrix's input length and rounds it. A row of zeros stays zero.
func (s *State) scaleInput(_, i int) {
	k, m := s.model.kernels, &s.model.matrices[s.pass.step.Matrix]
	a := s.operand(0, s.pass.chunk+i)
	square := float64(k.squares(a))
	root := inverseRoot(square)
	k.quantise(s.x[i*len(a):][:len(a)], a, float32(m.length*root))
	s.factors[i] = float32(square * root * m.inverse)
}

// scaleResult applies the row scales to a result and undoes the scaling of its input.
func (s *State) scaleResult(_, i int) {
	dst, m := s.result(s.pass.chunk+i), &s.model.matrices[s.pass.step.Matrix]
	s.model.kernels.restore(dst, s.y[i*len(dst):], m.scales, s.factors[i])
}
