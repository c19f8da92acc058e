package cuda

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// Engine is an [fhe.Engine] that delegates to cerberus-gpu, with one process for each GPU of the
// machine. A run goes to the GPU with the fewest runs. It is safe for concurrent use. Loaded Plans
// and keys also stay in the node's memory, so that they can be sent to any process that lacks them,
// including a restarted one.
type Engine struct {
	options Options

	mu     sync.Mutex
	seats  []*seat
	closed bool
}

// seat is a GPU with the program that has it. The engine's lock guards it.
type seat struct {
	engine  *Engine
	number  int
	program *program
	// failures counts those since the last success, runs those that are under way.
	failures, runs int
}

// Start starts the engine processes and returns the engine. It returns [fhe.ErrDevice] if the
// binary is missing or cannot use the first GPU.
func Start(ctx context.Context, o Options) (*Engine, error) {
	o, err := o.complete()
	if err != nil {
		return nil, err
	}
	first, err := startProgram(ctx, o, 0)
	if err != nil {
		return nil, err
	}
	e := &Engine{options: o}
	e.seats = append(e.seats, &seat{engine: e, program: first})
	for number := 1; number < min(first.devices, devicesMax); number++ {
		// One that is too old or taken is left out; its program said why.
		if p, err := startProgram(ctx, o, number); err == nil {
			e.seats = append(e.seats, &seat{engine: e, number: number, program: p})
		}
	}
	return e, nil
}

// devicesMax bounds the programs of a node.
const devicesMax = 64

// Close ends the programs. Runs that they have fail.
func (e *Engine) Close() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.closed = true
	for _, s := range e.seats {
		s.program.kill()
	}
	return nil
}

// Devices returns the names of the devices.
func (e *Engine) Devices() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	names := make([]string, len(e.seats))
	for i, s := range e.seats {
		names[i] = s.program.device
	}
	return names
}

// Name implements [fhe.Engine].
func (e *Engine) Name() string { return Name }

// Supports implements [fhe.Engine]: sets without a name cannot be told to the program, which may
// still refuse a Plan or a key set.
func (e *Engine) Supports(p *fhe.Params) error {
	if p == nil {
		return fmt.Errorf("%w: none given", fhe.ErrParams)
	}
	if known, err := fhe.ParamsByName(p.Name()); err != nil || !known.Equal(p) {
		return fmt.Errorf("%w: %s is not a named parameter set", fhe.ErrUnsupported, p)
	}
	return nil
}

// take returns the usable seat with the fewest runs, until done is called.
func (e *Engine) take() (s *seat, done func(), err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, other := range e.seats {
		if other.failures < e.options.FailuresMax && (s == nil || other.runs < s.runs) {
			s = other
		}
	}
	if s == nil || e.closed {
		return nil, nil, fmt.Errorf("%w: cerberus-gpu failed %d times in a row and will not be restarted",
			fhe.ErrDevice, e.options.FailuresMax)
	}
	s.runs++
	return s, func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		s.runs--
	}, nil
}

// running returns the program of a seat, which it starts again if it ended.
func (s *seat) running(ctx context.Context) (*program, error) {
	s.engine.mu.Lock()
	defer s.engine.mu.Unlock()
	select {
	case <-s.program.ended:
	default:
		return s.program, nil
	}
	if s.engine.closed {
		return nil, fmt.Errorf("%w: the engine is closed", fhe.ErrDevice)
	}
	p, err := startProgram(ctx, s.engine.options, s.number)
	if err != nil {
		if ctx.Err() == nil {
			s.failures++
		}
		return nil, err
	}
	s.program = p
	return p, nil
}

// ask asks the program and turns a failure into an error. A program whose device failed is ended,
// because the driver does not recover from that.
func (s *seat) ask(ctx context.Context, m message, with *memory, take func(answer) error) (
	message, error,
) {
	p, err := s.running(ctx)
	if err != nil {
		return message{}, err
	}
	a, err := p.ask(ctx, s.engine.options.Patience, m, with, take)
	if err == nil && a.kind == tellFailed {
		err = a.err()
	}
	s.engine.mu.Lock()
	defer s.engine.mu.Unlock()
	switch {
	case err == nil:
		s.failures = 0
	case errors.Is(err, fhe.ErrDevice) && !errors.Is(err, fhe.ErrDeviceMemory):
		// Others may have met the same failure.
		if !p.blamed {
			p.blamed = true
			s.failures++
			p.kill()
		}
	}
	return a, err
}

// loadedPlan is a Plan that the program has or gets when it is needed.
type loadedPlan struct {
	engine   *Engine
	compiled *fhe.Compiled
	digest   abi.Digest
}

// loadedKeys is a key set that the program has or gets when it is needed.
type loadedKeys struct {
	engine *Engine
	set    *fhe.KeySet
	digest abi.Digest
}

// LoadPlan implements [fhe.Engine].
func (e *Engine) LoadPlan(ctx context.Context, c *fhe.Compiled) (fhe.LoadedPlan, error) {
	if c == nil || c.Plan == nil {
		return nil, fmt.Errorf("%w: none given", fhe.ErrPlan)
	}
	if err := e.Supports(c.Plan.Params); err != nil {
		return nil, err
	}
	if err := c.Plan.Check(); err != nil {
		return nil, err
	}
	if err := c.CheckConstants(); err != nil {
		return nil, err
	}
	s, done, err := e.take()
	if err != nil {
		return nil, err
	}
	defer done()
	l := &loadedPlan{engine: e, compiled: c, digest: c.Plan.Digest()}
	if err := l.send(ctx, s); err != nil {
		return nil, err
	}
	return l, nil
}

