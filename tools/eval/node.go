package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"
)

const (
	// readyWait is the timeout for starting the node and registering the Brains.
	readyWait = 3 * time.Minute
	// stopWait is the timeout for a graceful shutdown.
	stopWait = 20 * time.Second
)

// node is a running `cerberus dev`.
type node struct {
	binary string
	home   string
	cmd    *exec.Cmd
	// facts is the JSON object that the node prints when it is ready.
	facts struct {
		Node string `json:"node"`
	}
}

// startNode runs `cerberus dev --json` on a free port of the loopback interface and waits
// until it is ready.
func startNode(ctx context.Context, o options, dir string) (*node, error) {
	n := &node{binary: o.binary, home: filepath.Join(dir, "client")}
	// The node outlives ctx: stop shuts it down gracefully.
	n.cmd = exec.CommandContext(context.WithoutCancel(ctx), o.binary, "dev", "--json",
		"--log-level", "error", "--listen", "127.0.0.1:0",
		"--data-dir", filepath.Join(dir, "node"), "--brains", o.brains)
	n.cmd.Env = append(os.Environ(), "CERBERUS_HOME="+filepath.Join(dir, "dev"))
	n.cmd.Stderr = os.Stderr
	stdout, err := n.cmd.StdoutPipe()
	if err != nil {
		return nil, fmt.Errorf("start node: %w", err)
	}
	if err := n.cmd.Start(); err != nil {
		return nil, fmt.Errorf("start node: %w; run `make build` first", err)
	}
	ready := make(chan error, 1)
	go func() {
		ready <- json.NewDecoder(stdout).Decode(&n.facts)
		_, _ = io.Copy(io.Discard, stdout)
	}()
	timer := time.NewTimer(readyWait)
	defer timer.Stop()
	select {
	case err = <-ready:
	case <-timer.C:
		err = fmt.Errorf("not ready after %s", readyWait)
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("start node: %w", err), n.stop())
	}
	return n, nil
}

// stop shuts the node down gracefully, and kills it after stopWait.
func (n *node) stop() error {
	if err := n.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		return fmt.Errorf("stop node: %w", err)
	}
	timer := time.AfterFunc(stopWait, func() { _ = n.cmd.Process.Kill() })
	defer timer.Stop()
	if err := n.cmd.Wait(); err != nil {
		return fmt.Errorf("stop node: %w", err)
	}
	return nil
}

// cerberus runs one client command against the node and returns its standard output.
func (n *node) cerberus(ctx context.Context, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, n.binary, args...)
	cmd.Env = append(os.Environ(), "CERBERUS_HOME="+n.home, "CERBERUS_NODE="+n.facts.Node)
	var out, errs bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errs
	if err := cmd.Run(); err != nil {
		return nil, fmt.Errorf("cerberus %s: %w: %s", args[0], err, bytes.TrimSpace(errs.Bytes()))
	}
	return out.Bytes(), nil
}
