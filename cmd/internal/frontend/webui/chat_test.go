package webui

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// fakeChat is a chat Brain and its session. The test supplies each reply.
type fakeChat struct {
	described
	enrolled, local bool
	replies         chan *replyCall

	mu    sync.Mutex
	calls []string
}

// replyCall is a call of Reply, which returns when the test calls end.
type replyCall struct {
	ctx      context.Context
	messages []client.Message
	opts     client.ChatOptions
	reply    client.ChatReply
	ended    chan error
}

func (c *replyCall) write(text string) {
	if c.reply.Text += text; c.opts.OnText != nil {
		c.opts.OnText(text)
	}
}

func (f *fakeChat) note(call string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.calls = append(f.calls, call)
}

func (f *fakeChat) LanguageCost() (client.LanguageCost, error) {
	return client.LanguageCost{ModelBytes: 135e6, TokenBytes: 9.3e6, Enrolled: f.enrolled}, nil
}

func (f *fakeChat) start(_ context.Context, local bool) (gateway.Model, error) {
	f.local = local
	f.note(fmt.Sprint("start local=", local))
	return f, nil
}

func (f *fakeChat) NewChat() (gateway.Chat, error) { return f, nil }
func (f *fakeChat) Local() bool                    { return f.local }
func (f *fakeChat) Warm()                          { f.note("warm") }
func (f *fakeChat) Usage() client.LanguageUsage    { return client.LanguageUsage{} }

func (f *fakeChat) Close(context.Context) error {
	f.note("close")
	return nil
}

