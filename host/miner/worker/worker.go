package worker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/registry"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/identity"
)

// Blobs is the store that inputs come from and outputs go to.
type Blobs interface {
	ReadAll(d abi.Digest, limit int64) ([]byte, error)
	// Open returns a verified blob to read from, and its size; the caller closes it.
	Open(d abi.Digest) (io.ReadCloser, int64, error)
	Put(data []byte) (abi.Digest, error)
}

// Variants gives the compiled Plan of a module and public arguments.
type Variants interface {
	Variant(
		ctx context.Context, module abi.Digest, args abi.Args, plan abi.Digest,
	) (*registry.Variant, error)
}

// Engines says which engine serves a parameter set: always the same one, because Plans and keys of
// one run have to meet in it.
type Engines interface {
	For(ctx context.Context, p *fhe.Params) (fhe.Engine, error)
}

// A KeyCache returns the loaded key set with a digest, and calls load if it has none. load also
// returns the size of the keys in memory.
type KeyCache func(
	ctx context.Context, digest abi.Digest, load func(context.Context) (fhe.LoadedKeys, int64, error),
) (fhe.LoadedKeys, error)

// Config configures a [Worker]. All fields but KeyCache are required.
type Config struct {
	Blobs    Blobs
	Variants Variants
	Engines  Engines
	// Now is the clock for timings.
	Now func() time.Time
	// PlanBytesMax and KeyBytesMax bound the loaded Plans and key sets that are kept. A key
	// set whose blob alone is larger than KeyBytesMax is refused.
	PlanBytesMax, KeyBytesMax int64
	// KeyCache, if not nil, replaces the worker's own cache of key sets. All Plans of the worker must
	// then have the same parameters.
	KeyCache KeyCache
}

// Worker runs tasks. It is safe for concurrent use.
type Worker struct {
	cfg   Config
	plans *registry.Cache[abi.Digest, fhe.LoadedPlan]
	keys  *registry.Cache[keyID, *usedKeys]
	// proofs has the size of proofs of a Plan.
	proofs *registry.Cache[abi.Digest, int64]
	// systems are those of the Plans that were proved last.
	systems identity.Systems
	parsed  parsed
}

// keyID names a loaded key set: the same bytes under other parameters are something else.
type keyID struct {
	digest abi.Digest
	params string
}

// usedKeys is a loaded key set, with the digest of the last Plan that used it.
type usedKeys struct {
	keys     fhe.LoadedKeys
	lastPlan atomic.Value
}

// New returns a Worker with empty caches.
func New(cfg Config) *Worker {
	// Plans and keys for bootstrapping take too long to load for every task.
	deepPlan := func(_ abi.Digest, p fhe.LoadedPlan) bool { return p.Plan().Params.Bootstraps() }
	deepKeys := func(id keyID, _ *usedKeys) bool {
		p, err := fhe.ParamsByName(id.params)
		return err == nil && p.Bootstraps()
	}
	return &Worker{
		cfg:    cfg,
		plans:  registry.NewCache[abi.Digest, fhe.LoadedPlan](cfg.PlanBytesMax).KeepNewest(deepPlan),
		keys:   registry.NewCache[keyID, *usedKeys](cfg.KeyBytesMax).KeepNewest(deepKeys),
		proofs: registry.NewCache[abi.Digest, int64](roomPlans),
	}
}

// Shrink evicts some loaded Plans and keys, and reports whether there were any.
func (w *Worker) Shrink() bool {
	plans, keys := w.plans.Shrink(), w.keys.Shrink()
	return plans || keys
}

// Expire evicts the loaded Plans and keys that have not been used since its previous call.
func (w *Worker) Expire() {
	w.plans.Expire(nil)
	w.keys.Expire(nil)
}

// Forget frees a loaded Plan, the data for its proofs, and the key sets that it was the last to
// use. Tasks that are running keep what they use.
func (w *Worker) Forget(plan abi.Digest) {
	w.plans.Remove(plan)
	w.systems.Forget(plan)
	w.keys.RemoveFunc(func(_ keyID, k *usedKeys) bool { return k.lastPlan.Load() == plan })
}

