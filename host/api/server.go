package api

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// Defaults and limits of the server.
const (
	// RequestsMaxDefault bounds the unary calls in flight: each may hold a message in
	// memory, and its signature takes half a millisecond of a core.
	RequestsMaxDefault = 128
	// WatchesMaxDefault bounds the streams in flight; they are idle most of the time.
	WatchesMaxDefault = 1024
	// PollsMax bounds the polls of workers in flight. They do not count as unary calls.
	PollsMax = 4096

	headerTimeout  = 5 * time.Second
	bodyTimeout    = 60 * time.Second
	writeTimeout   = 60 * time.Second
	idleTimeout    = 2 * time.Minute
	headerBytesMax = 16 << 10
	// A client has writeTimeout to read each writeBytes of a response, which takes 140 kbit/s.
	writeBytes = 1 << 20
	// pieceBytes is the size in which larger responses are handed to HTTP/2.
	pieceBytes = 64 << 10
	// bodyBytesMax is a message and its frame.
	bodyBytesMax = MessageBytesMax + 1<<10
	// pollBytesMax bounds the body of a poll.
	pollBytesMax = 64 << 10
	// streamsPerConnectionMax bounds what one HTTP/2 connection may ask at once.
	streamsPerConnectionMax = 100
)

// NewServer returns a server for HTTP/1.1 and HTTP/2, with every timeout set. TLS is up to the
// listener. now is the clock for the deadlines of connections, so it must agree with [time.Now].
func NewServer(h http.Handler, now func() time.Time) *http.Server {
	protocols := new(http.Protocols)
	protocols.SetHTTP1(true)
	protocols.SetHTTP2(true)
	protocols.SetUnencryptedHTTP2(true)
	return &http.Server{
		Handler:           bodyDeadline(h, now),
		ReadHeaderTimeout: headerTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    headerBytesMax,
		Protocols:         protocols,
		HTTP2: &http.HTTP2Config{
			MaxConcurrentStreams: streamsPerConnectionMax,
			// The deadline of a stream cannot interrupt a write to a peer that has stopped reading.
			WriteByteTimeout: writeTimeout,
		},
	}
}

// guard refuses what is too much at once, before anything reads it.
func (cfg Config) guard(next http.Handler) http.Handler {
	unary := newSeats(orDefault(cfg.RequestsMax, RequestsMaxDefault))
	if cfg.BuyerOf != nil {
		unary.reserve = unary.size / reserveShare
	}

	watches := newSeats(orDefault(cfg.WatchesMax, WatchesMaxDefault))
	polls := newSeats(PollsMax)
	limited := http.MaxBytesHandler(next, bodyBytesMax)
	small := http.MaxBytesHandler(next, pollBytesMax)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == cerberusv1connect.WorkerServicePollProcedure:
			cfg.seat(polls, small, w, r)
		case streams(r.URL.Path):
			cfg.seat(watches, limited, w, r)
		default:
			cfg.seat(unary, limited, w, r)
		}
	})
}

func orDefault(n, otherwise int) int {
	if n > 0 {
		return n
	}
	return otherwise
}

// streams tells the procedures whose answer takes as long as something else does.
func streams(procedure string) bool {
	return strings.HasSuffix(procedure, "/WatchTask") ||
		strings.HasPrefix(procedure, "/grpc.")
}

// bodyDeadline bounds how long a body may take to arrive and an answer to be taken, without
// bounding how long a stream stays open.
func bodyDeadline(next http.Handler, now func() time.Time) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		control := http.NewResponseController(w)
		if isTalk(r) {
			// The backend replaces this deadline, which bounds the refusal of a stream.
			_ = control.SetWriteDeadline(now().Add(writeTimeout))
			next.ServeHTTP(w, r)
			return
		}
		if r.Body != nil && r.Body != http.NoBody && !strings.HasPrefix(r.URL.Path, "/grpc.") {
			// A writer without deadlines is one of a test; it needs none.
			_ = control.SetReadDeadline(now().Add(bodyTimeout))
			// The server has to find its own body in its own request: otherwise it does not
			// notice one that was closed half read, keeps the connection, and takes the rest for
			// the next request.
			r = r.WithContext(r.Context())
			r.Body = &timedBody{ReadCloser: r.Body, done: func() {
				_ = control.SetReadDeadline(time.Time{})
			}}
		}
		if streams(r.URL.Path) {
			// The deadline of an earlier answer on the same connection would end the stream.
			_ = control.SetWriteDeadline(time.Time{})
			next.ServeHTTP(w, r)
			return
		}
		timed := &timedWriter{ResponseWriter: w, control: control, now: now, http2: r.ProtoMajor == 2}
		next.ServeHTTP(timed, r)
	})
}

// timedBody lifts the deadline when the body has ended.
type timedBody struct {
	io.ReadCloser

	done func()
}

// Read implements io.Reader.
func (b *timedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if err != nil {
		b.done()
	}
	return n, err
}

// timedWriter gives every write of an answer a deadline.
type timedWriter struct {
	http.ResponseWriter

	control *http.ResponseController
	now     func() time.Time
	http2   bool
}

// Write implements io.Writer.
func (w *timedWriter) Write(p []byte) (int, error) {
	if len(p) > writeBytes {
		return w.writeLarge(p)
	}

	w.extendDeadline()
	return w.ResponseWriter.Write(p)
}

// writeLarge extends the deadline after each writeBytes, so that a slow link can carry any size.
//
// For HTTP/2 it copies p in small pieces. If a client stops reading and resets its stream, the
// handler returns, but the connection keeps the slice of the blocked frame. A connection also keeps
// a buffer as large as its largest frame. No limit on requests would cover that memory.
func (w *timedWriter) writeLarge(p []byte) (written int, _ error) {
	size := writeBytes
	if w.http2 {
		size = pieceBytes
	}

	var buffer []byte
	for piece := range slices.Chunk(p, size) {
		if written%writeBytes == 0 {
			w.extendDeadline()
		}
		if w.http2 {
			buffer = append(buffer[:0], piece...)
			piece = buffer
		}

		n, err := w.ResponseWriter.Write(piece)
		written += n
		if err != nil {
			return written, err
		}
	}
	return written, nil
}

func (w *timedWriter) extendDeadline() {
	_ = w.control.SetWriteDeadline(w.now().Add(writeTimeout))
}

// Unwrap serves http.ResponseController.
func (w *timedWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// Flush implements http.Flusher, which Connect asks for.
func (w *timedWriter) Flush() {
	// A writer that cannot flush sends when the handler returns.
	_ = w.control.Flush()
}
