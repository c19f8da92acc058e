package executor

// In a page, each head of an attention step has its keys and then its values. The keys are
// transposed, with one row of 64 slots for each dimension, and the values have one row for each
// slot. Scores and results are then both weighted sums of rows, and no sum runs across the lanes of
// a register. Such a sum would depend on where the dead slots are.

// queryRows is the number of rows whose attention is evaluated together.
const queryRows = 4

func queryGroups(rows int) int { return (rows + queryRows - 1) / queryRows }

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
	clear(s.live[s.Slots() : pages(s.Slots())*block])
	s.each(heads*queryGroups(s.pass.rows), (*State).attendGroup)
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

// attendGroup evaluates, for up to queryRows rows, the query heads that share a head of keys and
// values.
func (s *State) attendGroup(seat, task int) {
	st, groups := s.pass.step, queryGroups(s.pass.rows)
	q := queries{head: task / groups, first: task % groups * queryRows}
	q.count = min(queryRows, s.pass.rows-q.first)
	for i := range q.weights {
		q.weights[i] = s.scores[seat][min(i, q.count-1)*cap(s.live):][:cap(s.live)]
	}
	width := st.Width / s.model.values[st.Args[1]].width * st.Group
	for q.at = q.head * width; q.at < (q.head+1)*width; q.at += st.Group {
		s.score(&q)
		s.average(&q)
	}
}

// queries are one query head of consecutive rows. They read each page together, while it is in the
// CPU's first-level cache.
type queries struct {
	// head is that of the keys and values, and at the offset of the query head in a row.
	head, at     int
	first, count int
	// weights has a number for each slot. The entries from count on repeat the last one.
	weights [queryRows][]float32
}

// visible returns the number of slots that a row attends to.
func (s *State) visible(row int) int {
	if s.pass.step.Causal {
		return s.pass.first + row + 1
	}
	return s.Slots()
}

// score sets the weights of the queries, up to the end of the last page that they attend to.
func (s *State) score(q *queries) {
	k, st, count := s.model.kernels, s.pass.step, pages(s.visible(q.first+q.count-1))
	for page := range count {
		keys, _ := s.head(page, q.head)
		for i, weights := range q.weights[:q.count] {
			scores := weights[page*block:][:block]
			clear(scores)
			k.combine(scores, s.operand(0, q.first+i)[q.at:][:st.Group], keys, block)
		}
	}
	for i, weights := range q.weights[:q.count] {
		n := s.visible(q.first + i)
		if n == s.Slots() {
			n = (n + lanes - 1) / lanes * lanes // whole vectors are faster, and attend has cleared the masks
		}
		k.weigh(weights[:n], s.live[:n], k.maximum(weights[:n], s.live[:n]), s.model.public[st.id].factor)
		clear(weights[n : count*block])
	}
}

// average sets the results of the queries to the weighted means of the values.
func (s *State) average(q *queries) {
	k, size, slots := s.model.kernels, s.pass.step.Group, s.visible(q.first+q.count-1)
	var results [queryRows][]float32
	for i := range q.count {
		results[i] = s.result(q.first + i)[q.at:][:size]
		clear(results[i])
	}
	for page := range pages(slots) {
		_, values := s.head(page, q.head)
		for i, weights := range q.weights[:q.count] {
			k.combine(results[i], weights[page*block:min((page+1)*block, slots)], values, size)
		}
	}
	sums := totals(&q.weights, slots)
	for i, dst := range results[:q.count] {
		k.affine(dst, dst, 0, inverse(sums[i]))
	}
}

// totals sums the first n numbers of each row, in order. The additions of the rows overlap.
func totals(rows *[queryRows][]float32, n int) [queryRows]float64 {
	a, b, c, d := rows[0][:n], rows[1][:n], rows[2][:n], rows[3][:n]
	var sumA, sumB, sumC, sumD float64
	for i := range a {
		sumA, sumB = sumA+float64(a[i]), sumB+float64(b[i])
		sumC, sumD = sumC+float64(c[i]), sumD+float64(d[i])
	}
	return [...]float64{sumA, sumB, sumC, sumD}
}
