package language

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/effort"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/language/mask"
)

// boundarySlots allows for a template and a text that tokenise less well together than apart.
const boundarySlots = 2

// slotBytesMax bounds the text that encode gets for each slot, and so its time. Few tokens are
// longer.
const slotBytesMax = 8

// wholeBlocks rounds a number of slots up to blocks.
func wholeBlocks(slots int) int { return (slots + mask.Batch - 1) / mask.Batch * mask.Batch }

// A Brain without the role system accepts one of these roles to name the user's message that takes
// the system text.
const (
	roleSystemInFirst = "system_in_first"
	roleSystemInLast  = "system_in_last"
)

// mergeSystem returns the messages with a leading system message moved into one of the user's, if
// the template asks for that.
func (b *Brain) mergeSystem(messages []Message) []Message {
	accepts := func(role string) bool {
		_, err := b.template(role, role == abi.RoleSystem)
		return err == nil
	}
	last, at := accepts(roleSystemInLast), 0
	for i, m := range messages {
		if m.Role == abi.RoleUser && (at == 0 || last) {
			at = i
		}
	}
	if at == 0 || messages[0].Role != abi.RoleSystem || accepts(abi.RoleSystem) ||
		accepts(roleSystemInFirst) == last {
		return messages
	}
	messages = slices.Clone(messages)
	messages[at].Content = messages[0].Content + "\n\n" + messages[at].Content
	return messages[1:]
}

// templateKey selects a part of the chat template.
type templateKey struct {
	role  string
	first bool
}

// template has the slots of a message without text, or the reason why the Brain has no such
// message.
type template struct {
	slots []int32
	err   error
}

// readTemplates encodes an empty message for each role. The runs are not padded, so they must
// precede every prompt: the state that a prompt leaves in the sandbox would show in their time.
func (b *Brain) readTemplates(ctx context.Context) error {
	keys := []templateKey{{abi.RoleUser, true}}
	if b.Manifest.Task == abi.TaskChat {
		keys = append(keys, []templateKey{
			{abi.RoleUser, false},
			{abi.RoleSystem, true},
			{abi.RoleSystem, false},
			{abi.RoleAssistant, true},
			{abi.RoleAssistant, false},
			{abi.RoleOpen, false},
			{abi.RoleClose, false},
			{roleSystemInFirst, false},
			{roleSystemInLast, false},
		}...)
	}
	var interrupted error
	encode := func(key templateKey, text string) template {
		slots := make([]int32, b.Graph.Context-1)
		inputs, err := b.sandbox.RunEncode(ctx, nil,
			hostcall.Message{Role: key.role, Text: text, First: key.first, Slots: len(slots)}.Request())
		if effort.OutOfTime(err) {
			interrupted = effort.SandboxError("encode", err)
		}
		if err != nil {
			return template{err: fmt.Errorf("%w: Brain %s takes no message with the role %s there: %w",
				base.ErrUsage, b.Name, key.role, err)}
		}
		toSlots(slots, inputs[abi.InputTokens])
		return template{slots: slices.Clone(withoutDead(slots))}
	}
	l, templates := b.loaded, make(map[templateKey]template)
	for _, key := range keys {
		templates[key] = encode(key, "")
	}
	if b.Manifest.Task == abi.TaskChat {
		open, answer := templateKey{role: abi.RoleOpen}, templateKey{role: abi.RoleAssistant}
		l.continues = len(encode(open, "a b").slots) > len(templates[open].slots)
		short := encode(answer, "<think>\na\n</think>\n\nb").slots
		long := encode(answer, "<think>\na b c\n</think>\n\nb").slots
		l.dropsReasoning = len(short) > len(templates[answer].slots) &&
			len(short) < l.Graph.Context-1 && slices.Equal(short, long)
	}
	if err := cmp.Or(ctx.Err(), interrupted); err != nil {
		return fmt.Errorf("read the template: %w", err)
	}
	l.templates = templates
	return nil
}

