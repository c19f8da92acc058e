package runtime

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/tetratelabs/wazero/sys"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/language/graph"
)

// RunEncode runs encode on a request that was parsed with this module's manifest, and
// returns the input vectors: all inputs of the manifest for these public arguments, each in
// its length, every element finite and within the input's bound. The caller owns them. An
// error is a [*RunError], here and below, or [ErrClosed] or the context's error if the run
// did not begin.
func (m *Module) RunEncode(
	ctx context.Context, args abi.Args, req *hostcall.Request,
) (map[string][]float64, error) {
	run, err := hostcall.NewEncode(m.admitted.Digest, m.admitted.Manifest, args, req)
	if err != nil {
		return nil, m.failed(abi.PhaseEncode, "", err)
	}
	if err := m.run(ctx, run, abi.ExportEncode); err != nil {
		return nil, err
	}
	inputs, err := run.Inputs()
	if err != nil {
		return nil, m.failedRun(run, err)
	}
	return inputs, nil
}

// RunInfer runs infer for these public arguments and returns the Program that it recorded.
// It depends on the module and the arguments alone.
func (m *Module) RunInfer(ctx context.Context, args abi.Args) (*fhe.Program, error) {
	run, err := hostcall.NewInfer(m.admitted.Digest, m.admitted.Manifest, args)
	if err != nil {
		return nil, m.failed(abi.PhaseInfer, "", err)
	}
	if err := m.run(ctx, run, abi.ExportInfer); err != nil {
		return nil, err
	}
	program, err := run.Program()
	if err != nil {
		return nil, m.failedRun(run, err)
	}
	return program, nil
}

// RunGraph runs infer of a language Brain and returns the graph that it recorded. It depends on the
// module alone.
func (m *Module) RunGraph(ctx context.Context) (*graph.Graph, error) {
	run, err := hostcall.NewInfer(m.admitted.Digest, m.admitted.Manifest, nil)
	if err != nil {
		return nil, m.failed(abi.PhaseInfer, "", err)
	}
	if err := m.run(ctx, run, abi.ExportInfer); err != nil {
		return nil, err
	}
	g, err := run.Graph()
	if err != nil {
		return nil, m.failedRun(run, err)
	}
	return g, nil
}

// WithRequest returns a copy of the module whose decode can read a request, unless that is nil.
func (m *Module) WithRequest(req *hostcall.Request) *Module {
	with := *m
	with.request = req
	return &with
}

// RunDecode runs decode on decrypted output vectors, which must be those of the manifest
// for these public arguments.
func (m *Module) RunDecode(
	ctx context.Context, args abi.Args, results map[string][]float64,
) (hostcall.Answer, error) {
	run, err := hostcall.NewDecode(m.admitted.Digest, m.admitted.Manifest, args, results)
	if err != nil {
		return hostcall.Answer{}, m.failed(abi.PhaseDecode, "", err)
	}
	return m.decode(ctx, run)
}

// RunErrors makes an error run of decode, for a manifest with answer.errors. Each number of its
// result is the largest change of that number of the answer while every element of an output moves
// within the output's radius. The label is empty if it could change. If the run fails, the answer
// has no known bound.
func (m *Module) RunErrors(
	ctx context.Context, args abi.Args, results map[string][]float64, radii map[string]float64,
) (hostcall.Answer, error) {
	run, err := hostcall.NewDecode(m.admitted.Digest, m.admitted.Manifest, args, results)
	if err == nil {
		err = run.SetRadii(radii)
	}
	if err != nil {
		return hostcall.Answer{}, m.failed(abi.PhaseDecode, "", err)
	}
	return m.decode(ctx, run)
}

func (m *Module) decode(ctx context.Context, run *hostcall.Run) (hostcall.Answer, error) {
	run.SetRequest(m.request)
	if err := m.run(ctx, run, abi.ExportDecode); err != nil {
		return hostcall.Answer{}, err
	}
	answer, err := run.Answer()
	if err != nil {
		return hostcall.Answer{}, m.failedRun(run, err)
	}
	return answer, nil
}

func (m *Module) failed(phase abi.Phase, log string, err error) error {
	return &RunError{Module: m.admitted.Digest, Phase: phase, Log: log, Err: err}
}

func (m *Module) failedRun(run *hostcall.Run, err error) error {
	log, _ := run.Log()
	return m.failed(run.Phase(), log, err)
}

