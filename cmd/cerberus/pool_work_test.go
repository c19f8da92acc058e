package main

import (
	"bufio"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/home"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// start starts a command line, and returns once its output or its messages have a text. The
// returned function closes the reading end of both.
func (p *patient) start(text string, args ...string) (*exec.Cmd, func() error) {
	p.t.Helper()
	cmd := exec.CommandContext(p.t.Context(), "cerberus",
		append([]string{"--home", p.home, "--node", p.nodes[p.via].URL}, args...)...)
	out, err := cmd.StdoutPipe()
	if cmd.Stderr = cmd.Stdout; err == nil {
		err = cmd.Start()
	}
	if err != nil {
		p.t.Fatal(err)
	}
	defer time.AfterFunc(hosttest.Patience, func() { _ = cmd.Process.Kill() }).Stop()
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if p.t.Log(lines.Text()); strings.Contains(lines.Text(), text) {
			return cmd, out.Close
		}
	}
	p.t.Fatalf("cerberus %v printed no %q: %v", args, text, cmd.Wait())
	return nil, nil
}

// A worker stops in order when its terminal is closed, although it can no longer log.
func TestWorkerHangup(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows has no SIGHUP")
	}
	t.Parallel()
	// Under nohup the worker would inherit an ignored SIGHUP, and never exit. A signal that this
	// process handles has its default action in a child.
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	defer signal.Stop(hangups)
	p, key := newPatient(t, hosttest.Start(t, time.Now, nil)), filepath.Join(t.TempDir(), "lab.key")
	p.must("pool", "add", key)
	cmd, closeOutput := p.start("waiting for tasks", "mine", "--pool", key)
	if err := errors.Join(closeOutput(), cmd.Process.Signal(syscall.SIGHUP), cmd.Wait()); err != nil {
		t.Error(err)
	}
}

func TestDoctorNoWorkers(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	c := hosttest.StartCluster(t, time.Now, 3, func(_ int, o *host.Options) {
		o.Config.Roles = []string{config.RoleVoter, config.RoleValidator}
	})
	p, key := clusterPatient(t, c), filepath.Join(t.TempDir(), "lab.key")
	p.must("brain", "register", brains(t).mood.ModulePath, "--brain", "1", "--activate")
	p.must("pool", "add", key)
	pool, err := home.ReadIdentity(key)
	if err != nil {
		t.Fatal(err)
	}
	p.healthy()

	reason := fmt.Sprintf("no miner that can take it is connected (idle: pool %s)", pool.Address())
	asking, _ := p.start(reason, "ask", "mood", "a joy")
	p.sick(exitFailure, fmt.Sprintf("work: tasks that wait for a miner: 1, .*%s.*`cerberus mine`",
		pool.Address()))
	p.alerts("CerberusWorkStalled")
	const labels = `job="cerberus",instance="2"}`
	stalled := fmt.Sprintf(`cerberus_work_stalled{pool="%s",role="miner",`, pool.Address()) + labels
	const pending = `cerberus_work_pending{role="miner",` + labels
	if s := p.scrape(); s[stalled] != 1 || s[pending] != 1 {
		t.Errorf("%v tasks are stalled and %v pending, want 1", s[stalled], s[pending])
	}

	// A node that is cut off exports no stale figure to the autoscaler.
	c.Isolate(2)
	c.Await("the figure to vanish", func() bool {
		s := p.scrape()
		_, exported := s[pending]
		return s["up{"+labels] == 1 && !exported
	})
	c.Heal()
	// If that node was the leader, an election follows, which may outlast the client's brief attempt
	// to cancel its task.
	c.Await("every node to follow a leader", func() bool {
		return p.readyz(0) == http.StatusOK && p.readyz(1) == http.StatusOK &&
			p.readyz(2) == http.StatusOK
	})
	if err := asking.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	_ = asking.Wait() // it cancels its task, and fails
	p.healthy()
}
