package webui

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/client"
)

// chatRunner owns the one chat model that is loaded, and keeps the browser from influencing the
// calls to nodes. A node sees when those calls begin and end; if the times followed the text or the
// reader's reaction to it, the Brain's author could use them to signal the prompt.
type chatRunner struct {
	// life ends when the server closes. Nothing else cancels an answer.
	life context.Context //nolint:containedctx // answers outlive requests and jobs
	end  context.CancelFunc
	// loaded describes session. It is read without mu.
	loaded atomic.Pointer[sessionKey]

	// mu is held while a model is loaded or an answer is computed, and guards the fields below.
	mu       sync.Mutex
	session  chatSession
	sessions int64
	// warned is the number of the session's warnings that were reported.
	warned int
	// afterStrict reports that the last answer from nodes was strict. No call may follow it before
	// the next message: the time at which the user begins to type depends on the answer's length.
	afterStrict bool
}

// sessionKey identifies a session.
type sessionKey struct {
	id    int64
	brain chatBrain
	local bool
}

func newChatRunner() *chatRunner {
	r := new(chatRunner)
	r.life, r.end = context.WithCancel(context.Background())
	return r
}

// chatRequest is a request for one answer.
type chatRequest struct {
	chatSettings
	messages []client.Message
	// loading ends when the user gives up. It applies only until the model is loaded.
	loading context.Context //nolint:containedctx // it is one of two contexts of a request
	onEvent func(client.Event)
	// onText is not called for a strict answer.
	onText func(string)
}

// chatResult is a reply and the state of its session.
type chatResult struct {
	*client.ChatReply
	session int64
	usage   client.LanguageUsage
}

// reply loads the model if necessary, and computes an answer.
func (r *chatRunner) reply(req chatRequest) (chatResult, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	err := r.load(client.WithEvents(req.loading, req.onEvent), req.chatSettings)
	if req.loading.Err() != nil {
		return chatResult{}, errStopped
	}
	if err != nil {
		return chatResult{}, err
	}
	opts := client.ChatOptions{Temperature: chatTemperature, TopP: chatTopP}
	if !req.Local {
		opts.Strict, r.afterStrict = req.Strict, req.Strict
	}
	if !opts.Strict {
		opts.OnText = req.onText
	}
	reply, err := r.session.Reply(client.WithEvents(r.life, req.onEvent), req.messages, opts)
	if err != nil {
		return chatResult{}, err
	}
	usage := r.session.Usage()
	usage.Warnings, r.warned = usage.Warnings[r.warned:], len(usage.Warnings)
	if !r.afterStrict {
		r.session.Warm()
	}
	return chatResult{reply, r.sessions, usage}, nil
}

// warm loads a model and prepares masks in the background, unless the runner is busy.
func (r *chatRunner) warm(c chatSettings) {
	if !r.mu.TryLock() {
		return
	}
	if r.afterStrict {
		r.mu.Unlock()
		return
	}
	go func() {
		defer r.mu.Unlock()
		if r.load(r.life, c) == nil { // the next message reports an error
			r.session.Warm()
		}
	}()
}

// has reports whether a session is still loaded, and suits the settings.
func (r *chatRunner) has(session int64, c chatSettings) bool {
	key := r.loaded.Load()
	return key != nil && *key == sessionKey{session, c.brain, c.Local}
}

// load makes the session one that suits the settings. The caller holds mu.
func (r *chatRunner) load(ctx context.Context, c chatSettings) error {
	if err := ctx.Err(); err != nil || r.has(r.sessions, c) {
		return err
	}
	_ = r.unload() // a node that could not be told books the work by itself
	session, err := c.brain.start(ctx, c.Local)
	if err != nil {
		return err
	}
	r.session, r.sessions, r.warned = session, r.sessions+1, 0
	r.loaded.Store(&sessionKey{r.sessions, c.brain, c.Local})
	return nil
}

func (r *chatRunner) unload() error {
	session := r.session
	if session == nil {
		return nil
	}
	r.session = nil
	r.loaded.Store(nil)
	return session.Close(context.WithoutCancel(r.life))
}

// close cancels a running answer and unloads the model.
func (r *chatRunner) close() error {
	r.end()
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := r.unload(); !errors.Is(err, client.ErrUnreachable) {
		return err
	}
	return nil // a node that could not be told books the work by itself
}
