package exchange

// IsFree reports whether nothing is reserved.
func (m *AnswerMemory) IsFree() bool {
	if !m.free.TryAcquire(m.size) {
		return false
	}
	m.free.Release(m.size)
	return true
}
