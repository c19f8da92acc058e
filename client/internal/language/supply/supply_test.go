package supply_test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cerberus-host/cerberus/client/internal/language/supply"
	"github.com/cerberus-host/cerberus/internal/language/graph"
)

// stocks takes a simulated second for each preparation.
type stocks struct {
	mu    sync.Mutex
	masks []int
	most  int
	err   error
}

func (s *stocks) Len(matrix int) int { return s.add(matrix, 0) }

func (s *stocks) add(matrix, n int) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.masks[matrix] += n
	s.most = max(s.most, s.masks[matrix])
	return s.masks[matrix]
}

func (s *stocks) Prepare(_ context.Context, matrix int) error {
	<-time.After(time.Second)
	if s.err == nil {
		s.add(matrix, 64)
	}
	return s.err
}

// TestPaceSpreadsPreparations: refilling all stocks takes 64 s, but no step waits for more than a
// few preparations.
func TestPaceSpreadsPreparations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const steps = 320
		matrices := make([]graph.Matrix, 128)
		for i := range matrices {
			matrices[i] = graph.Matrix{Rows: 1, Cols: 1000, PerSlot: 1}
		}
		st := &stocks{masks: make([]int, len(matrices))}
		s := supply.New(t.Context(), matrices, st, 2)
		s.Expect(steps, steps)
		longest := time.Duration(0)
		for step := range steps {
			start := time.Now()
			err := s.Pace(t.Context())
			for i := range matrices {
				err = errors.Join(err, s.Await(t.Context(), i, 1))
				s.Use(i, 1)
				if st.add(i, -1) < 0 || err != nil {
					t.Fatalf("step %d, matrix %d: no mask; %v", step, i, err)
				}
			}
			if step > 0 {
				longest = max(longest, time.Since(start))
			}
		}
		if err := s.Wait(t.Context()); err != nil || longest > 3*time.Second || st.most > 128 ||
			st.Len(0) != 0 {
			t.Errorf("longest step %v, at most %d masks, %d left; %v", longest, st.most, st.Len(0), err)
		}
	})
}

func TestErrorEndsWaitingUntilTheNextExpect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		st := &stocks{masks: make([]int, 1), err: errors.New("no node")}
		s := supply.New(t.Context(), []graph.Matrix{{Rows: 1, Cols: 1, PerSlot: 1}}, st, 2)
		if err := s.Await(t.Context(), 0, 1); !errors.Is(err, st.err) {
			t.Errorf("Await: %v", err)
		}
		st.err = nil
		s.Expect(1, 1)
		if err := s.Await(t.Context(), 0, 1); err != nil {
			t.Errorf("Await: %v", err)
		}
	})
}

// serialStocks prepares one matrix at a time, as a node does, and takes a millisecond for each row.
type serialStocks struct {
	stocks

	matrices []graph.Matrix
	node     chan struct{}
}

func (s *serialStocks) Prepare(_ context.Context, matrix int) error {
	s.node <- struct{}{}
	<-time.After(time.Duration(s.matrices[matrix].Rows) * time.Millisecond)
	<-s.node
	s.add(matrix, 64)
	return nil
}

// TestPaceSpreadsLargePreparation checks that no step waits for the whole preparation of a model's
// head, which is its largest matrix by far.
func TestPaceSpreadsLargePreparation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const steps, head = 256, 400 * time.Millisecond
		matrices := slices.Repeat([]graph.Matrix{{Rows: 13, Cols: 1, PerSlot: 1}}, 121)
		matrices[0] = graph.Matrix{Rows: int(head.Milliseconds()), Cols: 1, PerOutput: 1}
		st := &serialStocks{stocks{masks: make([]int, len(matrices))}, matrices, make(chan struct{}, 1)}
		s := supply.New(t.Context(), matrices, st, 2)
		s.Expect(steps, steps)
		for step := range steps {
			start := time.Now()
			if err := s.Pace(t.Context()); err != nil || step > 1 && time.Since(start) > head/2 {
				t.Errorf("step %d waits for %v: %v", step, time.Since(start), err)
			}
			for i := range matrices {
				s.Use(i, 1)
				st.add(i, -1)
			}
			<-time.After(30 * time.Millisecond)
		}
		if err := s.Wait(t.Context()); err != nil {
			t.Error(err)
		}
	})
}
