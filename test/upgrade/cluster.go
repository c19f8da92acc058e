package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

const (
	// size is the number of nodes. The cluster tolerates the loss of one.
	size = 3
	// timeout bounds each wait, such as for a node to start or stop on a busy machine.
	timeout = 2 * time.Minute
	// logBytes is how much of a node's log is printed after a failure.
	logBytes = 3000
)

// cluster is a set of nodes on this machine.
type cluster struct {
	nodes []*node
}

// node is a data directory and the process that currently runs on it.
type node struct {
	number   int
	endpoint string
	// args are the command, node or dev, and its flags.
	args []string
	log  string
	cmd  *exec.Cmd
	// url is the client URL that the node reported.
	url string
}

// newCluster configures nodes that form a cluster when they start.
func newCluster(ctx context.Context, dir string, admin user) (*cluster, error) {
	token := filepath.Join(dir, "token")
	if _, err := admin.cerberus(ctx, "cluster", "token", "--founding", token); err != nil {
		return nil, err
	}
	address, err := admin.cerberus(ctx, "role", "whoami")
	if err != nil {
		return nil, err
	}
	endpoints, err := freeEndpoints(ctx, size)
	if err != nil {
		return nil, err
	}
	c := new(cluster)
	for i, endpoint := range endpoints {
		name := filepath.Join(dir, fmt.Sprintf("node-%d", i+1))
		c.nodes = append(c.nodes, &node{
			number: i + 1, endpoint: endpoint, log: name + ".log",
			args: []string{
				"node", "--data-dir", name, "--listen", endpoint, "--expect", fmt.Sprint(size),
				"--join", strings.Join(endpoints, ","), "--token-file", token,
				"--admins", strings.TrimSpace(string(address)), "--open-to-clients",
			},
		})
	}
	return c, nil
}

// freeEndpoints returns unused loopback addresses.
func freeEndpoints(ctx context.Context, count int) ([]string, error) {
	var list []string
	for range count {
		l, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
		if err != nil {
			return nil, fmt.Errorf("find a free port: %w", err)
		}
		defer func() { _ = l.Close() }() // all of them, so that none is found twice
		list = append(list, l.Addr().String())
	}
	return list, nil
}

// urls returns the URLs of all nodes, in the form that clients accept.
func (c *cluster) urls() string {
	var list []string
	for _, n := range c.nodes {
		list = append(list, "https://"+n.endpoint)
	}
	return strings.Join(list, ",")
}

// start runs the same binary on all nodes and waits until they are ready.
func (c *cluster) start(ctx context.Context, binary string) error {
	ready := make(chan error, len(c.nodes))
	for _, n := range c.nodes {
		go func() { ready <- n.start(ctx, binary) }()
	}
	var errs []error
	for range c.nodes {
		errs = append(errs, <-ready)
	}
	return errors.Join(errs...)
}

// start runs a binary on the node's data and waits until it is ready.
func (n *node) start(ctx context.Context, binary string) error {
	ready, err := n.launch(ctx, binary)
	if err != nil {
		return err
	}
	select {
	case err = <-ready:
	case <-time.After(timeout):
		err = fmt.Errorf("not ready after %s", timeout)
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err != nil {
		return fmt.Errorf("start node %d with %s: %w", n.number, filepath.Base(binary), err)
	}
	return nil
}

// launch runs a binary on the node's data. The channel receives nil when the node is ready, or an
// error if it exits first.
func (n *node) launch(ctx context.Context, binary string) (<-chan error, error) {
	log, err := os.OpenFile(n.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, fmt.Errorf("start node: %w", err)
	}
	defer func() { _ = log.Close() }() // the node has its own copy
	// The node outlives ctx, so that stop can shut it down gracefully.
	n.cmd = exec.CommandContext(context.WithoutCancel(ctx), binary, append(n.args, "--json")...)
	n.cmd.Env = append(environment(), "CERBERUS_HOME="+n.log+".home") // only dev uses it
	n.cmd.Stderr = log
	stdout, err := n.cmd.StdoutPipe()
	if err != nil {
		return nil, fmt.Errorf("start node: %w", err)
	}
	if err := n.cmd.Start(); err != nil {
		return nil, fmt.Errorf("start node: %w", err)
	}
	ready := make(chan error, 1)
	go func() {
		var facts struct {
			URL string `json:"node"`
		}
		err := json.NewDecoder(stdout).Decode(&facts)
		n.url = facts.URL
		ready <- err
		_, _ = io.Copy(io.Discard, stdout)
	}()
	return ready, nil
}

// stop shuts the node down gracefully. It may be called twice.
func (n *node) stop() error {
	if n.cmd == nil || n.cmd.Process == nil || n.cmd.ProcessState != nil {
		return nil
	}
	if err := n.cmd.Process.Signal(syscall.SIGTERM); err != nil &&
		!errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("stop node %d: %w", n.number, err)
	}
	kill := time.AfterFunc(timeout, func() { _ = n.cmd.Process.Kill() })
	defer kill.Stop()
	if err := n.cmd.Wait(); err != nil {
		return fmt.Errorf("stop node %d: %w", n.number, err)
	}
	return nil
}

// stop shuts all nodes down.
func (c *cluster) stop() error {
	var errs []error
	for _, n := range c.nodes {
		errs = append(errs, n.stop())
	}
	return errors.Join(errs...)
}

func (c *cluster) printLogs() {
	for _, n := range c.nodes {
		log, err := os.ReadFile(n.log)
		if err != nil {
			continue // it has not been started
		}
		log = bytes.TrimSpace(log[max(0, len(log)-logBytes):])
		fmt.Printf("\ntail of the log of node %d:\n%s\n", n.number, log)
	}
}

// environment returns the environment of every child process. Each is limited to one CPU, so that
// they do not starve each other.
func environment() []string { return append(os.Environ(), "GOMAXPROCS=1") }
