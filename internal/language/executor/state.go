package executor

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/internal/cores"
)

// The errors of [State.Feed].
var (
	ErrContext = errors.New("the context is full")
	ErrAppend  = errors.New("a graph that is not causal takes all slots at once")
)

// Multiplier computes the matrix products of a graph.
type Multiplier interface {
	// Multiply sets y to the products of a matrix, given by its index in the graph, with the 1 to 64
	// vectors that x holds one after the other. It must not keep the slices.
	Multiply(ctx context.Context, matrix int, y, x []int32) error
}

// State is a sequence of slots with its cache of keys and values. It is not safe for concurrent
// use.
type State struct {
	model      *Model
	pool       *cores.Pool
	multiplier Multiplier

	// live has a mask for each slot: all ones if it is live, and otherwise 0. position counts the
	// live slots. Both are secret, but the number of slots is public.
	live     []uint32
	position uint32
	// history has the token of each slot.
	history []uint32
	// pages each hold the keys, the values and the operands of pools for one block of slots.
	pages [][]float32

	// sums has the running sums of the pools. They cover the first summed slots, of which summedLive
	// are live.
	sums       []float32
	summed     int
	summedLive uint32

	// tokens and positions have an entry for each row of the slots' arena.
	tokens, positions []uint32
	slotArena         []float32
	pooledArena       []float32
	// x and y are the inputs and the results of a product, and factors undo the scaling of x.
	x, y    []int32
	factors [block]float32
	// scores has a buffer for each seat of the pool.
	scores [][]float32

	pass pass
}

// NewState returns an empty sequence. The pool may be nil.
func (m *Model) NewState(pool *cores.Pool, multiplier Multiplier) *State {
	context := Capacity(m.graph)
	s := &State{
		model: m, pool: pool, multiplier: multiplier,
		live:        make([]uint32, 0, context),
		history:     make([]uint32, context),
		sums:        make([]float32, m.sumsWidth),
		pooledArena: make([]float32, m.pooled.width),
		x:           make([]int32, max(block*m.slots.cols, m.pooled.cols)),
		y:           make([]int32, max(block*m.slots.rows, m.pooled.rows)),
		scores:      make([][]float32, pool.Cores()),
	}
	for seat := range s.scores {
		s.scores[seat] = make([]float32, queryRows*context)
	}
	s.pass.do = func(seat, i int) { s.pass.task(s, seat, i) }
	return s
}

// Slots returns the number of slots, live and dead.
func (s *State) Slots() int { return len(s.live) }

// Position returns the number of live slots, which is secret.
func (s *State) Position() int { return int(s.position) }

// Feed appends slots. Each holds a token plus one; 0 and numbers outside the vocabulary make a dead
// slot. The slots of a causal graph pass through the layers in blocks of 64. Other graphs take all
// slots in one call. If Feed fails, it appends nothing.
func (s *State) Feed(ctx context.Context, slots []int32) error {
	g := s.model.graph
	if len(slots) > g.Context-s.Slots() {
		return fmt.Errorf("%w: %d slots do not fit after %d of %d", ErrContext, len(slots), s.Slots(),
			g.Context)
	}
	return s.feed(ctx, slots)
}

func (s *State) feed(ctx context.Context, slots []int32) error {
	g, start, size := s.model.graph, s.Mark(), block
	if !g.Causal {
		if s.Slots() > 0 {
			return ErrAppend
		}
		size = pages(len(slots)) * block
	}
	s.reserve(s.Slots()+len(slots), size)
	for len(slots) > 0 {
		rows := min(size, len(slots))
		s.admit(slots[:rows])
		if err := s.run(ctx, &s.model.slots, s.slotArena, rows); err != nil {
			s.Rewind(start)
			return err
		}
		slots = slots[rows:]
	}
	return nil
}

// reserve grows the cache to a number of slots, and the arena to a number of rows.
func (s *State) reserve(slots, rows int) {
	for len(s.pages) < pages(slots) {
		s.pages = append(s.pages, make([]float32, block*s.model.cacheWidth))
	}
	if len(s.tokens) < rows {
		s.tokens, s.positions = make([]uint32, rows), make([]uint32, rows)
		s.slotArena = make([]float32, rows*s.model.slots.width)
	}
}

// admit appends the masks of slots and sets the indexes of their lookups. A dead slot looks up
// token 0. Slots beyond the last position are dead, and look up position 0.
func (s *State) admit(slots []int32) {
	for i, slot := range slots {
		token := uint32(slot) - 1
		fits := below(s.position, uint32(s.model.graph.Context))
		live := below(token, uint32(s.model.graph.Vocabulary)) & fits
		s.history[s.Slots()] = token
		s.live = append(s.live, live)
		s.tokens[i], s.positions[i] = token&live, s.position&fits
		s.position += live & 1
	}
}

// Output returns the output of the graph for the slots so far. The result is valid until the next
// call of a method of s.
func (s *State) Output(ctx context.Context) ([]float32, error) {
	s.advancePools()
	if err := s.run(ctx, &s.model.pooled, s.pooledArena, 1); err != nil {
		return nil, err
	}
	return s.pass.row(s.model.values[len(s.model.values)-1], 0), nil
}

// Mark is a point in the sequence of a [State]. The zero Mark is its start.
type Mark struct{ slots, position int }

// Mark returns the current end of the sequence.
func (s *State) Mark() Mark { return Mark{s.Slots(), s.Position()} }

// Without returns a mark with the same slots, of which the last n live ones are dead.
func (m Mark) Without(n int) Mark { return Mark{m.slots, m.position - n} }

// Rewind removes the slots after a mark. Those that a compaction has moved before it become dead.
// It does not undo [State.Keep].
func (s *State) Rewind(m Mark) {
	s.live = s.live[:min(m.slots, s.Slots())]
	s.Keep(m.position)
}

// Keep marks all but the first n live slots as dead, in a time that does not depend on n. A causal
// graph then behaves as if they had been fed as dead slots.
func (s *State) Keep(n int) {
	s.position = 0
	for i := range s.live {
		s.live[i] &= uint32((int64(s.position) - int64(n)) >> 63)
		s.position += s.live[i] & 1
	}
	clear(s.sums)
	s.summed, s.summedLive = 0, 0
}
