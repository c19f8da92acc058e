//go:build linux

package driver

import (
	"fmt"
	"sync"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/cuda/driver/internal/kernels"
	"github.com/cerberus-host/cerberus/fhe/native"
)

// Name is the word that users choose this engine by.
const Name = "cuda"

// Options configure an engine. The zero value takes the first GPU of the system's driver.
type Options struct {
	// Library is the file of the driver's library; empty means [LibraryDefault].
	Library string
	// Device is the number of the GPU.
	Device int
	// Arithmetic is the way to compute transforms; empty means the faster one.
	Arithmetic kernels.Arithmetic
	// Secret makes the engine clear device memory and pinned memory before it frees them.
	Secret bool
}

// Engine is the [fhe.Engine] for one GPU. It caches the tables of every parameter set that it has
// used. It is safe for concurrent use. Device errors wrap [fhe.ErrDevice]; after any such error
// other than out of memory, the engine is unusable and the process should exit.
type Engine struct {
	device *device
	// layouts lays out Plans.
	layouts *native.Engine
	mu      sync.Mutex
	sets    []*tables
}

// Open loads the driver's library and the kernels. It returns [ErrLibrary] if there is no GPU that
// can run them.
func Open(o Options) (*Engine, error) {
	if o.Library == "" {
		o.Library = LibraryDefault
	}
	layouts, err := native.New(native.Options{})
	if err != nil {
		return nil, fmt.Errorf("CUDA engine: %w", err)
	}
	l, err := openLibrary(o.Library)
	if err != nil {
		return nil, fmt.Errorf("CUDA engine: %w", err)
	}
	d, err := openDevice(l, o.Device, o.Arithmetic)
	if err != nil {
		return nil, fmt.Errorf("CUDA engine: %w", err)
	}
	d.secret = o.Secret
	return &Engine{device: d, layouts: layouts}, nil
}

// Device returns the properties that the GPU reports.
func (e *Engine) Device() Device { return e.device.Device }

// Name implements [fhe.Engine].
func (e *Engine) Name() string { return Name }

// Supports implements [fhe.Engine]: the engine supports the same parameter sets as the native one.
func (e *Engine) Supports(p *fhe.Params) error { return e.layouts.Supports(p) }

// capacity returns the device memory that is free once all Plans and keys are closed.
func (e *Engine) capacity() int64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	bytes := e.device.MemoryBytes
	for _, t := range e.sets {
		bytes -= t.primes.bytes
		for _, r := range t.roots {
			bytes -= r.bytes
		}
	}
	return bytes
}

// set returns the tables of a parameter set.
func (e *Engine) set(p *fhe.Params) (*tables, error) {
	if err := e.Supports(p); err != nil {
		return nil, err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, t := range e.sets {
		if t.params.Equal(p) {
			return t, nil
		}
	}
	t, err := e.device.newTables(p)
	if err != nil {
		return nil, fmt.Errorf("tables of %s: %w", p, err)
	}
	e.sets = append(e.sets, t)
	return t, nil
}
