package client

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/executor"
	"github.com/cerberus-host/cerberus/internal/language/mask"
)

// The defaults of [ChatOptions.MaxTokens].
const (
	DefaultMaxTokens       = 512
	DefaultStrictMaxTokens = 128
)

// stopsMax and stopBytesMax bound [ChatOptions.Stop].
const (
	stopsMax     = 4
	stopBytesMax = 256
)

// ErrContext is returned, wrapped in ErrUsage, when a conversation exceeds the model's context.
var ErrContext = errors.New("the conversation exceeds the model's context")

// Message is one message of a conversation.
type Message struct {
	// Role is [abi.RoleSystem], [abi.RoleUser] or [abi.RoleAssistant].
	Role    string `json:"role"`
	Content string `json:"content"`
}

// ChatOptions configure one answer. The zero value decodes greedily.
type ChatOptions struct {
	// MaxTokens limits the answer; 0 means [DefaultMaxTokens] or [DefaultStrictMaxTokens]. The room
	// that is left in the context limits it too.
	MaxTokens int `json:"max_tokens"`
	// Temperature 0 always takes the most likely token. TopP and TopK are off when 0.
	Temperature float64 `json:"temperature"`
	TopP        float64 `json:"top_p,omitempty"`
	TopK        int     `json:"top_k,omitempty"`
	// Seed makes sampling repeatable; 0 means a secret random seed.
	Seed uint64 `json:"seed,string"`
	// Stop lists up to four strings before which the text ends. They do not shorten the work.
	Stop []string `json:"stop,omitempty"`
	// Strict hides the length of the answer: the work goes on for MaxTokens, and the text is passed
	// on only after the last call to a node. Without it the work ends with the block of 64 tokens in
	// which the answer ends, which an author who works with a node can use as a signal.
	Strict bool `json:"strict,omitempty"`
	// PromptTokens fixes the number of slots for the new messages, which hides their length. With 0
	// it follows from their bytes.
	PromptTokens int `json:"prompt_tokens,omitempty"`
	// OnText, if not nil, receives the text in pieces. It runs on its own goroutine and cannot slow
	// down or end the work. The text is the author's: escape it before you display it.
	OnText func(string) `json:"-"`
}

// ChatReply is an answer of a chat Brain. Every product behind it was checked.
type ChatReply struct {
	Text string `json:"text"`
	// Cut reports that the answer reached MaxTokens; [Chat.Reply] can continue it.
	Cut bool `json:"cut"`
	// Truncated reports that a message had more tokens than slots, so the model saw only its start.
	// [ChatOptions.PromptTokens] gives it more.
	Truncated bool `json:"truncated"`
	// Refused is set if the Brain could not encode a message; Text is then empty. It is not an error
	// of Reply, because a node must not notice it: add the messages and the empty answer to the
	// conversation as usual.
	Refused error `json:"-"`
	// PromptTokens and Tokens count the tokens of the new messages and of the answer. Slots counts
	// the slots of both, with padding; this number is all that a node learns of them.
	PromptTokens int `json:"prompt_tokens"`
	Tokens       int `json:"tokens"`
	Slots        int `json:"slots"`
	// Options repeat the answer for the same messages, with or without a node.
	Options ChatOptions `json:"options"`
}

// Chat is a conversation with a chat Brain. It caches the model's state after each answer, so that
// only new messages are computed.
type Chat struct {
	language *Language
	state    *executor.State
	// turns begins with the empty conversation. Each later one extends the state of the one before.
	turns []turn
}

// turn is the state after an answer.
type turn struct {
	// digest covers the first count messages, the answer being the last of them.
	digest abi.Digest
	count  int
	mark   executor.Mark
	// pending is the slot of the last sampled token, which has not been fed yet.
	pending int32
	// live is -1 while the answer can go on, and 0 once it has ended.
	live int32
	// steps counts the answer's draws, and held has the bytes of an incomplete last character.
	steps int
	held  []byte
}

