package executor

import (
	"math"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/graph"
)

// poolOperand returns the row that a pool keeps for a slot. The rows let Keep and Rewind restart
// the running sums.
func (s *State) poolOperand(st *step, slot int) []float32 {
	return s.pages[slot/block][block*st.cache+slot%block*st.Width:][:st.Width]
}

// advancePools adds the slots that the running sums do not cover yet. Every row is added, with a
// weight of 0 or 1.
func (s *State) advancePools() {
	k, steps := s.model.kernels, s.model.pooled.steps
	// The buffer is free between steps, and a local one would escape to the heap.
	weight := s.scores[0][:1]
	for ; s.summed < s.Slots(); s.summed++ {
		live := s.live[s.summed]
		for i := range steps {
			st := &steps[i]
			if st.Op != graph.OpPool {
				continue
			}
			sums, taken := s.sums[st.sums:][:st.Width], live
			switch st.Pooling {
			case abi.PoolFirst:
				taken &= below(s.summedLive, 1)
			case abi.PoolLast:
				k.affine(sums, sums, 0, math.Float32frombits(oneBits&^live))
			case abi.PoolMean:
			}
			weight[0] = math.Float32frombits(oneBits & taken)
			k.combine(sums, weight, s.poolOperand(st, s.summed), st.Width)
		}
		s.summedLive += live & 1
	}
}

// finishPool sets the value of a pool from its running sums.
func (s *State) finishPool() {
	st, factor := s.pass.step, float32(1)
	if st.Pooling == abi.PoolMean {
		factor = inverse(float64(int32(s.summedLive)))
	}
	s.model.kernels.affine(s.result(0), s.sums[st.sums:], 0, factor)
}
