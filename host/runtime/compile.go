package runtime

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	goruntime "runtime"
	"sync/atomic"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/experimental"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/admit"
	"github.com/cerberus-host/cerberus/host/admit/wasm"
)

// compileWorkersMax bounds the threads of one compilation; more than a few gain nothing.
const compileWorkersMax = 4

// nativeBytesFactor is how much larger native code is than WebAssembly, roughly; it serves
// the in-memory cache's accounts only.
const nativeBytesFactor = 4

// program is one module's compiled code with its data.
type program struct {
	*code

	// bytes counts the code in full, even if it is shared, so evicting the others never takes the
	// cache over its limit.
	bytes int64
	// data are the segments that were left out of the compiled code.
	data []segment

	// globals are the exports of the module's own mutable globals.
	globals []string
	// pooled says that instances can serve more than one run. The first one's state after
	// _initialize is then kept in snapshot.
	pooled   bool
	snapshot atomic.Pointer[snapshot]
}

// compile makes a module's program. The cache calls it for one module at a time.
func (r *Runtime) compile(ctx context.Context, m *admit.Module) (*program, error) {
	bare := *m
	var data []segment
	bare.Code, data = splitData(m.Code)

	key := codeKey(bare.Code)
	c, err := r.codes.acquire(key, func() (*code, error) { return r.compileCode(ctx, &bare, key) })
	if err != nil {
		return nil, err
	}

	p := &program{
		code: c, bytes: c.size + int64(len(m.Code)-len(bare.Code)), data: data,
		pooled: m.Initializes && m.Restorable,
	}
	for _, g := range m.Globals {
		p.globals = append(p.globals, g.Export)
		p.pooled = p.pooled && restorable(g.Type)
	}
	return p, nil
}

// compileCode takes the native code from the directory of compiled code, if it is there. Otherwise
// it compiles in a child process, if there is one, or in this process.
func (r *Runtime) compileCode(ctx context.Context, m *admit.Module, key abi.Digest) (*code, error) {
	if r.config.Interpreter {
		return r.compileHere(ctx, m, r.config)
	}
	var place cacheDir
	if r.config.CacheDir != "" {
		place = dirOf(r.config.CacheDir, key)
		if place.intact() {
			if c, err := r.compileIn(loadOnly(ctx), m, place); err == nil {
				return c, nil
			}
		}
		place.discard()
	}
	if r.config.Compiler != nil {
		return r.compileApart(ctx, m, place)
	}
	if place == "" {
		return r.compileHere(ctx, m, r.config)
	}
	// A directory that cannot be used costs time, never the module.
	stage, err := newStage(r.config.CacheDir)
	if err != nil {
		return r.compileHere(ctx, m, r.config)
	}
	defer stage.discard()
	c, err := r.compileIn(ctx, m, stage)
	if err != nil {
		return r.compileHere(ctx, m, r.config)
	}
	r.store(stage, place)
	return c, nil
}

// compileApart has a child process compile, checks what it left, loads it, and moves it to
// its place, if it has one.
func (r *Runtime) compileApart(
	ctx context.Context, m *admit.Module, place cacheDir,
) (*code, error) {
	stage, err := newStage(r.config.CacheDir)
	if err != nil && r.config.CacheDir != "" {
		stage, err = newStage("") // its disk is full, perhaps
	}
	if err != nil {
		return nil, err
	}
	defer stage.discard()
	work, err := stage.sub("work")
	if err != nil {
		return nil, err
	}
	file, err := r.compileChild(ctx, m, string(work))
	if errors.Is(err, errNoCompiler) {
		slow := r.config
		slow.Interpreter = true
		return r.compileHere(ctx, m, slow)
	}
	if err != nil {
		return nil, err
	}
	// The child could write where it worked. What was checked is written anew and elsewhere.
	checked, err := newStage(filepath.Dir(string(stage)))
	if err != nil {
		return nil, err
	}
	defer checked.discard()
	if err := checked.put(file); err != nil {
		return nil, err
	}
	c, err := r.compileIn(loadOnly(ctx), m, checked)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCompileCrash, err)
	}
	c.size = int64(len(file.content) + len(m.Code))
	if place != "" {
		r.store(checked, place)
	}
	return c, nil
}

// compileIn compiles with a directory that the runtime looks into first, and writes to
// afterwards.
func (r *Runtime) compileIn(
	ctx context.Context, m *admit.Module, dir cacheDir,
) (*code, error) {
	cache, err := wazero.NewCompilationCacheWithDir(string(dir))
	if err != nil {
		return nil, fmt.Errorf("open directory of compiled code: %w", err)
	}
	c, err := r.compileWith(ctx, m, r.config.wazeroConfig().WithCompilationCache(cache))
	if err != nil {
		_ = cache.Close(context.WithoutCancel(ctx))
		return nil, err
	}
	c.cache = cache
	return c, nil
}

// compileHere compiles in this process and in memory alone.
func (r *Runtime) compileHere(
	ctx context.Context, m *admit.Module, config Config,
) (*code, error) {
	return r.compileWith(ctx, m, config.wazeroConfig())
}

func (r *Runtime) compileWith(
	ctx context.Context, m *admit.Module, config wazero.RuntimeConfig,
) (*code, error) {
	free := context.WithoutCancel(ctx)
	rt := wazero.NewRuntimeWithConfig(free, config)
	if err := bind(free, rt, r.bindings); err != nil {
		_ = rt.Close(free)
		return nil, err
	}
	compiled, err := rt.CompileModule(withWorkers(ctx), m.Code)
	if err != nil {
		_ = rt.Close(free)
		return nil, fmt.Errorf("%w: %s: %w", ErrCompile, m.Digest.Short(), err)
	}
	return &code{runtime: rt, compiled: compiled, size: nativeBytesFactor * int64(len(m.Code))}, nil
}

// restorable tells whether a global of that type can be read and written as a number: vectors
// have too many bits, and references belong to an instance.
func restorable(t wasm.ValueType) bool {
	switch t {
	case wasm.I32, wasm.I64, wasm.F32, wasm.F64:
		return true
	default:
		return false
	}
}

// withWorkers asks for more than one thread, two at least: a single one would not look at
// the context, which loadOnly relies on.
func withWorkers(ctx context.Context) context.Context {
	workers := max(2, min(goruntime.GOMAXPROCS(0), compileWorkersMax))
	return experimental.WithCompilationWorkers(ctx, workers)
}

// loadOnly returns a context under which a module can be loaded but not compiled: compiling
// looks at its context before every function, loading never.
func loadOnly(ctx context.Context) context.Context {
	ctx, stop := context.WithCancel(ctx)
	stop()
	return ctx
}
