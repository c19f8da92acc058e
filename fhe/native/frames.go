package native

import (
	"sync"
	"weak"
)

// A framePool keeps idle frames until the garbage collector frees them.
//
// A sync.Pool alone would not do: it hides one item for each processor from the others, so
// consecutive runs would allocate several frames, and a frame can take a gigabyte.
type framePool struct {
	// recent only keeps frames alive through one collection.
	recent sync.Pool

	mu   sync.Mutex
	idle []weak.Pointer[frame]
}

// get returns an idle frame, or nil if there is none.
func (p *framePool) get() (f *frame) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for f == nil && len(p.idle) > 0 {
		last := len(p.idle) - 1
		f, p.idle = p.idle[last].Value(), p.idle[:last]
	}
	p.recent.Get() // balances the call in put
	return f
}

func (p *framePool) put(f *frame) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle = append(p.idle, weak.Make(f))
	p.recent.Put(f)
}
