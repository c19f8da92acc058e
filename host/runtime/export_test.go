package runtime

import (
	"context"

	"github.com/tetratelabs/wazero/api"
)

// MemoryAfter calls run with a module that gets its gas in slices of this size. It returns the
// memory that the guest has left, or nil if the guest has not begun.
func (m *Module) MemoryAfter(ctx context.Context, slice uint64, run func(*Module)) []byte {
	series := m.BeginSeries()
	defer series.EndSeries(ctx)

	// A series may release its instance before the run returns.
	var memory api.Memory
	run(series.Supervised(func(uint64) (uint64, error) {
		memory = series.series.instance.memory
		return slice, nil
	}))
	if memory == nil {
		return nil
	}

	content, _ := memory.Read(0, memory.Size())
	return content
}

// Untrack makes the runtime restore memories as it does on systems that report no written pages.
func (r *Runtime) Untrack() { r.untracked = true }
