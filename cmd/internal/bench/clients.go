package bench

import (
	"bufio"
	"cmp"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/benchfile"
)

var (
	//go:embed clients.py
	pythonClient string
	//go:embed clients.js
	nodeClient string
)

const (
	// frontBrain and frontRequest are the quickest question to a shipped Brain.
	frontBrain   = "medical"
	frontRequest = `{"exam":"heart","features":{"age":67,"sex":1,"chol":286}}`
	// warmUpTurns are not counted.
	warmUpTurns = 5
)

// frontReply holds the latency and the result of one call through a front.
type frontReply struct {
	Took   time.Duration `json:"ns"`
	Labels []string      `json:"labels"`
	Error  any           `json:"error"`
	Result struct {
		Timings client.Timings `json:"timings_ms"`
	} `json:"result"`
}

// front is a way to ask, with its measurements.
type front struct {
	name string
	ask  func() (frontReply, error)
	// outside is the part of each time that the Go client does not report as its own.
	took, outside samples
}

// measureClients compares the pipe, Python and Node with Go and with the command, without proofs.
func measureClients(ctx context.Context, b *bench, f *benchfile.File) (err error) {
	source, err := runGo(ctx, "", nil, "list", "-f", "{{.Module.Dir}}", benchPackage)
	if err != nil {
		return fmt.Errorf("find this binary's source: %w", err)
	}
	n, err := b.startDev(ctx, b.program, "clients", "--setup-dir=")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, n.end()) }()
	home := filepath.Join(b.scratch, "home")
	var children []*child
	for _, command := range [][]string{
		{b.program, "pipe", "--node", n.url, "--home", home, "--attest=none"},
		{cmp.Or(os.Getenv("CERBERUS_PYTHON"), "python3"), "-c", pythonClient, b.program, n.url, home},
		{"node", "-e", nodeClient, b.program, n.url, home},
	} {
		c, failure := b.startChild(ctx, source, command)
		if failure != nil {
			return failure
		}
		defer func() { err = errors.Join(err, c.end()) }()
		children = append(children, c)
	}
	sandbox, err := runtime.New(ctx, runtime.Config{
		CacheDir: filepath.Join(home, "cache", "compiled"), Compiler: b.compiler,
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, sandbox.Close(context.WithoutCancel(ctx))) }()
	direct, err := goFront(ctx, sandbox, n.url, home)
	if err != nil {
		return err
	}
	fronts := []*front{direct}
	for i, name := range []string{"the pipe", "Python", "Node"} {
		fronts = append(fronts, &front{name: name, ask: func() (frontReply, error) {
			return children[i].call(`{"id":1,"do":"ask","name":%q,"request":%s}`, frontBrain, frontRequest)
		}})
	}
	if err := measureFronts(fronts, b.asks, f); err != nil {
		return err
	}
	flags := []string{"--node", n.url, "--home", home, "--attest=none"}
	return b.measureTables(ctx, children[1], flags, f)
}

// goFront returns a client in this process, with the same files as the others.
func goFront(ctx context.Context, sandbox *runtime.Runtime, url, home string) (*front, error) {
	store, err := client.NewDirStore(home)
	if err != nil {
		return nil, err
	}
	c, err := client.New(client.Config{Node: url, Store: store, Sandbox: sandbox})
	if err != nil {
		return nil, err
	}
	brain, err := c.Open(ctx, frontBrain, client.OpenOptions{Attest: client.AttestNone})
	return &front{name: "Go", ask: func() (reply frontReply, err error) {
		start := time.Now()
		r, err := brain.Ask(ctx, []byte(frontRequest))
		if reply.Took = time.Since(start); err == nil {
			reply.Result.Timings = r.Timings
		}
		return reply, err
	}}, err
}

// measureFronts asks through the fronts in turns, and compares them with the first. Whole times
// vary by more than the fronts differ, so the comparison uses the time outside the Go client.
func measureFronts(fronts []*front, turns int, f *benchfile.File) error {
	for turn := range warmUpTurns + turns {
		for i := range fronts {
			at := fronts[(turn+i)%len(fronts)]
			r, err := at.ask()
			if err != nil {
				return fmt.Errorf("ask through %s: %w", at.name, err)
			}
			if turn >= warmUpTurns {
				inside := time.Duration(r.Result.Timings.Total * float64(time.Millisecond))
				at.took, at.outside = append(at.took, r.Took), append(at.outside, r.Took-inside)
			}
		}
	}
	for _, at := range fronts {
		addMillis(f, "a question through "+at.name, at.took, "")
	}
	for _, at := range fronts[1:] {
		f.Add(benchfile.Row{
			Figure: "overhead of " + at.name + ": p50", Unit: "ms", Asked: "<= 1 ms",
			Value:     millis(at.outside.median() - fronts[0].outside.median()),
			Reference: "outside the Go client: " + at.outside.spread(),
		})
	}
	return nil
}

// child is a process that answers a line of JSON with another.
type child struct {
	cmd *exec.Cmd
	in  io.WriteCloser
	out *bufio.Reader
}

// startChild starts a command that uses the Python and Node packages in the directory source.
func (b *bench) startChild(ctx context.Context, source string, command []string) (*child, error) {
	//nolint:gosec // the user chooses the Python interpreter
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Dir, cmd.Stderr = source, b.log
	cmd.Env = append(os.Environ(), "PYTHONPATH="+filepath.Join(source, "python"))
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	err := errors.Join(inErr, outErr)
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, fmt.Errorf("start %s: %w", command[0], err)
	}
	return &child{cmd: cmd, in: in, out: bufio.NewReader(out)}, nil
}

// call sends a line and reads the reply. It times the call unless the child does.
func (c *child) call(format string, args ...any) (r frontReply, err error) {
	start := time.Now()
	var line []byte
	if _, err = fmt.Fprintf(c.in, format+"\n", args...); err == nil {
		line, err = c.out.ReadBytes('\n')
	}
	if r.Took = time.Since(start); err == nil {
		err = json.Unmarshal(line, &r)
	}
	switch name := filepath.Base(c.cmd.Path); {
	case err != nil:
		return r, fmt.Errorf("call %s: %w", name, err)
	case r.Error != nil:
		return r, fmt.Errorf("call %s: %v", name, r.Error)
	}
	return r, nil
}

func (c *child) end() error {
	if err := errors.Join(c.in.Close(), c.cmd.Wait()); err != nil {
		return fmt.Errorf("stop %s: %w", filepath.Base(c.cmd.Path), err)
	}
	return nil
}
