package compileonce

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/host/runtime"
)

// command is what a test binary is called with to compile.
const command = "compile-once"

// compiler is the result of [Command]. [Main] sets it before any test runs.
var compiler []string //nolint:gochecknoglobals // Test helpers have no other way to reach it.

// Main runs the tests of a package, or the compiler that [Command] starts, and returns the exit
// status.
func Main(m *testing.M) int {
	if len(os.Args) > 2 && os.Args[1] == command {
		return Compile(os.Args[2], os.Args[3:], os.Stdin, runtime.CompileChild)
	}
	program, err := os.Executable()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	// The packages of one go test command share its work directory, which it removes.
	work := filepath.Dir(filepath.Dir(program))
	cache := filepath.Join(work, "compiled")
	if !strings.HasPrefix(filepath.Base(work), "go-build") {
		cache = program + ".compiled"
		defer func() { _ = os.RemoveAll(cache) }()
	}
	compiler = []string{program, command, cache}
	return m.Run()
}

// Command returns the compiler for the configuration of a sandbox. Outside of [Main] it returns
// nil, with which a sandbox compiles in its own process.
func Command() []string { return compiler }

// Compile stands in for compile, which is as [runtime.CompileChild]. What that made is kept in a
// folder.
func Compile(folder string, args []string, code io.Reader,
	compile func(args []string, code io.Reader) int,
) int {
	const failed = 1
	text, err := io.ReadAll(code)
	if err != nil {
		return failed
	}
	key := sha256.Sum256(fmt.Appendf(nil, "%q %s", args, text))
	place := filepath.Join(folder, hex.EncodeToString(key[:]))
	if os.CopyFS(".", os.DirFS(place)) == nil {
		return 0
	}
	if status := compile(args, bytes.NewReader(text)); status != 0 {
		return status
	}
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return failed
	}
	// Others must never see a part of it. A second process finds the place taken.
	stage, err := os.MkdirTemp(folder, "new-")
	if err == nil {
		err = os.CopyFS(stage, os.DirFS("."))
	}
	if err != nil {
		return failed
	}
	_ = os.Rename(stage, place)
	return 0
}
