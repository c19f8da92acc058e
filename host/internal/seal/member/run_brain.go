package member

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	goruntime "runtime"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/miner/worker"
	"github.com/cerberus-host/cerberus/host/registry"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

var (
	errFetch = errors.New("fetch a blob")
	errKeys  = errors.New("the key set is not that of the face")
	errFace  = errors.New("the face is not that of the Plan")
	errOffer = errors.New("the offer is not that of the garbled program")
)

// PublicBlobs reads the cluster's blobs. It has no method that stores one.
type PublicBlobs interface {
	ReadAll(d abi.Digest, limit int64) ([]byte, error)
	Open(d abi.Digest) (io.ReadCloser, int64, error)
}

// RunConfig holds the settings that a member needs to run sealed Brains.
type RunConfig struct {
	// Sandbox runs the module, which is public. It never sees the model.
	Sandbox *runtime.Runtime
	// Blobs has modules, key sets and inputs.
	Blobs PublicBlobs
	// Engines must compute on the CPU, or in a GPU process that serves only seals.
	Engines *fhe.Choice
	// RunBytes and AllowInsecure are those of [registry.Config].
	RunBytes      func(*fhe.Plan) (int64, error)
	AllowInsecure bool
	// MemoryBytes bounds the Plans and keys that are kept for all seals together, and the memory of
	// one run. Concurrent large runs may take SpareBytes more, and garbled calls a [GarbledShare].
	MemoryBytes, SpareBytes int64
	// DiskRoom returns an error if the node cannot store so many more bytes of blobs.
	DiskRoom func(bytes int64) error
}

// A runner compiles sealed Brains, and keeps those that were used last.
type runner struct {
	RunConfig

	now      func() time.Time
	log      *slog.Logger
	programs *registry.Cache[*compilation, any]
	// keys has the clients' loaded key sets, and keyMisses is [Stats.KeyMisses].
	keys      *registry.Cache[keyID, fhe.LoadedKeys]
	keyMisses atomic.Uint64
	// bootstraps has the calls that bootstrap. It shares its turn with the lane of blocks.
	bootstraps *lane
	// lanes has a lane for the large runs of each protocol. The map never changes.
	lanes map[protocol]*lane
	// memory is held by large runs, and runBytes is [Stats.RunBytes].
	memory   *semaphore.Weighted
	runBytes atomic.Int64
	// budget has the memory of garbled calls.
	budget *budget
	// cores is held by garbled runs, and trials by each [trial]. Both have a place for each core.
	cores  *fairSemaphore
	trials ctxmutex.Mutex
	// warming is set during [Member.warmRow].
	warming atomic.Bool
}

func newRunner(cfg RunConfig, now func() time.Time, log *slog.Logger) *runner {
	lanes := make(map[protocol]*lane)
	for _, p := range protocols() {
		lanes[p] = &lane{turn: newFairSemaphore(1, 0), runsMax: laneRunsMax}
	}

	return &runner{
		RunConfig: cfg, now: now, log: log,
		programs:   registry.NewCache[*compilation, any](cfg.MemoryBytes),
		keys:       newKeyCache(cfg.MemoryBytes),
		bootstraps: &lane{turn: lanes[blockProtocol{}].turn, runsMax: bootstrapsMax},
		lanes:      lanes,
		memory:     semaphore.NewWeighted(cfg.MemoryBytes + cfg.SpareBytes),
		budget:     newBudget(cfg.MemoryBytes/GarbledShare, cfg.MemoryBytes/GarbledAccountShare),
		cores:      newFairSemaphore(int64(goruntime.GOMAXPROCS(0)), 0),
		trials:     ctxmutex.NewCounting(goruntime.GOMAXPROCS(0)),
	}
}

// A sealedBrain is the Brain of one seal. It shares no registry or worker with the node or with
// another seal: a registry finds a model by its digest, which any module can name, and the node's
// worker stores its outputs.
type sealedBrain struct {
	runner *runner
	name   string
	module abi.Digest
	// blobs holds the module and the model.
	blobs memoryBlobs
	faces *face.Module
	// states has the result of [protocol.open] for each protocol that the module has.
	states map[protocol]io.Closer
}

// A compilation is one form of a sealed Brain, which is compiled at its first use or earlier. It is
// the key of the result in the runner's cache.
type compilation struct {
	*sealedBrain

	// failed is set when compiling has failed for a reason that a retry does not remove.
	failed atomic.Bool
}

// A sealedPlan is a Plan of a sealed Brain.
type sealedPlan struct {
	compilation

	face    *face.Face
	blinder *blind.Blinder
	// took is the duration of the latest run, if the protocol makes forecasts.
	took atomic.Int64
}

// A program is a compiled sealedPlan.
type program struct {
	variant *registry.Variant
	engine  loadedEngine
	worker  *worker.Worker
}

