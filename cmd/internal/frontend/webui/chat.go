package webui

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// errNoConversation is returned for a form that an earlier run of the program rendered.
var errNoConversation = errors.New("this conversation is not open: reload the page")

func (s *Server) chatSection() section {
	return section{
		name: "chat", show: s.showChat,
		calls: map[string]handler{
			"POST /chat/{brain}/settings": s.chatForm(func(*conversation, *chatPanel) {}),
			"POST /chat/{brain}/send":     s.chatForm(s.sendMessage),
			"POST /chat/{brain}/again":    s.chatForm(s.answerAgain),
			"POST /chat/{brain}/new":      s.chatForm(s.newConversation),
			"POST /chat/{brain}/warm":     s.warmChat,
			"POST /chat/{brain}/stop":     s.stopChat,
		},
	}
}

// chatPage holds the conversations, which exist only in memory.
type chatPage struct {
	open func(ctx context.Context, name string) (chatBrain, error)

	// mu guards the fields below and the conversations.
	mu            sync.Mutex
	conversations map[string]*conversation
	// latest is the most recent turn of any conversation. Only one turn runs at a time.
	latest *job
}

func (p *chatPage) busy() bool { return p.latest != nil && !p.latest.ended() }

// conversation is the conversation with one Brain.
type conversation struct {
	chatSettings
	// turns are jobs whose data is a turn. Only the last one can be unanswered.
	turns []*job
}

// chatSettings determine how an answer is computed.
type chatSettings struct {
	brain         chatBrain
	Local, Strict bool
	// agreed is the price that the user accepted.
	agreed string
}

// Agreed reports whether an answer is free or its price was accepted.
func (c chatSettings) Agreed() bool {
	return c.Local || c.brain.Price() == "" || c.brain.Price() == c.agreed
}

// chatView is the Chat page.
type chatView struct {
	Brains  []brainEntry
	Panel   *chatPanel
	Trouble *trouble
	// Changed reports that the user must accept a change on the Keys page.
	Changed bool
}

func (s *Server) showChat(v *visit) (part, error) {
	all, err := s.brains.Brains(v.Context())
	if err != nil {
		return part{}, err
	}
	brains := s.chatBrains(v.Context(), all)
	if len(brains) == 0 {
		return part{template: "chat", data: chatView{}}, nil
	}
	var out chatView
	chosen := cmp.Or(v.URL.Query().Get("brain"), brains[0].Manifest().Name)
	for _, b := range brains {
		name, words := b.Manifest().Name, b.About(v.lang)
		out.Brains = append(out.Brains, brainEntry{
			Name: name, Title: words.Title, Summary: sentence(words.Summary), Chosen: name == chosen,
		})
	}
	if out.Panel, err = s.openConversation(v, chosen); err != nil {
		out.Trouble, out.Changed = new(s.explain(v.lang, err)), errors.Is(err, client.ErrChanged)
	}
	return part{template: "chat", data: out}, nil
}

// chatBrains returns the descriptions of the chat Brains in a list.
func (s *Server) chatBrains(ctx context.Context, all []*cerberusv1.Brain) []schema {
	var found []schema
	for _, b := range all {
		if activeVersion(b).GetParams() != abi.ParamsMasked || len(found) == rowsMax {
			continue
		}
		d := s.brains.said(b)
		if d == nil {
			d, _ = s.brains.describe(ctx, b.GetName()) // the Brains page shows the error
		}
		if d != nil && d.Manifest().Task == abi.TaskChat {
			found = append(found, d)
		}
	}
	return found
}

// openConversation opens the current version of a Brain, and keeps an earlier conversation with it.
func (s *Server) openConversation(v *visit, name string) (*chatPanel, error) {
	b, err := s.chat.open(v.Context(), name)
	if err != nil {
		return nil, err
	}
	s.chat.mu.Lock()
	defer s.chat.mu.Unlock()
	c := s.chat.conversations[b.Manifest().Name]
	if c == nil {
		c = new(conversation)
		s.chat.conversations[b.Manifest().Name] = c
	}
	c.brain = b
	p := new(chatPanel)
	return p, s.fillPanel(v.lang, c, p)
}

