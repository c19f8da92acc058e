package main

import (
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/compileonce"
)

// compilesItself is in the environment of a cerberus that really compiles.
const compilesItself = "CERBERUS_TEST_COMPILES"

// mainOnce is the cerberus that tests start. It compiles each module once: nodes and clients with
// folders of their own have the same few.
func mainOnce() {
	// No command may download a model, unless its test has started a hub or allows it.
	if os.Getenv("HF_HUB_OFFLINE") != "0" &&
		!strings.HasPrefix(os.Getenv("HF_ENDPOINT"), "http://127.0.0.1:") {
		_ = os.Setenv("HF_HUB_OFFLINE", "1")
	}
	if len(os.Args) < 2 || os.Args[1] != cli.SandboxCompile || os.Getenv(compilesItself) != "" {
		main()
		return
	}
	program, err := os.Executable()
	if err != nil {
		panic(err)
	}
	folder := filepath.Join(filepath.Dir(filepath.Dir(program)), "compiled")
	compile := func(args []string, code io.Reader) int {
		child := exec.CommandContext(context.Background(), program, args...)
		child.Env = []string{compilesItself + "=1"}
		child.Stdin, child.Stderr = code, os.Stderr
		_ = child.Run() // the status says it
		return child.ProcessState.ExitCode()
	}
	os.Exit(compileonce.Compile(folder, os.Args[1:], os.Stdin, compile))
}

// newSandbox opens a sandbox in this process that compiles as the program does. It is closed when
// the test ends.
func newSandbox(t *testing.T) *runtime.Runtime {
	t.Helper()
	program, err := exec.LookPath("cerberus")
	if err != nil {
		t.Fatal(err)
	}
	sandbox, err := runtime.New(t.Context(), runtime.Config{
		Compiler: []string{program, cli.SandboxCompile},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := sandbox.Close(context.WithoutCancel(t.Context())); err != nil {
			t.Error(err)
		}
	})
	return sandbox
}
