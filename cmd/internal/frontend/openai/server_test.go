package openai

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/loopback"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

const (
	testKey  = "sk-test"
	hello    = `{"messages": [{"role": "user", "content": "Hello"}]}`
	streamed = `{"messages": [{"role": "user", "content": "Hello"}], "stream": true,
		"stream_options": {"include_usage": true}}`
)

// replyFunc computes a fake answer.
type replyFunc func(context.Context, client.ChatOptions) (*client.ChatReply, error)

type fakeModel struct {
	reply  replyFunc
	warmed atomic.Int32
	chats  int
	// used is the number of the Chat that replied last.
	used int
}

func (m *fakeModel) Warm()                       { m.warmed.Add(1) }
func (m *fakeModel) Usage() client.LanguageUsage { return client.LanguageUsage{} }
func (m *fakeModel) Local() bool                 { return false }
func (m *fakeModel) Close(context.Context) error { return nil }

func (m *fakeModel) Load(context.Context) (gateway.Model, error) { return m, nil }

func (m *fakeModel) NewChat() (gateway.Chat, error) {
	m.chats++
	return fakeChat{m, m.chats}, nil
}

type fakeChat struct {
	model  *fakeModel
	number int
}

func (c fakeChat) Reply(
	ctx context.Context, _ []client.Message, opts client.ChatOptions,
) (*client.ChatReply, error) {
	c.model.used = c.number
	return c.model.reply(ctx, opts)
}

// says returns a replyFunc that passes on the text, calls then if it is not nil, and returns.
func says(reply client.ChatReply, then func(context.Context) error) replyFunc {
	return func(ctx context.Context, opts client.ChatOptions) (*client.ChatReply, error) {
		if opts.OnText != nil && reply.Text != "" {
			opts.OnText(reply.Text)
		}
		if then != nil {
			if err := then(ctx); err != nil {
				return nil, err
			}
		}
		return &reply, nil
	}
}

func config(m gateway.ChatSource) Config {
	return Config{
		Slot: gateway.NewChatSlot(), Source: m, Name: "tiny", Key: testKey, Port: "7480",
		Now: time.Now, Warn: func(string) {},
	}
}

func newRequest(ctx context.Context, body string) *http.Request {
	r := httptest.NewRequestWithContext(ctx, http.MethodPost,
		"http://127.0.0.1:7480/v1/chat/completions", strings.NewReader(body))
	r.Header.Set("Authorization", "Bearer "+testKey)
	return r
}

func post(t *testing.T, c Config, body string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	newServer(c).routes(t.Context()).ServeHTTP(w, newRequest(t.Context(), body))
	return w
}

func wantParts(t *testing.T, w *httptest.ResponseRecorder, status int, parts ...string) {
	t.Helper()
	rest, found := w.Body.String(), true
	for _, part := range parts {
		if _, rest, found = strings.Cut(rest, part); !found {
			break
		}
	}
	if w.Code != status || !found {
		t.Errorf("got %d: %s\nwant %d with %q in this order", w.Code, w.Body, status, parts)
	}
}

func TestGuard(t *testing.T) {
	model := &fakeModel{reply: says(client.ChatReply{}, nil)}
	for _, c := range []struct {
		header, value, code string
		status              int
	}{
		{"Authorization", "", "invalid_api_key", 401},
		{"Authorization", "Bearer " + testKey + "x", "invalid_api_key", 401},
		{"Origin", "http://127.0.0.1:7481", "not_local", 403},
		{"Sec-Fetch-Site", "cross-site", "not_local", 403},
		{"X-Forwarded-For", "192.0.2.1", "not_local", 403},
		{"Host", "rebound.example:7480", "not_local", 403},
	} {
		r, w := newRequest(t.Context(), hello), httptest.NewRecorder()
		if r.Header.Set(c.header, c.value); c.header == "Host" {
			r.Host = c.value
		}
		newServer(config(model)).routes(t.Context()).ServeHTTP(w, r)
		wantParts(t, w, c.status, `"code":"`+c.code)
	}
	if model.chats > 0 {
		t.Error("a refused request reached the model")
	}
}

func TestOutcomes(t *testing.T) {
	for want, reply := range map[string]client.ChatReply{
		`"finish_reason":"stop"|"prompt_truncated":false`:                      {Text: "Hi"},
		`"finish_reason":"length"|"prompt_truncated":false`:                    {Text: "Hi", Cut: true},
		`"refusal":"no such word"|"finish_reason":"content_filter"|"cerberus"`: {Refused: errors.New("no such word")},
	} {
		reply.PromptTokens, reply.Tokens = 5, 2
		c := config(&fakeModel{reply: says(reply, nil)})
		for _, body := range []string{hello, streamed} {
			w := post(t, c, body)
			wantParts(t, w, 200, strings.Split(want, "|")...)
			wantParts(t, w, 200, `"usage":{"prompt_tokens":5,"completion_tokens":2,"total_tokens":7`)
		}
	}
}

