package gateway_test

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/library/rag"
	"github.com/cerberus-host/cerberus/internal/language/languagetest"
	"github.com/cerberus-host/cerberus/internal/seal/list"
	"github.com/cerberus-host/cerberus/internal/seal/list/listtest"
	"github.com/cerberus-host/cerberus/library"
)

// A spy is a chat model that records the calls that a node would see. Each answer lasts until the
// test sends on finish.
type spy struct {
	local  bool
	calls  *[]string
	finish chan struct{}
}

func newSpy() spy { return spy{calls: new([]string), finish: make(chan struct{}, 1)} }

func (s spy) note(call string)               { *s.calls = append(*s.calls, call) }
func (s spy) NewChat() (gateway.Chat, error) { return s, nil }
func (s spy) Local() bool                    { return s.local }
func (s spy) Warm()                          { s.note("warm") }
func (spy) Usage() client.LanguageUsage      { return client.LanguageUsage{} }

func (s spy) Load(context.Context) (gateway.Model, error) {
	s.note("load")
	return s, nil
}

func (s spy) Close(context.Context) error {
	s.note("close")
	return nil
}

func (s spy) Reply(
	ctx context.Context, _ []client.Message, _ client.ChatOptions,
) (*client.ChatReply, error) {
	s.note("begin")
	select {
	case <-s.finish:
		s.note("end")
		return new(client.ChatReply), nil
	case <-ctx.Done():
		s.note("cancel")
		return nil, ctx.Err()
	}
}

// want waits until every goroutine is blocked, and compares the calls since the last comparison.
func (s spy) want(t *testing.T, calls string) {
	t.Helper()
	synctest.Wait()
	if got := strings.Join(*s.calls, " "); got != calls {
		t.Errorf("the calls are %q, want %q", got, calls)
	}
	*s.calls = nil
}

// send starts a request, and returns the channel of its error.
func send(ctx context.Context, slot *gateway.ChatSlot, r gateway.ChatRequest) <-chan error {
	r.Messages = []client.Message{{Role: abi.RoleUser, Content: "Hello"}}
	result := make(chan error, 1)
	go func() {
		_, err := slot.Reply(ctx, r)
		result <- err
	}()
	return result
}

func TestReaderCannotEndAnAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		model, slot := newSpy(), gateway.NewChatSlot()
		reader, leave := context.WithCancel(t.Context())
		request := gateway.ChatRequest{Source: model, Warm: true}
		running := send(reader, slot, request)
		model.want(t, "load begin")
		queued := send(reader, slot, request)
		leave()
		model.want(t, "")
		if err := <-queued; !errors.Is(err, context.Canceled) {
			t.Errorf("the queued request: %v", err)
		}
		model.finish <- struct{}{}
		if model.want(t, "end warm"); <-running != nil {
			t.Error("the running request failed")
		}
		if err := <-send(reader, slot, request); !errors.Is(err, context.Canceled) {
			t.Errorf("a request whose reader has left: %v", err)
		}
		model.want(t, "")
	})
}

func TestAbortEndsAnAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		model, slot := newSpy(), gateway.NewChatSlot()
		abort, cancel := context.WithCancel(t.Context())
		running := send(t.Context(), slot, gateway.ChatRequest{Source: model, Abort: abort})
		model.want(t, "load begin")
		cancel()
		if err := <-running; !errors.Is(err, context.Canceled) || slot.Close(t.Context()) != nil {
			t.Errorf("got %v", err)
		}
		if err := slot.Load(t.Context(), model); !errors.Is(err, client.ErrClosed) {
			t.Errorf("after Close: %v", err)
		}
		model.want(t, "cancel close")
	})
}

func TestNoCallFollowsAStrictAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		model, slot := newSpy(), gateway.NewChatSlot()
		answer := func(source spy, strict bool) {
			model.finish <- struct{}{}
			<-send(t.Context(), slot, gateway.ChatRequest{
				Source: source, Options: client.ChatOptions{Strict: strict}, Warm: true,
			})
			slot.Warm(t.Context(), model)
		}
		slot.Warm(t.Context(), model)
		model.want(t, "load warm")
		answer(model, true)
		model.want(t, "begin end")
		local := model
		local.local = true
		answer(local, false)
		model.want(t, "close load begin end")
		model.finish <- struct{}{}
		<-send(t.Context(), slot, gateway.ChatRequest{Source: model, Warm: true})
		model.want(t, "close load begin end warm")
	})
}

// writerFunc implements [rag.Writer].
type writerFunc func()

func (f writerFunc) Write(context.Context, string, []rag.Passage) (rag.Written, error) {
	f()
	return rag.Written{Text: "Hi"}, nil
}

// TestAfterLastCall checks that a command can close its client once it is no longer needed, and
// before a writer runs on this machine.
func TestAfterLastCall(t *testing.T) {
	t.Parallel()
	r, ctx := newRig(t), t.Context()
	r.installLanguage(languagetest.Options{Name: "tiny", Reply: "Hi"})
	f, key := listtest.File(t, list.Options{}, list.Entry{Keys: []string{"acme"}})
	_, err := publish.New(r.admin).PublishList(ctx, f, f.Size(), key, r.terms(3))
	r.check(err)
	passages := []library.Passage{{Title: "Doors", Source: "a.md", Text: "Doors open."}}
	c, err := library.Build(ctx, passages, library.Options{Name: "handbook"})
	r.check(err)
	var file bytes.Buffer
	_, err = c.WriteTo(&file)
	r.check(err)
	_, err = r.admin.PublishLibrary(ctx, bytes.NewReader(file.Bytes()), int64(file.Len()))
	r.check(err)

	g, requests := r.gateway(gateway.Options{Budget: "1"}), int32(-1)
	last := func() { requests = r.requests.Load() }
	check := func(name string) {
		if requests != r.requests.Load() {
			t.Errorf("%s: called after %d of %d requests", name, requests, r.requests.Load())
		}
	}
	_, err = g.Screen(ctx, gateway.Batch{
		Name: "watch", Keys: [][]string{{"acme"}}, AfterLastCall: last,
	})
	r.check(err)
	check("list")
	for name, writer := range map[string]rag.Writer{
		"no writer":  nil,
		"program":    writerFunc(func() { check("before a program writes") }),
		"chat Brain": &rag.Brain{Name: "tiny"},
	} {
		found, err := g.Search(ctx, gateway.Query{
			Library: "handbook", Question: "doors", Writer: writer, AfterLastCall: last,
		})
		if r.check(err); writer != nil && found.Answer.Text != "Hi" {
			t.Errorf("%s wrote %+v", name, found.Answer)
		}
		check(name)
	}
}

// TestWriterNeedsConsent checks that a front end that shows no price pays none.
func TestWriterNeedsConsent(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.installLanguage(languagetest.Options{Name: "tiny", Reply: "Hi"})
	g := r.gateway(gateway.Options{Budget: gateway.Unlimited})
	w, err := g.Bind(t.Context(), &rag.Brain{Name: "tiny"}, new(gateway.Consent), nil)
	if err == nil {
		_, err = w.Write(t.Context(), "why", nil)
	}
	if !errors.Is(err, client.ErrPrice) || r.writes.Load() != 0 {
		t.Errorf("got %v after %d vouchers", err, r.writes.Load())
	}
}
