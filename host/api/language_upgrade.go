package api

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/internal/language/talk"
)

// lingerTimeout is how long the rest of a refused call is discarded. Closing a connection with
// unread data would reset it, and the client could lose the reason.
const lingerTimeout = time.Second

// isUpgrade reports whether a request asks to use its HTTP/1.1 connection for one stream of Talk.
func isUpgrade(r *http.Request) bool {
	return r.ProtoMajor == 1 && r.ContentLength == 0 &&
		strings.EqualFold(r.Header.Get("Upgrade"), talk.Protocol)
}

// serveUpgrade takes over the connection, and lets handler serve it as a stream of HTTP/2.
func serveUpgrade(handler http.Handler, w http.ResponseWriter, r *http.Request) {
	conn, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		http.Error(w, "this connection cannot be upgraded; use HTTP/2", http.StatusBadRequest)
		return
	}
	defer func() { _ = conn.Close() }()
	_, err = io.WriteString(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\n"+
		"Upgrade: "+talk.Protocol+"\r\n\r\n")
	if err != nil {
		return
	}
	early, _ := buffered.Peek(buffered.Reader.Buffered())
	stream := &upgradedStream{
		Conn: conn, in: io.MultiReader(bytes.NewReader(early), conn), header: make(http.Header),
	}
	r = r.Clone(context.WithValue(r.Context(), rawStreamKey{}, Stream(stream)))
	r.ProtoMajor, r.Body = 2, http.NoBody
	handler.ServeHTTP(stream, r)

	defer time.AfterFunc(lingerTimeout, func() { _ = conn.Close() }).Stop()
	_ = conn.SetReadDeadline(time.Time{})
	_, _ = io.Copy(io.Discard, conn)
}

// upgradedStream is a [Stream], and an http.ResponseWriter that sends only the body.
type upgradedStream struct {
	net.Conn

	in     io.Reader
	header http.Header
}

// Read implements io.Reader.
func (s *upgradedStream) Read(p []byte) (int, error) { return s.in.Read(p) }

// Header implements http.ResponseWriter.
func (s *upgradedStream) Header() http.Header { return s.header }

// WriteHeader implements http.ResponseWriter.
func (*upgradedStream) WriteHeader(int) {}

// Flush implements http.Flusher.
func (*upgradedStream) Flush() {}
