package language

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
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/internal/language/executor"
)

// The defaults of [ChatOptions.MaxTokens].
const (
	DefaultMaxTokens       = 512
	DefaultStrictMaxTokens = 128
)

// stopsMax and stopBytesMax bound [ChatOptions.Stop].
const (
	stopsMax     = 256
	stopBytesMax = 256
)

// ErrContext is returned, wrapped in base.ErrUsage, when a conversation exceeds the model's
// context.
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
	// FrequencyPenalty and PresencePenalty, from -2 to 2, apply to the tokens of this reply, as in
	// OpenAI's API. RepetitionPenalty, from 0.1 to 10, applies to those of the whole conversation, as
	// in transformers. Each is off when 0.
	FrequencyPenalty  float64 `json:"frequency_penalty,omitempty"`
	PresencePenalty   float64 `json:"presence_penalty,omitempty"`
	RepetitionPenalty float64 `json:"repetition_penalty,omitempty"`
	// Seed makes sampling repeatable; 0 means a secret random seed.
	Seed uint64 `json:"seed,string"`
	// Stop lists up to 256 strings before which the text ends. They shorten only local work.
	Stop []string `json:"stop,omitempty"`
	// Strict hides the numbers of tokens: the prompt takes a slot for each byte, the work goes on for
	// MaxTokens, and the text is passed on only after the last call to a node. Without it a node
	// learns both numbers in blocks of 64, which an author who works with it can use as a signal.
	Strict bool `json:"strict,omitempty"`
	// PromptTokens, if not 0, fixes the number of slots that the new messages share, which hides their
	// length. A local model ignores it, unless Truncate is set.
	PromptTokens int `json:"prompt_tokens,omitempty"`
	// Truncate answers a prompt that exceeds PromptTokens, by dropping the ends of messages. Each but
	// the last gets about one slot for two bytes, and the last gets the rest.
	Truncate bool `json:"-"`
	// OnTraffic, if not nil, receives the expected traffic before the first product. Reply returns its
	// error. It is not called for a local model.
	OnTraffic func(ChatTraffic) error `json:"-"`
	// OnText, if not nil, receives the text in pieces. It runs on its own goroutine and cannot slow
	// down or end the work. The text is the author's: escape it before you display it.
	OnText func(string) `json:"-"`
}

// ChatTraffic estimates the bytes that a prompt and its answer exchange with nodes. It follows from
// numbers that the nodes learn anyway.
type ChatTraffic struct {
	// PromptSlots is the length of the prompt with its padding.
	PromptSlots int
	// Least is the traffic with the shortest answer, and Most that with the longest.
	Least, Most int64
}

// ChatReply is an answer of a chat Brain. Every product behind it was checked.
type ChatReply struct {
	Text string `json:"text"`
	// Cut reports that the answer reached the end of the context, or MaxTokens, in which case
	// [Chat.Reply] can continue it.
	Cut bool `json:"cut"`
	// Truncated reports that the messages exceed their slots or the context. Unless
	// [ChatOptions.Truncate] allows that, Refused is set, here and in every later reply
	// of the conversation.
	Truncated bool `json:"truncated"`
	// Refused is set if the Brain could not encode a message, or if one does not fit with Strict
	// or PromptTokens; Text is then empty. It is not an error of Reply, because a node must not notice
	// it: add the messages and the empty answer to the conversation as usual.
	Refused error `json:"-"`
	// PromptTokens and Tokens count the tokens of the new messages and of the answer. Slots counts
	// the slots of both, with padding; this number is all that a node learns of them.
	PromptTokens int `json:"prompt_tokens"`
	Tokens       int `json:"tokens"`
	Slots        int `json:"slots"`
	// CachedTokens counts the tokens of the earlier messages, which were not computed again.
	CachedTokens int `json:"-"`
	// Options reproduces this answer when passed with the same messages, with or without a node.
	Options ChatOptions `json:"options"`
}

// Chat is a conversation with a chat Brain. It caches the model's state after each answer, so that
// only new messages are computed.
type Chat struct {
	language *Run
	state    *executor.State
	// turns begins with the empty conversation. Each later one extends the state of the one before.
	turns []turn
}

