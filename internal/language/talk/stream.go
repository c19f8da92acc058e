package talk

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/types/known/anypb"

	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

const (
	contentType = "application/connect+proto"
	// endBytesMax bounds the message that ends a stream.
	endBytesMax = 16 << 10
)

// NewTransport returns a copy of base for streams. It has its own connections and uses only HTTP/2,
// also without TLS. Preparations and multiplications should use one such transport each, so that a
// small response never waits behind a large one.
func NewTransport(base *http.Transport) *http.Transport {
	t := base.Clone()
	t.TLSNextProto = nil // it would share the connections of base
	t.Protocols = new(http.Protocols)
	t.Protocols.SetHTTP2(true)
	t.Protocols.SetUnencryptedHTTP2(true)
	t.DisableCompression = true
	t.HTTP2 = &http.HTTP2Config{MaxReadFrameSize: 2 * writeBytes}
	return t
}

// Stream is a client's end of a stream. Calls must not overlap, but Close may interrupt one.
type Stream struct {
	conn  *Conn
	close func()
}

// Dial opens a stream to the node with a base URL. The context bounds only the dialling. The
// transport must use HTTP/2 and must not sign requests. The node ends a stream that makes no call
// within a few seconds or is idle for minutes; the next call then fails.
//
// Errors of Dial and [Stream.Call] are the context's, or a [*connect.Error] as from a generated
// client.
func Dial(ctx context.Context, transport http.RoundTripper, baseURL string) (*Stream, error) {
	life, cancel := context.WithCancel(context.WithoutCancel(ctx))
	body, calls := io.Pipe()
	// The transport ignores the context while it waits for more of the body.
	abort := func() { cancel(); calls.CloseWithError(context.Canceled) }
	req, err := newRequest(life, baseURL, body)
	if err != nil {
		abort()
		return nil, connect.NewError(connect.CodeInvalidArgument, err)
	}
	defer context.AfterFunc(ctx, abort)()
	resp, err := transport.RoundTrip(req) //nolint:bodyclose // Stream.Close closes it
	if err != nil {
		abort()
		return nil, failure(ctx, err)
	}
	s := &Stream{
		conn:  newConn(resp.Body, calls, tagResponseData, tagRequestData),
		close: func() { abort(); _ = resp.Body.Close() },
	}
	if resp.StatusCode != http.StatusOK || resp.Header.Get("Content-Type") != contentType {
		s.Close()
		code := connect.CodeUnavailable
		if resp.StatusCode == http.StatusNotFound {
			code = connect.CodeUnimplemented
		}
		return nil, connect.NewError(code,
			fmt.Errorf("the response is not a stream; its HTTP status is %d", resp.StatusCode))
	}
	return s, nil
}

func newRequest(ctx context.Context, baseURL string, body io.Reader) (*http.Request, error) {
	url := strings.TrimRight(baseURL, "/") + cerberusv1connect.LanguageServiceTalkProcedure
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, url, body)
	if err == nil {
		req.Header.Set("Content-Type", contentType)
	}
	return req, err
}

// Call sends a request, which must not be empty, and fills each of the responses in turn: the
// product, or the result and the hint of a preparation. An error closes the stream.
func (s *Stream) Call(ctx context.Context, h Header, request []byte, responses ...[]byte) error {
	if err := ctx.Err(); err != nil {
		s.Close()
		return err
	}
	defer context.AfterFunc(ctx, s.close)()
	// If the write fails, the node has ended the stream, and the response has the reason.
	unsent := s.conn.write(&h, request)
	var err error
	for i := 0; err == nil && i < len(responses); i++ {
		err = s.conn.ReadData(responses[i])
	}
	switch {
	case errors.Is(err, errFlagged):
		err = s.readEnd()
	case err == nil && unsent == nil:
		return nil
	case err == nil:
		err = unsent
	}
	s.Close()
	return failure(ctx, err)
}

// Close ends the stream. It may be called more than once.
func (s *Stream) Close() { s.close() }

// readEnd returns the error in the message that ends a stream of the Connect protocol.
func (s *Stream) readEnd() error {
	if s.conn.left > endBytesMax {
		return errFlagged
	}
	data := make([]byte, s.conn.left)
	if err := s.conn.read(data); err != nil {
		return err
	}
	var end struct {
		Error *struct {
			Code    connect.Code `json:"code"`
			Message string       `json:"message"`
			Details []struct {
				Type  string `json:"type"`
				Value string `json:"value"`
			} `json:"details"`
		} `json:"error"`
	}
	if json.Unmarshal(data, &end) != nil {
		return errFlagged
	}
	if end.Error == nil {
		return io.ErrUnexpectedEOF
	}
	refusal := connect.NewWireError(end.Error.Code, errors.New(end.Error.Message))
	for _, d := range end.Error.Details {
		value, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(d.Value, "="))
		if err != nil {
			continue
		}
		detail, err := connect.NewErrorDetail(&anypb.Any{TypeUrl: "/" + d.Type, Value: value})
		if err == nil {
			refusal.AddDetail(detail)
		}
	}
	return refusal
}

// failure classifies the error that ended a stream.
func failure(ctx context.Context, err error) error {
	switch {
	case connect.IsWireError(err):
		return err
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, ErrFrame):
		return connect.NewError(connect.CodeInternal, err)
	case errors.Is(err, context.Canceled):
		return connect.NewError(connect.CodeUnavailable, errors.New("the stream is closed"))
	default:
		return connect.NewError(connect.CodeUnavailable, err)
	}
}