// Bytes returns the memory of the cached Plans and that of the cached keys.
func (w *Worker) Bytes() (plans, keys int64) { return w.plans.Bytes(), w.keys.Bytes() }

// Task describes a task to a worker.
type Task struct {
	Module abi.Digest
	Args   abi.Args
	// Program and Plan are the registered digests.
	Program, Plan abi.Digest
	// Inputs are in any order.
	Inputs []attest.NamedDigest
	// KeySet is zero if the task names none.
	KeySet abi.Digest
	// Enclosed are the inputs that are not stored yet, by their digests.
	Enclosed map[abi.Digest]blob.Summed
	// Executed, if not nil, is called when the run needs the processor no longer, only the disk.
	Executed func()
}

// Output is a stored result.
type Output struct {
	Name   string
	Digest abi.Digest
	Bytes  int64
}

// Timings are the times of a run's phases.
type Timings struct {
	Infer, Load, Fetch, Execute, Store time.Duration
}

// Result is the result of a run.
type Result struct {
	// Outputs are in the Plan's order.
	Outputs []Output
	// Engine is the name of the engine that executed the Plan.
	Engine  string
	Timings Timings
	// Steps is the number of steps of the Plan.
	Steps int
	// Gas is the task's cost; see [registry.Variant].
	Gas uint64
}

// Run executes a task. An error is a [*Error].
func (w *Worker) Run(ctx context.Context, t Task) (Result, error) {
	r, err := w.run(ctx, t, w.cfg.Blobs.Put)
	if err != nil {
		return Result{}, classify(ctx, err)
	}
	return r, nil
}

// Rerun executes a task and returns the digests of its outputs, which it does not store. An error
// is a [*Error].
func (w *Worker) Rerun(ctx context.Context, t Task) ([]attest.NamedDigest, error) {
	r, err := w.run(ctx, t, func(data []byte) (abi.Digest, error) { return abi.SumDigest(data), nil })
	if err != nil {
		return nil, classify(ctx, err)
	}
	digests := make([]attest.NamedDigest, len(r.Outputs))
	for i, o := range r.Outputs {
		digests[i] = attest.NamedDigest{Name: o.Name, Digest: o.Digest}
	}
	return digests, nil
}

// putFunc takes an encoded output and returns its digest.
type putFunc func(data []byte) (abi.Digest, error)

func (w *Worker) run(ctx context.Context, t Task, put putFunc) (Result, error) {
	r := Result{}
	watch := stopwatch{now: w.cfg.Now, last: w.cfg.Now()}
	v, err := w.variant(ctx, t)
	if err != nil {
		return Result{}, err
	}
	watch.lap(&r.Timings.Infer)
	engine, err := w.engine(ctx, v.Compiled.Plan.Params)
	if err != nil {
		return Result{}, err
	}
	r.Engine = engine.Name()
	plan, err := w.loadPlan(ctx, v)
	if err != nil {
		return Result{}, err
	}
	keys, err := w.loadKeys(ctx, v, t.KeySet)
	if err != nil {
		return Result{}, err
	}
	watch.lap(&r.Timings.Load)
	inputs := w.parsed.take(parsedKey(t))
	if inputs == nil {
		if inputs, err = w.inputs(v.Compiled.Plan, t); err != nil {
			return Result{}, err
		}
	}
	watch.lap(&r.Timings.Fetch)
	outputs, err := fhe.Execute(ctx, plan, keys, inputs, fhe.RunOptions{})
	if err != nil {
		return Result{}, engineFailure(ctx, "execute", err)
	}
	watch.lap(&r.Timings.Execute)
	if t.Executed != nil {
		t.Executed()
	}
	r.Outputs, err = putOutputs(v.Compiled.Plan, outputs, put)
	watch.lap(&r.Timings.Store)
	r.Steps, r.Gas = len(v.Compiled.Plan.Steps), v.Gas
	return r, err
}

