package gateway

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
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

// Chat answers a conversation for a program, in the Gateway's [ChatSlot]. Ending ctx cancels a
// running answer, which shows the node when that happened.
func (g *Gateway) Chat(ctx context.Context, c Conversation) (*Reply, error) {
	if err := g.chat.mu.LockContext(ctx); err != nil {
		return nil, err
	}
	defer g.chat.mu.Unlock()
	b, err := g.chatBrain(ctx, c)
	if err != nil {
		g.payers.forgetAfter(err)
		return nil, err
	}
	result, err := g.chat.reply(ctx, ChatRequest{
		Source:   g.ChatSource(b, client.LanguageOptions{Local: c.Local}, nil),
		Messages: c.Messages, Options: c.Options, Abort: ctx, Interleaved: true,
	})
	if err != nil {
		if ctx.Err() != nil && errors.Is(err, context.Canceled) {
			err = fmt.Errorf("chat: %w", ctx.Err()) // it can be a timeout
		}
		if g.payers.forgetAfter(err); KindOf(err) != KindUsage {
			_ = g.chat.unload(context.WithoutCancel(ctx)) // the next call chooses payer and nodes again
		}
		return nil, err
	}
	return newReply(b, result, c.Local), nil
}

// chatBrain opens the current version of a conversation's Brain.
func (g *Gateway) chatBrain(ctx context.Context, c Conversation) (*client.Brain, error) {
	b, err := g.Current(ctx, c.Name)
	if err != nil {
		return nil, err
	}
	if err := checkModule(b, c.Module); err != nil {
		return nil, err
	}
	if b.Manifest().Task != abi.TaskChat {
		return nil, fmt.Errorf("%w: Brain %s does not chat; use ask", client.ErrUsage, b.Name())
	}
	return b, nil
}

func newReply(b *client.Brain, result *ChatResult, local bool) *Reply {
	checked := client.Attestation{State: client.AttestationChecked}
	if local {
		checked.State = client.AttestationLocal
	}
	r := &Reply{
		ChatReply: result.ChatReply, Brain: b.Name(), Module: b.Module(), Proof: ProofOf(checked),
		Warnings: result.Warnings(),
	}
	if result.Refused != nil {
		r.Refusal = Explain(result.Refused).Text
	}
	before, _ := parsePrice(result.Before.Amount) // the client has computed both
	if now, _ := parsePrice(result.Usage.Amount); now > before {
		r.Price = (now - before).String()
	}
	return r
}

// ChatSlot returns the Gateway's slot, for a front end at which a person reads the answers.
func (g *Gateway) ChatSlot() *ChatSlot { return g.chat }

// ChatSource returns the source that loads an opened chat Brain into the Gateway's slot. consent
// may be nil.
func (g *Gateway) ChatSource(
	b *client.Brain, opts client.LanguageOptions, consent *Consent,
) ChatSource {
	s := brainSource{gateway: g, brain: b, options: opts}
	if consent != nil {
		s.consent, s.consented = *consent, true
	}
	return s
}

type brainSource struct {
	gateway *Gateway
	brain   *client.Brain
	options client.LanguageOptions
	// consent is held by value, so that equal sources compare equal.
	consent   Consent
	consented bool
}

// Load implements [ChatSource].
func (s brainSource) Load(ctx context.Context) (Model, error) {
	g := s.gateway
	var consent *Consent
	if s.consented {
		consent = &s.consent
	}
	// The model outlives this call, and its vouchers belong to the request that needs them.
	l, err := g.language(ctx, s.brain, s.options, consent,
		func() context.Context { return *g.chat.call.Load() })
	if err != nil {
		return nil, err
	}
	return languageModel{l}, nil
}

// languageModel makes a Language a [Model].
type languageModel struct{ *client.Language }

// NewChat implements [Model].
func (m languageModel) NewChat() (Chat, error) { return m.Language.NewChat() }

// AskLanguage loads an opened language Brain for one request, and unloads it before it returns.
func (g *Gateway) AskLanguage(
	ctx context.Context, b *client.Brain, opts client.LanguageOptions, request []byte,
) (*client.Result, error) {
	l, err := g.language(ctx, b, opts, nil, func() context.Context { return ctx })
	if err != nil {
		return nil, err
	}
	// A node that is not told books the work by itself.
	defer func() { _ = l.Close(context.WithoutCancel(ctx)) }()
	return l.Ask(ctx, request)
}

// language settles the payment of a language Brain, unless it runs locally, and loads it. call
// returns the context for [Options.OnSpend].
func (g *Gateway) language(
	ctx context.Context, b *client.Brain, opts client.LanguageOptions, consent *Consent,
	call func() context.Context,
) (*client.Language, error) {
	if !opts.Local {
		p, err := g.Payment(ctx, priced(b), 1, consent)
		if err != nil {
			return nil, err
		}
		p.Budget = g.announce(g.budget, call)
		if b, err = b.Paying(p); err != nil {
			return nil, err
		}
	}
	return b.Language(ctx, opts)
}
