package bench_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
)

// node is a running `cerberus dev`, with a home and a working directory for commands.
type node struct {
	program string
	home    string
	dir     string
	env     []string
	url     string
	pid     int
}

// startNode starts a development node with further flags, and stops it after the benchmark.
func startNode(b *testing.B, flags ...string) *node {
	b.Helper()
	program, err := filepath.Abs(cmp.Or(os.Getenv("CERBERUS_BINARY"), "../../bin/cerberus"))
	check(b, err)
	if _, err := os.Stat(program); err != nil {
		b.Fatalf("%v; run `make build`, or set CERBERUS_BINARY", err)
	}

	// Of the user's settings, only the choice of kernels applies.
	n := &node{program: program, home: b.TempDir(), dir: b.TempDir()}
	n.env = slices.DeleteFunc(os.Environ(), func(v string) bool {
		return strings.HasPrefix(v, "CERBERUS_") && !strings.HasPrefix(v, kernel.PathVariable+"=")
	})
	n.env = append(n.env, "CERBERUS_HOME="+n.home)
	n.env = append(n.env, "PATH="+filepath.Dir(program)+":"+os.Getenv("PATH"))

	dev := n.command(b, program, "dev", "--json", "--quiet", "--listen=127.0.0.1:0")
	dev.Args = append(dev.Args, "--log-level=error")
	dev.Args = append(dev.Args, flags...)
	dev.Stderr = os.Stderr
	dev.Cancel = func() error { return dev.Process.Signal(syscall.SIGTERM) }
	dev.WaitDelay = 20 * time.Second

	output, err := dev.StdoutPipe()
	check(b, err)
	check(b, dev.Start())
	b.Cleanup(func() { _ = dev.Wait() }) // The benchmark's context has ended the node.

	var started struct {
		Node string `json:"node"`
	}
	check(b, json.NewDecoder(output).Decode(&started))

	n.url, n.pid = started.Node, dev.Process.Pid
	n.env = append(n.env, "CERBERUS_NODE="+n.url)
	return n
}

func (n *node) command(b *testing.B, name string, args ...string) *exec.Cmd {
	b.Helper()
	cmd := exec.CommandContext(b.Context(), name, args...)
	cmd.Dir, cmd.Env = n.dir, n.env
	return cmd
}

// cerberus runs the program as the node's admin, and returns its standard output.
func (n *node) cerberus(b *testing.B, args ...string) []byte {
	b.Helper()
	return run(b, n.command(b, n.program, args...))
}

// newClient returns a client with a new account and an empty cache.
func (n *node) newClient(b *testing.B) *client.Client {
	b.Helper()
	c, err := client.New(client.Config{Node: n.url})
	check(b, err)
	b.Cleanup(c.Close)
	return c
}

// measure calls f in the benchmark's loop, and reports the costs of a call and the node's memory.
// The client's CPU time is that of this process and of the commands that it runs.
func (n *node) measure(b *testing.B, f func()) {
	b.Helper()
	nodeStart := n.idleCPUTime(b)
	clientStart := clientCPUTime(b)
	trafficStart := loopbackBytes(b)

	for b.Loop() {
		f()
	}

	traffic := loopbackBytes(b) - trafficStart
	clientTime := clientCPUTime(b) - clientStart
	nodeTime := n.idleCPUTime(b) - nodeStart

	calls := float64(b.N)
	b.ReportMetric(1e3*nodeTime.Seconds()/calls, "node-ms/op")
	b.ReportMetric(1e3*clientTime.Seconds()/calls, "client-ms/op")
	b.ReportMetric(traffic/1e3/calls, "traffic-KB/op")

	status := fmt.Sprintf("/proc/%d/status", n.pid)
	b.ReportMetric(numberAfter(b, status, "RssAnon:")*1024/1e6, "node-MB")
	b.ReportMetric(numberAfter(b, status, "VmHWM:")*1024/1e6, "node-peak-MB")
}

// idleCPUTime waits for the node's background work to end, and returns its CPU time so far.
func (n *node) idleCPUTime(b *testing.B) time.Duration {
	b.Helper()
	const window, idle = 500 * time.Millisecond, 20 * time.Millisecond
	ticker := time.NewTicker(window)
	defer ticker.Stop()

	for before := n.cpuTime(b); ; {
		<-ticker.C
		now := n.cpuTime(b)
		if now-before <= idle {
			return now
		}
		before = now
	}
}

func (n *node) cpuTime(b *testing.B) time.Duration {
	b.Helper()
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", n.pid))
	check(b, err)

	// After the process's name, fields 11 and 12 are its user and system time, in ticks of 10 ms.
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	var user, system int
	_, err = fmt.Sscan(fields[11]+" "+fields[12], &user, &system)
	check(b, err)

	return time.Duration(user+system) * 10 * time.Millisecond
}

func clientCPUTime(b *testing.B) time.Duration {
	b.Helper()
	var sum time.Duration
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var usage syscall.Rusage
		check(b, syscall.Getrusage(who, &usage))
		sum += time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	return sum
}

// loopbackBytes counts both directions, because the interface receives all that it sends.
func loopbackBytes(b *testing.B) float64 {
	b.Helper()
	return numberAfter(b, "/proc/net/dev", " lo:")
}

// numberAfter returns the number that follows a label in a file.
func numberAfter(b *testing.B, path, label string) float64 {
	b.Helper()
	text, err := os.ReadFile(path)
	check(b, err)

	_, rest, found := strings.Cut(string(text), label)
	if !found {
		b.Fatalf("%s lacks %q", path, label)
	}

	number, err := strconv.ParseFloat(strings.Fields(rest)[0], 64)
	check(b, err)
	return number
}

func run(b *testing.B, cmd *exec.Cmd) []byte {
	b.Helper()
	var problems bytes.Buffer
	cmd.Stderr = &problems

	output, err := cmd.Output()
	if err != nil {
		b.Fatalf("%s: %v\n%s", cmd, err, &problems)
	}
	return output
}

func check(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}
