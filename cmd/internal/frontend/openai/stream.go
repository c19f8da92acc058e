package openai

import (
	"encoding/json"
	"fmt"
	"net/http"
	"sync"
)

// stream sends an answer as server-sent events.
//
// The response begins with the first text, so an error before it still has an HTTP status. A
// separate goroutine writes the text, so a caller that does not read cannot block add.
type stream struct {
	server       *server
	w            http.ResponseWriter
	head         completion
	includeUsage bool

	mu      sync.Mutex
	pending []byte
	// wake is signalled when text is pending, and closed when no more follows.
	wake chan struct{}
	// drained is closed when the goroutine has ended. Until then, it owns w and the fields below.
	drained chan struct{}

	begun, broken bool
	// sent is the number of bytes of the text that were written.
	sent int
}

// newStream starts a stream. The caller must call finish.
func (s *server) newStream(w http.ResponseWriter, head completion, includeUsage bool) *stream {
	head.Object = "chat.completion.chunk"
	if includeUsage {
		head.Usage = (*usage)(nil)
	}
	out := &stream{
		server: s, w: w, head: head, includeUsage: includeUsage,
		wake: make(chan struct{}, 1), drained: make(chan struct{}),
	}
	go out.drain()
	return out
}

// add queues a piece of the text. It never blocks.
func (s *stream) add(text string) {
	s.mu.Lock()
	s.pending = append(s.pending, text...)
	s.mu.Unlock()
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

func (s *stream) drain() {
	defer close(s.drained)
	for range s.wake {
		s.mu.Lock()
		text := string(s.pending)
		s.pending = s.pending[:0]
		s.mu.Unlock()
		s.text(text)
	}
}

// finish sends the rest of the text and ends the response.
func (s *stream) finish(res *result, err error) {
	close(s.wake)
	<-s.drained
	switch {
	case err != nil && s.begun:
		s.event(errorBody{asError(err)})
		return
	case err != nil:
		s.server.fail(s.w, err)
		return
	}
	s.begin()
	s.text(res.text[s.sent:])
	last := s.chunk(message{Refusal: res.refusal})
	last.Choices[0].FinishReason, last.Report = &res.finishReason, &res.report
	s.event(last)
	if s.includeUsage {
		totals := s.head
		totals.Choices, totals.Usage = []choice{}, &res.usage
		s.event(totals)
	}
	s.write([]byte("[DONE]"))
}

func (s *stream) begin() {
	if !s.begun {
		s.begun = true
		s.w.Header().Set("Content-Type", "text/event-stream")
		s.event(s.chunk(message{Role: "assistant", Content: new("")}))
	}
}

func (s *stream) text(text string) {
	if text != "" {
		s.begin()
		s.event(s.chunk(message{Content: &text}))
		s.sent += len(text)
	}
}

func (s *stream) chunk(delta message) completion {
	c := s.head
	c.Choices = []choice{{Delta: &delta}}
	return c
}

// event sends a value as JSON, which escapes newlines, so the text cannot forge an event.
func (s *stream) event(v any) {
	data, err := json.Marshal(v)
	s.broken = s.broken || err != nil
	s.write(data)
}

func (s *stream) write(data []byte) {
	if s.broken {
		return
	}
	s.server.extendDeadline(s.w)
	_, err := fmt.Fprintf(s.w, "data: %s\n\n", data)
	s.broken = err != nil || http.NewResponseController(s.w).Flush() != nil
}
