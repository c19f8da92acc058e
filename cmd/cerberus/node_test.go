package main

import (
	"bytes"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
)

// TestNodeThatCannotOpenNamesTheFix: what is wrong with the machine is put right by a flag.
func TestNodeThatCannotOpenNamesTheFix(t *testing.T) {
	taken, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	var out bytes.Buffer
	args := []string{"node", "--data-dir", t.TempDir(), "--listen", taken.Addr().String()}
	if code := run(t.Context(), args, cli.Streams{Out: &out, Err: &out}); code != exitFailure {
		t.Errorf("exit code %d", code)
	}
	if !strings.Contains(out.String(), "another address with --listen") {
		t.Errorf("a taken port: %s", out.String())
	}
}

// TestWhoStartsDevIsItsAdmin: an author registers Brains on the node that is there to try them.
// freeAddress returns an address of this machine that nobody listens on.
func freeAddress(t *testing.T) string {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	return l.Addr().String()
}

// Who asks as soon as dev was started waits until its Brains are there.
func TestWhoStartsDevIsItsAdmin(t *testing.T) {
	home := t.TempDir()
	listen := freeAddress(t)
	n := launch(t, []string{"CERBERUS_HOME=" + home}, "dev", "--listen", listen, "--data-dir",
		filepath.Join(t.TempDir(), "node"), "--brains", brains(t).dir, "--setup-dir=")
	ask := exec.CommandContext(t.Context(), "cerberus", "ask", "mood", "yes", "--home", t.TempDir(),
		"--node", "http://"+listen)
	if answer, err := ask.CombinedOutput(); err != nil {
		t.Errorf("ask at once: %v: %s", err, answer)
	}
	if err := n.await(); err != nil {
		t.Fatal(err)
	}
	pins, err := os.ReadFile(filepath.Join(home, "brains.lock"))
	if err != nil || !strings.Contains(string(pins), n.URL) {
		t.Errorf("dev has not told its user's client which cluster it is: %s, %v", pins, err)
	}
	var out bytes.Buffer
	args := []string{"role", "grant", "0x0000000000000000000000000000000000000001", "author"}
	args = append(args, "--home", home, "--node", n.URL)
	if code := run(t.Context(), args, cli.Streams{Out: &out, Err: &out}); code != exitOK {
		t.Errorf("exit code %d: %s", code, out.String())
	}
}
