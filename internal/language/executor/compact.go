package executor

import (
	"context"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/internal/language/graph"
)

// Capacity returns the most slots that a [State] holds. A causal graph has an eighth more than its
// context, so that compactions are rare.
func Capacity(g *graph.Graph) int {
	if !g.Causal {
		return pages(g.Context) * block
	}
	return (pages(g.Context) + pages(g.Context/8+1)) * block
}

// Append is [State.Feed] for a causal graph whose dead slots do not count against the context. It
// cannot report that the live ones exceed the context, because their number is secret: the excess
// is dead, and the caller must check [State.Position]. After an error, the caller must rewind.
func (s *State) Append(ctx context.Context, slots []int32) error {
	if !s.model.graph.Causal {
		return ErrAppend
	}
	for part := range slices.Chunk(slots, block) {
		if s.Slots()+len(part) > cap(s.live) {
			s.compact()
		}
		if err := s.feed(ctx, part); err != nil {
			return err
		}
	}
	return nil
}

// compact moves the live slots to the front, in order, and shortens the sequence to the size of the
// context. Its work and its addresses depend only on the number of slots.
func (s *State) compact() {
	moves, steps := route(s.live), s.model.slots.steps
	moves.apply(s.history[:s.Slots()])
	s.pool.EachSeat(len(steps), func(_, i int) {
		switch st := &steps[i]; st.Op {
		case graph.OpAttention:
			for head := range s.model.values[st.Args[1]].width / st.Group {
				keys := block * (st.cache + 2*st.Group*head)
				s.moveColumns(moves, keys, st.Group, block, 1)
				s.moveColumns(moves, keys+block*st.Group, st.Group, 1, st.Group)
			}
		case graph.OpPool:
			s.moveColumns(moves, block*st.cache, st.Width, 1, st.Width)
		default:
		}
	})
	s.Rewind(Mark{s.model.graph.Context, s.Position()})
}

// moveColumns compacts count numbers of each slot. In a page, number j of slot i is at
// offset + j*stride + i*slotStride.
func (s *State) moveColumns(moves routing, offset, count, stride, slotStride int) {
	column := make([]uint32, s.Slots())
	for range count {
		for i := range column {
			column[i] = math.Float32bits(s.pages[i/block][offset+i%block*slotStride])
		}
		moves.apply(column)
		for i, bits := range column {
			s.pages[i/block][offset+i%block*slotStride] = math.Float32frombits(bits)
		}
		offset += stride
	}
}

// routing is an oblivious compaction network. In round r, element i is replaced with element
// i + 2^r if mask i of that round is set.
type routing [][]uint32

// route compacts the masks of slots and returns the moves. A live slot travels as far as there are
// dead slots before it, by one bit of that distance in each round. With the lowest bit first, no
// two live slots collide.
func route(live []uint32) (moves routing) {
	distances, dead := make([]uint32, len(live)), uint32(0)
	for i := range live {
		distances[i] = dead
		dead += ^live[i] & 1
	}
	for r := 0; 1<<r < len(live); r++ {
		masks := make([]uint32, len(live)-1<<r)
		for i := range masks {
			from := i + 1<<r
			masks[i] = live[from] & -(distances[from] >> r & 1)
			distances[i] = choose(masks[i], distances[from], distances[i])
			live[i] |= masks[i]
			live[from] &^= masks[i]
		}
		moves = append(moves, masks)
	}
	return moves
}

func (moves routing) apply(column []uint32) {
	for r, masks := range moves {
		to, from := column[:len(masks)], column[1<<r:][:len(masks)]
		for i, mask := range masks {
			to[i] = choose(mask, from[i], to[i])
		}
	}
}