// run calls one entry point and reports.
func (m *Module) run(ctx context.Context, run *hostcall.Run, export string) error {
	if m.series != nil && m.series.broken {
		return m.failed(run.Phase(), "", ErrSeries)
	}
	r := m.runtime
	e, err := r.cache.acquire(ctx, m.admitted)
	if err != nil {
		return err
	}
	defer r.cache.release(e)
	timeout, gas := m.limits(run.Phase())
	ctx, stop := context.WithTimeoutCause(ctx, timeout, timeoutError(timeout))
	defer stop()
	c := &call{run: run, gauge: gauge{look: r.look(ctx), allowance: gas}, planner: m.plannerGas > 0}
	report := Report{Module: m.admitted.Digest, Phase: run.Phase()}
	trap := m.call(context.WithValue(ctx, callKey{}, c), e, c, export, &report)
	report.HostCalls, report.Recorded = c.run.Calls(), c.run.Recorded()
	report.Log, report.LogDropped = c.run.Log()
	if err := c.outcome(trap); err != nil {
		report.Err = m.failed(run.Phase(), report.Log, err)
	}
	if r.config.Observe != nil {
		r.config.Observe(report)
	}
	if m.observe != nil {
		m.observe(report)
	}
	return report.Err
}

// look returns what tells why a guest has to stop before its gas is used up.
func (r *Runtime) look(ctx context.Context) func() error {
	return func() error {
		if err := ctx.Err(); err != nil {
			if timeout, ok := errors.AsType[timeoutError](context.Cause(ctx)); ok {
				err = timeout
			}
			return fmt.Errorf("%w: %w", ErrDeadline, err)
		}
		select {
		case <-r.closed:
			return ErrClosed
		default:
			return nil
		}
	}
}

// call runs the entry point in an instance in which nothing has run but _initialize, if the
// module has that, and the earlier runs of a series.
func (m *Module) call(
	ctx context.Context, e *entry, c *call, export string, report *Report,
) error {
	i, err := m.begin(ctx, e, c)
	if i == nil {
		return err
	}
	if s := m.series; s != nil && s.instance == nil {
		s.hold(m.runtime.cache, e, i, c)
	}
	if err == nil {
		c.gauge.grant = m.grant
		err = c.enter(ctx, i, export)
	}
	report.Gas, report.Restored, report.Initialized = c.gauge.used(), i.uses > 0, c.initialized
	report.MemoryBytes = int64(i.memory.Size())
	if m.series != nil {
		m.series.broken, m.series.done = err != nil, m.series.done.After(c.run)
		if i.halfFull() {
			m.releaseShared(ctx)
		}
	} else {
		m.retire(ctx, e, i, err == nil)
	}
	return err
}

// retire erases the data of an instance's runs, before the last of them returns. It pools the
// instance if it is reusable and can be restored.
func (m *Module) retire(ctx context.Context, e *entry, i *instance, reusable bool) {
	if reusable && i.reset(ctx, e.program) {
		m.runtime.pool.put(e.program, i)
	} else {
		i.close(ctx)
	}
}

// begin returns an instance in which _initialize has run. If there is an error, the instance is nil
// or can only be closed.
func (m *Module) begin(ctx context.Context, e *entry, c *call) (*instance, error) {
	if s := m.series; s != nil && s.instance != nil {
		return s.resume(c), nil
	}

	// If its gas would not do for _initialize, the run has to fail there.
	p := e.program
	s := p.snapshot.Load()
	if s == nil || s.gas > c.gauge.allowance {
		i, err := m.initialize(ctx, p, c)
		if err != nil || !m.keepsSnapshot(p, c, i) {
			return i, err
		}

		s = i.snapshot(c.gauge.base, c.done, !m.runtime.untracked)
		i.close(ctx)
		if p.snapshot.CompareAndSwap(nil, s) {
			m.runtime.cache.grow(e, int64(len(s.memory)))
		}
		s = p.snapshot.Load()
	}

	i := m.runtime.pool.get(p)
	if i == nil {
		var err error
		if i, err = p.spawn(ctx, s); err != nil {
			c.gauge.stopped = c.gauge.look() // the runtime may be closed
			return nil, err
		}
	}
	c.resume(i, s.gas, s.done)
	return i, nil
}