// Prepare makes the checks that need no run: the registered digests, the inputs' names,
// sizes and metadata, and that the key set has every key. It leaves Plan and keys loaded,
// and the inputs for a moment. An error is a [*Error].
func (w *Worker) Prepare(ctx context.Context, t Task) error {
	v, err := w.variant(ctx, t)
	if err != nil {
		return classify(ctx, err)
	}
	inputs, err := w.inputs(v.Compiled.Plan, t)
	if err != nil {
		return classify(ctx, err)
	}
	if _, err := w.loadKeys(ctx, v, t.KeySet); err != nil {
		return classify(ctx, err)
	}
	w.parsed.keep(parsedKey(t), inputs)
	return nil
}

// variant returns the compiled Plan, after its digests were compared with the registered
// ones: something is damaged if they differ.
func (w *Worker) variant(ctx context.Context, t Task) (*registry.Variant, error) {
	v, err := w.cfg.Variants.Variant(ctx, t.Module, t.Args, t.Plan)
	if err != nil {
		return nil, err
	}
	if v.ProgramDigest != t.Program || v.PlanDigest != t.Plan {
		return nil, &Error{Cause: CauseProgram, Retryable: true, Err: fmt.Errorf(
			"the module records Program %s with Plan %s, but %s and %s are registered",
			v.ProgramDigest.Short(), v.PlanDigest.Short(), t.Program.Short(), t.Plan.Short())}
	}
	return v, nil
}

// engine returns the one that serves a parameter set.
func (w *Worker) engine(ctx context.Context, p *fhe.Params) (fhe.Engine, error) {
	e, err := w.cfg.Engines.For(ctx, p)
	if err != nil {
		return nil, engineFailure(ctx, "choose an engine", err)
	}
	return e, nil
}

func (w *Worker) loadPlan(ctx context.Context, v *registry.Variant) (fhe.LoadedPlan, error) {
	return w.plans.Get(ctx, v.PlanDigest, func(ctx context.Context) (fhe.LoadedPlan, int64, error) {
		engine, err := w.engine(ctx, v.Compiled.Plan.Params)
		if err != nil {
			return nil, 0, err
		}
		plan, err := engine.LoadPlan(ctx, v.Compiled)
		if err != nil {
			return nil, 0, engineFailure(ctx, "load plan", err)
		}
		return plan, plan.Bytes(), nil
	})
}

// loadKeys returns the task's keys, all that the Plan needs among them; nil if the Plan
// needs none.
func (w *Worker) loadKeys(
	ctx context.Context, v *registry.Variant, digest abi.Digest,
) (fhe.LoadedKeys, error) {
	need := v.Compiled.Plan.KeyNeed()
	if need.IsEmpty() {
		return nil, nil //nolint:nilnil // fhe.Execute takes nil for a Plan without keys
	}
	if digest.IsZero() {
		return nil, badInput("key_set", fmt.Errorf("%w: the Plan needs %v", fhe.ErrMissingKey, need))
	}
	keys, err := w.cachedKeys(ctx, v, digest)
	if err != nil {
		return nil, err
	}
	if missing := keys.Missing(need); !missing.IsEmpty() {
		return nil, badInput("key_set", fmt.Errorf("%w: %v", fhe.ErrMissingKey, missing))
	}
	return keys, nil
}

func (w *Worker) cachedKeys(
	ctx context.Context, v *registry.Variant, digest abi.Digest,
) (fhe.LoadedKeys, error) {
	params := v.Compiled.Plan.Params
	load := func(ctx context.Context) (fhe.LoadedKeys, int64, error) {
		return w.readKeys(ctx, params, digest)
	}
	if w.cfg.KeyCache != nil {
		return w.cfg.KeyCache(ctx, digest, load)
	}

	used, err := w.keys.Get(ctx, keyID{digest, params.Name()},
		func(ctx context.Context) (*usedKeys, int64, error) {
			keys, bytes, err := load(ctx)
			return &usedKeys{keys: keys}, bytes, err
		})
	if err != nil {
		return nil, err
	}

	used.lastPlan.Store(v.PlanDigest)
	return used.keys, nil
}