func TestPromptThatDoesNotFit(t *testing.T) {
	reply := client.ChatReply{Truncated: true, Refused: fmt.Errorf("%w: too long", client.ErrUsage)}
	for _, body := range []string{hello, streamed} {
		c := config(&fakeModel{reply: says(reply, nil)})
		wantParts(t, post(t, c, body), 400, "too long")
		c.Defaults.Strict = true
		wantParts(t, post(t, c, body), 200, `"refusal":"usage: too long"`, `"prompt_truncated":true`)
	}
}

func TestRequiredNulls(t *testing.T) {
	c := config(&fakeModel{reply: says(client.ChatReply{Text: "Hi"}, nil)})
	wantParts(t, post(t, c, hello), 200, `"refusal":null`, `"logprobs":null`)
	wantParts(t, post(t, c, streamed), 200, `"usage":null`, `"usage":null`, `"usage":null`,
		`"usage":{`)
}

func TestOfferedToolsAreIgnored(t *testing.T) {
	c := config(&fakeModel{reply: says(client.ChatReply{Text: "Hi"}, nil)})
	for choice, want := range map[string]string{`null`: "tools were ignored", `"none"`: `"slots":0}`} {
		wantParts(t, post(t, c, string(with(`"tools": [{}], "tool_choice": `+choice))), 200, "Hi", want)
	}
}

func TestBegunAnswerWithTrailingSpace(t *testing.T) {
	c := config(&fakeModel{reply: says(client.ChatReply{}, nil)})
	body := with(`"messages": [{"role": "user", "content": "Hi"},
		{"role": "assistant", "content": "It is "}]`)
	wantParts(t, post(t, c, string(body)), 200, "ends with a space")
}

func TestFurtherHostsAndOrigins(t *testing.T) {
	const host, app = "host.docker.internal", "app://obsidian.md"
	c := config(&fakeModel{reply: says(client.ChatReply{}, nil)})
	c.Hosts, c.Origins = []string{host}, []string{app}
	for _, tt := range []struct {
		method, host, origin, key string
		status                    int
	}{
		{"POST", host, "", testKey, 200},
		{"POST", "localhost", app, testKey, 200},
		{"OPTIONS", "localhost", app, "", 204},
		{"POST", host, app, "", 401},
		{"POST", "other", app, testKey, 403},
		{"OPTIONS", host, app + ".example", "", 403},
	} {
		r, w := newRequest(t.Context(), hello), httptest.NewRecorder()
		r.Method, r.Host = tt.method, tt.host+":7480"
		r.Header.Set("Origin", tt.origin)
		r.Header.Set("Authorization", "Bearer "+tt.key)
		newServer(c).routes(t.Context()).ServeHTTP(w, r)
		if allowed := w.Header().Get("Access-Control-Allow-Origin"); w.Code != tt.status ||
			(allowed != "") != (tt.origin == app) {
			t.Errorf("%+v: status %d for the origin %q", tt, w.Code, allowed)
		}
	}
}

func TestErrors(t *testing.T) {
	for _, c := range []struct {
		err    error
		status int
		code   string
	}{
		{fmt.Errorf("%w: %w", client.ErrUsage, client.ErrContext), 400, "context_length_exceeded"},
		{client.ErrUsage, 400, "invalid_request"},
		{errors.Join(client.ErrUnreachable, client.ErrVerification), 502, "verification_failed"},
		{client.ErrUnreachable, 503, "node_unreachable"},
		{fmt.Errorf("%w: %w", client.ErrRefused, client.ErrPrice), 402, "price_exceeded"},
	} {
		fail := func(context.Context) error { return c.err }
		early := config(&fakeModel{reply: says(client.ChatReply{}, fail)})
		wantParts(t, post(t, early, hello), c.status, `{"error":`, c.code)
		wantParts(t, post(t, early, streamed), c.status, `{"error":`, c.code)
		w := post(t, config(&fakeModel{reply: says(client.ChatReply{Text: "Hi"}, fail)}), streamed)
		wantParts(t, w, 200, `"content":"Hi"`, `data: {"error":`, c.code)
		if strings.Contains(w.Body.String(), "[DONE]") {
			t.Errorf("a failed stream ends as if it were complete: %s", w.Body)
		}
	}
	c := config(&fakeModel{reply: says(client.ChatReply{}, nil)})
	wantParts(t, post(t, c, strings.Repeat(" ", bodyBytesMax)+hello), 413, "request_too_large")
	wantParts(t, post(t, c, `{"model": "other", `+hello[1:]), 404, "model_not_found")
}

