package language

import (
	"context"
	"math/bits"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
)

// buffers lends the memory for calls, within a quota. Capacities are powers of two.
type buffers struct {
	quota *quota
	pools [bits.UintSize]sync.Pool
}

// get returns a buffer of at least size bytes. It may contain the data of an earlier call.
func (b *buffers) get(ctx context.Context, account abi.Address, size int) (*[]byte, error) {
	class := bits.Len(uint(size - 1))
	if err := b.quota.take(ctx, account, 1<<class); err != nil {
		return nil, err
	}
	if buffer, ok := b.pools[class].Get().(*[]byte); ok {
		return buffer, nil
	}
	return new(make([]byte, 1<<class)), nil
}

func (b *buffers) put(account abi.Address, buffer *[]byte) {
	size := len(*buffer)
	b.pools[bits.Len(uint(size-1))].Put(buffer)
	b.quota.release(account, int64(size))
}
