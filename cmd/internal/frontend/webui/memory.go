package webui

import (
	"math"
	"runtime/debug"
	"sync"

	"github.com/cerberus-host/cerberus/client"
)

// memoryLimit adjusts the runtime's soft memory limit. `cerberus web` sets a low one, which a
// language model exceeds, so the garbage collector would run all the time.
type memoryLimit struct{ mu sync.Mutex }

// bootstrapBytes is about the memory for rerunning a small transformer. It also covers blocks.
const bootstrapBytes = 5 << 30

// allow raises the limit for a language Brain, or one that bootstraps or has blocks, until restore
// is called. It does nothing for another Brain.
func (m *memoryLimit) allow(b *client.Brain, local bool) (restore func()) {
	cost, _ := b.LanguageCost() // it is zero for another Brain
	bytes := cost.MemoryBytes
	if local {
		bytes = cost.LocalMemoryBytes
	}
	if b.Manifest().Bootstraps() || b.HasBlocks() {
		bytes = bootstrapBytes
	}
	return m.raise(2 * bytes) // half of it is for garbage
}

// raise adds to the limit until restore is called.
func (m *memoryLimit) raise(bytes int64) (restore func()) {
	added := m.add(bytes)
	return func() { m.add(-added) }
}

// add changes the limit without overflow, and returns the change.
func (m *memoryLimit) add(bytes int64) int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	limit := debug.SetMemoryLimit(-1)
	bytes = min(bytes, math.MaxInt64-limit)
	debug.SetMemoryLimit(limit + bytes)
	return bytes
}
