package replica

import (
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
)

// instant is a point in time by both clocks: log time stands still while nothing happens, and
// a node's clock may jump.
type instant struct {
	logMS int64
	clock time.Time
}

// fresh lists the blobs of this node that the log may not know yet although an entry that names
// them can be on its way. Nothing may delete them before it came, or cannot come any more. A
// blob that is not listed was known to the log, and goes as soon as the log forgets it. It is
// safe for concurrent use.
type fresh struct {
	mu   sync.Mutex
	list map[abi.Digest]promise
}

// promise is this node's word that it has a blob, given to whoever will have it recorded.
type promise struct {
	given instant
	// over is closed when the promise is.
	over chan struct{}
}

func newFresh() *fresh { return &fresh{list: make(map[abi.Digest]promise)} }

// promise lists a blob, or lists it anew.
func (f *fresh) promise(d abi.Digest, now instant) {
	f.mu.Lock()
	defer f.mu.Unlock()
	p, ok := f.list[d]
	if !ok {
		p.over = make(chan struct{})
	}
	p.given = now
	f.list[d] = p
}

// settle notes that nothing is on its way any more: the log names the blob, or refused it.
func (f *fresh) settle(d abi.Digest) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if p, ok := f.list[d]; ok {
		close(p.over)
		delete(f.list, d)
	}
}

// wait returns a channel that is closed when a promise is over; nil if there is none.
func (f *fresh) wait(d abi.Digest) <-chan struct{} {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.list[d].over
}

func (f *fresh) has(d abi.Digest) bool { return f.wait(d) != nil }

// expired reports whether a blob is not listed, or has been for the whole grace by both
// clocks.
func (f *fresh) expired(d abi.Digest, now instant, grace time.Duration) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	p, ok := f.list[d]
	return !ok || p.expired(now, grace)
}

// prune forgets the promises that are over.
func (f *fresh) prune(now instant, grace time.Duration) {
	f.lapse(now, grace, func(abi.Digest) bool { return true })
}

// lapse is like prune for the blobs that match, and returns those whose promises it has ended.
func (f *fresh) lapse(
	now instant, grace time.Duration, match func(abi.Digest) bool,
) (ended []abi.Digest) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for d, p := range f.list {
		if p.expired(now, grace) && match(d) {
			close(p.over)
			delete(f.list, d)
			ended = append(ended, d)
		}
	}
	return ended
}

// expired reports whether both clocks went on for the whole grace.
func (p promise) expired(now instant, grace time.Duration) bool {
	return now.clock.Sub(p.given.clock) >= grace && now.logMS-p.given.logMS >= grace.Milliseconds()
}
