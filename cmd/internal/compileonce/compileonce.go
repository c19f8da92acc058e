package compileonce

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/cerberus-host/cerberus/host/runtime"
)

// command is what a test binary is called with to compile.
const command = "compile-once"

// Main runs the tests of a package, or what [Command] starts, and returns the status to exit with.
func Main(m *testing.M) int {
	program, err := os.Executable()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	folder := program + ".compiled"
	if len(os.Args) > 1 && os.Args[1] == command {
		return Compile(folder, os.Args[2:], os.Stdin, runtime.CompileChild)
	}
	defer func() { _ = os.RemoveAll(folder) }() // it lies in a temporary folder, beside the program
	return m.Run()
}

// Command returns the compiler for the configuration of a sandbox, in tests that [Main] runs.
func Command(tb testing.TB) []string {
	tb.Helper()
	program, err := os.Executable()
	if err != nil {
		tb.Fatal(err)
	}
	return []string{program, command}
}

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
	// Others must never see a part of it. Whoever comes second finds the place taken.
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