// send gives a program the Plan.
func (l *loadedPlan) send(ctx context.Context, to *seat) error {
	m, err := planMemory(l.compiled)
	if err != nil {
		return err
	}
	defer m.close()
	_, err = to.ask(ctx, message{kind: askPlan, plan: l.digest}, m, nil)
	return err
}

// LoadKeys implements [fhe.Engine].
func (e *Engine) LoadKeys(ctx context.Context, k *fhe.KeySet) (fhe.LoadedKeys, error) {
	if err := k.Check(); err != nil {
		return nil, fmt.Errorf("load keys: %w", err)
	}
	if err := e.Supports(k.Params); err != nil {
		return nil, err
	}
	s, done, err := e.take()
	if err != nil {
		return nil, err
	}
	defer done()
	l := &loadedKeys{engine: e, set: k}
	if err := l.send(ctx, s); err != nil {
		return nil, err
	}
	return l, nil
}

func (l *loadedKeys) send(ctx context.Context, to *seat) error {
	m, err := keysMemory(l.set)
	if err != nil {
		return err
	}
	defer m.close()
	if l.digest == (abi.Digest{}) {
		l.digest = keysDigest(l.set.Params, m)
	}
	_, err = to.ask(ctx, message{
		kind: askKeys, keys: l.digest, text: l.set.Params.Name(),
	}, m, nil)
	return err
}

// Missing implements [fhe.LoadedKeys].
func (l *loadedKeys) Missing(need fhe.KeyNeed) fhe.KeyNeed { return l.set.Missing(need) }

// Bytes implements [fhe.LoadedKeys]: it is the memory of the node that the key set keeps.
func (l *loadedKeys) Bytes() int64 {
	return int64(len(l.set.Keys)*keyWords(l.set.Params, l.set.Level())) * wordBytes
}

// Plan implements [fhe.LoadedPlan].
func (l *loadedPlan) Plan() *fhe.Plan { return l.compiled.Plan }

// Bytes implements [fhe.LoadedPlan]: it is the memory of the node that the constants keep.
func (l *loadedPlan) Bytes() int64 { return int64(constantWords(l.compiled.Plan)) * wordBytes }

// keysFor returns the keys of a run, or why they cannot be used.
func (l *loadedPlan) keysFor(keys fhe.LoadedKeys) (*loadedKeys, error) {
	need := l.Plan().KeyNeed()
	if need.IsEmpty() {
		return nil, nil //nolint:nilnil // a run without keys
	}
	if keys == nil {
		return nil, fmt.Errorf("%w: no keys given", fhe.ErrMissingKey)
	}
	k, ok := keys.(*loadedKeys)
	if !ok || k.engine != l.engine {
		return nil, fmt.Errorf("%w: load the key set with this engine", fhe.ErrForeign)
	}
	if !k.set.Params.Equal(l.Plan().Params) {
		return nil, fmt.Errorf("%w: keys are for %s, the plan is for %s", fhe.ErrParams, k.set.Params,
			l.Plan().Params)
	}
	if missing := k.Missing(need); !missing.IsEmpty() {
		return nil, fmt.Errorf("%w: %v", fhe.ErrMissingKey, missing)
	}
	return k, nil
}

// triesMax is how often a run is asked for: Plan and keys may each be missing, more than once if
// the device has little memory.
const triesMax = 6

// Run implements [fhe.LoadedPlan]. Progress is told when the program is done.
func (l *loadedPlan) Run(ctx context.Context, keys fhe.LoadedKeys, inputs []fhe.Ciphertext,
	opts fhe.RunOptions,
) ([]fhe.Ciphertext, error) {
	k, err := l.keysFor(keys)
	if err != nil {
		return nil, err
	}
	if err := l.Plan().CheckShapes(inputs); err != nil {
		return nil, err
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	m, err := newMemory(runWords(l.Plan()))
	if err != nil {
		return nil, err
	}
	defer m.close()
	shared, err := readRun(m, l.Plan())
	if err != nil {
		return nil, err
	}
	copyPolys(shared.inputs, inputs)
	if err := l.run(ctx, k, m, opts); err != nil {
		return nil, err
	}
	out := make([]fhe.Ciphertext, len(shared.results))
	for i, r := range shared.results {
		out[i] = r
		out[i].C = [2]fhe.Poly{r.C[0].Clone(), r.C[1].Clone()}
	}
	for i := range l.Plan().Steps {
		if opts.Progress != nil {
			opts.Progress(i + 1)
		}
	}
	return out, nil
}

// run has a program run the Plan in the memory, and gives it what it lacks.
func (l *loadedPlan) run(
	ctx context.Context, keys *loadedKeys, m *memory, opts fhe.RunOptions,
) error {
	question := message{kind: askRun, plan: l.digest, record: opts.Recorder != nil}
	if keys != nil {
		question.keys = keys.digest
	}
	take := func(a answer) error {
		if opts.Recorder == nil {
			return fmt.Errorf("%w: received a wire for a run that is not recorded", errMessage)
		}
		w, err := readWire(a.message, a.with, l.Plan().Params.N())
		if err != nil {
			return err
		}
		return opts.Recorder.Record(w)
	}
	s, done, err := l.engine.take()
	if err != nil {
		return err
	}
	defer done()
	for range triesMax {
		a, err := s.ask(ctx, question, m, take)
		switch {
		case err != nil:
			return err
		case a.kind == tellDone:
			return nil
		case a.kind != tellMissing:
			return fmt.Errorf("%w: unexpected message kind %d in response to a run", errMessage, a.kind)
		case a.plan == l.digest:
			err = l.send(ctx, s)
		case keys != nil && a.keys == keys.digest:
			err = keys.send(ctx, s)
		}
		if err != nil {
			return err
		}
	}
	return fmt.Errorf("%w: the Plan and the keys do not fit together in memory", fhe.ErrDeviceMemory)
}
