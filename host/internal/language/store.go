package language

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/cores"
	"github.com/cerberus-host/cerberus/internal/language/mask"
)

// EvictAfter is how long a matrix must be unused before it makes room for another. Every token uses
// every matrix of its Brain, so only idle Brains are evicted, and two busy ones cannot thrash.
const EvictAfter = time.Minute

type matrixKey struct {
	module abi.Digest
	index  int
}

// matrix is a loaded matrix with its hint.
type matrix struct {
	*mask.Matrix

	key  matrixKey
	hint []byte
	// memory holds the weights and the hint, and bytes is the matrix's share of the limit.
	memory []byte
	bytes  int64

	// The store's mutex guards the rest. A matrix that is dropped while it has users is freed by the
	// last of them.
	users   int
	used    time.Time
	dropped bool
}

// store keeps matrices within a memory limit.
type store struct {
	blobs ReadRange
	cores *cores.Pool
	now   func() time.Time
	limit int64
	// loading has one seat, because a load occupies all cores.
	loading chan struct{}

	mu       sync.Mutex
	matrices map[matrixKey]*matrix
	// bytes includes the matrix that is being loaded, and dropped ones that still have users.
	bytes int64
}

// acquire returns a matrix, which it loads if necessary. The caller must release it.
func (s *store) acquire(ctx context.Context, model *Model, index int) (*matrix, error) {
	key := matrixKey{model.Module, index}
	if m := s.find(key); m != nil {
		return m, nil
	}
	select {
	case s.loading <- struct{}{}:
		defer func() { <-s.loading }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if m := s.find(key); m != nil {
		return m, nil
	}
	m := &matrix{key: key, bytes: model.shape(index).NodeBytes(), users: 1, dropped: true}
	if err := s.reserve(model, m.bytes); err != nil {
		return nil, err
	}
	if err := s.load(ctx, model, m); err != nil {
		s.release(m)
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.matrices[key], m.dropped = m, false
	return m, nil
}

// find acquires a matrix if it is loaded.
func (s *store) find(key matrixKey) *matrix {
	s.mu.Lock()
	defer s.mu.Unlock()
	m := s.matrices[key]
	if m != nil {
		m.users++
	}
	return m
}

func (s *store) release(m *matrix) {
	s.mu.Lock()
	defer s.mu.Unlock()
	m.users--
	m.used = s.now()
	s.collect(m)
}

// load reads the weights of m and computes its hint.
func (s *store) load(ctx context.Context, model *Model, m *matrix) (err error) {
	shape := model.shape(m.key.index)
	size := shape.Rows * shape.Cols
	_, _, hintBytes := shape.PrepareBytes()
	if m.memory, err = allocate(size + hintBytes); err != nil {
		return fmt.Errorf("%w: allocate %d bytes: %w", ErrMemory, size+hintBytes, err)
	}
	weights := m.memory[:size:size]
	if err := model.read(ctx, s.blobs, weights, model.tensor(m.key.index).Offset); err != nil {
		return err
	}
	if m.Matrix, err = mask.NewMatrix(shape, weights); err != nil {
		return err
	}
	m.hint = m.memory[size:]
	copy(m.hint, m.Hint(s.cores, mask.NewPublic(model.Module)))
	return nil
}

// reserve counts the bytes of a matrix of the model. It evicts idle matrices, the least recently
// used first, but none if that would not be enough.
func (s *store) reserve(model *Model, bytes int64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var idle []*matrix
	busy, now := s.bytes, s.now()
	for _, m := range s.matrices {
		if m.users == 0 && now.Sub(m.used) >= EvictAfter {
			idle, busy = append(idle, m), busy-m.bytes
		}
	}
	if bytes > s.limit-busy {
		return fmt.Errorf("%w: %s needs %d bytes in total and %d for the next matrix, but "+
			"--language-memory-bytes is %d, of which %d are in use", ErrMemory, model.Manifest.Name,
			model.Bytes(0, len(model.Graph.Matrices)), bytes, s.limit, busy)
	}
	slices.SortFunc(idle, func(a, b *matrix) int { return a.used.Compare(b.used) })
	for ; bytes > s.limit-s.bytes; idle = idle[1:] {
		s.drop(idle[0])
	}
	s.bytes += bytes
	return nil
}

// retain drops the matrices of all modules but those for which keep returns true.
func (s *store) retain(keep func(module abi.Digest) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for key, m := range s.matrices {
		if !keep(key.module) {
			s.drop(m)
		}
	}
}

// drop removes a matrix. The caller holds mu.
func (s *store) drop(m *matrix) {
	delete(s.matrices, m.key)
	m.dropped = true
	s.collect(m)
}

// collect frees a dropped matrix that has no users. The caller holds mu.
func (s *store) collect(m *matrix) {
	if m.dropped && m.users == 0 {
		free(m.memory)
		s.bytes -= m.bytes
	}
}

func (s *store) loadedBytes() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.bytes
}
