package faults_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/form"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/test/faults/box"
	"github.com/cerberus-host/cerberus/test/faults/disk"
	"github.com/cerberus-host/cerberus/test/faults/lan"
)

const (
	// patience is how long something may take that has to happen. It is long because the
	// machine may have much else to do.
	patience = time.Minute
	// floorBytes is what nodes keep free on their disks.
	floorBytes = 1 << 20
	// logLines is how much of a node's log a failed test shows.
	logLines = 60
	port     = 7411
)

func TestMain(m *testing.M) { os.Exit(box.Run(m)) }

// setting is a whole number from the environment.
func setting(t *testing.T, name string, otherwise int) int {
	t.Helper()
	text := os.Getenv(name)
	if text == "" {
		return otherwise
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		t.Fatalf("%s is %q, not a positive number", name, text)
	}
	return n
}

// times returns how often something is repeated: more often where a longer run is asked for.
func (c *cluster) times(n int) int {
	c.t.Helper()
	return n * setting(c.t, "CERBERUS_FAULTS_TIMES", 1)
}

// program is the binary under test.
func program(t *testing.T) string {
	t.Helper()
	path := os.Getenv("CERBERUS_BINARY")
	if path == "" {
		path = filepath.Join("..", "..", "bin", "cerberus")
	}
	path, err := filepath.Abs(path)
	if err == nil {
		_, err = os.Stat(path)
	}
	if err != nil {
		t.Fatalf("%v: run `make build` first, or set CERBERUS_BINARY", err)
	}
	return path
}

// cluster is a number of nodes and what they have in common.
type cluster struct {
	t     *testing.T
	lan   *lan.Network
	nodes []*node
	admin *identity.Key
	// pick chooses what a power loss spares; it is repeatable for a seed as far as the
	// processes are.
	pick func(n int) int
}

// node is one process with a disk and a host of its own.
type node struct {
	*cluster

	host int
	disk *disk.Disk
	log  string
	// meet are the flags that make it a member of a cluster, more any others.
	meet, more []string
	// cmd is the latest process; ended is closed when it has ended.
	cmd   *exec.Cmd
	ended chan struct{}
}

