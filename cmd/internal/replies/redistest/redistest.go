// Package redistest runs redis-server for tests.
package redistest

import (
	"bufio"
	"io"
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// A Server is a redis-server on loopback that syncs every write.
type Server struct {
	URL string
	// Client is connected without a password or TLS.
	Client *redis.Client

	tb   testing.TB
	args []string
	cmd  *exec.Cmd
}

// Start starts a server with further arguments, in which PORT stands for its port. Outside CI, it
// skips the test if redis-server is not installed.
func Start(tb testing.TB, args ...string) *Server {
	tb.Helper()
	slowtest.Heavy(tb)
	if _, err := exec.LookPath("redis-server"); err != nil && os.Getenv("CI") != "true" {
		tb.Skip("redis-server is not installed")
	}

	port := freePort(tb)
	address := "127.0.0.1:" + port
	s := &Server{URL: "redis://" + address, Client: redis.NewClient(&redis.Options{Addr: address})}
	s.tb = tb
	s.args = []string{
		"--bind", "127.0.0.1", "--port", port, "--dir", tb.TempDir(), "--save", "",
		"--appendonly", "yes", "--appendfsync", "always",
	}
	for _, arg := range args {
		s.args = append(s.args, strings.ReplaceAll(arg, "PORT", port))
	}

	tb.Cleanup(func() {
		_ = s.Client.Close()
		s.Kill()
	})
	s.Restart()
	return s
}

// StartClustered starts a server in cluster mode, without slots. It also returns the port on which
// other nodes meet it.
func StartClustered(tb testing.TB) (_ *Server, busPort string) {
	tb.Helper()
	busPort = freePort(tb)
	return Start(tb, "--cluster-enabled", "yes", "--cluster-port", busPort), busPort
}

func freePort(tb testing.TB) string {
	tb.Helper()
	l, err := new(net.ListenConfig).Listen(tb.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		tb.Fatal(err)
	}

	_, port, _ := net.SplitHostPort(l.Addr().String())
	_ = l.Close()
	return port
}

// Kill ends the server as a crash would.
func (s *Server) Kill() {
	if s.cmd != nil {
		_ = s.cmd.Process.Kill()
		_ = s.cmd.Wait() // It reports the signal.
		s.cmd = nil
	}
}

// Restart kills the server if it runs, and starts it with its data.
func (s *Server) Restart() {
	s.Kill()

	cmd := exec.Command("redis-server", s.args...) //nolint:gosec,noctx // Kill ends it.
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		s.tb.Fatal(err)
	}
	s.cmd = cmd

	var log []string
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if strings.Contains(lines.Text(), "Ready to accept connections") {
			go func() { _, _ = io.Copy(io.Discard, out) }()
			return
		}
		log = append(log, lines.Text())
	}
	s.tb.Fatalf("redis-server has exited:\n%s", strings.Join(log, "\n"))
}
