package talk

import (
	"context"
	"errors"
	"io"
	"net/http"

	"connectrpc.com/connect"
)

// Protocol is the value of the Upgrade header that turns an HTTP/1.1 connection into one stream.
// After the status 101, each direction carries the body that it would have with HTTP/2.
const Protocol = "cerberus-talk"

// ErrNoUpgrade is returned if the connection was not upgraded, for example by a proxy. [Dial] may
// still succeed, or report the reason.
var ErrNoUpgrade = errors.New("the connection was not upgraded")

// NewUpgrader returns a copy of base for [Upgrade], which uses only HTTP/1.1.
func NewUpgrader(base *http.Transport) *http.Transport {
	t := base.Clone()
	t.TLSNextProto = nil
	t.Protocols = new(http.Protocols)
	t.Protocols.SetHTTP1(true)
	if t.TLSClientConfig != nil {
		t.TLSClientConfig.NextProtos = nil
	}
	return t
}

// Upgrade is [Dial] for a stream that has a connection to itself. Its calls read and write the
// socket directly, whereas HTTP/2 hands each of them to several goroutines at both ends.
func Upgrade(ctx context.Context, transport http.RoundTripper, baseURL string) (*Stream, error) {
	req, err := newRequest(ctx, baseURL, http.NoBody)
	if err != nil {
		return nil, connect.NewError(connect.CodeInvalidArgument, err)
	}
	req.Header.Set("Connection", "Upgrade")
	req.Header.Set("Upgrade", Protocol)
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return nil, failure(ctx, err)
	}
	conn, ok := resp.Body.(io.ReadWriteCloser)
	if resp.StatusCode != http.StatusSwitchingProtocols || !ok {
		_ = resp.Body.Close()
		return nil, ErrNoUpgrade
	}
	return &Stream{
		conn: newConn(conn, conn, tagResponseData, tagRequestData), close: func() { _ = conn.Close() },
	}, nil
}
