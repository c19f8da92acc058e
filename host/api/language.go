package api

import (
	"context"
	"io"
	"net/http"
	"strings"
	"time"

	"connectrpc.com/connect"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// LanguageMemory is the reason of a node that has no room for a matrix of a language Brain.
const LanguageMemory Reason = "language_memory"

func languageReasons() []ReasonRow {
	return []ReasonRow{{
		LanguageMemory, connect.CodeResourceExhausted,
		"The node has no memory left for the language model.",
		"Use another node, run the model locally, or ask the operator to raise language_memory_bytes.",
	}}
}

// Stream is the raw body of a streaming request and of its response: Protobuf messages, each with
// the five bytes that Connect and gRPC put before it. A write is sent at once.
type Stream interface {
	io.ReadWriter
	SetReadDeadline(t time.Time) error
	SetWriteDeadline(t time.Time) error
}

type rawStream struct {
	io.Reader
	*http.ResponseController

	w http.ResponseWriter
}

// Write implements io.Writer.
func (s rawStream) Write(p []byte) (int, error) {
	n, err := s.w.Write(p)
	if err == nil {
		err = s.Flush()
	}
	return n, err
}

// rawStreamKey is where the context of a call of Talk has its [Stream].
type rawStreamKey struct{}

// isTalk reports whether a request opens a stream of LanguageService.Talk. Any other request for
// that path is subject to the usual limits and is rejected.
func isTalk(r *http.Request) bool {
	return r.URL.Path == cerberusv1connect.LanguageServiceTalkProcedure &&
		(r.ProtoMajor == 2 || isUpgrade(r))
}

// talkHandler serves LanguageService.Talk. Connect negotiates the protocol and ends the stream, but
// Config.Talk reads and writes the messages in between itself.
func (cfg Config) talkHandler(limits connect.HandlerOption) http.Handler {
	const procedure = cerberusv1connect.LanguageServiceTalkProcedure
	handler := connect.NewBidiStreamHandler(procedure, cfg.talk, limits,
		connect.WithInterceptors(&errorInterceptor{log: cfg.Log}))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if isUpgrade(r) {
			serveUpgrade(handler, w, r)
			return
		}
		stream := rawStream{r.Body, http.NewResponseController(w), w}
		handler.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), rawStreamKey{}, stream)))
	})
}

func (cfg Config) talk(
	ctx context.Context, s *connect.BidiStream[cerberusv1.TalkRequest, cerberusv1.TalkResponse],
) error {
	stream, ok := ctx.Value(rawStreamKey{}).(Stream)
	if !ok || strings.Contains(s.RequestHeader().Get("Content-Type"), "json") {
		return Refuse(Unimplemented, "", "Talk supports only binary Protobuf messages")
	}
	if s.Send(nil) != nil { // it sends the response headers
		return Refuse(Cancelled, "", "the caller cancelled the request")
	}
	return cfg.Talk(ctx, stream)
}

// withTalk returns a handler that serves the streams of Talk and passes other requests to next.
// Such a stream has no end that a signature could cover, and no limit on its length.
func (cfg Config) withTalk(next http.Handler, limits connect.HandlerOption) http.Handler {
	if cfg.Talk == nil {
		return next
	}

	talk := cfg.talkHandler(limits)
	seats := newSeats(orDefault(cfg.WatchesMax, WatchesMaxDefault))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if isTalk(r) {
			cfg.seat(seats, talk, w, r)
		} else {
			next.ServeHTTP(w, r)
		}
	})
}
