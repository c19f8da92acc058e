package language

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/internal/cores"
)

// yieldFor is how long after a multiplication the next one is expected.
const yieldFor = 250 * time.Millisecond

// computer gives multiplications, for which a user waits, precedence over preparations.
//
// While every core computes, the Go runtime polls the network only every 10 ms, which would be the
// latency of each round trip. So preparations run one at a time, and leave a quarter of the cores
// free while multiplications are arriving.
type computer struct {
	all, most *cores.Pool
	now       func() time.Time
	// preparing has one seat.
	preparing chan struct{}
	// multiplied is the time of the last multiplication, in Unix nanoseconds.
	multiplied atomic.Int64
}

func newComputer(all *cores.Pool, now func() time.Time) *computer {
	most := cores.New(max(1, all.Cores()*3/4))
	return &computer{all: all, most: most, now: now, preparing: make(chan struct{}, 1)}
}

func (c *computer) multiply(m *matrix, dst, request []byte, vectors int) ([]byte, error) {
	c.multiplied.Store(c.now().UnixNano())
	return m.Multiply(c.all, dst, request, vectors)
}

func (c *computer) prepare(ctx context.Context, m *matrix, dst, request []byte) ([]byte, error) {
	select {
	case c.preparing <- struct{}{}:
		defer func() { <-c.preparing }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	return m.Prepare(ctx, c.preparePool(), dst, request)
}

// preparePool returns the cores that a preparation may use now.
func (c *computer) preparePool() *cores.Pool {
	if c.now().UnixNano()-c.multiplied.Load() < int64(yieldFor) {
		return c.most
	}
	return c.all
}
