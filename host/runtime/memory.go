package runtime

import (
	goruntime "runtime"

	"github.com/tetratelabs/wazero/experimental"
)

// pageBytes is the unit in which a memory grows.
const pageBytes = 64 << 10

// doubledBytesMax is up to what size a memory that grows is given twice what it asks for;
// beyond snapshotBytesMax, it is given all that it may have. The runtime would make room for each
// step apart, and leave what it copied from behind: a guest that grows its memory page by page
// would take several times of what it may have. Room that is not used has to be cleared
// nevertheless, so a small memory is not given everything at once.
const doubledBytesMax = 8 << 20

// linearMemory is the memory of one instance. What it leaves behind when it grows is, all
// together, less than four times doubledBytesMax plus snapshotBytesMax.
type linearMemory struct {
	bytes   []byte
	maximum uint64
	// image, if not nil, is mapped as the memory's first content.
	image *image
	// mapping is nil if the bytes are on Go's heap.
	mapping *mapping
	// held bounds the bytes that the memory occupies, also after it has shrunk.
	held int
}

// Allocate implements [experimental.MemoryAllocator]. A further module gets the same bytes.
func (m *linearMemory) Allocate(_, maximum uint64) experimental.LinearMemory {
	m.maximum = maximum
	if m.image != nil && m.bytes == nil {
		m.mapping = m.image.newMapping(maximum)
	}
	if m.mapping != nil {
		m.bytes = m.mapping.bytes
	}
	return m
}

// Reallocate implements [experimental.LinearMemory]. Bytes that are new to a guest are zero, since
// only a restored memory shrinks.
func (m *linearMemory) Reallocate(size uint64) []byte {
	if size > uint64(cap(m.bytes)) {
		grown := make([]byte, size, m.room(size))
		copy(grown, m.bytes)
		m.bytes, m.held = grown, cap(grown)
	}
	m.bytes = m.bytes[:size]
	m.held = max(m.held, len(m.bytes))
	return m.bytes
}

// restore gives the memory the content of its snapshot, and zeros beyond that.
func (m *linearMemory) restore(content []byte) error {
	if m.mapping != nil {
		return m.mapping.restore(len(m.bytes))
	}

	clear(m.bytes[copy(m.bytes, content):])
	goruntime.KeepAlive(m.image) // It owns content.
	return nil
}

// room is the capacity of a memory of that size.
func (m *linearMemory) room(size uint64) uint64 {
	switch {
	case size > snapshotBytesMax:
		return max(size, m.maximum)
	case size > doubledBytesMax:
		// The instance may be pooled, and its whole capacity would count towards the heap target.
		return max(size, min(snapshotBytesMax, m.maximum))
	case m.bytes == nil: // most do not grow much
		return size
	default:
		return min(2*size, m.maximum)
	}
}

// Free implements [experimental.LinearMemory]. It does nothing, since a guest may still run while
// its runtime is closed.
func (m *linearMemory) Free() {}

// release frees a mapping. The garbage collector frees other bytes.
func (m *linearMemory) release() {
	if m.mapping != nil {
		m.mapping.free()
		m.mapping, m.bytes = nil, nil
	}
}