func TestTextCannotForgeEvents(t *testing.T) {
	const text = "a\n\ndata: [DONE]\r\r<b>\x1b"
	w := post(t, config(&fakeModel{reply: says(client.ChatReply{Text: text}, nil)}), streamed)
	events, got := strings.Split(w.Body.String(), "\n\n"), ""
	for _, event := range events[:len(events)-2] {
		var c completion
		if err := json.Unmarshal([]byte(strings.TrimPrefix(event, "data: ")), &c); err != nil {
			t.Fatalf("%q: %v", event, err)
		}
		if len(c.Choices) > 0 && c.Choices[0].Delta.Content != nil {
			got += *c.Choices[0].Delta.Content
		}
	}
	if got != text || events[len(events)-2] != "data: [DONE]" {
		t.Errorf("the text is %q in: %s", got, w.Body)
	}
}

// caller is a request that is handled in the background.
type caller struct {
	*httptest.ResponseRecorder
	// stalled, if not nil, blocks each write until it is closed.
	stalled chan struct{}
	leave   context.CancelFunc
	done    bool
}

func (c *caller) Write(p []byte) (int, error) {
	if c.stalled != nil {
		<-c.stalled
	}
	return c.ResponseRecorder.Write(p)
}

// call starts a request, and returns when every goroutine is blocked.
func call(t *testing.T, h http.Handler, body string, stalled chan struct{}) *caller {
	c := &caller{ResponseRecorder: httptest.NewRecorder(), stalled: stalled}
	ctx, leave := context.WithCancel(t.Context())
	c.leave = leave
	go func() {
		h.ServeHTTP(c, newRequest(ctx, body))
		c.done = true
	}()
	synctest.Wait()
	return c
}

// padded is a model whose work goes on after the text until the test lets it end.
type padded struct {
	fakeModel
	end     chan struct{}
	started int
}

func newPadded() *padded {
	m := &padded{end: make(chan struct{})}
	m.reply = says(client.ChatReply{Text: "Hi"}, func(ctx context.Context) error {
		m.started++
		select {
		case <-m.end:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	})
	return m
}

func (m *padded) endWork() {
	m.end <- struct{}{}
	synctest.Wait()
}

func TestCallersDoNotSteerTheWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		model := newPadded()
		h := newServer(config(model)).routes(t.Context())
		first := call(t, h, streamed, nil)
		wantParts(t, first.ResponseRecorder, 200, `"content":"Hi"`)
		first.leave()
		withdrawn := call(t, h, hello, nil)
		stalled := make(chan struct{})
		defer close(stalled)
		call(t, h, streamed, stalled)
		last := call(t, h, hello, nil)
		withdrawn.leave()
		synctest.Wait()
		if first.done || model.started != 1 || strings.Contains(first.Body.String(), `"stop"`) {
			t.Fatalf("before the last call, %d answers began and the response is: %s", model.started,
				first.Body)
		}
		model.endWork()
		wantParts(t, first.ResponseRecorder, 200, `"stop"`, "[DONE]")
		if model.started != 2 {
			t.Fatal("a caller that does not read delays its answer")
		}
		model.endWork()
		if model.started != 3 {
			t.Fatal("a caller that does not read delays the next answer")
		}
		model.endWork()
		if !last.done || model.warmed.Load() != 3 {
			t.Errorf("done: %t, masks were prepared %d times", last.done, model.warmed.Load())
		}
	})
}

func TestStrictSendsNothingEarlyAndPreparesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		model := newPadded()
		c := config(model)
		c.Defaults.Strict = true
		w := call(t, newServer(c).routes(t.Context()), streamed, nil)
		if w.Body.Len() > 0 {
			t.Errorf("before the last call: %s", w.Body)
		}
		model.endWork()
		wantParts(t, w.ResponseRecorder, 200, `"content":"Hi"`, "[DONE]")
		if model.warmed.Load() > 0 {
			t.Error("masks were prepared after a strict answer")
		}
	})
}

func TestQueueIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		model := newPadded()
		h := newServer(config(model)).routes(t.Context())
		for range requestsMax {
			call(t, h, hello, nil)
		}
		wantParts(t, call(t, h, hello, nil).ResponseRecorder, 429, "rate_limit_exceeded")
		model.endWork()
		if w := call(t, h, hello, nil); w.done {
			t.Errorf("a free place is not used: %s", w.Body)
		}
	})
}

func TestShutdownCancelsTheAnswer(t *testing.T) {
	l, port, err := loopback.Listen(t.Context(), "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	c := config(newPadded())
	c.Port = port
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	ended := make(chan error)
	go func() { ended <- Serve(ctx, l, c) }()
	r, _ := http.NewRequest(http.MethodPost, "http://"+l.Addr().String()+"/v1/chat/completions",
		strings.NewReader(streamed))
	r.Header.Set("Authorization", "Bearer "+testKey)
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	body := bufio.NewReader(resp.Body)
	if line, _ := body.ReadString('\n'); !strings.Contains(line, `"role":"assistant"`) {
		t.Errorf("the stream begins with %q", line)
	}
	stop()
	if rest, _ := io.ReadAll(body); !strings.Contains(string(rest), "shutting_down") {
		t.Errorf("the stream ends with %q", rest)
	}
	if err := <-ended; err != nil {
		t.Error(err)
	}
}
