package bench

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/internal/oldbuild"
	"github.com/cerberus-host/cerberus/plugins"
)

const (
	// endPatience is how long a node may take to end before it is killed.
	endPatience = 20 * time.Second
	// workMetric is what a node has used of the processors, in seconds.
	workMetric = "process_cpu_seconds_total"
	// metricsMax bounds what is read of a node's metrics.
	metricsMax = 4 << 20
)

// devNode is a node of `cerberus dev`, a process of its own on the loopback interface.
type devNode struct {
	url string
	cmd *exec.Cmd
}

// startDev starts a program's node with further flags. Nodes share their home, and so the
// development setup, which is made once. Of the user's settings they inherit only the kernel path.
func (b *bench) startDev(
	ctx context.Context, program, name string, flags ...string,
) (*devNode, error) {
	log, err := os.Create(filepath.Join(b.scratch, name+".log"))
	if err != nil {
		return nil, fmt.Errorf("start a node: %w", err)
	}
	defer func() { _ = log.Close() }() // the node has its own copy
	flags = append([]string{
		"dev", "--json", "--listen", "127.0.0.1:0", "--data-dir", filepath.Join(b.scratch, name),
	}, flags...)
	n := &devNode{cmd: exec.CommandContext(ctx, program, flags...)}
	n.cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool {
		return strings.HasPrefix(v, "CERBERUS_") && !strings.HasPrefix(v, kernel.PathVariable+"=")
	})
	n.cmd.Env = append(n.cmd.Env, "CERBERUS_HOME="+filepath.Join(b.scratch, "home"))
	n.cmd.Cancel = func() error { return n.cmd.Process.Signal(syscall.SIGTERM) }
	n.cmd.WaitDelay, n.cmd.Stderr = endPatience, log
	facts, err := n.cmd.StdoutPipe()
	if err != nil {
		return nil, fmt.Errorf("start a node: %w", err)
	}
	if err := n.cmd.Start(); err != nil {
		return nil, fmt.Errorf("start a node: %w", err)
	}
	var said struct {
		Node string `json:"node"`
	}
	if err := json.NewDecoder(facts).Decode(&said); err != nil {
		end, _ := os.ReadFile(log.Name())
		return nil, errors.Join(fmt.Errorf("%s dev did not start: %w: %s", filepath.Base(program), err,
			end[max(0, len(end)-500):]), n.end())
	}
	n.url = said.Node
	return n, nil
}

// end stops the node in order.
func (n *devNode) end() error {
	if err := n.cmd.Process.Signal(syscall.SIGTERM); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("stop a node: %w", err)
	}
	kill := time.AfterFunc(endPatience, func() { _ = n.cmd.Process.Kill() })
	defer kill.Stop()
	if err := n.cmd.Wait(); err != nil {
		return fmt.Errorf("stop a node: %w", err)
	}
	return nil
}

// writeBrains writes Brains as `cerberus dev` reads them, to a new folder.
func (b *bench) writeBrains(list []plugins.Brain) (string, error) {
	folder := filepath.Join(b.scratch, "brains")
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return "", fmt.Errorf("write Brains: %w", err)
	}
	for _, brain := range list {
		base := filepath.Join(folder, brain.Name)
		err := os.WriteFile(base+".wasm", brain.Module, 0o600)
		if err == nil && brain.Model != nil {
			err = os.WriteFile(base+".model", brain.Model, 0o600)
		}
		if err != nil {
			return "", fmt.Errorf("write Brains: %w", err)
		}
	}
	return folder, nil
}

// releasedProgram returns the program to compare with: the one that was named, or one that is built
// from this program's history. It stays in bin/upgrade, as that of `make test-upgrade`.
func (b *bench) releasedProgram(ctx context.Context) (string, error) {
	if b.released != "" {
		_, err := os.Stat(b.released)
		return b.released, err
	}
	source, err := runGo(ctx, "", nil, "list", "-f", "{{.Module.Dir}}", benchPackage)
	if err != nil {
		return "", fmt.Errorf("find this binary's source: %w", err)
	}
	program := filepath.Join(source, "bin", "upgrade", "cerberus-"+oldbuild.Release)
	if _, err := os.Stat(program); err != nil {
		b.sayf("build the program of release %s, which takes minutes once", oldbuild.Release)
	}
	return program, oldbuild.Program(ctx, source, oldbuild.Release, program)
}

// readMetrics returns the numbers that a node shows, by name and labels.
func readMetrics(ctx context.Context, url string) (map[string]float64, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/metrics", http.NoBody)
	if err != nil {
		return nil, fmt.Errorf("read metrics: %w", err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, fmt.Errorf("read metrics: %w", err)
	}
	defer func() { _ = resp.Body.Close() }()
	values := make(map[string]float64)
	lines := bufio.NewScanner(io.LimitReader(resp.Body, metricsMax))
	for lines.Scan() {
		at := strings.LastIndexByte(lines.Text(), ' ')
		if v, err := strconv.ParseFloat(lines.Text()[at+1:], 64); err == nil && at > 0 {
			values[lines.Text()[:at]] = v
		}
	}
	if _, ok := values[workMetric]; !ok && lines.Err() == nil {
		return nil, fmt.Errorf("the node does not report its CPU time (%s)", workMetric)
	}
	return values, lines.Err()
}