// newKey makes a signing key.
func newKey(t *testing.T) *identity.Key {
	t.Helper()
	key, err := identity.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

// newToken writes a token that lets nodes in, and returns its file and digest.
func newToken(t *testing.T) (string, abi.Digest) {
	t.Helper()
	token, err := form.NewToken(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte(token.Text()), 0o600); err != nil {
		t.Fatal(err)
	}
	return file, token.Digest()
}

// newCluster prepares hosts and disks; nothing runs yet.
func newCluster(t *testing.T, nodes int) *cluster {
	t.Helper()
	return newClusterWithClients(t, nodes, 0)
}

// newClusterWithClients also prepares hosts for clients, which are numbered after the nodes.
func newClusterWithClients(t *testing.T, nodes, clients int) *cluster {
	t.Helper()
	scratch := t.TempDir() // made first, so that it is removed last
	network, err := lan.New(nodes + clients)
	if err != nil {
		t.Fatal(err)
	}
	seed := uint64(setting(t, "CERBERUS_FAULTS_SEED", 1))
	t.Logf("seed %d", seed)
	c := &cluster{
		t: t, lan: network, admin: newKey(t),
		pick: mathrand.New(mathrand.NewPCG(seed, seed)).IntN,
	}
	t.Cleanup(func() {
		if err := network.Close(); err != nil {
			t.Error(err)
		}
		for _, n := range c.nodes {
			n.tidyUp()
		}
	})
	var meet []string
	if nodes > 1 {
		var list []string
		for host := range nodes {
			list = append(list, endpoint(host))
		}
		file, _ := newToken(t)
		meet = []string{
			"--expect", fmt.Sprint(nodes), "--join", strings.Join(list, ","), "--token-file", file,
		}
	}
	for host := range nodes {
		dir := filepath.Join(scratch, fmt.Sprint(host))
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		d, err := disk.Mount(dir, time.Now)
		if err != nil {
			t.Fatal(err)
		}
		c.nodes = append(c.nodes, &node{cluster: c, host: host, disk: d, log: dir + ".log", meet: meet})
	}
	return c
}

// tidyUp shows the end of a failed test's log and takes the disk away. The process was killed.
func (n *node) tidyUp() {
	n.disk.Unplug()
	if n.ended != nil {
		<-n.ended
	}
	if err := n.disk.Close(); err != nil {
		n.t.Error(err)
	}
	if !n.t.Failed() {
		return
	}
	text, err := os.ReadFile(n.log)
	if err != nil {
		n.t.Error(err)
		return
	}
	lines := bytes.Split(bytes.TrimSpace(text), []byte("\n"))
	n.t.Logf("the end of node %d's log:\n%s", n.host,
		bytes.Join(lines[max(0, len(lines)-logLines):], []byte("\n")))
}

// endpoint is where the node is reached.
func endpoint(host int) string { return netip.AddrPortFrom(lan.Address(host), port).String() }

// start starts the process and does not wait until it is ready.
func (n *node) start() {
	n.t.Helper()
	log, err := os.OpenFile(n.log, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		n.t.Fatal(err)
	}
	defer func() { _ = log.Close() }()
	n.cmd = exec.Command(program(n.t), "node", "--data-dir", n.disk.Dir(),
		"--listen", endpoint(n.host), "--admins", n.admin.Address().String(),
		"--open-to-clients=true", "--disk-floor-bytes", fmt.Sprint(floorBytes),
		"--memory-bytes", fmt.Sprint(512<<20), "--workers", "1")
	n.cmd.Args = slices.Concat(n.cmd.Args, n.meet, n.more)
	n.cmd.Stdout, n.cmd.Stderr = log, log
	if err := n.lan.Start(n.host, n.cmd); err != nil {
		n.t.Fatal(err)
	}
	ended := make(chan struct{})
	n.ended = ended
	go func(c *exec.Cmd) {
		_ = c.Wait() // ProcessState says how it ended
		close(ended)
	}(n.cmd)
}

// signal sends a signal to the process.
func (n *node) signal(s syscall.Signal) {
	n.t.Helper()
	if err := n.cmd.Process.Signal(s); err != nil && !errors.Is(err, os.ErrProcessDone) {
		n.t.Fatal(err)
	}
}

// wait waits until the process has ended, and returns its exit status, -1 for a signal.
func (n *node) wait() int {
	n.t.Helper()
	select {
	case <-n.ended:
		return n.cmd.ProcessState.ExitCode()
	case <-time.After(patience):
		n.t.Fatalf("node %d does not end", n.host)
		return 0
	}
}

// hasEnded reports whether the process has ended.
func (n *node) hasEnded() bool {
	select {
	case <-n.ended:
		return true
	default:
		return false
	}
}

// kill ends the process at once. What it wrote is in the system's cache.
func (n *node) kill() {
	n.t.Helper()
	n.signal(syscall.SIGKILL)
	n.disk.Resume()
	n.wait()
}

// cutPower ends the process and loses what was not on stable storage.
func (n *node) cutPower() {
	n.t.Helper()
	n.signal(syscall.SIGKILL)
	n.disk.Unplug()
	n.wait()
	if err := n.disk.Plug(n.pick); err != nil {
		n.t.Fatal(err)
	}
}

// eventually tries until an attempt succeeds.
func eventually(t *testing.T, what string, try func(ctx context.Context) error) {
	t.Helper()
	ctx, stop := context.WithTimeout(t.Context(), patience)
	defer stop()
	for {
		attempt, done := context.WithTimeout(ctx, callTimeout)
		err := try(attempt)
		done()
		if err == nil {
			return
		}
		select {
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
			t.Fatalf("%s: %v", what, err)
		}
	}
}
