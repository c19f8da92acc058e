package mask

import "sync"

// cache keeps small scratch values between calls. The garbage collector frees them when idle.
type cache[T any] struct{ pool sync.Pool }

func (c *cache[T]) get() *T {
	if v, ok := c.pool.Get().(*T); ok {
		return v
	}
	return new(T)
}

func (c *cache[T]) put(v *T) { c.pool.Put(v) }

// freeList keeps a few large scratch values between calls. A sync.Pool would keep one for every
// processor that a caller has run on.
type freeList[T any] struct {
	mu   sync.Mutex
	free [4]*T
	n    int
}

func (l *freeList[T]) get() *T {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.n == 0 {
		return new(T)
	}
	l.n--
	v := l.free[l.n]
	l.free[l.n] = nil
	return v
}

func (l *freeList[T]) put(v *T) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.n < len(l.free) {
		l.free[l.n] = v
		l.n++
	}
}

// resize sets the length of a buffer, and returns the buffer. Its contents are unspecified.
func resize[T any](buffer *[]T, n int) []T {
	if cap(*buffer) < n {
		*buffer = make([]T, n)
	}
	*buffer = (*buffer)[:n]
	return (*buffer)[:n:n]
}
