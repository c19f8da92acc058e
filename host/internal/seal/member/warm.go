package member

import "context"

// warm compiles the program for single rows in the background, because that takes as long as a
// dozen answers. That is the garbled program if the author consents, and otherwise the Plan for one
// row, unless it bootstraps. It compiles only if no other program would be evicted, and once for a
// record, since callers cause it for free. The first question reports any failure.
func (m *Member) warm(e *entry) {
	r := m.runner
	faces := r.facesOf(e)
	room := r.MemoryBytes - r.programs.Bytes()

	if r.checkGarbling(e) == nil {
		// The memory for garbling a row serves as an estimate of the program's.
		if int64(faces.Garbled.WorkBytes()) <= room {
			m.trialOf(e)
		}
		return
	}

	f := faces.Row
	if f == nil || f.Params.Bootstraps() || e.warmed.Load() {
		return
	}
	if f.Cost.Megabytes*1e6+f.Keys.Bytes(f.Params) <= room {
		m.runs.background(func(ctx context.Context) { m.warmRow(ctx, e) })
	}
}

// warmRow compiles the Plan for one row, unless that of another seal is being warmed.
func (m *Member) warmRow(ctx context.Context, e *entry) {
	if !m.runner.warming.CompareAndSwap(false, true) {
		return
	}
	defer m.runner.warming.Store(false)

	o, err := m.cached(e) // Loading its secret could evict another seal.
	if o == nil || err != nil {
		return
	}
	defer m.release(o)

	e.warmed.Store(true)
	if b, err := m.brainOf(ctx, o); err == nil {
		_, _ = b.planOf(rowProtocol{}).program(ctx)
	}
}
