package client_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/language/languagetest"
	"github.com/cerberus-host/cerberus/internal/language/talk"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// productCall is what a node sees of a call, apart from its masked data.
type productCall struct {
	host            string
	matrix, vectors int
}

// spy is a transport that records a client's traffic as nodes see it, and can change responses.
type spy struct {
	unary, streams *http.Transport

	mu    sync.Mutex
	calls []productCall
	sent  bytes.Buffer
	// onCall is told of each call, and corrupt decides whether to change the responses to a request.
	onCall  func(productCall)
	corrupt func(*http.Request) bool
	// drop decides whether a call breaks its stream instead of reaching the node.
	drop func(productCall) bool
}

func newSpy(t *testing.T) *spy {
	t.Helper()
	s := &spy{unary: &http.Transport{
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			if !strings.HasPrefix(address, "127.0.0.1:") {
				return nil, errors.New("not a node of this test")
			}
			return new(net.Dialer).DialContext(ctx, network, address)
		},
	}}
	s.streams = talk.NewTransport(s.unary)
	t.Cleanup(s.unary.CloseIdleConnections)
	t.Cleanup(s.streams.CloseIdleConnections)
	return s
}

func isTalk(r *http.Request) bool {
	return r.URL.Path == cerberusv1connect.LanguageServiceTalkProcedure
}

func (s *spy) RoundTrip(r *http.Request) (*http.Response, error) {
	base := s.unary
	if isTalk(r) {
		base = s.streams
	}
	r = r.Clone(r.Context())
	if r.Body != nil {
		r.Body = &tappedBody{ReadCloser: r.Body, tap: s.recorder(r)}
	}
	resp, err := base.RoundTrip(r)
	if err == nil {
		resp.Body = &tappedBody{ReadCloser: resp.Body, tap: func(b []byte) error {
			s.mu.Lock()
			defer s.mu.Unlock()
			if s.corrupt != nil && len(b) > 64 && s.corrupt(r) {
				b[len(b)-32] ^= 1
			}
			return nil
		}}
	}
	return resp, err
}

func (s *spy) recorder(r *http.Request) func([]byte) error {
	var frames []byte
	return func(b []byte) error {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.sent.Write(b)
		frames = append(frames, b...)
		for isTalk(r) && len(frames) >= 5 && len(frames) >= 5+int(binary.BigEndian.Uint32(frames[1:])) {
			end, frame := 5+int(binary.BigEndian.Uint32(frames[1:])), new(cerberusv1.TalkRequest)
			if proto.Unmarshal(frames[5:end], frame) == nil && frame.GetHeader() != nil {
				h := frame.GetHeader()
				call := productCall{r.URL.Host, int(h.GetMatrix()), int(h.GetVectors())}
				if s.calls = append(s.calls, call); s.onCall != nil {
					s.onCall(call)
				}
				if s.drop != nil && s.drop(call) {
					return errors.New("dropped")
				}
			}
			frames = frames[end:]
		}
		return nil
	}
}

// take returns and forgets the multiplications so far, in order, and the number of preparations.
func (s *spy) take() (products []productCall, preparations int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := len(s.calls)
	products = slices.DeleteFunc(s.calls, func(c productCall) bool { return c.vectors == 0 })
	s.calls = nil
	return products, all - len(products)
}

func (s *spy) set(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
}

type tappedBody struct {
	io.ReadCloser

	tap func([]byte) error
}

func (b *tappedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if err := b.tap(p[:n]); err != nil {
		return 0, err
	}
	return n, err
}

// talker is a client whose traffic is recorded.
type talker struct {
	*client.Client
	*spy

	store client.Store
}

// languageRig makes clients that share a sandbox, so that a module is compiled once for all.
type languageRig struct {
	sandbox *runtime.Runtime
	node    *hosttest.Node
	urls    string
	brains  abi.BrainID
}

func newLanguageRig(t *testing.T, nodes ...*hosttest.Node) *languageRig {
	t.Helper()
	var urls []string
	for _, n := range nodes {
		urls = append(urls, n.URL)
	}
	return &languageRig{sandbox: sandboxOf(t), node: nodes[0], urls: strings.Join(urls, ",")}
}

// install registers and activates a Brain.
func (r *languageRig) install(t *testing.T, o languagetest.Options) {
	t.Helper()
	module, model := languagetest.Build(t, o)
	for part := range slices.Chunk(model, max(o.PartBytes, len(model)*count(o.PartBytes == 0))) {
		r.node.Admin.Upload(cerberusv1.BlobKind_BLOB_KIND_MODEL, part)
	}
	r.brains++
	r.node.Install(uint32(r.brains), module)
}

func count(b bool) int {
	if b {
		return 1
	}
	return 0
}

func (r *languageRig) talker(t *testing.T, store client.Store) *talker {
	t.Helper()
	u := &talker{spy: newSpy(t), store: store}
	if store == nil {
		u.store = client.NewMemStore()
	}
	var err error
	u.Client, err = client.New(client.Config{
		Node: r.urls, Store: u.store, Sandbox: r.sandbox, Transport: u.spy,
	})
	if err != nil {
		t.Fatal(err)
	}
	u.WorkBy(new(ticks).begin)
	t.Cleanup(u.Close)
	return u
}

func (u *talker) tryLanguage(
	t *testing.T, name string, opts client.LanguageOptions,
) (*client.Language, error) {
	t.Helper()
	b, err := u.Open(t.Context(), name, client.OpenOptions{})
	if err != nil {
		return nil, err
	}
	l, err := b.Language(t.Context(), opts)
	if err == nil {
		t.Cleanup(func() { _ = l.Close(t.Context()) })
	}
	return l, err
}

func (u *talker) language(t *testing.T, name string, opts client.LanguageOptions) *client.Language {
	t.Helper()
	l, err := u.tryLanguage(t, name, opts)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// dialogue is a chat with its messages.
type dialogue struct {
	*client.Chat

	messages []client.Message
}

func newDialogue(t *testing.T, l *client.Language) *dialogue {
	t.Helper()
	chat, err := l.NewChat()
	if err != nil {
		t.Fatal(err)
	}
	return &dialogue{Chat: chat}
}

func (d *dialogue) try(
	t *testing.T, text string, opts client.ChatOptions,
) (*client.ChatReply, error) {
	t.Helper()
	messages := append(slices.Clip(d.messages), client.Message{Role: abi.RoleUser, Content: text})
	reply, err := d.Reply(t.Context(), messages, opts)
	if err == nil {
		d.messages = messages
		d.messages = append(d.messages, client.Message{Role: abi.RoleAssistant, Content: reply.Text})
	}
	return reply, err
}

func (d *dialogue) say(t *testing.T, text string, opts client.ChatOptions) *client.ChatReply {
	t.Helper()
	reply, err := d.try(t, text, opts)
	if err != nil {
		t.Fatal(err)
	}
	return reply
}

// more continues the last answer.
func (d *dialogue) more(t *testing.T, opts client.ChatOptions) *client.ChatReply {
	t.Helper()
	reply, err := d.Reply(t.Context(), d.messages, opts)
	if err != nil {
		t.Fatal(err)
	}
	d.messages[len(d.messages)-1].Content += reply.Text
	return reply
}
