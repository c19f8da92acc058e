package tokens

// A heap is a priority queue that yields the lowest rank first, and among equal ranks the lowest
// position.
type heap []entry

type entry struct {
	key   uint64 // the rank above the position
	value int32
}

func (h *heap) push(rank, position int, value int32) {
	*h = append(*h, entry{uint64(rank)<<32 | uint64(position), value})
	s := *h
	for i := len(s) - 1; i > 0 && s[i].key < s[(i-1)/2].key; i = (i - 1) / 2 {
		s[i], s[(i-1)/2] = s[(i-1)/2], s[i]
	}
}

// pop removes the first entry of a heap that is not empty.
func (h *heap) pop() (position int, value int32) {
	s := *h
	top := s[0]
	s[0] = s[len(s)-1]
	s = s[:len(s)-1]
	for i, child := 0, 1; child < len(s); i, child = child, 2*child+1 {
		if child+1 < len(s) && s[child+1].key < s[child].key {
			child++
		}
		if s[i].key <= s[child].key {
			break
		}
		s[i], s[child] = s[child], s[i]
	}
	*h = s
	return int(uint32(top.key)), top.value
}
