package api_test

import (
	"context"
	"net"
	"net/http"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/language/talk"
)

// sink is a backend that answers each call of a fixed size with one byte.
type sink struct{ api.Language }

const sinkCallBytes = 2 * api.MessageBytesMax

func (sink) Talk(_ context.Context, stream api.Stream) error {
	conn := talk.NewConn(stream, stream)
	for {
		if _, err := conn.ReadHeader(); err != nil {
			return err
		}
		if err := conn.ReadData(make([]byte, sinkCallBytes)); err != nil {
			return err
		}
		if err := conn.WriteData([]byte{1}); err != nil {
			return err
		}
	}
}

func TestTalkHasItsOwnLimits(t *testing.T) {
	handler, err := api.New(api.Config{
		Language: sink{}, WatchesMax: 1,
		Caller:       func(context.Context) api.Caller { return api.Caller{} },
		Authenticate: func(http.Handler) http.Handler { return http.NotFoundHandler() },
	})
	if err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := api.NewServer(handler, time.Now)
	go server.Serve(listener)
	defer server.Close()
	transport := talk.NewTransport(new(http.Transport))
	call := func() error {
		s, err := talk.Dial(t.Context(), transport, "http://"+listener.Addr().String())
		if err != nil {
			return err
		}
		t.Cleanup(s.Close)
		return s.Call(t.Context(), talk.Header{}, make([]byte, sinkCallBytes), make([]byte, 1))
	}
	if err := call(); err != nil {
		t.Fatalf("a call beyond the limit of other requests: %v", err)
	}
	if err := call(); connect.CodeOf(err) != connect.CodeResourceExhausted {
		t.Errorf("a second stream: %v", err)
	}
}