// turn is the state after some messages.
type turn struct {
	// answered reports that the last message is a generated answer, whose closing tokens are missing.
	answered bool
	// lost is 1 if one of the messages did not fit, and otherwise 0.
	lost int
	// digest covers the first count messages.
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

// NewChat starts a conversation. It returns [base.ErrUsage] unless the Brain's task is chat.
func (l *Run) NewChat() (*Chat, error) {
	if err := l.brain.NeedTask(true); err != nil {
		return nil, err
	}
	state := l.model.NewState(l.pool, l.products)
	return &Chat{language: l, state: state, turns: []turn{{mark: state.Mark()}}}, nil
}

// Reply answers a conversation. Pass all its messages every time, with earlier answers exactly as
// they were returned. If the last message is the assistant's, Reply continues it and returns the
// additional text.
//
// Reply returns after the last call to a node, which may be seconds after the last text. Ending ctx
// earlier shows the node when that happened.
func (c *Chat) Reply(
	ctx context.Context, messages []Message, opts ChatOptions,
) (_ *ChatReply, err error) {
	l := c.language
	defer l.brain.conn.Closing(ctx, &err)
	if opts, err = opts.complete(); err != nil {
		return nil, err
	}
	sampler, err := executor.NewSampler(l.brain.Graph.Vocabulary, executor.Sampling{
		Temperature: opts.Temperature, TopP: opts.TopP, TopK: opts.TopK,
	})
	if err = errors.Join(err, opts.penalties().Check()); err != nil {
		return nil, fmt.Errorf("%w: %w", base.ErrUsage, err)
	}
	if err := l.lock(ctx); err != nil {
		return nil, err
	}
	defer l.mu.Unlock()
	messages = l.brain.mergeSystem(messages)
	from, err := c.resume(messages)
	if err != nil {
		return nil, err
	}
	g := &generation{
		Chat: c, opts: opts, sampler: sampler, messages: messages, from: from, cached: c.state.Position(),
	}
	if err := g.makePrompt(ctx); err != nil {
		return nil, err
	}
	if opts.OnTraffic != nil && !l.Local() {
		if err := opts.OnTraffic(g.traffic()); err != nil {
			return nil, err
		}
	}
	return g.run(ctx)
}

func (o ChatOptions) penalties() executor.Penalties {
	return executor.Penalties{
		Repetition: o.RepetitionPenalty, Frequency: o.FrequencyPenalty, Presence: o.PresencePenalty,
	}
}

// complete checks the options and fills in the defaults.
func (o ChatOptions) complete() (ChatOptions, error) {
	invalid := func(s string) bool { return s == "" || len(s) > stopBytesMax }
	switch {
	case o.MaxTokens < 0 || o.PromptTokens < 0:
		return o, fmt.Errorf("%w: a number of tokens is negative", base.ErrUsage)
	case o.Truncate && o.PromptTokens == 0:
		return o, fmt.Errorf("%w: Truncate needs PromptTokens", base.ErrUsage)
	case len(o.Stop) > stopsMax || slices.ContainsFunc(o.Stop, invalid):
		return o, fmt.Errorf("%w: there may be %d stop strings, of 1 to %d bytes", base.ErrUsage, stopsMax,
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
				base.ErrUsage, i+1, m.Role)
		}
		digests[i+1] = extend(digests[i], m)
	}
	found, n := 0, len(messages)
	if n == 0 || n == 1 && messages[0].Role == abi.RoleAssistant {
		return turn{}, fmt.Errorf("%w: there is no message to answer", base.ErrUsage)
	}
	for i, t := range c.turns {
		// If the template drops reasoning, a generated answer must be encoded again from its text.
		stale := t.answered && c.language.brain.dropsReasoning
		if (t.count < n && !stale || t.count == n && t.answered) && t.digest == digests[t.count] {
			found = i
		}
	}
	t := c.turns[found]
	c.turns = c.turns[:found+1]
	c.state.Rewind(t.mark)
	return t, nil
}