// NewChat starts a conversation. It returns [ErrUsage] unless the Brain's task is chat.
func (l *Language) NewChat() (*Chat, error) {
	if err := l.brain.needTask(true); err != nil {
		return nil, err
	}
	state := l.model.NewState(l.pool, l.products)
	return &Chat{language: l, state: state, turns: []turn{{mark: state.Mark()}}}, nil
}

// Reply answers a conversation. Pass all its messages every time, with earlier answers exactly as
// they were returned. If the last message is an answer of this Chat, Reply continues it and returns
// the additional text.
//
// Reply returns after the last call to a node, which may be seconds after the last text. Ending ctx
// earlier shows the node when that happened.
func (c *Chat) Reply(
	ctx context.Context, messages []Message, opts ChatOptions,
) (_ *ChatReply, err error) {
	l := c.language
	defer l.brain.client.closing(ctx, &err)
	if opts, err = opts.complete(); err != nil {
		return nil, err
	}
	sampler, err := executor.NewSampler(l.brain.language.Graph.Vocabulary, executor.Sampling{
		Temperature: opts.Temperature, TopP: opts.TopP, TopK: opts.TopK,
	})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUsage, err)
	}
	if err := l.lock(ctx); err != nil {
		return nil, err
	}
	defer l.mu.Unlock()
	from, err := c.resume(messages)
	if err != nil {
		return nil, err
	}
	g := &generation{Chat: c, opts: opts, sampler: sampler, messages: messages, turn: from}
	if len(messages) == from.count {
		err = g.continueAnswer()
	} else {
		err = g.encode(ctx)
	}
	if err != nil {
		return nil, err
	}
	return g.run(ctx)
}

// complete checks the options and fills in the defaults.
func (o ChatOptions) complete() (ChatOptions, error) {
	invalid := func(s string) bool { return s == "" || len(s) > stopBytesMax }
	switch {
	case o.MaxTokens < 0 || o.PromptTokens < 0:
		return o, fmt.Errorf("%w: a number of tokens is negative", ErrUsage)
	case len(o.Stop) > stopsMax || slices.ContainsFunc(o.Stop, invalid):
		return o, fmt.Errorf("%w: there may be %d stop strings, of 1 to %d bytes", ErrUsage, stopsMax,
			stopBytesMax)
	case o.Strict:
		o.MaxTokens = cmp.Or(o.MaxTokens, DefaultStrictMaxTokens)
	default:
		o.MaxTokens = cmp.Or(o.MaxTokens, DefaultMaxTokens)
	}
	for o.Seed == 0 {
		var seed [8]byte
		rand.Read(seed[:])
		o.Seed = binary.LittleEndian.Uint64(seed[:])
	}
	return o, nil
}

// extend returns the digest of a conversation with one more message. It ignores white space around
// an answer, which many programs remove: the author could otherwise choose whether the cache is
// hit.
func extend(d abi.Digest, m Message) abi.Digest {
	if m.Role == abi.RoleAssistant {
		m.Content = strings.TrimSpace(m.Content)
	}
	return abi.LabelledDigest("cerberus/chat-turn/v1", d[:], []byte(m.Role), []byte(m.Content))
}

// resume rewinds to the latest cached turn that the messages begin with. Turns are found by their
// text, because tokenising it again would let the author decide whether they match.
func (c *Chat) resume(messages []Message) (turn, error) {
	digests := make([]abi.Digest, len(messages)+1)
	for i, m := range messages {
		if m.Role != abi.RoleSystem && m.Role != abi.RoleUser && m.Role != abi.RoleAssistant {
			return turn{}, fmt.Errorf("%w: message %d has the role %.40q, not system, user or assistant",
				ErrUsage, i+1, m.Role)
		}
		digests[i+1] = extend(digests[i], m)
	}
	found := 0
	for i, t := range c.turns {
		if t.count <= len(messages) && t.digest == digests[t.count] {
			found = i
		}
	}
	t := c.turns[found]
	if n := len(messages); n == 0 || t.count < n && messages[n-1].Role == abi.RoleAssistant {
		return turn{}, fmt.Errorf("%w: the last message must be the user's", ErrUsage)
	}
	c.turns = c.turns[:found+1]
	c.state.Rewind(t.mark)
	return t, nil
}

