// Package supply prepares masks in the background, ahead of the products that use them.
//
// A node sees every preparation, so the schedule must not depend on the prompt or the answer. It
// follows from the numbers that [Supply.Expect] is given and from the products so far, which the
// node sees anyway.
package supply

import (
	"context"
	"sync"

	"github.com/cerberus-host/cerberus/internal/language/graph"
	"github.com/cerberus-host/cerberus/internal/language/mask"
)

// Reserve is the number of steps for which [Supply.Pace] wants masks before it lets an answer go
// on. It turns the pause of an empty stock into a later start.
const Reserve = 16

// Stocks holds the masks of a graph's matrices. Its methods are called concurrently, but Prepare
// never for the same matrix.
type Stocks interface {
	// Len returns the number of unused masks of a matrix.
	Len(matrix int) int
	// Prepare adds [mask.Batch] masks.
	Prepare(ctx context.Context, matrix int) error
}

// Supply schedules the preparations for one graph. One goroutine at a time may call its methods.
type Supply struct {
	ctx      context.Context //nolint:containedctx // it bounds the background work
	matrices []graph.Matrix
	stocks   Stocks
	limit    int

	// allowed is the weight of low matrices that Pace tolerates, and seen the weight at its last call.
	allowed, seen int64

	mu sync.Mutex
	// changed is signalled when a preparation starts or ends.
	changed chan struct{}
	// wanted is the number of masks that each matrix may still need.
	wanted  []int
	busy    []bool
	next    int // the matrix that is preferred among equals
	last    int // the matrix of the last product
	workers int
	err     error
}

// New returns a Supply that runs at most workers preparations at once, until ctx ends.
func New(ctx context.Context, matrices []graph.Matrix, stocks Stocks, workers int) *Supply {
	return &Supply{
		ctx: ctx, matrices: matrices, stocks: stocks, limit: workers, changed: make(chan struct{}, 1),
		wanted: make([]int, len(matrices)), busy: make([]bool, len(matrices)),
	}
}

// Expect announces that at most so many slots and outputs follow, and starts to prepare for them.
// It forgets earlier announcements and errors.
func (s *Supply) Expect(slots, outputs int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.err = nil
	for i, m := range s.matrices {
		s.wanted[i] = slots*m.PerSlot + outputs*m.PerOutput
	}
	s.start()
}

// Await returns when a matrix has so many masks, at most [mask.Batch].
func (s *Supply) Await(ctx context.Context, matrix, count int) error {
	if s.stocks.Len(matrix) >= count {
		return nil
	}
	return s.wait(ctx, func() bool {
		s.wanted[matrix] = max(s.wanted[matrix], count)
		return s.stocks.Len(matrix) >= count
	})
}

// Use announces that a product is about to take so many masks. Call it before they are taken, or
// the stock would look too small for the products that are still expected.
func (s *Supply) Use(matrix, count int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.wanted[matrix] = max(0, s.wanted[matrix]-count)
	if s.low(s.last) {
		s.start()
	}
	s.last = matrix
}

// Pace is called before each step of an answer. It waits for a share of the due preparations, so
// that they are spread evenly over the steps that the stocks last for, instead of stalling the
// answer when the stocks run out.
func (s *Supply) Pace(ctx context.Context) error {
	if err := s.wait(ctx, func() bool { return s.steps() >= Reserve }); err != nil {
		return err
	}
	s.mu.Lock()
	steps, due, running := int64(s.steps()), s.due(), s.weight(func(i int) bool { return s.busy[i] })
	s.mu.Unlock()
	if due > s.seen {
		// Running preparations count as progress, or this step would wait for all of a large one.
		s.allowed = due + running
	}
	s.allowed = s.allowed * max(0, steps-Reserve) / max(1, steps-Reserve+1)
	return s.wait(ctx, func() bool {
		s.seen = s.due()
		return s.seen <= s.allowed
	})
}

// Wait returns when no preparation is running or due.
func (s *Supply) Wait(ctx context.Context) error {
	return s.wait(ctx, func() bool { return s.workers == 0 && s.due() == 0 })
}

// wait returns when done, which is called with the lock held, reports true.
func (s *Supply) wait(ctx context.Context, done func() bool) error {
	for {
		s.mu.Lock()
		ok, err := done(), s.err
		s.start()
		s.mu.Unlock()
		if ok {
			return nil
		}
		if err != nil {
			return err
		}
		select {
		case <-s.changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (s *Supply) uses(i int) int { return s.matrices[i].PerSlot + s.matrices[i].PerOutput }

// low reports whether a preparation for a matrix is due and not running. A stock is refilled when
// it lasts for one batch of steps, so it never holds more than two.
func (s *Supply) low(i int) bool {
	n := s.stocks.Len(i)
	return !s.busy[i] && n < s.wanted[i] && n <= mask.Batch*s.uses(i)
}

// due returns the number of weights in the low matrices.
func (s *Supply) due() int64 { return s.weight(s.low) }

// weight returns the number of weights in the selected matrices.
func (s *Supply) weight(selected func(i int) bool) int64 {
	sum := int64(0)
	for i, m := range s.matrices {
		if selected(i) {
			sum += int64(m.Rows) * int64(m.Cols)
		}
	}
	return sum
}

// steps returns for how many steps the stocks last that do not suffice to the end, at most a batch.
func (s *Supply) steps() int {
	steps := mask.Batch
	for i := range s.matrices {
		if n := s.stocks.Len(i); n < s.wanted[i] {
			steps = min(steps, n/s.uses(i))
		}
	}
	return steps
}

// start gives each free worker a low matrix.
func (s *Supply) start() {
	for s.workers < s.limit {
		i, ok := s.claim()
		if !ok {
			return
		}
		s.workers++
		go s.work(i)
	}
}

// claim marks the low matrix with the fewest masks as busy. Among equals it goes in the order of
// the graph, which is the order of their use.
func (s *Supply) claim() (int, bool) {
	best, fewest := -1, 0
	for k := range s.matrices {
		i := (s.next + k) % len(s.matrices)
		if n := s.stocks.Len(i) / s.uses(i); s.low(i) && (best < 0 || n < fewest) {
			best, fewest = i, n
		}
	}
	if best < 0 || s.err != nil {
		return 0, false
	}
	s.busy[best], s.next = true, best+1
	return best, true
}

func (s *Supply) work(i int) {
	for more := true; more; {
		err := s.stocks.Prepare(s.ctx, i)
		s.mu.Lock()
		s.busy[i] = false
		if s.err == nil {
			s.err = err
		}
		if i, more = s.claim(); !more {
			s.workers--
		}
		s.mu.Unlock()
		select {
		case s.changed <- struct{}{}:
		default:
		}
	}
}
