package native

import (
	"runtime"
	"sync/atomic"
	"testing"
)

func TestFramePool(t *testing.T) {
	var p framePool
	f := new(frame)
	for range 20 {
		// This goroutine keeps its processor busy, so the other one usually runs on another.
		var done atomic.Bool
		go func() {
			p.put(f)
			done.Store(true)
		}()
		for !done.Load() {
			continue
		}
		if first, second := p.get(), p.get(); first != f || second != nil {
			t.Fatalf("got the frames %p and %p, want only %p", first, second, f)
		}
	}
	p.put(new(frame))
	for range 3 {
		runtime.GC()
	}
	if p.get() != nil {
		t.Error("an idle frame survived three collections")
	}
}
