package client

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/client/internal/retry"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// TestNodeIsTooOld: an operator reads in usual words that a node is from before a call was there.
func TestNodeIsTooOld(t *testing.T) {
	c := new(statusNode).dial(t)
	err := raiseLevel(t.Context(), c)
	if !errors.Is(err, ErrRefused) || err.Error() !=
		"raise the level: the node is too old for this. Install a newer cerberus there" {
		t.Error(err)
	}
	// The cluster's log has another way to say that it does not know something.
	refused := connect.NewError(connect.CodeUnimplemented, errors.New("command type 9 is unknown"))
	detail, err := connect.NewErrorDetail(&cerberusv1.ErrorDetail{Reason: "unsupported"})
	if err != nil {
		t.Fatal(err)
	}
	refused.AddDetail(detail)
	if got := base.WrapRPC("ask", refused).Error(); got != "ask: command type 9 is unknown" {
		t.Error(got)
	}
}

// statusNode answers for status and Brains, or as told.
type statusNode struct {
	cerberusv1connect.UnimplementedNodeServiceHandler
	cerberusv1connect.UnimplementedBrainServiceHandler

	status *cerberusv1.GetStatusResponse
	// starting is how many times more the node says that it is not ready.
	starting atomic.Int64
	calls    atomic.Int64
	before   func(call int64)
}

func (n *statusNode) GetStatus(
	context.Context, *cerberusv1.GetStatusRequest,
) (*cerberusv1.GetStatusResponse, error) {
	if n.starting.Add(-1) >= 0 {
		return &cerberusv1.GetStatusResponse{NotReadyReason: "the node is starting"}, nil
	}
	return n.status, nil
}

func (n *statusNode) ListBrains(
	context.Context, *cerberusv1.ListBrainsRequest,
) (*cerberusv1.ListBrainsResponse, error) {
	n.before(n.calls.Add(1))
	return &cerberusv1.ListBrainsResponse{}, nil
}

func (n *statusNode) SetBrainQuorum(
	context.Context, *cerberusv1.SetBrainQuorumRequest,
) (*cerberusv1.SetBrainQuorumResponse, error) {
	return &cerberusv1.SetBrainQuorumResponse{}, nil
}

func (n *statusNode) RetireBrain(
	context.Context, *cerberusv1.RetireBrainRequest,
) (*cerberusv1.RetireBrainResponse, error) {
	n.before(n.calls.Add(1))
	return &cerberusv1.RetireBrainResponse{}, nil
}

func (n *statusNode) dial(t *testing.T) *Client {
	t.Helper()
	if n.status == nil {
		n.status = &cerberusv1.GetStatusResponse{
			Ready:     true,
			ClusterId: make([]byte, connection.ClusterIDBytes),
		}
	}
	mux := http.NewServeMux()
	mux.Handle(cerberusv1connect.NewNodeServiceHandler(n))
	mux.Handle(cerberusv1connect.NewBrainServiceHandler(n))
	return dial(t, mux)
}

// Calls that change nothing are made again when the connection breaks; others are not,
// since their effect is unknown.
func TestBrokenCallsAreRepeatedIfHarmless(t *testing.T) {
	cutFirst := func(call int64) {
		if call == 1 {
			panic(http.ErrAbortHandler)
		}
	}
	n := &statusNode{before: cutFirst}
	if _, err := n.dial(t).Brains(t.Context()); err != nil || n.calls.Load() != 2 {
		t.Errorf("%d calls, %v", n.calls.Load(), err)
	}
	n = &statusNode{before: cutFirst}
	if err := retire(t.Context(), n.dial(t)); !errors.Is(err, ErrUnreachable) ||
		n.calls.Load() != 1 {
		t.Errorf("%d calls, %v", n.calls.Load(), err)
	}
	n = &statusNode{before: func(int64) { panic(http.ErrAbortHandler) }}
	if _, err := n.dial(t).Brains(t.Context()); !errors.Is(err, ErrUnreachable) ||
		n.calls.Load() != retry.AttemptsMax {
		t.Errorf("%d calls, %v", n.calls.Load(), err)
	}
}

// A caller's deadline ends a call that hangs.
func TestHangingNodeIsLeft(t *testing.T) {
	release := make(chan struct{})
	n := &statusNode{before: func(int64) { <-release }}
	c := n.dial(t)
	t.Cleanup(func() { close(release) })
	ctx, stop := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer stop()
	if _, err := c.Brains(ctx); !errors.Is(err, context.DeadlineExceeded) ||
		!errors.Is(err, ErrUnreachable) {
		t.Errorf("%v", err)
	}
}

func TestRefusedConnectionIsUnreachable(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	addr := l.Addr().String()
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	c, err := New(Config{Node: "http://" + addr, Store: NewMemStore(), Sandbox: newSandbox(t)})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Brains(t.Context()); !errors.Is(err, ErrUnreachable) {
		t.Errorf("%v", err)
	}
	if err := c.WaitReady(deadlineAfterWaits(t, c, 1)); !errors.Is(err, ErrUnreachable) ||
		!strings.Contains(err.Error(), "refused") {
		t.Errorf("%v", err)
	}
	ctx, stop := context.WithCancel(t.Context())
	stop()
	if err := c.WaitReady(ctx); !errors.Is(err, context.Canceled) || errors.Is(err, ErrUnreachable) {
		t.Errorf("%v", err)
	}
}

// WaitReady waits as long as the node is starting, and no longer than it may.
func TestWaitReadyWaits(t *testing.T) {
	t.Parallel()
	n := new(statusNode)
	c := n.dial(t)
	n.starting.Store(2)
	if err := c.WaitReady(t.Context()); err != nil || n.starting.Load() >= 0 {
		t.Errorf("%v", err)
	}
	n.starting.Store(1 << 30)
	if err := c.WaitReady(deadlineAfterWaits(t, c, 2)); !errors.Is(err, ErrUnreachable) ||
		!strings.Contains(err.Error(), "the node is starting") {
		t.Errorf("%v", err)
	}
}

