package webui

import (
	"context"
	"errors"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

// The sampling of the Chat page, which is the default of `cerberus chat`.
const (
	chatTemperature = 0.3
	chatTopP        = 0.9
)

// phaseWrite is the phase of a turn while its text arrives. The client has no event for it.
const phaseWrite = "write"

// errStopped is the error of a turn that was stopped while its model was loaded.
var errStopped = errors.New("stopped before the message was sent")

// errNoSlots is the error of a strict turn whose message did not fit.
var errNoSlots = errors.New("the message was not answered")

// turn is a message of the user and its answer, as the data of a job.
type turn struct {
	chatSettings
	server *Server
	Prompt string
	// Event is the latest event of a running turn.
	Event client.Event
	// Stopped reports that the user ended the text, so that shown no longer grows.
	Stopped bool
	shown   string
	err     error
	outcome
}

// outcome is the result of the replies of a turn: the first one and its continuations.
type outcome struct {
	// Answered reports that the turn is part of the conversation. answer is then its whole text, even
	// if the user stopped it: a shorter text would miss the cache, and the size of the next prompt
	// would tell the node where the user stopped.
	Answered bool
	answer   string
	// session identifies the session that can continue the answer.
	session int64
	// Checked reports that nodes computed the products.
	Checked bool
	Cut     bool
	// Refused is why the Brain could not encode the message.
	Refused string
	Tokens  int
	// Usage has the totals of the session, and only the warnings that are new.
	Usage client.LanguageUsage
}

func turnOf(j *job) turn {
	view, _ := j.view()
	t, _ := view.Data.(turn)
	return t
}

// again returns the initial state of a retry or a continuation.
func (t turn) again() turn { return turn{Prompt: t.Prompt, shown: t.answer, outcome: t.outcome} }

// messages appends the turn's part of the conversation.
func (t turn) messages(list []client.Message) []client.Message {
	list = append(list, client.Message{Role: abi.RoleUser, Content: t.Prompt})
	if t.Answered {
		list = append(list, client.Message{Role: abi.RoleAssistant, Content: t.answer})
	}
	return list
}

// beginTurn appends a turn to a conversation and starts its job. The caller holds the page's mutex.
func (s *Server) beginTurn(c *conversation, t turn) {
	t.server, t.chatSettings = s, c.chatSettings
	var messages []client.Message
	for _, j := range c.turns {
		messages = turnOf(j).messages(messages)
	}
	messages = t.messages(messages)
	s.chat.latest = s.begin(c.subject(), "chat-turn", t, func(ctx context.Context, j *job) {
		(&runningTurn{job: j, turn: t}).run(ctx, messages)
	})
	c.turns = append(c.turns, s.chat.latest)
}

// runningTurn publishes the changes of a turn to its job. That never waits for a browser.
type runningTurn struct {
	job  *job
	mu   sync.Mutex
	turn turn
}

func (r *runningTurn) update(change func(*turn)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change(&r.turn)
	r.job.show(r.turn)
}

// run computes the answer. ctx is the job's: its cancellation is the user's request to stop, and
// its deadline does not apply.
func (r *runningTurn) run(ctx context.Context, messages []client.Message) {
	server, settings := r.turn.server, r.turn.chatSettings
	stopped := func() bool { return errors.Is(ctx.Err(), context.Canceled) }
	opts := client.ChatOptions{
		Temperature: chatTemperature, TopP: chatTopP, Strict: settings.Strict && !settings.Local,
	}
	if !opts.Strict {
		opts.OnText = func(text string) {
			r.update(func(t *turn) {
				if t.Stopped = stopped(); !t.Stopped {
					t.shown += text
				}
				t.Event = client.Event{Phase: phaseWrite}
			})
		}
	}
	reader, leave := context.WithCancel(client.WithEvents(server.life, func(e client.Event) {
		r.update(func(t *turn) { t.Event = e })
	}))
	defer leave()
	defer context.AfterFunc(ctx, func() {
		if stopped() {
			r.update(func(t *turn) { t.Stopped = true })
			leave()
		}
	})()
	result, err := server.gateway().ChatSlot().Reply(reader, gateway.ChatRequest{
		Source: settings.source(), Messages: messages, Options: opts, Abort: server.life, Warm: true,
	})
	if stopped() && errors.Is(err, context.Canceled) {
		err = errStopped
	}
	if err == nil && result.Truncated {
		err = errors.Join(errNoSlots, result.Refused)
	}
	r.update(func(t *turn) {
		if t.Stopped, t.err = stopped(), err; err == nil {
			t.finish(result)
		}
	})
}

// finish adds a reply to the turn.
func (t *turn) finish(r *gateway.ChatResult) {
	t.Answered, t.answer, t.session, t.Checked = true, t.answer+r.Text, r.Session, !t.Local
	t.Cut = r.Cut
	t.Tokens, t.Usage = t.Tokens+r.Tokens, r.Usage
	t.Usage.Warnings = r.Warnings()
	if r.Refused != nil {
		t.Refused = r.Refused.Error()
	}
	if !t.Stopped {
		t.shown = t.answer
	}
}

// Traffic returns the bytes that the session has exchanged with nodes.
func (o outcome) Traffic() int64 { return o.Usage.Sent + o.Usage.Received }