// chatForm returns the handler for a button of the form. It stores the switches, calls act, and
// renders the conversation. act may set the panel's Fault and Draft.
func (s *Server) chatForm(act func(*conversation, *chatPanel)) handler {
	return func(v *visit) (part, error) {
		values, err := readFilled(v.Request)
		if err != nil {
			return part{}, err
		}
		s.chat.mu.Lock()
		defer s.chat.mu.Unlock()
		c := s.chat.conversations[v.PathValue("brain")]
		if c == nil {
			return part{}, errNoConversation
		}
		c.Local, c.Strict = values.text["local"] != "", values.text["strict"] != ""
		c.agreed = values.text["agree"]
		p := &chatPanel{Draft: strings.ReplaceAll(values.text["message"], "\r\n", "\n")}
		act(c, p)
		out := part{template: "chat-panel", data: p}
		if p.Fault != "" {
			out.status = http.StatusUnprocessableEntity
		}
		return out, s.fillPanel(v.lang, c, p)
	}
}

// ready reports whether a turn may begin, and sets the panel's Fault otherwise.
func (s *Server) ready(c *conversation, p *chatPanel) bool {
	switch {
	case s.chat.busy():
		p.Fault = "chat.busy"
	case !c.Agreed():
		p.Fault = faultAgree
	}
	return p.Fault == ""
}

func (s *Server) sendMessage(c *conversation, p *chatPanel) {
	text := strings.TrimSpace(p.Draft)
	switch {
	case text == "":
		p.Fault = "chat.empty"
	case len(text) > c.brain.Manifest().Request[0].MaxBytes:
		p.Fault = "chat.long"
	case s.ready(c, p):
		c.turns = slices.DeleteFunc(c.turns, func(j *job) bool { return !turnOf(j).Answered })
		s.beginTurn(c, turn{Prompt: text})
		p.Draft = ""
	}
}

// answerAgain replaces the last turn: it continues a cut answer, or retries a failed one.
func (s *Server) answerAgain(c *conversation, p *chatPanel) {
	if len(c.turns) == 0 || !s.ready(c, p) {
		return
	}
	last := len(c.turns) - 1
	t := turnOf(c.turns[last])
	if t.Answered && (!t.Cut || !s.gateway().ChatSlot().Has(t.session, c.source())) {
		p.Fault = "chat.cannot-continue"
		return
	}
	c.turns = c.turns[:last]
	s.beginTurn(c, t.again())
}

func (s *Server) newConversation(c *conversation, p *chatPanel) {
	if s.chat.busy() {
		p.Fault = "chat.busy"
		return
	}
	s.jobs.drop(c.subject())
	c.turns, s.chat.latest = nil, nil
}

// subject identifies the conversation's jobs. It ends with a space, so it is no prefix of another.
func (c *conversation) subject() string { return "chat " + c.Name() + " " }

// warmChat prepares for a message that the user has begun to type. It neither reads a model for the
// first time nor pays a price that was not accepted.
func (s *Server) warmChat(v *visit) (part, error) {
	s.chat.mu.Lock()
	defer s.chat.mu.Unlock()
	if c := s.chat.conversations[v.PathValue("brain")]; c != nil && c.Agreed() && !s.chat.busy() {
		if cost, err := c.brain.LanguageCost(); err == nil && !firstUse(cost, c.Local) {
			s.gateway().ChatSlot().Warm(s.life, c.source())
		}
	}
	return part{}, nil
}

// stopChat ends the text of the running answer, but not the work.
func (s *Server) stopChat(v *visit) (part, error) {
	s.chat.mu.Lock()
	defer s.chat.mu.Unlock()
	if c := s.chat.conversations[v.PathValue("brain")]; c != nil && len(c.turns) > 0 {
		c.turns[len(c.turns)-1].stop()
	}
	return part{}, nil
}