func (w *Worker) readKeys(
	ctx context.Context, params *fhe.Params, digest abi.Digest,
) (fhe.LoadedKeys, int64, error) {
	r, size, err := w.cfg.Blobs.Open(digest)
	if err != nil {
		return nil, 0, fmt.Errorf("read key set: %w", err)
	}
	if size > w.cfg.KeyBytesMax {
		return nil, 0, errors.Join(&Error{
			Cause: CauseResource, Field: "key_set",
			Err: fmt.Errorf("it has %d bytes, the node's limit is %d", size, w.cfg.KeyBytesMax),
		}, r.Close())
	}
	set, err := fhe.ReadKeySet(r, params)
	if err := errors.Join(err, r.Close()); err != nil {
		return nil, 0, badInput("key_set", err)
	}
	engine, err := w.engine(ctx, params)
	if err != nil {
		return nil, 0, err
	}
	keys, err := engine.LoadKeys(ctx, set)
	if err != nil {
		return nil, 0, engineFailure(ctx, "load keys", err)
	}
	return keys, keys.Bytes(), nil
}

// inputs reads the ciphertexts of all of the Plan's inputs, in the Plan's order.
func (w *Worker) inputs(plan *fhe.Plan, t Task) ([]fhe.Ciphertext, error) {
	blobs := t.Inputs
	for _, b := range blobs {
		if !slices.ContainsFunc(plan.Inputs, func(in fhe.PlanInput) bool { return in.Name == b.Name }) {
			return nil, badInput("inputs."+b.Name, fmt.Errorf("%w: the Plan has no such input",
				fhe.ErrOperand))
		}
	}
	var all []fhe.Ciphertext
	for _, in := range plan.Inputs {
		i := slices.IndexFunc(blobs, func(b attest.NamedDigest) bool { return b.Name == in.Name })
		if i < 0 {
			return nil, badInput("inputs."+in.Name, fmt.Errorf("%w: the input is missing",
				fhe.ErrOperand))
		}
		cts, err := w.input(plan.Params, in, blobs[i].Digest, t.Enclosed[blobs[i].Digest].Data())
		if err != nil {
			return nil, err
		}
		all = append(all, cts...)
	}
	return all, nil
}

// input reads one input: from data, or from the store if that is nil.
func (w *Worker) input(
	params *fhe.Params, in fhe.PlanInput, digest abi.Digest, data []byte,
) ([]fhe.Ciphertext, error) {
	if data == nil {
		limit := fhe.CiphertextBytes(params, in.Packing, in.Length, in.Level, false)
		var err error
		if data, err = w.cfg.Blobs.ReadAll(digest, limit); err != nil {
			return nil, w.inputError(in.Name, err)
		}
	}
	cts, err := fhe.ParseInput(params, in, data)
	if err != nil {
		return nil, badInput("inputs."+in.Name, err)
	}
	return cts, nil
}

// putOutputs encodes the outputs and passes each to put.
func putOutputs(plan *fhe.Plan, cts []fhe.Ciphertext, put putFunc) ([]Output, error) {
	out := make([]Output, len(cts))
	for i, ct := range cts {
		data, err := fhe.EncodeCiphertexts(plan.Params, []fhe.Ciphertext{ct})
		if err != nil {
			return nil, &Error{Cause: CauseEngine, Err: fmt.Errorf("encode output: %w", err)}
		}
		d, err := put(data)
		if err != nil {
			return nil, fmt.Errorf("store output: %w", err)
		}
		out[i] = Output{Name: plan.Outputs[i].Name, Digest: d, Bytes: int64(len(data))}
	}
	return out, nil
}

// stopwatch measures consecutive phases.
type stopwatch struct {
	now  func() time.Time
	last time.Time
}

func (s *stopwatch) lap(phase *time.Duration) {
	t := s.now()
	*phase += t.Sub(s.last)
	s.last = t
}
