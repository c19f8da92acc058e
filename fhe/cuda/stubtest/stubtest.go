package stubtest

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"

	"golang.org/x/sys/cpu"

	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// folder is where this package and the kernels lie, from the root of the module.
const folder = "fhe/cuda"

// builtFolder is where this package puts what it builds.
const builtFolder = "bin/stub"

// LibraryVariable is the environment variable that names another library: with the driver's own,
// libcuda.so.1, the tests run on a GPU.
const LibraryVariable = "CERBERUS_CUDA_LIBRARY"

// Library returns the path of the stub. It is compiled when its source changed, and skips the test
// where there is no C++ compiler.
func Library(t testing.TB) string {
	t.Helper()
	if name := os.Getenv(LibraryVariable); name != "" {
		return name
	}
	return stub(t, "-O1") // more optimization takes longer than the tests gain
}

// Interpreter returns the path of a stub that executes the PTX that it is given, and checks every
// memory access. It is much slower than [Library], and reports a kernel's fault as a
// lost device.
func Interpreter(t testing.TB) string {
	t.Helper()
	return stub(t, "-O2", "-DINTERPRET")
}

// stub returns the path of the stub that is compiled with the given additional flags.
func stub(t testing.TB, flags ...string) string {
	t.Helper()
	slowtest.Heavy(t)
	if runtime.GOOS != "linux" || runtime.GOARCH != "amd64" {
		t.Skip("the stub is built only on linux/amd64")
	}
	compiler, err := exec.LookPath("g++")
	if err != nil {
		t.Skip("no g++ to compile the stub: ", err)
	}
	root, err := moduleRoot()
	if err != nil {
		t.Fatal(err)
	}
	path, err := build(t.Context(), compiler, root, append(compilerFlags(), flags...))
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// Program returns the path of cerberus-gpu, built from this source, and the arguments with which it
// uses the stub.
func Program(t testing.TB) (path string, arguments []string) {
	t.Helper()
	library := Library(t)
	root, err := moduleRoot()
	if err != nil {
		t.Fatal(err)
	}
	built.Lock()
	defer built.Unlock()
	arguments = []string{"-library", library}
	if built.program != "" {
		return built.program, arguments
	}
	lock, err := lockFolder(filepath.Join(root, builtFolder))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = lock.Close() }()
	path = filepath.Join(root, builtFolder, "cerberus-gpu")
	build := exec.CommandContext(t.Context(), "go", "build", "-o", path, "./cmd/cerberus-gpu")
	build.Dir = root
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build cerberus-gpu: %v: %s", err, out)
	}
	built.program = path
	return path, arguments
}

// moduleRoot returns the folder of the module, which tests run below.
func moduleRoot() (string, error) {
	at, err := os.Getwd()
	if err != nil {
		return "", fmt.Errorf("find the module: %w", err)
	}
	for ; at != filepath.Dir(at); at = filepath.Dir(at) {
		if _, err := os.Stat(filepath.Join(at, "go.mod")); err == nil {
			return at, nil
		}
	}
	return "", fmt.Errorf("find the module: %w", os.ErrNotExist)
}

// built keeps a test binary from compiling twice; program is empty before cerberus-gpu is built.
var built struct { //nolint:gochecknoglobals // it is about the process
	sync.Mutex

	program string
}

// build compiles the stub into the folder for what is built, under the digest of its source and of
// how it is compiled. Test binaries that run at the same time wait for the one that builds.
func build(ctx context.Context, compiler, root string, flags []string) (string, error) {
	built.Lock()
	defer built.Unlock()
	source := filepath.Join(root, folder, "stubtest/testdata/stub.cpp")
	parts, err := filepath.Glob(filepath.Join(root, folder, "driver/internal/kernels/*.[ch]*"))
	if err != nil {
		return "", fmt.Errorf("build the stub: %w", err)
	}
	own, err := filepath.Glob(filepath.Join(filepath.Dir(source), "*"))
	if err != nil {
		return "", fmt.Errorf("build the stub: %w", err)
	}
	digest := sha256.New()
	digest.Write([]byte(strings.Join(flags, " ")))
	for _, name := range append(parts, own...) {
		data, err := os.ReadFile(name)
		if err != nil {
			return "", fmt.Errorf("build the stub: %w", err)
		}
		digest.Write(data)
	}
	target := filepath.Join(root, builtFolder,
		"libcuda-"+hex.EncodeToString(digest.Sum(nil)[:8])+".so")
	lock, err := lockFolder(filepath.Dir(target))
	if err != nil {
		return "", err
	}
	defer func() { _ = lock.Close() }()
	if _, err := os.Stat(target); err == nil {
		return target, nil
	}
	scratch := target + ".new"
	out, err := exec.CommandContext(ctx, compiler, append(flags, "-o", scratch, source)...).
		CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("build the stub: %w: %s", err, out)
	}
	if err := os.Rename(scratch, target); err != nil {
		return "", fmt.Errorf("build the stub: %w", err)
	}
	return target, nil
}

// compilerFlags are those of this processor: without instructions that multiply and add at once,
// the kernels call a function for each.
func compilerFlags() []string {
	flags := []string{
		"-std=c++17", "-ffp-contract=off", "-fPIC", "-shared", "-Wall", "-Wno-unused",
		"-Wno-unknown-pragmas",
	}
	if cpu.X86.HasAVX2 && cpu.X86.HasFMA {
		flags = append(flags, "-mavx2", "-mfma")
	}
	return flags
}
