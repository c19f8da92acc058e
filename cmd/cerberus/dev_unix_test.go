//go:build unix

package main

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/proofs/opening"
)

// heldDev is `cerberus dev` while it reads its cached setup, whose verifying key is a pipe.
type heldDev struct {
	node, home string
	key        string
	out        io.Reader
	interrupt  context.CancelFunc
	// wait returns the exit code and the messages.
	wait func() (int, string)
}

func startHeldDev(t *testing.T, flags ...string) *heldDev {
	t.Helper()
	listen := freeAddress(t)
	d := &heldDev{node: "http://" + listen, home: t.TempDir()}

	setup := filepath.Join(d.home, "cache", "development-setup")
	d.key = filepath.Join(setup, opening.VerifyingFile)
	err := errors.Join(os.MkdirAll(setup, 0o700), syscall.Mkfifo(d.key, 0o600),
		os.WriteFile(filepath.Join(setup, opening.ProvingFile), nil, 0o600))
	if err != nil {
		t.Fatal(err)
	}

	ctx, cancel := context.WithCancel(t.Context())
	cmd := exec.CommandContext(ctx, "cerberus", append(flags, "dev", "--home", d.home, "--listen",
		listen, "--brains", brains(t).dir, "--log-level", "error")...)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGINT) }
	cmd.WaitDelay = stopWait

	var messages strings.Builder
	cmd.Stderr = &messages
	stdout, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}

	d.out, d.interrupt = stdout, cancel
	d.wait = sync.OnceValues(func() (int, string) {
		_ = cmd.Wait() // The exit code tells how it ended.
		return cmd.ProcessState.ExitCode(), messages.String()
	})
	t.Cleanup(func() { d.wait() })
	return d
}

func (d *heldDev) listSeals(t *testing.T) {
	t.Helper()
	var out bytes.Buffer
	args := []string{"seal", "show", "--home", d.home, "--node", d.node}
	if code := run(t.Context(), args, cli.Streams{Out: &out, Err: &out}); code != exitOK {
		t.Fatalf("exit code %d: %s", code, &out)
	}
}

func TestDevServesSealsBeforeItHasItsSetup(t *testing.T) {
	d := startHeldDev(t)
	d.listSeals(t)

	var out bytes.Buffer
	args := []string{"brains", "--home", d.home, "--node", d.node, "--wait", "100ms"}
	code := run(t.Context(), args, cli.Streams{Out: &out, Err: &out})
	if code != exitUnreachable || !strings.Contains(out.String(), "still starting") {
		t.Errorf("a call that cannot wait exits with %d: %s", code, &out)
	}

	// Scripts take any line on standard output to mean that the node is complete.
	d.interrupt()
	if out, err := io.ReadAll(d.out); err != nil || len(out) > 0 {
		t.Errorf("an incomplete node prints %q, %v", out, err)
	}

	code, messages := d.wait()
	if code != exitFailure || !strings.Contains(messages, "serving seals at "+d.node) {
		t.Errorf("exit code %d: %s", code, messages)
	}
}

func TestDevPrintsNoJSONUntilItIsComplete(t *testing.T) {
	d := startHeldDev(t, "--json")
	d.listSeals(t)

	if err := os.WriteFile(d.key, []byte("not a key"), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := io.ReadAll(d.out); err != nil || len(out) > 0 {
		t.Errorf("an incomplete node prints %q, %v", out, err)
	}
	code, messages := d.wait()
	if code != exitFailure || !strings.Contains(messages, "cerberus: development setup: ") {
		t.Errorf("exit code %d: %s", code, messages)
	}
}
