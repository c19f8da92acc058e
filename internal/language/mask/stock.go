package mask

import (
	"fmt"
	"slices"
	"sync"
)

// Stock holds the unused masks for one matrix. It is safe for concurrent use. It lives in memory
// only: a copy of a stock would use its masks a second time.
type Stock struct {
	key *Key

	mu sync.Mutex
	// batches are in the order of their use; each has an unused mask.
	batches []batch
	// spare is the zeroed memory of a spent batch, or nil.
	spare []uint32
	// epoch counts the calls of Clear.
	epoch uint64
}

// batch is the outcome of one Prepare.
type batch struct {
	// masks yields the unused masks, one after the other.
	masks stream
	// products has the product of the matrix and each mask. Those of used masks are zeroed.
	products []uint32
	used     int
}

// NewStock returns an empty stock.
func NewStock(key *Key) *Stock { return &Stock{key: key} }

// Len returns the number of unused masks.
func (s *Stock) Len() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.unused()
}

func (s *Stock) unused() int {
	if len(s.batches) == 0 {
		return 0
	}
	return len(s.batches)*Batch - s.batches[0].used
}

// Clear drops all masks and frees their memory. A Prepare that is in flight adds no masks, even if
// it succeeds.
func (s *Stock) Clear() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, b := range s.batches {
		clear(b.products)
	}
	s.batches, s.spare = nil, nil
	s.epoch++
}

// Trim drops the oldest batch if it has fewer than fewest masks left, to make room for another.
func (s *Stock) Trim(fewest int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.batches) > 0 && Batch-s.batches[0].used < fewest {
		clear(s.batches[0].products)
		s.spare = s.batches[0].products
		s.batches = slices.Delete(s.batches, 0, 1)
	}
}

func (s *Stock) currentEpoch() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.epoch
}

// allocate returns memory for the products of a batch.
func (s *Stock) allocate() []uint32 {
	s.mu.Lock()
	products := s.spare
	s.spare = nil
	s.mu.Unlock()
	if products == nil {
		products = make([]uint32, Batch*s.key.shape.Rows)
	}
	return products
}

// add adds a batch, unless the stock has been cleared since the given epoch.
func (s *Stock) add(b batch, epoch uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if epoch != s.epoch {
		clear(b.products)
		return
	}
	s.batches = append(s.batches, b)
}

// take moves masks and their products out of the stock: all that are asked for, or none. scratch
// has four bytes for each column.
func (s *Stock) take(masks, products []uint32, scratch []byte) error {
	rows, cols := s.key.shape.Rows, s.key.shape.Cols
	count := len(masks) / cols
	s.mu.Lock()
	defer s.mu.Unlock()
	if have := s.unused(); have < count {
		return fmt.Errorf("%w: %d for %d vectors", ErrEmpty, have, count)
	}
	for v := range count {
		b := &s.batches[0]
		b.masks.mask(masks[v*cols:][:cols], scratch)
		product := b.products[b.used*rows:][:rows]
		copy(products[v*rows:], product)
		clear(product)
		if b.used++; b.used == Batch {
			s.spare = b.products
			s.batches = slices.Delete(s.batches, 0, 1)
		}
	}
	return nil
}
