package cli

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/phases"
	"github.com/cerberus-host/cerberus/internal/startup"
)

// startGrace is how long a node that was started together with the client has to listen, or to
// call [Env.MarkStarting].
const startGrace = 500 * time.Millisecond

// errNoNode is the cause of an error when nothing listens at the node's addresses, which are all on
// this machine.
var errNoNode = errors.New("start one with `cerberus dev` in another terminal, or name another " +
	"with --node")

// waitReady waits for the node for up to --wait. If there is none on this machine, a person at a
// terminal gets an error at once. A script gets a notice and its wait: it may have started a node
// in a way that the client cannot see, such as in a container.
func (env *Env) waitReady(ctx context.Context, conn *Conn) error {
	wait, stop := context.WithTimeout(ctx, env.Wait)
	defer stop()

	if env.Wait > startGrace {
		grace, stop := context.WithTimeout(wait, startGrace)
		defer stop()

		conn.Progress.Pause(true)
		err := conn.WaitReady(grace)
		conn.Progress.Pause(false)
		if !errors.Is(err, client.ErrUnreachable) {
			return err
		}
		if err := env.noticeNoNode(ctx); err != nil {
			return err
		}
	}

	defer env.showStarting(conn)()
	return conn.WaitReady(wait)
}

// showStarting tells a person at a terminal, until done is called, that the node is starting. Such
// a node may hold a call, during which the client reports nothing.
func (env *Env) showStarting(conn *Conn) (done func()) {
	if !env.starting() {
		return func() {}
	}

	conn.Progress.Show(client.Event{Phase: phases.WaitForNode, Detail: "it is still starting"})
	return conn.Progress.Done
}

// withStartupPass lets the commands that work with seals begin while `cerberus dev` still prepares
// its node. The node holds those of their calls that need more.
func withStartupPass(ctx context.Context, command string) context.Context {
	if group, _, _ := strings.Cut(command, " "); group == "seal" || group == "ask" {
		return startup.WithEarlyPass(ctx)
	}
	return ctx
}

// retryTimeout returns how long a command outlasts an outage that begins while it runs.
func (env *Env) retryTimeout() time.Duration {
	if env.WaitGiven && env.Wait > 0 {
		return env.Wait
	}
	return client.DefaultRetryTimeout
}

// noticeNoNode says why the client is about to wait, or returns an error if it should not.
func (env *Env) noticeNoNode(ctx context.Context) error {
	if env.WaitGiven || env.starting() || !env.nothingListens(ctx) {
		return nil
	}
	if IsTerminal(env.Err) && !StartedByScript() {
		return fmt.Errorf("%w: no node runs at %s; %w", client.ErrUnreachable, env.Node, errNoNode)
	}
	if env.Quiet {
		return nil
	}

	_, err := fmt.Fprintf(env.Err, "no node runs at %s; %v (waiting up to %s, see --wait)\n", env.Node,
		errNoNode, env.Wait)
	if err != nil {
		return fmt.Errorf("write notice: %w", err)
	}
	return nil
}

// localNodes returns the node's addresses as HOST:PORT, or nil unless all are loopback addresses.
func (env *Env) localNodes() (addresses []string) {
	for part := range strings.SplitSeq(env.Node, ",") {
		u, err := url.Parse(strings.TrimSpace(part))
		if err != nil || u.Port() == "" {
			return nil
		}
		if ip, _ := netip.ParseAddr(u.Hostname()); !ip.IsLoopback() && u.Hostname() != "localhost" {
			return nil
		}
		addresses = append(addresses, u.Host)
	}
	return addresses
}

// nothingListens reports whether all of the node's addresses are on this machine and refuse
// connections.
func (env *Env) nothingListens(ctx context.Context) bool {
	const timeout = 3 * time.Second // Windows takes two seconds to refuse
	addresses := env.localNodes()
	for _, address := range addresses {
		conn, err := (&net.Dialer{Timeout: timeout}).DialContext(ctx, "tcp", address)
		if err == nil {
			_ = conn.Close()
			return false
		}
		if failed, ok := errors.AsType[net.Error](err); ctx.Err() != nil || ok && failed.Timeout() {
			return false
		}
	}

	return len(addresses) > 0
}

// startingFile returns the name of the file that exists while a node at address starts.
func (env *Env) startingFile(address string) string {
	_, port, _ := net.SplitHostPort(address)
	return filepath.Join(env.Home, "cache", "starting-"+port)
}

// starting reports whether a node with this home directory is still starting at one of the node's
// addresses.
func (env *Env) starting() bool {
	const markLife = 10 * time.Minute // a killed node leaves its mark behind
	for _, address := range env.localNodes() {
		info, err := os.Stat(env.startingFile(address))
		if err == nil && time.Since(info.ModTime()) < markLife {
			return true
		}
	}
	return false
}

// MarkStarting tells clients with this home directory, until done is called, that a node is
// starting at address. It ignores errors, since the mark only decides about waiting and advice.
func (env *Env) MarkStarting(address string) (done func()) {
	file := env.startingFile(address)
	if env.Home == "" || os.MkdirAll(filepath.Dir(file), 0o700) != nil ||
		os.WriteFile(file, nil, 0o600) != nil {
		return func() {}
	}
	return sync.OnceFunc(func() { _ = os.Remove(file) })
}