// open reads the module of a seal and checks its faces. It does not compile the model.
func (r *runner) open(
	ctx context.Context, record *seal.Signed, model []byte,
) (*sealedBrain, error) {
	module, err := r.Blobs.ReadAll(record.Subject, abi.ModuleBytesMax)
	if err != nil {
		return nil, api.Refuse(api.HoldersAway, "", "this member cannot read the module: %v", err)
	}

	b := &sealedBrain{
		runner: r, name: record.Name, module: record.Subject,
		blobs: memoryBlobs{record.Subject: module, abi.SumDigest(model): model},
	}
	b.faces, err = face.Read(module)
	if err == nil {
		err = b.openProtocols(model)
	}
	if err != nil {
		b.logFailure(ctx, errFace)
		return nil, errBrainFailed()
	}
	return b, nil
}

// openProtocols sets b.states. If a protocol fails, it closes the others.
func (b *sealedBrain) openProtocols(model []byte) error {
	b.states = make(map[protocol]io.Closer)
	for _, p := range protocols() {
		state, err := p.open(b, model)
		if err != nil {
			return errors.Join(err, b.Close())
		}
		if state != nil {
			b.states[p] = state
		}
	}
	return nil
}

// Close closes the states of all protocols.
func (b *sealedBrain) Close() error {
	var errs []error
	for _, state := range b.states {
		errs = append(errs, state.Close())
	}
	return errors.Join(errs...)
}

// Close drops the compiled result.
func (c *compilation) Close() error {
	c.runner.programs.Remove(c)
	return nil
}

// cached reports whether the compiled result is in memory.
func (c *compilation) cached() bool {
	_, ok := c.runner.programs.Peek(c)
	return ok
}

// compiled returns the result of c from the cache, or else from compile, which also states its
// memory. It replaces the errors of compile, because they can quote the model.
func compiled[T any](
	ctx context.Context, c *compilation, compile func(context.Context) (*T, int64, error),
) (*T, error) {
	if c.failed.Load() {
		return nil, errBrainFailed()
	}

	value, err := c.runner.programs.Get(ctx, c, func(ctx context.Context) (any, int64, error) {
		return compile(ctx)
	})
	c.runner.trimKeys()

	switch {
	case err == nil:
		result, _ := value.(*T) // A compilation has only one function.
		return result, nil
	case ctx.Err() != nil:
		return nil, fmt.Errorf("compile a sealed Brain: %w", ctx.Err())
	}

	c.failed.Store(c.logFailure(ctx, err))
	return nil, errBrainFailed()
}

// program returns the compiled Plan, from the cache or compiled now.
func (b *sealedPlan) program(ctx context.Context) (*program, error) {
	return compiled(ctx, &b.compilation, b.compile)
}

// logFailure logs the kind of a failure for the operator, and reports whether a retry would fail
// too. The text of err is dropped, because the compiler's errors can quote weights.
func (b *sealedBrain) logFailure(ctx context.Context, err error) bool {
	cause, lasting := "the module does not compile with its model", true
	switch {
	case errors.Is(err, errFace):
		cause = "the module's face is invalid or does not match its Plan"
	case errors.Is(err, errOffer):
		cause = "the module's offer of garbled rows does not match its model"
	case errors.Is(err, registry.ErrMemory):
		cause = "the Brain needs more memory; raise --seal-memory-bytes"
	case errors.Is(err, registry.ErrVersion):
		cause = "the module needs another release's compiler; upgrade this node"
	case errors.Is(err, runtime.ErrDeadline), errors.Is(err, runtime.ErrBusy),
		errors.Is(err, runtime.ErrCompile):
		cause, lasting = "the sandbox did not finish loading or running the module", false
	}
	b.runner.log.WarnContext(ctx, "cannot run a sealed Brain", "seal", b.name, "cause", cause)
	return lasting
}

