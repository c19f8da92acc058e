package port_test

import (
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/port"
)

// lateListener returns one connection even if it is closed, like a listener that is closed just
// after it has accepted.
type lateListener struct {
	net.Listener

	pending net.Conn
}

func (l *lateListener) Accept() (net.Conn, error) {
	if c := l.pending; c != nil {
		l.pending = nil
		return c, nil
	}
	return l.Listener.Accept()
}

// recordingConn records whether it was read or closed.
type recordingConn struct {
	net.Conn

	read, closed atomic.Bool
}

func (c *recordingConn) Read([]byte) (int, error) {
	c.read.Store(true)
	return 0, io.EOF
}

func (c *recordingConn) Close() error {
	c.closed.Store(true)
	return c.Conn.Close()
}

// Close cannot wait for a handshake that starts later, so Serve must not start one.
func TestConnectionAcceptedDuringCloseIsDropped(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	pipe, _ := net.Pipe()
	c, stranger := &recordingConn{Conn: pipe}, func(abi.Address) bool { return false }
	p, err := port.New(port.Config{
		Listener: &lateListener{Listener: l, pending: c}, Certificates: certificates(t, 0),
		Now: time.Now, Member: stranger, Voter: stranger,
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Close(); err != nil {
		t.Fatal(err)
	}
	if err := p.Serve(); err != nil {
		t.Fatal(err)
	}
	if closed, read := c.closed.Load(), c.read.Load(); !closed || read {
		t.Errorf("after Serve: closed = %v, read = %v; want true, false", closed, read)
	}
}