// initialize makes an instance from the module's data, and runs its _initialize, if it has one.
func (m *Module) initialize(ctx context.Context, p *program, c *call) (*instance, error) {
	i, err := p.instantiate(ctx)
	if err != nil {
		c.gauge.stopped = c.gauge.look() // the runtime may be closed
		return nil, err
	}
	c.gauge.global, c.initialized = i.gas, true
	if !m.admitted.Initializes {
		return i, nil
	}

	run := c.run
	c.run = hostcall.NewInitialize(m.admitted.Digest, m.admitted.Manifest)
	if err := c.enter(ctx, i, exportInitialize); err != nil {
		return i, err
	}
	if err := c.run.Err(); err != nil {
		return i, err
	}

	done := c.run.Initialized()
	c.gauge.rebase()
	c.run = run
	c.resume(i, c.gauge.base, done)
	return i, nil
}

// keepsSnapshot reports whether the state of a newly initialized instance is worth keeping.
func (m *Module) keepsSnapshot(p *program, c *call, i *instance) bool {
	// The graph of a language Brain is recorded once.
	once := c.run.Phase() == abi.PhaseInfer && m.admitted.Manifest.IsLanguage()
	return p.pooled && !once && m.runtime.config.PoolBytesMax > 0 &&
		i.memory.Size() <= snapshotBytesMax
}

// Prepare runs _initialize unless the sandbox has a snapshot of its result, so that the next run
// does not. That run reports any error.
func (m *Module) Prepare(ctx context.Context) {
	r := m.runtime
	e, err := r.cache.acquire(ctx, m.admitted)
	if err != nil {
		return
	}
	defer r.cache.release(e)
	if !e.program.pooled || e.program.snapshot.Load() != nil {
		return
	}

	timeout, gas := m.limits(abi.PhaseEncode)
	ctx, stop := context.WithTimeout(ctx, timeout)
	defer stop()

	run := hostcall.NewInitialize(m.admitted.Digest, m.admitted.Manifest)
	c := &call{run: run, gauge: gauge{look: r.look(ctx), allowance: gas}}
	if i, _ := m.begin(context.WithValue(ctx, callKey{}, c), e, c); i != nil {
		i.close(ctx)
	}
}

// call is what host functions need to know of the run that calls them.
type call struct {
	// run is another one in _initialize than in the entry point.
	run   *hostcall.Run
	gauge gauge
	// deep says that calls were nested too deep.
	deep bool
	// done describes the instance's _initialize.
	done hostcall.Initialized
	// initialized is set if the run did not begin from a snapshot.
	initialized bool
	// planner is set for [Module.RunPlanner].
	planner bool
}

// resume begins the run in an instance whose _initialize has used that much gas.
func (c *call) resume(i *instance, gas int64, done hostcall.Initialized) {
	c.gauge.global, c.gauge.base, c.done = i.gas, gas, done
	c.run.Continue(done)
}

// callKey is where a call's context carries its *call: host functions belong to the runtime,
// not to an instance.
type callKey struct{}

// enter calls an export. Its error is why the guest did not return, or that it returned with
// more gas used than it may use.
func (c *call) enter(ctx context.Context, i *instance, export string) error {
	if err := c.gauge.look(); err != nil {
		c.gauge.stopped = err
		return err
	}
	c.run.SetMeter(&c.gauge)
	err := i.call(ctx, export)
	c.deep = err != nil && i.deep()
	c.gauge.end()
	var exit *sys.ExitError
	if c.gauge.stopped == nil && errors.As(err, &exit) {
		c.gauge.stopped = ErrClosed // nothing else closes an instance in use
	}
	if err == nil {
		err = c.gauge.stopped
	}
	return err
}

// outcome turns the end of a call into this package's errors: first what the guest was
// stopped for, of which all else may be a consequence; then what the guest reported, then a
// trap.
func (c *call) outcome(trap error) error {
	if c.gauge.stopped != nil {
		return c.gauge.stopped
	}
	if err := c.run.Err(); err != nil {
		return err
	}
	if c.deep {
		return fmt.Errorf("%w: reduce recursion, or use an explicit stack", ErrDepth)
	}
	if trap != nil {
		// What follows the first line is a trace of indices, which says nothing here.
		text, _, _ := strings.Cut(trap.Error(), "\n")
		return fmt.Errorf("%w: %s", ErrTrap, text)
	}
	return nil
}
