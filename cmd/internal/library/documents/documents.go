package documents

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"github.com/klippa-app/go-pdfium"
	pdferrors "github.com/klippa-app/go-pdfium/errors"
	"github.com/klippa-app/go-pdfium/webassembly"
	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"

	"github.com/cerberus-host/cerberus/library/extract"
)

// Limits of one PDF file.
const (
	memoryBytesMax = 256 << 20
	pageTimeout    = 20 * time.Second
	fileTimeout    = 10 * time.Minute
	pagesMax       = 20_000
	pageCharsMax   = 200_000
	fileCharsMax   = 32 << 20
	fileLinesMax   = 1 << 20
)

// Read is [extract.ReadWith] with support for PDF.
func Read(ctx context.Context, from []string, o extract.Options) (*extract.Found, error) {
	e := &engine{memoryBytes: memoryBytesMax, pageTimeout: pageTimeout}
	defer e.close()
	o.PDF = e.read
	return extract.ReadWith(ctx, from, o)
}

// Extensions returns the file name extensions that [Read] supports, such as ".pdf".
func Extensions() []string { return append([]string{".pdf"}, extract.Extensions()...) }

// engine runs PDFium for one file at a time. It starts with the first file.
type engine struct {
	memoryBytes uint32
	pageTimeout time.Duration
	// interpret skips the compilation, which takes seconds unless it is cached.
	interpret bool

	cache wazero.CompilationCache
	pool  pdfium.Pool
	// interrupt stops the running instance, and makes the pool unusable.
	interrupt context.CancelFunc
}

// start loads PDFium. Its machine code is cached in the user's cache directory, if that works.
func (e *engine) start() error {
	if e.cache != nil {
		return e.load()
	}
	if dir, err := os.UserCacheDir(); err == nil && !e.interpret {
		dir = filepath.Join(dir, "cerberus", "pdfium")
		if e.cache, err = wazero.NewCompilationCacheWithDir(dir); err == nil {
			if e.load() == nil {
				return nil
			}
			e.close()
			_ = os.RemoveAll(dir) // it may be corrupt
		}
	}
	e.cache = wazero.NewCompilationCache()
	return e.load()
}

func (e *engine) load() error {
	const wasmPageBytes = 64 << 10
	config := wazero.NewRuntimeConfig()
	if e.interpret {
		config = wazero.NewRuntimeConfigInterpreter()
	}
	ctx, cancel := context.WithCancel(context.Background())
	ctx = experimental.WithMemoryAllocator(ctx, experimental.MemoryAllocatorFunc(
		func(_, limit uint64) experimental.LinearMemory { return &memory{limit: limit} }))
	pool, err := webassembly.Init(webassembly.Config{
		Context: experimental.WithCompilationWorkers(ctx, runtime.GOMAXPROCS(0)),
		// Without an FSConfig, the whole file system would be mounted.
		FSConfig: wazero.NewFSConfig(), Stdout: io.Discard, Stderr: io.Discard, MaxTotal: 1,
		RuntimeConfig: config.WithCompilationCache(e.cache).WithCloseOnContextDone(true).
			WithMemoryLimitPages(e.memoryBytes / wasmPageBytes).
			WithCoreFeatures(api.CoreFeaturesV2 | experimental.CoreFeaturesExceptionHandling),
	})
	if err != nil {
		cancel()
		return fmt.Errorf("start the PDF reader: %w", err)
	}
	e.pool, e.interrupt = pool, cancel
	return nil
}

// memory is the memory of an instance. It grows to its limit in one step, because every step
// leaves a copy for the garbage collector.
type memory struct {
	data  []byte
	limit uint64
}

// Reallocate implements [experimental.LinearMemory].
func (m *memory) Reallocate(size uint64) []byte {
	if size > uint64(cap(m.data)) {
		capacity := m.limit
		if m.data == nil {
			capacity = min(2*size, m.limit)
		}
		m.data = append(make([]byte, 0, capacity), m.data...)
	}
	m.data = m.data[:size]
	return m.data
}

// Free implements [experimental.LinearMemory]. The garbage collector frees the memory.
func (*memory) Free() {}

// stop discards the pool, and keeps the compiled code.
func (e *engine) stop() {
	if e.pool != nil {
		e.interrupt()
		_ = e.pool.Close()
		e.pool = nil
	}
}

func (e *engine) close() {
	e.stop()
	if e.cache != nil {
		_ = e.cache.Close(context.Background())
	}
}

// read extracts the text of a PDF file.
func (e *engine) read(ctx context.Context, raw []byte) (*extract.Paged, error) {
	if !bytes.Contains(raw, []byte("%PDF")) || !bytes.Contains(raw, []byte("obj")) {
		return nil, explain(pdferrors.ErrFormat)
	}
	if e.pool == nil {
		if err := e.start(); err != nil {
			return nil, err
		}
	}
	instance, err := e.pool.GetInstanceWithContext(ctx)
	if err != nil {
		return nil, fmt.Errorf("start the PDF reader: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, fileTimeout)
	defer cancel()
	watchdog := time.AfterFunc(e.pageTimeout, cancel)
	defer watchdog.Stop()
	disarm := context.AfterFunc(ctx, e.interrupt)
	f := &file{pdf: instance, logos: map[box]bool{}}
	err = f.read(raw, func() { watchdog.Reset(e.pageTimeout) })
	if !disarm() {
		e.stop()
		return nil, skip(extract.CodeTooLarge, "reading it takes too long: divide it")
	}
	// Kill frees the instance without running more of its code.
	if instance.Kill() != nil {
		e.stop()
	}
	if err != nil {
		return nil, explain(err)
	}
	return f.paged()
}

func skip(code, reason string) error { return &extract.SkipError{Code: code, Reason: reason} }

var errTooLarge = skip(extract.CodeTooLarge, "it has too many pages or too much text: divide it")

// explain turns an error of PDFium into the reason for skipping a file.
func explain(err error) error {
	switch {
	case errors.Is(err, errTooLarge):
		return err
	case errors.Is(err, pdferrors.ErrPassword), errors.Is(err, pdferrors.ErrSecurity):
		return skip(extract.CodeEncrypted, "it is encrypted: save a copy without a password")
	case errors.Is(err, pdferrors.ErrFormat), errors.Is(err, pdferrors.ErrFile):
		return skip(extract.CodeDamaged, "it is damaged, or not a PDF file: export it again")
	}
	// PDFium aborts when it runs out of memory.
	return skip(extract.CodeDamaged, fmt.Sprintf(
		"it is damaged, or needs more than %d MiB of memory: export it again", memoryBytesMax>>20))
}
