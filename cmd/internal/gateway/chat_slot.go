package gateway

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// A ChatSource loads a chat model. Sources are compared with ==, and equal ones share a loaded
// model. [Gateway.ChatSource] returns the source for a Brain.
type ChatSource interface {
	Load(ctx context.Context) (Model, error)
}

// Model is the part of a [client.Language] that a [ChatSlot] uses.
type Model interface {
	NewChat() (Chat, error)
	Local() bool
	Warm()
	Usage() client.LanguageUsage
	Close(ctx context.Context) error
}

// Chat is implemented by [client.Chat].
type Chat interface {
	Reply(
		ctx context.Context, messages []client.Message, opts client.ChatOptions,
	) (*client.ChatReply, error)
}

// A ChatSlot owns one loaded chat model, and computes its answers one at a time.
//
// It keeps the reader from influencing the calls to nodes. A node sees when those calls begin and
// end; if the times followed the text or the reader's reaction to it, the Brain's author could use
// them to signal the prompt. So an answer continues when its reader leaves, and no call follows a
// strict answer before the next request, because the time at which the reader begins to type
// depends on the answer's length.
type ChatSlot struct {
	// loaded identifies the model, and is nil if there is none. It is read without mu.
	loaded atomic.Pointer[session]
	// call is the context of the latest request, for [Options.OnSpend].
	call atomic.Pointer[context.Context]

	// mu is held while a model is loaded or an answer is computed, and guards the fields below.
	mu            ctxmutex.Mutex
	model         Model
	conversations conversations
	// usage is that of the model after its latest answer.
	usage    client.LanguageUsage
	sessions int64
	// afterStrict reports that the latest answer from nodes was strict.
	afterStrict, closed bool
}

// A session is the time for which a model stays loaded.
type session struct {
	id     int64
	source ChatSource
}

// NewChatSlot returns an empty slot.
func NewChatSlot() *ChatSlot { return &ChatSlot{mu: ctxmutex.New()} }

// A ChatRequest asks a [ChatSlot] for one answer.
type ChatRequest struct {
	Source ChatSource
	// Messages and Options are those of [client.Chat.Reply].
	Messages []client.Message
	Options  client.ChatOptions
	// Abort, if not nil, cancels the request at any stage. The node sees when that happens.
	Abort context.Context //nolint:containedctx // a request has two contexts
	// Interleaved caches several conversations instead of one, for callers that alternate.
	Interleaved bool
	// Warm prepares masks for the next request after the answer, unless that was strict.
	Warm bool
}

// ChatResult is the answer to a ChatRequest.
type ChatResult struct {
	*client.ChatReply

	// Session identifies the loaded model that can continue the answer; see [ChatSlot.Has].
	Session int64
	// Usage has the totals of the session, and Before those after its previous answer.
	Usage, Before client.LanguageUsage
}

// Warnings returns the warnings that are new since the previous answer.
func (r *ChatResult) Warnings() []string { return r.Usage.Warnings[len(r.Before.Warnings):] }

// Reply waits for its turn, loads the model if necessary, and computes an answer. The end of ctx
// withdraws the request until the answer begins; after that only r.Abort cancels it.
func (s *ChatSlot) Reply(ctx context.Context, r ChatRequest) (*ChatResult, error) {
	waiting, stop := withAbort(ctx, r.Abort)
	defer stop()
	if err := s.mu.LockContext(waiting); err != nil {
		return nil, err
	}
	defer s.mu.Unlock()
	return s.reply(waiting, r)
}

// reply is Reply for a caller that holds mu.
func (s *ChatSlot) reply(ctx context.Context, r ChatRequest) (*ChatResult, error) {
	if err := s.load(ctx, r.Source); err != nil {
		return nil, err
	}
	if !s.model.Local() {
		s.afterStrict = r.Options.Strict
	}
	work, stop := withAbort(context.WithoutCancel(ctx), r.Abort)
	defer stop()
	limit := 1
	if r.Interleaved {
		limit = chatsMax
	}
	reply, err := s.conversations.reply(work, s.model, limit, r.Messages, r.Options)
	if err != nil {
		now, _ := typed.ParseAmount(s.model.Usage().Amount) // both are empty for a free Brain
		before, _ := typed.ParseAmount(s.usage.Amount)
		return nil, withPaid(err, now-min(now, before))
	}
	result := &ChatResult{
		ChatReply: reply, Session: s.sessions, Usage: s.model.Usage(), Before: s.usage,
	}
	s.usage = result.Usage
	if r.Warm && !s.afterStrict {
		s.model.Warm()
	}
	return result, nil
}

// withAbort returns a context that also ends with abort, unless that is nil.
func withAbort(ctx, abort context.Context) (context.Context, context.CancelFunc) {
	if abort == nil {
		return ctx, func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	if abort.Err() != nil {
		cancel()
	}
	stop := context.AfterFunc(abort, cancel)
	return ctx, func() {
		stop()
		cancel()
	}
}

// Load makes the model of source the loaded one.
func (s *ChatSlot) Load(ctx context.Context, source ChatSource) error {
	if err := s.mu.LockContext(ctx); err != nil {
		return err
	}
	defer s.mu.Unlock()
	return s.load(ctx, source)
}

// Warm prepares masks for a message that the user has begun to type. If necessary it first loads
// the model, in the background and under ctx. It does nothing while the slot is busy, or after a
// strict answer.
func (s *ChatSlot) Warm(ctx context.Context, source ChatSource) {
	if !s.mu.TryLock() {
		return
	}
	warm := func() {
		defer s.mu.Unlock()
		if !s.afterStrict && s.load(ctx, source) == nil { // the next request reports an error
			s.model.Warm()
		}
	}
	if s.Has(s.sessions, source) {
		warm()
	} else {
		go warm()
	}
}

// Has reports whether a session is still loaded, from the given source.
func (s *ChatSlot) Has(id int64, source ChatSource) bool {
	loaded := s.loaded.Load()
	return loaded != nil && *loaded == session{id, source}
}

// Wait returns when the slot is idle.
func (s *ChatSlot) Wait() {
	s.mu.Lock()
	defer s.mu.Unlock()
}

// load is Load for a caller that holds mu.
func (s *ChatSlot) load(ctx context.Context, source ChatSource) (err error) {
	if s.closed {
		return client.ErrClosed
	}
	s.call.Store(&ctx)
	if ctx.Err() == nil && !s.Has(s.sessions, source) {
		_ = s.unload(context.WithoutCancel(ctx)) // the error concerns the previous model
		var model Model
		if model, err = source.Load(ctx); err == nil {
			s.model = model
			s.sessions++
			s.loaded.Store(&session{s.sessions, source})
		}
	}
	if ctx.Err() != nil {
		return fmt.Errorf("load the model: %w", ctx.Err())
	}
	return err
}

// unload closes the model, if there is one. The caller holds mu.
func (s *ChatSlot) unload(ctx context.Context) error {
	model := s.model
	if model == nil {
		return nil
	}
	s.model, s.conversations, s.usage = nil, nil, client.LanguageUsage{}
	s.loaded.Store(nil)
	if err := model.Close(ctx); !errors.Is(err, client.ErrUnreachable) {
		return err
	}
	return nil // a node that could not be told books the work by itself
}

// Close waits for a running answer, and unloads the model. Later requests fail.
func (s *ChatSlot) Close(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	return s.unload(ctx)
}
