//go:build unix

package main

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// relay forwards connections to addr. The channel receives a value whenever the client has closed
// all of its connections.
func relay(t *testing.T, addr string) (url string, idle <-chan struct{}) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	closed, open := make(chan struct{}, 1), new(atomic.Int32)
	forward := func(client net.Conn) {
		if node, err := net.Dial("tcp", addr); err == nil {
			go func() { _, _ = io.Copy(client, node) }()
			_, _ = io.Copy(node, client)
			_ = node.Close()
		}
		if _ = client.Close(); open.Add(-1) == 0 {
			select {
			case closed <- struct{}{}:
			default:
			}
		}
	}
	go func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			open.Add(1)
			go forward(client)
		}
	}()
	return "http://" + l.Addr().String(), closed
}

// fullPipe returns a pipe whose next write blocks.
func fullPipe(t *testing.T) (r, w *os.File) {
	t.Helper()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Close() })
	if err := w.SetWriteDeadline(time.Now().Add(200 * time.Millisecond)); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Write(make([]byte, 1<<22)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("fill the pipe: %v", err)
	}
	return r, w
}

// A node must not learn how long a strict answer takes to print. Here printing blocks, and the
// client leaves the node all the same.
func TestStrictAnswerIsPrintedAfterLeavingTheNode(t *testing.T) {
	url, idle := relay(t, strings.TrimPrefix(startDevWithReply(t, "yes").URL, "http://"))
	r, w := fullPipe(t)
	ctx, stop := context.WithTimeout(t.Context(), 3*time.Minute)
	defer stop()
	cmd := exec.CommandContext(ctx, "cerberus", "chat", "tiny", "hello", "--strict",
		"--max-tokens", "5", "--node", url, "--home", t.TempDir())
	cmd.Stdout = w
	if err := errors.Join(cmd.Start(), w.Close()); err != nil {
		t.Fatal(err)
	}
	<-idle // at the latest when the timeout kills the client
	out, err := io.ReadAll(r)
	if err = errors.Join(ctx.Err(), err, cmd.Wait()); err != nil {
		t.Fatalf("the client kept a connection while it printed, or failed: %v", err)
	}
	if text := bytes.TrimLeft(out, "\x00"); string(text) != "yes\n" {
		t.Errorf("the answer is %q", text)
	}
}
