package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/experimental"
	"github.com/tetratelabs/wazero/imports/wasi_snapshot_preview1"
	"github.com/tetratelabs/wazero/sys"
)

const (
	// epoch is where the virtual clock begins, in seconds since 1970.
	epoch = 1_800_000_000
	// tick is what reading the clock costs, in nanoseconds: time never stands still.
	tick = 1000
	// guestPages bounds the memory of one run: 1 GiB.
	guestPages = 1 << 14
	// guestMemory is from where on the guest collects garbage, which costs more than memory does.
	guestMemory = "700MiB"
	// compilers is how many goroutines compile the guest.
	compilers = 2
)

// engine runs seeds. It is safe for concurrent use.
type engine struct {
	runtime wazero.Runtime
	module  wazero.CompiledModule
}

// Result is what one seed came to.
type Result struct {
	Seed uint64
	// Digest is over everything that the run told: the same seed gives the same one.
	Digest [sha256.Size]byte
	Report
}

// Report is what the guest says at its end; see there.
type Report struct {
	Failure     string            `json:"failure"`
	AtSeconds   float64           `json:"at_seconds"`
	RestSeconds float64           `json:"rest_seconds"`
	Counts      map[string]uint64 `json:"counts"`
}

// newEngine builds and compiles the guest.
func newEngine(ctx context.Context, root string) (*engine, error) {
	binary, err := buildGuest(ctx, root)
	if err != nil {
		return nil, err
	}
	config := wazero.NewRuntimeConfig().WithMemoryLimitPages(guestPages)
	if dir, err := os.UserCacheDir(); err == nil {
		cache, err := wazero.NewCompilationCacheWithDir(filepath.Join(dir, "cerberus", "simulate"))
		if err != nil {
			return nil, fmt.Errorf("open the compilation cache: %w", err)
		}
		config = config.WithCompilationCache(cache)
	}
	e := &engine{runtime: wazero.NewRuntimeWithConfig(ctx, config)}
	if _, err := wasi_snapshot_preview1.Instantiate(ctx, e.runtime); err != nil {
		return nil, fmt.Errorf("instantiate WASI: %w", err)
	}
	e.module, err = e.runtime.CompileModule(experimental.WithCompilationWorkers(ctx, compilers),
		binary)
	if err != nil {
		return nil, fmt.Errorf("compile the guest: %w", err)
	}
	return e, nil
}

// buildGuest builds the guest with the go command, whose cache makes that quick the next time.
func buildGuest(ctx context.Context, root string) (module []byte, err error) {
	dir, err := os.MkdirTemp("", "simulate")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	file := filepath.Join(dir, "guest.wasm")
	cmd := exec.CommandContext(ctx, "go", "build", "-trimpath", "-buildvcs=false",
		"-ldflags=-buildid= -s -w", "-o", file, "./test/simulate/guest")
	cmd.Dir = root
	// A compiler ends soon: it need not collect much garbage.
	cmd.Env = append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm", "CGO_ENABLED=0", "GOFLAGS=",
		"GOWORK=off", "GOGC=400")
	if out, err := cmd.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("build the guest: %w: %s", err, out)
	}
	return os.ReadFile(file)
}

// run runs one seed. The story goes to story, too, unless it is nil.
func (e *engine) run(ctx context.Context, seed uint64, seconds int, bug string, story io.Writer,
) (Result, error) {
	sum := sha256.New()
	var said bytes.Buffer
	args := []string{"guest", strconv.FormatUint(seed, 10), strconv.Itoa(seconds)}
	if bug != "" {
		args = append(args, bug)
	}
	clock := &clock{}
	config := wazero.NewModuleConfig().WithName("").WithArgs(args...).
		WithStdout(tee(sum, story)).WithStderr(&said).WithRandSource(randomness(seed)).
		WithWalltime(clock.wall, sys.ClockResolution(tick)).
		WithNanotime(clock.now, sys.ClockResolution(tick)).
		WithNanosleep(clock.sleep).WithOsyield(func() { clock.sleep(tick) }).
		WithEnv("GOGC", "off").WithEnv("GOMEMLIMIT", guestMemory)
	instance, err := e.runtime.InstantiateModule(ctx, e.module, config)
	if instance != nil {
		defer func() { _ = instance.Close(ctx) }()
	}
	result := Result{Seed: seed, Digest: [sha256.Size]byte(sum.Sum(nil))}
	if err == nil {
		err = json.Unmarshal(said.Bytes(), &result.Report)
	}
	if err != nil {
		return result, fmt.Errorf("seed %d: %w: %s", seed, err, said.Bytes())
	}
	return result, nil
}

func tee(sum hash.Hash, story io.Writer) io.Writer {
	if story == nil {
		return sum
	}
	return io.MultiWriter(sum, story)
}

// randomness is what the guest gets where it asks the system for random bytes: the schedule of
// its goroutines and the order of its maps follow from that.
func randomness(seed uint64) io.Reader {
	var key [32]byte
	binary.BigEndian.PutUint64(key[:], seed)
	return rand.NewChaCha8(key)
}

// clock is a virtual clock, in nanoseconds. It moves when the guest sleeps, and a little
// whenever it is read.
type clock struct{ ns int64 }

func (c *clock) now() int64 { c.ns += tick; return c.ns }

func (c *clock) wall() (sec int64, ns int32) {
	n := c.now()
	return epoch + n/1e9, int32(n % 1e9)
}

func (c *clock) sleep(ns int64) { c.ns += ns }