func (f *fakeChat) Reply(
	ctx context.Context, messages []client.Message, opts client.ChatOptions,
) (*client.ChatReply, error) {
	f.note("reply")
	call := &replyCall{ctx: ctx, messages: messages, opts: opts, ended: make(chan error, 1)}
	f.replies <- call
	select {
	case err := <-call.ended:
		return &call.reply, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// chatList is a cluster whose only Brain is a language Brain.
type chatList struct{ fakeBrains }

func (l chatList) Brains(ctx context.Context) ([]*cerberusv1.Brain, error) {
	list, err := l.fakeBrains.Brains(ctx)
	list[0].Versions[0].Params = abi.ParamsMasked
	return list, err
}

// chatter is a visitor of the Chat page.
type chatter struct {
	*visitor
	brain *fakeChat
	// form has the switches that every call sends.
	form url.Values
}

func newChatter(t *testing.T, price string) *chatter {
	t.Helper()
	brain := &fakeChat{described: clinic(t), enrolled: true, replies: make(chan *replyCall, 1)}
	brain.price, brain.m = price, &abi.Manifest{
		Name: "tiny", Task: abi.TaskChat,
		Request: []abi.Field{{Name: abi.MessageText, Type: abi.FieldText, MaxBytes: 100}},
	}
	c := &chatter{newVisitor(t), brain, url.Values{}}
	c.server.brains = chatList{fakeBrains{count: 1, says: brain}}
	c.server.chat.open = func(context.Context, string) (chatBrain, error) { return brain, nil }
	t.Cleanup(func() { c.server.Close() })
	c.page()
	return c
}

func (c *chatter) page() string {
	_, page := c.call("GET /view/chat", nil)
	return page
}

func (c *chatter) press(button, message string) (int, string) {
	c.form.Set("message", message)
	return c.call("POST /chat/tiny/"+button, c.form)
}

// begin presses a button that starts a reply.
func (c *chatter) begin(button, message string) *replyCall {
	c.tb.Helper()
	if status, page := c.press(button, message); status != http.StatusOK {
		c.tb.Fatalf("%s: %d: %s", button, status, plainText(page))
	}
	return <-c.brain.replies
}

// end lets a reply return, and returns the page after its turn.
func (c *chatter) end(call *replyCall, err error) string {
	call.ended <- err
	c.last(c.page())
	return c.page()
}

// wantCalls waits for the chat slot and compares the calls since the last comparison.
func (c *chatter) wantCalls(want ...string) {
	c.tb.Helper()
	c.server.gateway().ChatSlot().Wait()
	if !slices.Equal(c.brain.calls, want) {
		c.tb.Errorf("the calls are %q, want %q", c.brain.calls, want)
	}
	c.brain.calls = nil
}

func (c *chatter) wantText(page string, texts ...string) {
	c.tb.Helper()
	for _, text := range texts {
		if !strings.Contains(plainText(page), text) {
			c.tb.Errorf("%q is missing in: %s", text, plainText(page))
		}
	}
}

func contents(messages []client.Message) string {
	var list []string
	for _, m := range messages {
		list = append(list, m.Role+":"+m.Content)
	}
	return strings.Join(list, "|")
}

func TestChatDropsAMessageThatDoesNotFit(t *testing.T) {
	c := newChatter(t, "")
	call := c.begin("send", "one")
	call.reply.Truncated, call.reply.Refused = true, client.ErrUsage
	c.wantText(c.end(call, nil), "there is no answer")
	if call = c.begin("send", "two"); contents(call.messages) != "user:two" {
		t.Errorf("the next turn has the messages %q", contents(call.messages))
	}
	c.end(call, nil)
}

func TestChatStreamsContinuesAndStartsOver(t *testing.T) {
	c := newChatter(t, "")
	call := c.begin("send", "one\r\ntwo")
	call.write("Par")
	c.wantText(c.page(), "Par Writing")
	call.reply.Cut = true
	c.wantText(c.end(call, nil), "Checked: every product, on this machine", "was cut")

	call = c.begin("again", "")
	if got := contents(call.messages); got != "user:one\ntwo|assistant:Par" {
		t.Errorf("the continuation has the messages %q", got)
	}
	call.write("is")
	c.wantText(c.end(call, nil), "Paris")
	call = c.begin("send", "three")
	if got := contents(call.messages); got != "user:one\ntwo|assistant:Paris|user:three" {
		t.Errorf("the second turn has the messages %q", got)
	}
	c.wantText(c.end(call, nil), "answer is empty")
	c.wantCalls("start local=false", "reply", "warm", "reply", "warm", "reply", "warm")

	c.press("new", "")
	c.wantCalls()
	if c.server.jobs.latest("chat tiny ") != nil {
		t.Error("the old conversation is still in memory")
	}
	c.form.Set("local", "on")
	if call = c.begin("send", "four"); contents(call.messages) != "user:four" {
		t.Errorf("a new conversation has the messages %q", contents(call.messages))
	}
	c.wantText(c.end(call, nil), "without a node")
	c.wantCalls("close", "start local=true", "reply", "warm")
}

func TestStopEndsTheTextButNotTheWork(t *testing.T) {
	for _, stop := range []string{"POST /chat/tiny/stop", "DELETE /jobs/"} {
		c := newChatter(t, "")
		call := c.begin("send", "one")
		call.write("seen")
		if strings.HasSuffix(stop, "/") {
			stop += c.server.chat.latest.id
		}
		c.call(stop, nil)
		call.write("unseen")
		if page := c.page(); strings.Contains(page, "unseen<") {
			t.Errorf("the text goes on: %s", plainText(page))
		}
		for _, button := range []string{"send", "again", "new"} {
			status, page := c.press(button, "draft")
			if status != http.StatusUnprocessableEntity || !strings.Contains(page, "draft</textarea>") {
				t.Fatalf("%s during an answer: %d: %s", button, status, plainText(page))
			}
		}
		if err := call.ctx.Err(); err != nil {
			t.Errorf("the reply's context ended: %v", err)
		}
		c.wantText(c.end(call, nil), "seen Stopped. Show the rest of the answer unseen")
		if got := contents(c.begin("send", "two").messages); !strings.Contains(got, ":seenunseen|") {
			t.Errorf("the next turn has the messages %q", got)
		}
	}
}

func TestCloseCancelsTheAnswer(t *testing.T) {
	c := newChatter(t, "")
	c.begin("send", "one")
	if err := c.server.Close(); err != nil {
		t.Fatal(err)
	}
	c.wantCalls("start local=false", "reply", "close")
}

func TestStrictShowsNothingEarlyAndIsFollowedByNoCall(t *testing.T) {
	c := newChatter(t, "")
	c.form.Set("strict", "on")
	call := c.begin("send", "one")
	call.write("Paris")
	if !call.opts.Strict || strings.Contains(c.page(), "Paris") {
		t.Errorf("the answer is not strict: %s", plainText(c.page()))
	}
	c.wantText(c.end(call, nil), "Paris")
	c.wantCalls("start local=false", "reply")
	c.form.Del("strict")
	for _, button := range []string{"settings", "new", "warm"} {
		c.press(button, "")
	}
	c.wantCalls()
}

func TestTypingPreparesOnlyWithConsent(t *testing.T) {
	c := newChatter(t, "0.05")
	c.press("warm", "")
	status, page := c.press("send", "one")
	if status != http.StatusUnprocessableEntity {
		t.Errorf("a message without agreement: %d", status)
	}
	c.wantText(page, "costs 0.05 units", "Agree to the price first")
	c.form.Set("agree", "0.04")
	c.press("settings", "")
	c.press("warm", "")
	c.wantCalls()

	c.brain.enrolled = false
	c.form.Set("agree", "0.05")
	_, page = c.press("settings", "")
	c.wantText(page, "read the whole model once (135.0 MB)", "9.3 MB for each token", "1.2 GB")
	c.press("warm", "")
	c.wantCalls()

	c.brain.enrolled = true
	c.press("warm", "")
	c.wantCalls("start local=false", "warm")
}

func TestAnswersStayInert(t *testing.T) {
	c := newChatter(t, "")
	call := c.begin("send", hostile)
	call.write(hostile + "\x1b]52;c;eA==\a\u202e\u009b")
	streamed := c.page()
	call.reply.Refused = errors.New(hostile)
	for _, page := range []string{streamed, c.end(call, nil)} {
		c.wantText(page, hostile+"\ufffd]52")
		if strings.Contains(page, "<img") || strings.Contains(page, `href="http`) ||
			strings.ContainsAny(page, "\x1b\a\u202e\u009b") {
			t.Errorf("the answer is not inert: %q", page)
		}
	}
}

func TestChatRefusesForeignOrigins(t *testing.T) {
	c := newChatter(t, "")
	for _, header := range []http.Header{
		{"Authorization": {"Bearer " + c.key}, "Origin": {"http://127.0.0.1:81"}},
		{"Authorization": {"Bearer " + c.key}, "Sec-Fetch-Site": {"cross-site"}},
		{"Origin": {"http://127.0.0.1:80"}},
	} {
		r := httptest.NewRequest(http.MethodPost, "http://127.0.0.1:80/chat/tiny/warm", nil)
		r.Header = header
		w := httptest.NewRecorder()
		if c.server.ServeHTTP(w, r); w.Code < http.StatusBadRequest {
			t.Errorf("%v: %d", header, w.Code)
		}
	}
	c.wantCalls()
}

func TestChatErrorsNameTheFix(t *testing.T) {
	c := newChatter(t, "")
	for _, test := range []struct {
		err  error
		want string
	}{
		{fmt.Errorf("%w: %w", client.ErrUsage, client.ErrContext), "start a new conversation"},
		{errors.Join(client.ErrUnreachable, client.ErrVerification), "failed the check"},
		{client.ErrPrice, "Review the change"},
		{client.ErrUnreachable, "then try again"},
	} {
		call := c.begin("send", "one")
		if got := contents(call.messages); got != "user:one" {
			t.Errorf("a failed turn stays in the conversation: %q", got)
		}
		c.wantText(c.end(call, test.err), test.want)
		c.lang = "ja"
		c.page() // it reports missing texts
		c.lang = "en"
	}
	call := c.begin("again", "")
	if got := contents(call.messages); got != "user:one" {
		t.Errorf("the retry has the messages %q", got)
	}
	call.reply.Cut = true
	c.end(call, nil)
	c.form.Set("local", "on")
	for button, want := range map[string]string{"again": "cannot be continued", "send": "too long"} {
		_, page := c.press(button, strings.Repeat("x", 101))
		c.wantText(page, want)
	}
}

func TestAskShowsLanguageResults(t *testing.T) {
	v := newVisitor(t)
	result := &client.Result{
		Attestation: client.Attestation{State: client.AttestationChecked},
		Vector:      []float32{0.5, -0.25}, Truncated: true,
	}
	for _, name := range []string{"answer", "answer-details"} {
		page, err := v.server.render("en", name, viewAnswer(clinic(t), result, "en"))
		if err != nil || strings.Contains(string(page), "#/tasks") {
			t.Errorf("%v: %s", err, page)
		}
		for _, want := range []string{"2 numbers", "[0.5, -0.25]", "only the start", "every product"} {
			if name == "answer" && !strings.Contains(string(page), want) {
				t.Errorf("%q is missing in: %s", want, plainText(string(page)))
			}
		}
	}
}