// template returns the slots of a message without text. They depend on the module alone.
func (b *Brain) template(role string, first bool) ([]int32, error) {
	t := b.templates[templateKey{role, first}]
	return t.slots, t.err
}

// toSlots converts the start of encode's vector to slots, and reports whether the rest has a token.
func toSlots(slots []int32, values []float64) (truncated bool) {
	for i := range slots {
		slots[i] = int32(values[i])
	}
	beyond := uint64(0)
	for _, v := range values[len(slots):] {
		beyond |= math.Float64bits(v)
	}
	return beyond != 0
}

// withoutDead removes the dead slots in place. Its result must not reach a node.
func withoutDead(slots []int32) []int32 {
	return slices.DeleteFunc(slots, func(s int32) bool { return s == 0 })
}

// prompt is the input of one answer. Only its length may be observable.
type prompt struct {
	slots []int32
	// tokens counts the tokens, also those beyond the slots.
	tokens int
	// truncated reports that a message lost its end, and unread counts the bytes that encode did not
	// get.
	truncated bool
	unread    int
	// refused is the first error of encode. A refused message has the slots of an empty one.
	refused error
}

// plannedMessage is a message with its template.
type plannedMessage struct {
	hostcall.Message
	template []int32
}

// isAnswer reports whether the text may be an answer. Its length is then the author's choice, and
// must not decide whether there are calls.
func (m plannedMessage) isAnswer() bool {
	return m.Role == abi.RoleAssistant || m.Role == abi.RoleOpen
}

// planMessage returns a message that may fill the context.
func (b *Brain) planMessage(role, text string, first bool) (m plannedMessage, err error) {
	m.Message = hostcall.Message{
		Role: role, Text: text, First: first, Slots: b.Graph.Context - 1,
	}
	if limit := b.Manifest.Request[0].MaxBytes; !m.isAnswer() && len(text) > limit {
		return m, fmt.Errorf("%w: a message has %d bytes, and Brain %s takes %d; shorten it", base.ErrUsage,
			len(text), b.Name, limit)
	}
	m.template, err = b.template(role, first)
	return m, err
}

// add appends the live slots as far as they fit, and returns their number. It modifies slots.
func (p *prompt) add(slots []int32) int {
	slots = withoutDead(slots)
	copy(p.slots[min(p.tokens, len(p.slots)):], slots)
	p.tokens += len(slots)
	return len(slots)
}

// addMessage appends the tokens for at most limit bytes of a message, and returns their number.
func (p *prompt) addMessage(ctx context.Context, encode Encoder, m plannedMessage, limit int) int {
	if len(m.Text) > limit {
		p.unread += len(m.Text) - limit
		m.Text, p.truncated = m.Text[:limit], true
	}
	inputs, err := encode(ctx, m.Request())
	slots := make([]int32, m.Slots)
	if err == nil {
		p.truncated = toSlots(slots, inputs[abi.InputTokens]) || p.truncated
		return p.add(slots)
	}

	p.refused = cmp.Or(p.refused, err)
	copy(slots, m.template)
	return p.add(slots)
}

// encode calls runs, which adds a number of messages to p. Unless the model is local, the time is
// padded to that for a number of slots, and the only error is the end of ctx.
func (l *Run) encode(
	ctx context.Context, p *prompt, slots, messages int, runs func(Encoder),
) error {
	if b := l.brain; l.Local() {
		runs(b.host.Unpadded())
	} else {
		b.host.Padded(ctx, slots, messages, runs)
	}
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("encode: %w", err)
	}
	if l.Local() && effort.OutOfTime(p.refused) {
		return p.refused
	}
	return nil
}

// LongMessage returns the request on which a language Brain's encode is calibrated.
func LongMessage(m *abi.Manifest, text func(bytes int) string) (*hostcall.Request, int) {
	size := min(m.Request[0].MaxBytes, slotBytesMax*m.Inputs[0].Length)
	return hostcall.Message{
		Role: abi.RoleUser, Text: text(size), First: true, Slots: m.Inputs[0].Length - 1,
	}.Request(), size
}
