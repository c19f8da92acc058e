package runtime

import (
	"context"
	"errors"

	"github.com/tetratelabs/wazero/api"

	"github.com/cerberus-host/cerberus/host/hostcall"
)

// ErrSeries is returned for the runs of a series that follow one that did not return.
var ErrSeries = errors.New("an earlier run of the series was stopped")

// series is the state of the runs that [Module.Series] allows.
type series struct {
	// entry pins the program while instance is not nil.
	entry    *entry
	instance *instance
	// gas and done describe the instance's _initialize, which counts towards every run.
	gas  int64
	done hostcall.Initialized
	// broken is set once a run has not returned, which leaves the guest's memory in any state.
	broken bool
}

// Series calls runs with a module whose runs share one instance. They must not be concurrent. The
// instance is restored or closed before Series returns, but not between the runs, which saves most
// of the time of a short run. So a run can read and change the data of the others: use Series only
// for code that is known not to.
//
// So that no run fails because of earlier ones, the instance is replaced once its memory has grown
// to half of the limit.
//
// After a trap or a stop, the remaining runs fail with [ErrSeries].
func (m *Module) Series(ctx context.Context, runs func(*Module)) {
	with := m.BeginSeries()
	defer with.EndSeries(ctx)
	runs(with)
}

// BeginSeries returns the module of a [Module.Series] that lasts until [Module.EndSeries].
func (m *Module) BeginSeries() *Module {
	with := *m
	with.series = new(series)
	return &with
}

// InSeries reports whether m is the module of a series that has neither ended nor been stopped.
func (m *Module) InSeries() bool { return m.series != nil && !m.series.broken }

// EndSeries restores or closes the instance of a series. It does nothing for another module.
func (m *Module) EndSeries(ctx context.Context) {
	if m.series != nil {
		m.releaseShared(ctx)
		m.series.broken = true
	}
}

// releaseShared restores or closes the instance of a series. A further run gets another one.
func (m *Module) releaseShared(ctx context.Context) {
	s := m.series
	if s.instance != nil {
		s.instance.entries = nil
		m.retire(ctx, s.entry, s.instance, !s.broken)
		m.runtime.cache.release(s.entry)
	}
	*s = series{broken: s.broken}
}

// halfFull reports whether the instance's memory has grown to half of its limit.
func (i *instance) halfFull() bool {
	definition := i.memory.Definition()
	limit, _ := definition.Max()
	pages := i.memory.Size() / pageBytes
	return pages > definition.Min() && pages >= limit/2
}

// hold keeps the instance of the first run, which is about to enter the guest.
func (s *series) hold(cache *compiledCache, e *entry, i *instance, c *call) {
	cache.pinAgain(e)
	i.entries = make(map[string]api.Function)
	s.entry, s.instance, s.gas, s.done = e, i, c.gauge.base, c.done
}

// resume prepares the instance for a further run.
func (s *series) resume(c *call) *instance {
	s.instance.gas.Set(0)
	c.resume(s.instance, s.gas, s.done)
	return s.instance
}
