package client

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// A killed node resets the connections whose requests it has not read.
func TestResetConnectionIsUnreachable(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		conn, _, err := http.NewResponseController(w).Hijack()
		if tcp, ok := conn.(*net.TCPConn); ok {
			err = errors.Join(tcp.SetLinger(0), tcp.Close())
		}
		if err != nil {
			t.Error(err)
		}
	}))
	defer server.Close()
	nodes := cerberusv1connect.NewNodeServiceClient(server.Client(), server.URL)
	_, err := nodes.GetStatus(t.Context(), &cerberusv1.GetStatusRequest{})
	err = wrapRPC("ask", err)
	if !errors.Is(err, ErrUnreachable) || errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want ErrUnreachable", err)
	}
}
