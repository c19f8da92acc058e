package effort

import (
	"context"
	"runtime"
	"time"
)

// wasmSlowdown is the factor by which a budget grows in a browser.
const wasmSlowdown = 5

// Pad runs f and then spins until the thread has used the budget of CPU time, or the next
// multiple 2, 4, 8, … of it if f took longer. A budget of 0 pads nothing.
func Pad(ctx context.Context, begin func() Meter, budget time.Duration, f func()) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	work := begin()
	f()

	used := work.Spent(0)
	if w, ok := work.(clockWork); ok { // Its estimate needs gas, which only a guest has.
		used = w.now().Sub(w.began)
	}

	if runtime.GOARCH == "wasm" {
		budget *= wasmSlowdown
	}
	for budget > 0 && used > budget {
		budget *= 2
	}
	work.UseUp(ctx, budget)
}
