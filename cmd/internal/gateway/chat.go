package gateway

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
)

// A Conversation is a request to a chat Brain.
type Conversation struct {
	// Name and Module are as in [Question].
	Name, Module string
	// Messages are all messages so far, as for [client.Chat.Reply].
	Messages []client.Message
	Options  client.ChatOptions
	// Local downloads the model and runs it on this machine, for free.
	Local bool
}

// Reply is the answer to a Conversation.
type Reply struct {
	*client.ChatReply

	Brain  string     `json:"brain"`
	Module abi.Digest `json:"module"`
	// Refusal is the text of [client.ChatReply.Refused].
	Refusal string `json:"refused,omitempty"`
	// Price is that of the work since the previous answer; empty if it was free. The budget counts
	// the vouchers, which can be more.
	Price    string   `json:"price,omitempty"`
	Proof    Proof    `json:"proof"`
	Warnings []string `json:"warnings,omitempty"`
}

// chatSlot holds the one chat model that is loaded.
type chatSlot struct {
	// call is the context of the latest call, for [Options.OnSpend].
	call atomic.Pointer[context.Context]
	// turn guards the fields below.
	turn ctxmutex.Mutex
	// brain is the opened Brain from which language was made.
	brain         *client.Brain
	language      *client.Language
	conversations Conversations
	// reported is the model's usage at the previous answer.
	reported client.LanguageUsage
	closed   bool
}

// Chat answers a conversation. One model is loaded at a time, and its answers are computed one at a
// time. Ending ctx during an answer shows the node when that happened.
func (g *Gateway) Chat(ctx context.Context, c Conversation) (*Reply, error) {
	s := &g.chat
	if err := s.turn.LockContext(ctx); err != nil {
		return nil, err
	}
	defer s.turn.Unlock()
	s.call.Store(&ctx)
	if err := g.load(ctx, c); err != nil {
		g.payers.forgetAfter(err)
		return nil, err
	}
	reply, _, err := s.conversations.Reply(ctx, LanguageModel{s.language}, c.Messages, c.Options)
	if err != nil {
		if g.payers.forgetAfter(err); KindOf(err) != KindUsage {
			s.unload(context.WithoutCancel(ctx)) // the next call chooses payer and nodes again
		}
		return nil, err
	}
	return s.describe(reply), nil
}

// load makes the current version of a conversation's Brain the loaded model.
func (g *Gateway) load(ctx context.Context, c Conversation) error {
	s := &g.chat
	if s.closed {
		return client.ErrClosed
	}
	b, err := g.Current(ctx, c.Name)
	if err != nil {
		return err
	}
	if err := checkModule(b, c.Module); err != nil {
		return err
	}
	if b.Manifest().Task != abi.TaskChat {
		return fmt.Errorf("%w: Brain %s does not chat; use ask", client.ErrUsage, b.Name())
	}
	if s.brain == b && s.language.Local() == c.Local {
		return nil
	}
	var p client.Payment
	if !c.Local {
		if p, err = g.Payment(ctx, priced(b), 1, nil); err != nil {
			return err
		}
		p.Budget = g.announce(g.budget, func() context.Context { return *s.call.Load() })
	}
	paying, err := b.Paying(p)
	if err != nil {
		return err
	}
	s.unload(ctx)
	if s.language, err = paying.Language(ctx, client.LanguageOptions{Local: c.Local}); err == nil {
		s.brain = b
	}
	return err
}

func (s *chatSlot) unload(ctx context.Context) {
	if s.brain != nil {
		_ = s.language.Close(ctx) // a node that is not told books the work by itself
	}
	s.brain, s.language, s.conversations, s.reported = nil, nil, nil, client.LanguageUsage{}
}

func (s *chatSlot) describe(reply *client.ChatReply) *Reply {
	usage, checked := s.language.Usage(), client.Attestation{State: client.AttestationChecked}
	if s.language.Local() {
		checked.State = client.AttestationLocal
	}
	r := &Reply{
		ChatReply: reply, Brain: s.brain.Name(), Module: s.brain.Module(), Proof: ProofOf(checked),
		Warnings: usage.Warnings[len(s.reported.Warnings):],
	}
	if reply.Refused != nil {
		r.Refusal = Explain(reply.Refused).Text
	}
	before, _ := parsePrice(s.reported.Amount) // the client has computed both
	if now, _ := parsePrice(usage.Amount); now > before {
		r.Price = (now - before).String()
	}
	s.reported = usage
	return r
}
