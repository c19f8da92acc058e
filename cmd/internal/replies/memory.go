package replies

import (
	"bytes"
	"container/list"
	"context"
	"fmt"
	"sync"
	"time"
)

const (
	// DefaultMemoryBytes is the default of [Config.MemoryBytes].
	DefaultMemoryBytes = 1 << 30
	// itemBytes is about the size of an item with its places in the map and the list.
	itemBytes = 256
	// memoryRowBytesMax bounds the reservation for a row in memory. Results are not padded there,
	// and large ones rarely come near their limit.
	memoryRowBytesMax = 3 << 10
)

// A memory is the [Store] of one process. When it is full it refuses new values, since an evicted
// one would be paid for again. It counts reservations instead of lengths, because those depend on
// the results, which must not decide whether a later call is sent.
type memory struct {
	limit int64
	now   func() time.Time

	mu       sync.Mutex
	items    map[Name]*item
	byExpiry list.List
	reserved int64
}

type item struct {
	name              Name
	value             []byte
	size              int64
	leaseEnd, expires time.Time
	element           *list.Element
}

func newMemory(limit int64, now func() time.Time) *memory {
	return &memory{limit: limit, now: now, items: make(map[Name]*item)}
}

// Load implements [Store].
func (m *memory) Load(_ context.Context, name Name) ([]byte, bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	it := m.touch(name)
	if it == nil {
		return nil, false, nil
	}
	return it.value, it.leaseEnd.After(m.now()), nil
}

// Swap implements [Store].
func (m *memory) Swap(_ context.Context, name Name, old, value []byte, size int) (bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	it := m.touch(name)
	if (it == nil) != (len(old) == 0) || it != nil && !bytes.HasPrefix(it.value, old) {
		return false, nil
	}

	if it == nil {
		it = &item{name: name, size: int64(size) + itemBytes, expires: m.now().Add(Life)}
		if it.size > m.limit-m.reserved {
			return false, fmt.Errorf("%w: it keeps at most %d bytes, each reply for an hour; raise "+
				"--replies-memory-bytes", ErrFull, m.limit)
		}
		it.element = m.byExpiry.PushBack(it)
		m.items[name] = it
		m.reserved += it.size
	}

	it.value = value
	it.leaseEnd = m.now().Add(leaseTime)
	if len(value) == 0 {
		m.remove(it)
	}
	return true, nil
}

// Renew implements [Store].
func (m *memory) Renew(_ context.Context, name Name) error {
	m.mu.Lock()
	defer m.mu.Unlock()

	if it := m.touch(name); it != nil {
		it.leaseEnd = m.now().Add(leaseTime)
	}
	return nil
}

// Check implements [Store]. It drops the expired values of an idle store.
func (m *memory) Check(context.Context) error {
	m.mu.Lock()
	defer m.mu.Unlock()

	m.expire()
	return nil
}

// touch returns an item or nil, and extends its life.
func (m *memory) touch(name Name) *item {
	m.expire()

	it := m.items[name]
	if it != nil {
		it.expires = m.now().Add(Life)
		m.byExpiry.MoveToBack(it.element)
	}
	return it
}

func (m *memory) expire() {
	now := m.now()
	for m.byExpiry.Len() > 0 {
		it, _ := m.byExpiry.Front().Value.(*item)
		if it.expires.After(now) {
			return
		}
		m.remove(it)
	}
}

func (m *memory) remove(it *item) {
	m.byExpiry.Remove(it.element)
	delete(m.items, it.name)
	m.reserved -= it.size
}