// continueAnswer makes the pending token the whole prompt.
func (g *generation) continueAnswer() error {
	g.slots = []int32{g.turn.pending}
	return g.fit()
}

// encode makes the prompt: the end of the previous answer, the new messages, and the start of the
// next answer.
func (g *generation) encode(ctx context.Context) error {
	b, from := g.language.brain, g.turn
	if from.count > 0 {
		closing, err := b.template(abi.RoleClose, false)
		if err != nil {
			return err
		}
		g.slots = append([]int32{from.pending}, closing...)
	}
	opening, err := b.template(abi.RoleOpen, false)
	if err != nil {
		return err
	}
	var list []plannedMessage
	for i, m := range g.messages[from.count:] {
		p, err := b.planMessage(m.Role, m.Content, from.count+i == 0, g.opts.Strict)
		if err != nil {
			return err
		}
		if m.Role == abi.RoleAssistant && g.opts.Strict {
			// The bytes of an earlier answer are the author's choice.
			p.Slots = len(p.template) + g.opts.MaxTokens + boundarySlots
		}
		list = append(list, p)
	}
	if err := g.share(list, len(g.slots)+len(opening)); err != nil {
		return err
	}
	b.client.event(ctx, Event{Phase: "encode"})
	if err := g.language.encodeMessages(ctx, &g.prompt, list); err != nil {
		return err
	}
	g.slots = append(g.slots, opening...)
	g.turn = turn{live: -1}
	if g.language.Local() && g.truncated && g.opts.PromptTokens == 0 {
		return g.tooLong()
	}
	return g.fit()
}

// share divides the prompt's slots among its messages; fixed of them are taken. The last message
// gets those that rounding adds.
func (g *generation) share(list []plannedMessage, fixed int) error {
	room := g.room() - 1
	if g.language.Local() && g.opts.PromptTokens == 0 {
		for i := range list {
			list[i].Slots = max(0, room)
		}
		return nil
	}
	last := &list[len(list)-1]
	for _, m := range list[:len(list)-1] {
		fixed += m.Slots
	}
	least := fixed + len(last.template) + boundarySlots
	total := g.opts.PromptTokens
	if total == 0 {
		// Few texts have more than four bytes to a token, which is half of their slots.
		least = max(least, fixed+last.Slots/2)
		total = max(least, min(wholeBlocks(fixed+last.Slots), room-min(g.opts.MaxTokens, mask.Batch)))
	}
	switch {
	case total > room:
		return g.tooLong()
	case total < least:
		return fmt.Errorf("%w: %d prompt tokens leave no room for the text; at least %d are needed",
			ErrUsage, total, least+1)
	}
	last.Slots, g.opts.PromptTokens = total-fixed, total
	return nil
}

// room returns the slots that are left in the context.
func (g *generation) room() int {
	return g.language.brain.language.Graph.Context - g.state.Slots()
}

// fit limits the answer to the context.
func (g *generation) fit() error {
	if g.language.Local() {
		g.slots = withoutDead(g.slots)
	}
	if g.opts.MaxTokens = min(g.opts.MaxTokens, g.room()-len(g.slots)); g.opts.MaxTokens < 1 {
		return g.tooLong()
	}
	return nil
}

func (g *generation) tooLong() error {
	size, padding := g.language.brain.language.Graph.Context, ""
	if !g.language.Local() {
		padding = ", padding included"
	}
	return fmt.Errorf("%w: %w of %d tokens (%d are in use%s); shorten the message or start a new "+
		"conversation", ErrUsage, ErrContext, size, g.state.Slots(), padding)
}
