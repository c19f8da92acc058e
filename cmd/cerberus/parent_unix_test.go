//go:build unix

package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// killParentOf runs a command below a shell, and kills the shell after the command's first line of
// output, which it returns. The command must then end, although its input stays open.
func killParentOf(t *testing.T, input string, args ...string) []byte {
	t.Helper()
	shell := exec.CommandContext(t.Context(), "sh",
		append([]string{"-c", `cerberus "$@"; exit`, "sh", "--home", t.TempDir()}, args...)...)
	in, out := startWithPipes(t, shell)
	_, err := io.WriteString(in, input)
	if err := errors.Join(err, out.SetReadDeadline(time.Now().Add(startWait))); err != nil {
		t.Fatal(err)
	}
	line, err := bufio.NewReader(out).ReadBytes('\n')
	if err := errors.Join(err, shell.Process.Kill()); err != nil {
		t.Fatal(err)
	}
	_ = shell.Wait() // it was killed
	if _, err := io.ReadAll(out); err != nil {
		t.Fatalf("the command outlived its parent: %v", err)
	}
	return line
}

func TestPipeEndsWithItsParent(t *testing.T) {
	killParentOf(t, `{"id":1,"do":"hello"}`+"\n", "pipe", "--node", "http://127.0.0.1:1")
}

func TestAttachedNodeEndsWithItsParent(t *testing.T) {
	slowtest.Only(t)
	dir := t.TempDir()
	copyBrain(t, "mood", dir)
	line := killParentOf(t, "", "dev", "--attached", "--listen", "127.0.0.1:0", "--setup-dir=",
		"--brains", dir)
	var n devNode
	if err := json.Unmarshal(line, &n); err != nil || n.URL == "" || n.DataDir == "" {
		t.Fatalf("the first line is %s: %v", line, err)
	}
	if _, err := os.Stat(n.DataDir); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the data directory was left behind: %v", err)
	}
}

func TestPipeEndsWhenItsOutputIsClosed(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), "cerberus", "pipe", "--home", t.TempDir(), "--node",
		"http://127.0.0.1:1")
	in, out := startWithPipes(t, cmd)
	err := out.Close()
	if err == nil {
		_, err = io.WriteString(in, `{"id":1,"do":"hello"}`+"\n")
	}
	if err := errors.Join(err, cmd.Wait()); err != nil {
		t.Error(err)
	}
}
