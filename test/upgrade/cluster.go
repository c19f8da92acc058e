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
	// size is how many nodes the cluster has: one can be away.
	size = 3
	// patience bounds what a node may need on a busy machine to start or to end.
	patience = 2 * time.Minute
	// logBytes is how much of a node's log is printed after a failure.
	logBytes = 3000
)

// cluster is a number of nodes on this machine.
type cluster struct {
	nodes []*node
}

// node is one of them: a process, and before and after it others on the same data directory.
type node struct {
	number   int
	endpoint string
	// args are the command, node or dev, and its flags.
	args []string
	log  string
	cmd  *exec.Cmd
	// url is where the node says that clients find it.
	url string
}

// newCluster prepares nodes that will make a cluster when they start.
func newCluster(ctx context.Context, folder string, admin person) (*cluster, error) {
	token := filepath.Join(folder, "token")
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
		name := filepath.Join(folder, fmt.Sprintf("node-%d", i+1))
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

// freeEndpoints finds addresses of the loopback interface that nobody listens on.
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

// urls names all nodes, for clients.
func (c *cluster) urls() string {
	var list []string
	for _, n := range c.nodes {
		list = append(list, "https://"+n.endpoint)
	}
	return strings.Join(list, ",")
}

// start runs the same program on all nodes and waits until they take tasks.
func (c *cluster) start(ctx context.Context, program string) error {
	ready := make(chan error, len(c.nodes))
	for _, n := range c.nodes {
		go func() { ready <- n.start(ctx, program) }()
	}
	var errs []error
	for range c.nodes {
		errs = append(errs, <-ready)
	}
	return errors.Join(errs...)
}

// start runs a program on the node's data and waits until it takes tasks.
func (n *node) start(ctx context.Context, program string) error {
	ready, err := n.launch(ctx, program)
	if err != nil {
		return err
	}
	select {
	case err = <-ready:
	case <-time.After(patience):
		err = fmt.Errorf("not ready after %s", patience)
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err != nil {
		return fmt.Errorf("start node %d with %s: %w", n.number, filepath.Base(program), err)
	}
	return nil
}

// launch runs a program on the node's data. The channel tells when it takes tasks, or that it
// ended before.
func (n *node) launch(ctx context.Context, program string) (<-chan error, error) {
	log, err := os.OpenFile(n.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, fmt.Errorf("start node: %w", err)
	}
	defer func() { _ = log.Close() }() // the node has its own copy
	// The node outlives ctx: it is stopped in order, by stop.
	n.cmd = exec.CommandContext(context.WithoutCancel(ctx), program, append(n.args, "--json")...)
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

// stop ends the node in order. It may be called twice.
func (n *node) stop() error {
	if n.cmd == nil || n.cmd.Process == nil || n.cmd.ProcessState != nil {
		return nil
	}
	if err := n.cmd.Process.Signal(syscall.SIGTERM); err != nil &&
		!errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("stop node %d: %w", n.number, err)
	}
	kill := time.AfterFunc(patience, func() { _ = n.cmd.Process.Kill() })
	defer kill.Stop()
	if err := n.cmd.Wait(); err != nil {
		return fmt.Errorf("stop node %d: %w", n.number, err)
	}
	return nil
}

// stop ends all nodes.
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
		fmt.Printf("\nthe end of the log of node %d:\n%s\n", n.number, log)
	}
}

// environment is that of every process. One processor each is enough here: else they would take
// them from each other.
func environment() []string { return append(os.Environ(), "GOMAXPROCS=1") }
