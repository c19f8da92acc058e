package api_test

import (
	"context"
	"errors"
	"net"
	"net/http"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/language/talk"
)

const sinkCallBytes = 2 * api.MessageBytesMax

// sink answers each call of a fixed size with one byte.
func sink(_ context.Context, stream api.Stream) error {
	conn := talk.NewConn(stream, stream)
	for {
		h, err := conn.ReadHeader()
		if err != nil {
			return err
		}
		if h.Matrix != 0 {
			return api.Refuse(api.LanguageMemory, "", "only matrix 0 fits")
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
	t.Run("HTTP/2", func(t *testing.T) {
		checkTalkLimits(t, talk.Dial, talk.NewTransport(new(http.Transport)),
			func(err error) bool { return connect.CodeOf(err) == connect.CodeResourceExhausted })
	})
	t.Run("upgrade", func(t *testing.T) {
		checkTalkLimits(t, talk.Upgrade, talk.NewUpgrader(new(http.Transport)),
			func(err error) bool { return errors.Is(err, talk.ErrNoUpgrade) })
	})
}

// TestUpgradedStreamEndsWithItsReason: the node refuses a call before it has read the data.
func TestUpgradedStreamEndsWithItsReason(t *testing.T) {
	s, err := talk.Upgrade(t.Context(), talk.NewUpgrader(new(http.Transport)), serveSink(t))
	if err != nil {
		t.Fatal(err)
	}
	err = s.Call(t.Context(), talk.Header{Matrix: 1}, make([]byte, 100_000), make([]byte, 1))
	if !connect.IsWireError(err) || connect.CodeOf(err) != connect.CodeResourceExhausted {
		t.Errorf("got %v", err)
	}
}

// serveSink returns the URL of a server that has a seat for one stream.
func serveSink(t *testing.T) string {
	t.Helper()
	handler, err := api.New(api.Config{
		Talk: sink, WatchesMax: 1,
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
	t.Cleanup(func() { server.Close() })
	return "http://" + listener.Addr().String()
}

func checkTalkLimits(
	t *testing.T, dial func(context.Context, http.RoundTripper, string) (*talk.Stream, error),
	transport http.RoundTripper, busy func(error) bool,
) {
	t.Helper()
	url := serveSink(t)
	call := func() error {
		s, err := dial(t.Context(), transport, url)
		if err != nil {
			return err
		}
		t.Cleanup(s.Close)
		return s.Call(t.Context(), talk.Header{}, make([]byte, sinkCallBytes), make([]byte, 1))
	}
	if err := call(); err != nil {
		t.Fatalf("a call beyond the limit of other requests: %v", err)
	}
	if err := call(); !busy(err) {
		t.Errorf("a second stream: %v", err)
	}
}
