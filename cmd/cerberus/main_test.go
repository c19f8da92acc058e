package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/cli/models"
	"github.com/cerberus-host/cerberus/cmd/internal/devnode"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// Exit codes, as `cerberus help` documents them.
const (
	exitOK           = 0
	exitFailure      = 1
	exitUsage        = 2
	exitRefused      = 3
	exitVerification = 4
	exitUnreachable  = 5
)

// TestMain lets the test binary stand in for cerberus: children that are started under that
// name run main.
func TestMain(m *testing.M) {
	// An import or a table in this process has started it.
	if len(os.Args) > 1 && (os.Args[1] == models.RenderTemplate ||
		os.Args[1] == input.ParquetCommand) {
		main()
	}
	// A question in this process compiles its Brain here. The copy that scripts run has a cache.
	isCopy := strings.TrimSuffix(filepath.Base(os.Args[0]), ".exe") == "cerberus"
	if len(os.Args) > 1 && os.Args[1] == cli.SandboxCompile && !isCopy {
		main()
	}
	testscript.Main(suite{m}, map[string]func(){"cerberus": mainOnce})
}

// suite runs the tests and removes what they built.
type suite struct{ *testing.M }

func (s suite) Run() int {
	dir, err := os.MkdirTemp("", "cerberus-test-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	built = sync.OnceValues(func() (*testBrains, error) { return buildBrains(dir) })
	code := s.M.Run()
	if err := os.RemoveAll(dir); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return code
}

// built builds the test Brains once for all tests.
var built func() (*testBrains, error)

// testBrains is a folder of built Brains of testdata/brain.
type testBrains struct {
	dir        string
	mood, exam *toolchain.Built
}

func buildBrains(scratch string) (*testBrains, error) {
	b := &testBrains{dir: filepath.Join(scratch, "brains")}
	for name, to := range map[string]**toolchain.Built{"mood": &b.mood, "exam": &b.exam} {
		made, err := toolchain.Build(context.Background(), toolchain.BuildOptions{
			Dir: filepath.Join("testdata", "brain", name), Out: b.dir,
		})
		if err != nil {
			return nil, err
		}
		*to = made
	}
	return b, nil
}

func brains(tb testing.TB) *testBrains {
	tb.Helper()
	slowtest.Heavy(tb)
	b, err := built()
	if err != nil {
		tb.Fatal(err)
	}
	return b
}

const (
	// startWait bounds a child's start on a loaded machine.
	// Under the race detector, a shipped Brain can take over half a minute to register.
	startWait = 5 * time.Minute
	// stopWait is how long it may take to end in order.
	stopWait = 30 * time.Second
)

// devNode is `cerberus dev` or `cerberus node` as a child process.
type devNode struct {
	cmd *exec.Cmd
	// log is what it wrote to standard error; read it after stop.
	log *strings.Builder
	// ready has the outcome of the start.
	ready   chan error
	URL     string          `json:"node"`
	Address string          `json:"address"`
	DataDir string          `json:"data_dir"`
	Brains  []devnode.Brain `json:"brains"`
}

// startDev starts a node with the test Brains that proves nothing, and stops it when the test
// ends.
func startDev(tb testing.TB, env ...string) *devNode {
	tb.Helper()
	return startDevWith(tb, "", env...)
}

// startDevWith starts a node that proves under the setup in a folder.
func startDevWith(tb testing.TB, setupDir string, env ...string) *devNode {
	tb.Helper()
	n := launch(tb, env, "dev", "--listen", "127.0.0.1:0", "--data-dir",
		filepath.Join(tb.TempDir(), "node"), "--brains", brains(tb).dir, "--setup-dir="+setupDir)
	if err := n.await(); err != nil {
		n.stop(tb)
		tb.Fatalf("start node: %v\n%s", err, n.log)
	}
	return n
}

// launch starts a child that runs a node, and stops it when the test ends. It does not wait
// until the node is ready.
func launch(tb testing.TB, env []string, command string, args ...string) *devNode {
	tb.Helper()
	slowtest.Heavy(tb)
	n := &devNode{log: new(strings.Builder), ready: make(chan error, 1)}
	n.cmd = exec.CommandContext(tb.Context(), "cerberus",
		append([]string{command, "--json", "--log-level", "debug"}, args...)...)
	n.cmd.Env = append(os.Environ(), "CERBERUS_HOME="+tb.TempDir())
	n.cmd.Env = append(n.cmd.Env, env...)
	n.cmd.Stderr = n.log
	n.cmd.Cancel = func() error { return n.cmd.Process.Signal(syscall.SIGTERM) }
	n.cmd.WaitDelay = stopWait
	stdout, err := n.cmd.StdoutPipe()
	if err != nil {
		tb.Fatal(err)
	}
	if err := n.cmd.Start(); err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { n.stop(tb) })
	go func() {
		n.ready <- json.NewDecoder(stdout).Decode(n)
		_, _ = io.Copy(io.Discard, stdout)
	}()
	return n
}

// await waits until the node takes tasks. It is called once.
func (n *devNode) await() error {
	select {
	case err := <-n.ready:
		return err
	case <-time.After(startWait):
		return fmt.Errorf("not ready after %s", startWait)
	}
}

// stop ends the child in order; it may be called twice.
func (n *devNode) stop(tb testing.TB) {
	tb.Helper()
	if n.cmd.ProcessState != nil {
		return
	}
	if err := n.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		tb.Errorf("stop node: %v", err)
	}
	kill := time.AfterFunc(stopWait, func() { _ = n.cmd.Process.Kill() })
	defer kill.Stop()
	if err := n.cmd.Wait(); err != nil && tb.Context().Err() == nil {
		tb.Errorf("node ended with %v\n%s", err, n.log)
	}
}