// compile compiles the Plan from the secret model, loads it into an engine, and returns it with
// the memory of its constants, which the runner's cache charges for it.
//
// It uses a registry of its own, whose only blobs are this seal's module and model. In a shared
// registry, any module could name the model's digest and have it run without blinding. The
// worker's store likewise refuses to write, so no unblinded output reaches the disk. The
// compiler's version is the one that the face names, because two members must produce the same
// bytes.
//
// The client lays out its inputs and keys from the face alone, and the [blind.Blinder] takes the
// scales and positions of the scores from it. Only a member has the model, so only a member can
// check that the face describes the real Plan. Without that check, a wrong face could yield
// wrong scores that both members sign.
//
// compile returns [registry.ErrMemory] if one key set does not fit beside the constants, or if a
// run would exceed the runner's limit.
//
// The compiler's errors can quote weights, so they must reach neither a client nor the log.
// Callers go through [sealedPlan.program], which replaces them.
func (b *sealedPlan) compile(ctx context.Context) (*program, int64, error) {
	r, bootstraps := b.runner, b.face.Params.Bootstraps()
	constantsMax := r.MemoryBytes / 2
	if bootstraps { // the engine shares narrow constants instead of copying them
		constantsMax = r.MemoryBytes
	}
	v, err := registry.New(registry.Config{
		Sandbox: r.Sandbox, Blobs: b.blobs, Encoder: encode.New(), Supports: r.Engines.Supports,
		RunBytes: r.RunBytes, AllowInsecure: r.AllowInsecure, ConstantBytesMax: constantsMax,
		Versions: []squeeze.Version{squeeze.Version(b.face.Compiler)}, MemoryBytes: r.MemoryBytes,
	}).Variant(ctx, b.module, nil, abi.Digest{})
	if err != nil {
		return nil, 0, err
	}
	if b.face.Match(v.Program, v.Compiled.Plan) != nil {
		return nil, 0, errFace
	}
	engine, err := r.Engines.For(ctx, b.face.Params)
	if err != nil {
		return nil, 0, fmt.Errorf("choose an engine: %w", err)
	}
	loaded, err := engine.LoadPlan(ctx, v.Compiled)
	if err != nil {
		return nil, 0, fmt.Errorf("load the Plan: %w", err)
	}

	planBytes := v.Compiled.Plan.Cost().EncodedBytes + loaded.Bytes()
	if bootstraps {
		planBytes = max(planBytes-loaded.Bytes(), loaded.Bytes())
	}
	keyBytes := b.face.Keys.Bytes(b.face.Params)
	if planBytes+keyBytes > r.MemoryBytes || v.PeakBytes > r.MemoryBytes {
		return nil, 0, registry.ErrMemory
	}

	p := &program{variant: withoutConstants(v), engine: loadedEngine{engine, loaded}}
	p.worker = worker.New(worker.Config{
		Blobs: questionBlobs{r.Blobs, keyBytes}, Variants: p, Engines: p.engine,
		Now: r.now, KeyBytesMax: keyBytes, KeyCache: r.keyCacheFor(b.face),
	})
	return p, planBytes, nil
}

// withoutConstants returns a copy of v for runs of a loaded Plan. The engine has the constants in
// its own form, and only proofs would read the compiler's, which are as large.
func withoutConstants(v *registry.Variant) *registry.Variant {
	light := *v
	light.Compiled = &fhe.Compiled{Plan: v.Compiled.Plan, Squeezer: v.Compiled.Squeezer}
	return &light
}

// Variant implements [worker.Variants] with the program's only Plan.
func (p *program) Variant(
	context.Context, abi.Digest, abi.Args, abi.Digest,
) (*registry.Variant, error) {
	return p.variant, nil
}

// loadedEngine is an engine that has loaded the only Plan that it will run.
type loadedEngine struct {
	fhe.Engine

	plan fhe.LoadedPlan
}

// For implements [worker.Engines].
func (e loadedEngine) For(context.Context, *fhe.Params) (fhe.Engine, error) { return e, nil }

// LoadPlan implements [fhe.Engine].
func (e loadedEngine) LoadPlan(context.Context, *fhe.Compiled) (fhe.LoadedPlan, error) {
	return e.plan, nil
}

// memoryBlobs holds blobs by their digests.
type memoryBlobs map[abi.Digest][]byte

// ReadAll implements [registry.Blobs].
func (m memoryBlobs) ReadAll(d abi.Digest, limit int64) ([]byte, error) {
	data, ok := m[d]
	if !ok || int64(len(data)) > limit {
		return nil, blob.ErrUnknown
	}
	return data, nil
}

// questionBlobs gives a worker the key sets and inputs of questions, and stores nothing.
type questionBlobs struct {
	blobs       PublicBlobs
	keyBytesMax int64
}

// ReadAll implements [worker.Blobs].
func (q questionBlobs) ReadAll(d abi.Digest, limit int64) ([]byte, error) {
	data, err := q.blobs.ReadAll(d, limit)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errFetch, err)
	}
	return data, nil
}

// Open implements [worker.Blobs] for key sets.
func (q questionBlobs) Open(d abi.Digest) (io.ReadCloser, int64, error) {
	r, size, err := q.blobs.Open(d)
	if err != nil {
		return nil, 0, fmt.Errorf("%w: %w", errFetch, err)
	}
	if size > q.keyBytesMax {
		return nil, 0, errors.Join(errKeys, r.Close())
	}
	return r, size, nil
}

// Put implements [worker.Blobs] by refusing: an output that is not blinded reveals the model.
func (questionBlobs) Put([]byte) (abi.Digest, error) { return abi.Digest{}, errors.ErrUnsupported }
