package language

import (
	"context"
	"fmt"
	"math/bits"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
)

// pooledClassMax is the binary logarithm of the largest buffer that is reused. Larger ones are
// rare, and are mapped for a single call so that they neither linger nor raise the collector's
// target.
const pooledClassMax = 22

// buffers lends the memory for calls, within a quota.
type buffers struct {
	quota *quota
	pools [pooledClassMax + 1]sync.Pool
}

// classOf returns the binary logarithm of a size, rounded up.
func classOf(size int) int { return bits.Len(uint(size - 1)) }

// get returns a buffer of at least size bytes. It may contain the data of an earlier call.
func (b *buffers) get(ctx context.Context, account abi.Address, size int) (*[]byte, error) {
	class := classOf(size)
	if class <= pooledClassMax {
		size = 1 << class
	}
	if err := b.quota.take(ctx, account, int64(size)); err != nil {
		return nil, err
	}
	if class <= pooledClassMax {
		if buffer, ok := b.pools[class].Get().(*[]byte); ok {
			return buffer, nil
		}
		return new(make([]byte, size)), nil
	}
	buffer, err := allocate(size)
	if err != nil {
		b.quota.release(account, int64(size))
		return nil, fmt.Errorf("%w: allocate %d bytes: %w", ErrMemory, size, err)
	}
	return &buffer, nil
}

func (b *buffers) put(account abi.Address, buffer *[]byte) {
	size := len(*buffer)
	if class := classOf(size); class <= pooledClassMax {
		b.pools[class].Put(buffer)
	} else {
		free(*buffer)
	}
	b.quota.release(account, int64(size))
}