// TestCloseEndsConnections: a closed client leaves neither connections nor what serves them.
func TestCloseEndsConnections(t *testing.T) {
	n := &statusNode{
		status: &cerberusv1.GetStatusResponse{
			Ready:     true,
			ClusterId: make([]byte, connection.ClusterIDBytes),
		},
	}
	mux := http.NewServeMux()
	mux.Handle(cerberusv1connect.NewNodeServiceHandler(n))
	server := httptest.NewUnstartedServer(mux)
	ended := make(chan struct{}, 1)
	server.Config.ConnState = func(_ net.Conn, s http.ConnState) {
		if s == http.StateClosed {
			ended <- struct{}{}
		}
	}
	server.Start()
	t.Cleanup(server.Close)
	c, err := New(Config{Node: server.URL, Sandbox: newSandbox(t)})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Connect(t.Context(), false); err != nil {
		t.Fatal(err)
	}
	c.Close()
	select {
	case <-ended:
	case <-time.After(20 * time.Second):
		t.Error("the connection is still there")
	}
	if _, err := c.conn.Transport.ListNodes(t.Context()); !errors.Is(err, ErrClosed) ||
		errors.Is(err, ErrUnreachable) {
		t.Errorf("%v", err)
	}
}

func TestRedirectionsAreNotFollowed(t *testing.T) {
	var followed atomic.Bool
	mux := http.NewServeMux()
	mux.HandleFunc("/elsewhere", func(http.ResponseWriter, *http.Request) { followed.Store(true) })
	mux.Handle("/", http.RedirectHandler("/elsewhere", http.StatusTemporaryRedirect))
	if _, err := dial(t, mux).Brains(t.Context()); err == nil || followed.Load() {
		t.Errorf("followed: %t, %v", followed.Load(), err)
	}
}

// A node that is starting has no cluster yet: nothing must be pinned then.
func TestNothingIsPinnedWithoutACluster(t *testing.T) {
	n := &statusNode{status: &cerberusv1.GetStatusResponse{NotReadyReason: "starting\x1b"}}
	c := n.dial(t)
	if _, err := c.Connect(t.Context(), false); !errors.Is(err, ErrUnreachable) {
		t.Errorf("%v", err)
	}
	n.status = &cerberusv1.GetStatusResponse{Ready: true, ClusterId: []byte{1}}
	if _, err := c.Connect(t.Context(), false); !errors.Is(err, ErrVerification) {
		t.Errorf("%v", err)
	}
	if l, err := c.Pins(); err != nil || len(l.Clusters) != 0 {
		t.Errorf("pinned %v, %v", l, err)
	}
	n.status = &cerberusv1.GetStatusResponse{
		Ready:     true,
		ClusterId: make([]byte, connection.ClusterIDBytes),
	}
	if _, err := c.Connect(t.Context(), false); err != nil {
		t.Error(err)
	}
}

func TestNewChecksItsConfiguration(t *testing.T) {
	for _, node := range []string{"127.0.0.1:7411", "ftp://x", "http://", "http://%zz"} {
		_, err := New(Config{Node: node, Store: NewMemStore(), Sandbox: newSandbox(t)})
		if !errors.Is(err, ErrUsage) {
			t.Errorf("%q: %v", node, err)
		}
	}
	own, err := New(Config{})
	if err != nil || own.Node() != DefaultNode {
		t.Fatalf("a client of the defaults: %v", err)
	}
	own.Close()
	own.Close()
	damaged := NewMemStore()
	if err := damaged.Write(connection.IdentityFile, []byte("x")); err != nil {
		t.Fatal(err)
	}
	_, err = New(Config{Node: DefaultNode, Store: damaged, Sandbox: newSandbox(t)})
	if !errors.Is(err, ErrStore) {
		t.Errorf("%v", err)
	}
	// The identity is made once.
	store := NewMemStore()
	var seen []abi.Address
	for range 2 {
		c, err := New(Config{Node: DefaultNode, Store: store, Sandbox: newSandbox(t)})
		if err != nil {
			t.Fatal(err)
		}
		seen = append(seen, c.Address())
	}
	if seen[0] != seen[1] {
		t.Errorf("identities %v", seen)
	}
}

// raiseLevel makes a call that a [statusNode] lacks.
func raiseLevel(ctx context.Context, c *Client) error {
	_, err := c.conn.Nodes.RaiseLevel(ctx, &cerberusv1.RaiseLevelRequest{Level: 1})
	return base.WrapRPC("raise the level", err)
}

// retire makes a call that must not be repeated.
func retire(ctx context.Context, c *Client) error {
	if _, err := c.Connect(ctx, false); err != nil {
		return err
	}
	_, err := c.conn.Brains.RetireBrain(ctx, &cerberusv1.RetireBrainRequest{Brain: 1})
	return base.WrapRPC("retire Brain", err)
}

func TestNodeOfAnEarlierReleaseIsRefused(t *testing.T) {
	for version, old := range map[string]bool{
		"devel": true, "0.5.0-dev": true, "0.7.0-dev": true,
		"0.8.0-dev": false, "0.10.0": false, "1.0.0": false,
	} {
		node := new(statusNode)
		c := node.dial(t)
		node.status.Version = version

		_, err := c.Connect(t.Context(), false)
		refused := errors.Is(err, ErrRefused) && strings.Contains(err.Error(), "upgrade it")
		if refused != old || !old && err != nil {
			t.Errorf("release %s: %v", version, err)
		}
	}
}
