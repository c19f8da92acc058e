package executor

// In a page, each head of an attention step has its keys and then its values. The keys are
// transposed, with one row of 64 slots for each dimension, and the values have one row for each
// slot. Scores and results are then both weighted sums of rows, and no sum runs across the lanes of
// a register. Such a sum would depend on where the dead slots are.

// head returns the keys and the values of one head of the current step in a page.
func (s *State) head(page, head int) (keys, values []float32) {
	st := s.pass.step
	size := block * st.Group
	data := s.pages[page][block*st.cache+2*size*head:]
	return data[:size], data[size : 2*size]
}

// attend evaluates an attention step.
func (s *State) attend() {
	st := s.pass.step
	heads := s.model.values[st.Args[1]].width / st.Group
	s.each(heads, (*State).storeHead)
	s.each(heads*s.pass.rows, (*State).attendGroup)
}

// storeHead adds the keys and the values of one head to the cache.
func (s *State) storeHead(_, head int) {
	size := s.pass.step.Group
	for row := range s.pass.rows {
		slot := s.pass.first + row
		keys, values := s.head(slot/block, head)
		for i, x := range s.operand(1, row)[head*size:][:size] {
			keys[i*block+slot%block] = x
		}
		copy(values[slot%block*size:][:size], s.operand(2, row)[head*size:])
	}
}

// attendGroup evaluates the query heads of one row that share a head of keys and values.
func (s *State) attendGroup(seat, task int) {
	st := s.pass.step
	head, row := task/s.pass.rows, task%s.pass.rows
	live := s.live
	if st.Causal {
		live = live[:s.pass.first+row+1]
	}
	width := st.Width / s.model.values[st.Args[1]].width * st.Group
	result, queries := s.result(row), s.operand(0, row)
	for at := head * width; at < (head+1)*width; at += st.Group {
		s.attendQuery(result[at:at+st.Group], queries[at:at+st.Group], head, live, s.scores[seat])
	}
}

// attendQuery sets dst to the attention of one query over the slots that live has masks for.
func (s *State) attendQuery(dst, query []float32, head int, live []uint32, scores []float32) {
	k, count := s.model.kernels, pages(len(live))
	clear(scores[:count*block])
	for page := range count {
		keys, _ := s.head(page, head)
		k.combine(scores[page*block:][:block], query, keys, block)
	}
	weights := scores[:len(live)]
	k.weigh(weights, live, k.maximum(weights, live), s.model.public[s.pass.step.id].factor)
	total := 0.0
	for _, w := range weights {
		total += float64(w)
	}
	clear(dst)
	for page := range count {
		_, values := s.head(page, head)
		k.combine(dst, weights[page*block:min((page+1)*block, len(weights))], values, len(dst))
	}
	k.affine(dst, dst, 0, inverse(total))
}
