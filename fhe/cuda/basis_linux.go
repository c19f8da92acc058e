package cuda

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// Basis is a list of points that is sent to the engine process on demand. It is safe for concurrent
// use.
type Basis struct {
	engine    *Engine
	multiples []uint64
	digest    abi.Digest
}

// NewBasis returns a basis of the points that [Committer] describes, which must not change any
// more.
func (e *Engine) NewBasis(multiples []uint64) (*Basis, error) {
	b := &Basis{engine: e, multiples: multiples}
	m, err := b.memory()
	if err != nil {
		return nil, err
	}
	defer m.close()
	b.digest = basisDigest(m)
	return b, nil
}

func (b *Basis) memory() (*memory, error) {
	m, err := newMemory(len(b.multiples))
	if err == nil {
		copy(m.words, b.multiples)
	}
	return m, err
}

func basisDigest(m *memory) abi.Digest {
	return abi.LabelledDigest("cerberus/cuda/basis", m.bytes())
}

// Commit is [LoadedBasis.Commit].
func (b *Basis) Commit(ctx context.Context, integers []int64) (sum [PointWords]uint64, err error) {
	m, err := newMemory(len(integers) + PointWords)
	if err != nil {
		return sum, err
	}
	defer m.close()
	for i, v := range integers {
		m.words[i] = uint64(v)
	}
	err = b.engine.onSeat(func(s *seat) error {
		return s.ask(ctx, message{kind: askCommit, keys: b.digest}, m, func(answer) error {
			return b.send(ctx, s)
		})
	})
	if err == nil {
		copy(sum[:], m.words[len(integers):])
	}
	return sum, err
}

func (b *Basis) send(ctx context.Context, to *seat) error {
	m, err := b.memory()
	if err != nil {
		return err
	}
	defer m.close()
	return to.ask(ctx, message{kind: askBasis, keys: b.digest}, m, nil)
}

func (s *server) loadBasis(ctx context.Context, m message, with *memory) error {
	committer, ok := s.engine.(Committer)
	if !ok {
		return fmt.Errorf("%w: commitments", fhe.ErrUnsupported)
	}
	return s.cache.load(m.keys, func() (loaded, error) {
		if basisDigest(with) != m.keys {
			return nil, fmt.Errorf("%w: the basis does not match the announced digest", errMessage)
		}
		return committer.LoadBasis(ctx, with.words)
	})
}

// commit answers askCommit.
func (s *server) commit(ctx context.Context, m message, with *memory, run *asked) error {
	held, done := s.cache.hold(m.keys)
	defer done()
	basis, err := fetch[LoadedBasis](ctx, s, run, held, message{keys: m.keys})
	if err != nil {
		return err
	}
	if len(with.words) < PointWords {
		return fmt.Errorf("%w: the buffer is too small for the sum", errMessage)
	}
	integers := make([]int64, len(with.words)-PointWords)
	for i := range integers {
		integers[i] = int64(with.words[i])
	}
	sum, err := basis.Commit(ctx, integers)
	if errors.Is(err, fhe.ErrDeviceMemory) && s.cache.shrink() {
		sum, err = basis.Commit(ctx, integers)
	}
	copy(with.words[len(integers):], sum[:])
	return err
}
