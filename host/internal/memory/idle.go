package memory

import (
	"runtime"
	"runtime/debug"
	"time"
)

const (
	// windowTicks is the period by which a process is judged idle.
	windowTicks = int(30 * time.Second / interval)
	// idleBytes is the most that an idle process allocates in a window. Heartbeats, health checks and
	// scrapes stay well below it.
	idleBytes = 32 << 20
	// releaseBytes is the growth that makes another release worth its collections.
	releaseBytes = 16 << 20
	// expiryTicks is the period of [Governor.Expire], so an unused value lasts one to two periods.
	expiryTicks = int(10 * time.Minute / interval)
)

// An idleWatch decides when cached values expire, and when free memory is released. Left to itself,
// the runtime collects an idle heap only every two minutes, and keeps the pages for it to double.
type idleWatch struct {
	expire func()
	// release returns the memory that is still mapped afterwards.
	release func() int64

	ticks int
	// allocated is that of the usage at the start of the window.
	allocated int64
	// floor is the result of the latest release, or 0 if the heap may have shrunk since.
	floor int64
}

// tick takes the measurement of one interval.
func (w *idleWatch) tick(u usage) {
	w.ticks++
	if w.ticks%expiryTicks == 0 {
		w.expire()
		w.floor = 0
	}
	if w.ticks%windowTicks != 0 {
		return
	}

	idle := u.allocated-w.allocated <= idleBytes
	w.allocated = u.allocated
	if !idle {
		w.floor = 0
	} else if u.mapped-w.floor > releaseBytes {
		w.floor = w.release()
	}
}

// release returns all free memory to the operating system, and reports how much stays mapped.
func release() int64 {
	runtime.GC() // Pooled buffers, and code with a finalizer, survive one collection.
	debug.FreeOSMemory()
	return measure().mapped
}
